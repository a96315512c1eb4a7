//! The parts of a reader for users' Parquet files: Delta's checkpoints, and inventories.
//!
//! The reader of the `parquet` crate allocates what a page claims to need and recurses as deep as a schema nests, so a user's file could
//! abort the server.

pub(crate) mod budget;
pub(crate) mod column;
mod encodings;
pub(crate) mod input;
pub(crate) mod schema;
pub(crate) mod thrift;

pub(crate) const MAGIC: &[u8] = b"PAR1";

// The fields of `FileMetaData` and `RowGroup`.
pub(crate) const SCHEMA: usize = 2;
pub(crate) const ROW_GROUPS: usize = 4;
pub(crate) const GROUP_COLUMNS: usize = 1;
pub(crate) const GROUP_ROWS: usize = 3;

/// Returns the error for a file that cannot be read. `problem` continues a sentence about it.
pub(crate) fn malformed(problem: impl std::fmt::Display) -> braid_types::Error {
    crate::error::invalid(format_args!("the file {problem}"))
}
