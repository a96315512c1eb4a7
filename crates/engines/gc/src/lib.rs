//! Garbage detection: finds the commits that expire, and the files and objects that are then unreferenced.
//! The caller deletes them.
//!
//! The [`Ledger`] counts references from live trees to each range, and from live ranges to each object. An
//! [`Update`] reads only the trees and ranges that became live or dead since the last update. Anything
//! without references is *condemned*, with the time at which that was detected. Losing the ledger is safe: an
//! update of an empty one counts everything again.
//!
//! Counts are stored as sorted runs of differences, so an update writes what has changed. [`Workers`] compute a large one.
//!
//! That time promises that nothing has used the file since, which backups rely on. An update sees only the present, so its
//! caller also passes the uses that may have come and gone: [`Reuses`], and trees that were [dropped](Update::found_dropped_trees).

mod address;
mod census;
mod counts;
mod erased;
mod file_table;
mod holdings;
mod ledger;
mod manifest;
mod migration;
mod object_rows;
mod pins;
mod report;
mod retention;
mod reuse;
mod run;
mod sharded_rows;
mod squashes;
mod task;
#[cfg(test)]
mod tests;
mod tree_reader;
mod update;

pub use address::{Address, Partition};
pub use census::{Attribution, Census, SpaceCounts, SpacePart};
pub use erased::ErasedUploads;
pub use holdings::{Holder, Holding, Holdings};
pub use ledger::{Condemned, DuePosition, Ledger};
pub use manifest::Manifest;
pub use pins::Pins;
pub use retention::{Doubt, FormerHead, Graph, Node, Policy, raise_times};
pub use reuse::Reuses;
pub use squashes::add_bases_of_squashes;
pub use task::{ListedPage, Listing, Sources, Workers};
pub use tree_reader::{Progress, TreeReader, with_steps};
pub use update::{Scope, TreeState, Update};
