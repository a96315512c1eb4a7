//! Checkpoints: Parquet files with a column for each kind of action, and one action in each row.
//!
//! The `parquet` crate writes them, but does not read them. Its reader allocates what a page claims to need and recurses as deep as a
//! schema nests, so a user's file could abort the server.

mod budget;
mod column;
mod encodings;
mod input;
mod read;
mod schema;
mod thrift;
mod write;

#[cfg(test)]
mod tests;

pub use self::read::read_checkpoint;
pub(super) use self::write::CheckpointWriter;
pub use self::write::write_checkpoint;

/// Returns the error for a file that cannot be read. `problem` continues a sentence about it.
fn malformed(problem: impl std::fmt::Display) -> braid_types::Error {
    crate::error::invalid(format_args!("the checkpoint {problem}"))
}
