//! Tables: the files of the Iceberg catalog, keys for them, and what the catalog needs for merges and collections.
//!
//! A table or a view is one entry, whose address is its current metadata file. All its files are in one *folder* of the storage
//! namespace, whichever branch wrote them, and never change.

mod access;
mod files;
mod folder;
mod named_files;
pub(crate) mod requests;
mod store;

pub use access::{TABLE_KEY_PREFIX, TableGrant, TableKeys, TableObject};
pub(crate) use files::{TableFiles, kind_of};
pub(crate) use folder::TableFolder;
pub use store::combined_tables;
