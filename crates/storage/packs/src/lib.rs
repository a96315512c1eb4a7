//! Packs: optional indexes over a repository's history, in Parquet.
//!
//! *Graph packs* hold commits, *path packs* what each commit changed. A commit is packed only after all its ancestors, and gets the next
//! *position*, by which rows refer to it. Sorted rows are kept in *runs* of files, which are merged in levels. A [`Manifest`] names the
//! files, with the checksums by which every byte is verified before it is parsed.
//!
//! *Prefix packs* have one row for a large directory that a commit added or removed. Queries expand it from the tree of a commit
//! that GC still keeps, its *witness*, which they read through the port [`Trees`].
//!
//! *Relocation packs* have the addresses at which a commit stored the same content again. Only erasures read them.

mod builder;
mod collected;
mod commit_row;
mod data_versions;
mod expansion;
mod first_parents;
mod graph;
mod link;
mod manifest;
mod packs;
mod path_row;
mod prefix_row;
mod queries;
mod relocation_row;
mod route;
mod run;
mod successors;
#[cfg(test)]
mod tests;
mod touched;
mod versions;

pub use builder::Builder;
pub use data_versions::DataVersion;
pub use expansion::{TreeReader, Trees};
pub use graph::{Graph, Position, Rank};
pub use link::{Link, LinkKind, STRATEGY_KEY};
pub use manifest::Manifest;
pub use packs::{PackCache, Packs, PathSpan};
pub use path_row::{Fingerprint, PathChange, Touch, version_of};
pub use prefix_row::{PrefixChange, PrefixRow};
pub use queries::Extent;
pub use route::Leg;
pub use run::Sizes;
pub use successors::{Crossing, Fate, Successors, Witness};
pub use versions::Versions;
