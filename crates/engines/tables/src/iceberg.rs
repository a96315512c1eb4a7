//! Apache Iceberg: tables of formats 1 to 3, and views.

mod contents;
mod create;
mod divergence;
mod file_changes;
mod heads;
mod journal;
mod layout;
pub(crate) mod manifest;
pub(crate) mod manifest_list;
mod merge;
mod metadata;
mod new_snapshots;
mod relocate;
mod requirement;
mod scan;
mod schema;
mod sequence_numbers;
mod snapshots;
mod table;
mod update;
mod upkeep;
mod uri;
mod view;

#[cfg(test)]
mod tests;

pub use contents::{Difference, Size, compare, count_rows, measure};
pub use create::{NewTable, NewView};
pub use file_changes::Files;
pub use heads::Head;
pub use manifest::{ManifestEntry, data_files, manifest_entries};
pub use manifest_list::{manifests, sized_manifests};
pub use merge::{Merged, MergedVersion, differ, merge};
pub use metadata::{Commit, Metadata};
pub use relocate::{Copies, relocate_data_files, relocate_manifests};
pub use scan::scan;
pub use table::{Snapshot, TableMetadata};
pub use uri::canonical_uri;
pub use view::ViewMetadata;
