//! Tables: the files of the Iceberg catalog, keys for them, and what the catalog needs for merges, checks and collections.
//!
//! A table or a view is one entry, whose address is its current metadata file. All its files are in one *folder* of the storage
//! namespace, whichever branch wrote them, and never change.

pub(crate) mod access;
mod added_files;
mod commit_tree;
pub(crate) mod commits;
mod contents;
pub(crate) mod creation;
mod erased_files;
mod erased_needs;
mod erasure;
pub(crate) mod files;
mod folder;
mod lost_files;
mod merging;
mod named_files;
pub(crate) mod namespaces;
mod new_files;
mod object;
mod permissions;
mod reach;
pub(crate) mod reads;
mod registration;
pub(crate) mod requests;
mod store;
pub(crate) mod usage;

pub use access::{TABLE_KEY_PREFIX, TableGrant, TableKeys};
pub(crate) use commit_tree::CommitTree;
pub(crate) use contents::is_table;
pub(crate) use erasure::{Branches, ErasableTable, is_table_file};
pub(crate) use files::{TableFiles, kind_of};
pub(crate) use folder::{Owner, TableFolder};
pub(crate) use lost_files::{LostFiles, lost_from};
pub use object::TableObject;
pub(crate) use registration::unregistered;
