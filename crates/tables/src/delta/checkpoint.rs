//! Checkpoints: Parquet files with a column for each kind of action, and one action in each row.
//!
//! The `parquet` crate writes them, and [our own reader](crate::parquet_reader) reads them.

mod read;
mod write;

#[cfg(test)]
mod tests;

pub use self::read::read_checkpoint;
pub(super) use self::write::CheckpointWriter;
pub use self::write::write_checkpoint;
