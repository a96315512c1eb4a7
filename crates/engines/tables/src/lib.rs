//! The metadata of Iceberg and Delta tables: reading it, changing it, comparing versions, and merging the tables of two branches.
//! It also reads S3 Inventories.
//!
//! All of it is users' input, so sizes, counts and nesting are bounded. Nothing here writes: functions return the files to write.

mod avro;
pub mod delta;
mod error;
mod fingerprints;
pub mod iceberg;
pub mod inventory;
mod memory;
mod name;
mod plan;
pub mod scan;
mod stamp;
mod summary;
#[cfg(any(test, feature = "testing"))]
pub mod testing;

pub use error::{is_in_files, is_out_of_memory, out_of_memory};
pub use name::{ENTRIES, Namespace, TableName};
pub use plan::MergeOptions;
pub use stamp::Stamp;
pub use summary::{Column, Format, Kind, TableChange, TableSummary};

/// Maximum size of a metadata file, a manifest or a version of a log, as it is stored.
pub const FILE_BYTES: u64 = 64 << 20;
