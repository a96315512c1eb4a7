//! Finding garbage: which commits expire, and which files and objects nothing refers to then. Deleting is the caller's part.
//!
//! The [`Ledger`] counts references: of live trees to each range, and of live ranges to each object. An [`Update`] reads only the trees and
//! ranges that came to life or died since the last one. What has no references is *condemned*, with the time at which that was found.
//! The ledger can be lost: an update of an empty one counts everything again.

mod address;
mod export;
mod ledger;
mod object_rows;
mod report;
mod retention;
mod tree_reader;
mod update;

pub use address::{Address, Partition, Pins};
pub use export::{commits_csv, uncommitted_parquet};
pub use ledger::{Condemned, Ledger, Manifest};
pub use retention::{Graph, Node, Policy};
pub use tree_reader::{Progress, TreeReader};
pub use update::{Scope, TreeState, Update};
