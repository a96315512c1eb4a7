//! Immutable files that Braid keeps beside trees: where they are stored, and how they are written and verified.

mod parquet_reader;
mod parquet_writer;
mod part;
mod store;
pub mod testing;

pub use parquet_reader::{Footer, Group, Lists};
pub use parquet_writer::{FileWriter, GroupWriter};
pub use part::{Part, PartsWriter, damaged, is_damage};
pub use store::FileStore;
