//! Apache Iceberg: tables of formats 1 to 3, and views.

mod combine;
mod create;
mod file_changes;
mod layout;
pub(crate) mod manifest;
pub(crate) mod manifest_list;
mod metadata;
mod requirement;
mod schema;
mod snapshots;
mod table;
mod update;
mod view;

#[cfg(test)]
mod tests;

pub use combine::{Combined, combine};
pub use create::{NewTable, NewView};
pub use file_changes::Files;
pub use manifest::data_files;
pub use manifest_list::{manifests, sized_manifests};
pub use metadata::{Commit, Metadata};
pub use table::{Snapshot, TableMetadata};
pub use view::ViewMetadata;
