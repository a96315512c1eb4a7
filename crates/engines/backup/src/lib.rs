//! Copies of a whole key-value store in an object store.
//!
//! A backup is a folder in a *place*, with a manifest that is written last. Its rows are cut into *parts*. A *full* backup has
//! them in its folder. An *incremental* one has *indexes* there, which name files that all backups of the place share.

mod deletion;
mod files;
mod incremental;
mod index;
mod listing;
mod manifest;
mod part;
mod reader;
#[cfg(test)]
mod tests;
mod writer;

pub use deletion::{Deleter, SWEEP_BYTES, abandoned, delete, delete_copy};
pub use incremental::{IncrementalWriter, LANE_BYTES, Plan};
pub use listing::{StoredBackup, list};
pub use manifest::{Manifest, Origin};
pub use reader::Reader;
pub use writer::Writer;
