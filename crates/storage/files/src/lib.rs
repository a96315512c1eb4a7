//! Storage, writing and verification of the immutable files that Braid stores besides trees.

mod parquet_reader;
mod parquet_writer;
mod part;
mod store;
pub mod testing;

pub use parquet_reader::{Footer, Group, Lists};
pub use parquet_writer::{FileWriter, GroupWriter};
pub use part::{Part, PartsWriter, damaged, is_damage};
pub use store::{FileStore, read_checked};
