//! Tables: the Iceberg catalog, keys for the files of its tables, and previews, diffs and merges of rows.
//!
//! A table or a view is one entry, whose address is its current metadata file. All its files are in one *folder* of the storage
//! namespace, whichever branch wrote them, and never change.
//!
//! * **Rows:** `claims.rs` writes the claims on the names of files. Tables, views and namespaces are entries of a branch.
//! * **Requests:** `requests.rs` names their handlers, such as those in `reads.rs`, `creation.rs`, `commits.rs`, `namespaces.rs`
//!   and `rows/handlers.rs`. `messages.rs` has the requests of the Iceberg catalog.
//! * **Rules:** `permissions.rs` says what each request needs, `reach.rs` which files a user may read, and `new_files.rs` which
//!   files a commit may add. `rows.rs` explains how rows are read.
//! * **Jobs:** none runs in the background.
//! * **Tests** of single algorithms are beside their code. Others use the whole service, or its Iceberg REST API.
//!
//! The core calls this crate in merges through the catalog's `ports/table_store.rs`, which `store.rs` implements. Collections use
//! the same port.

pub(crate) mod access;
mod added_files;
mod claims;
mod commit_tree;
pub(crate) mod commits;
mod contents;
pub(crate) mod creation;
mod erased_files;
mod erased_needs;
pub(crate) mod files;
mod folder;
mod lost_files;
mod merging;
pub(crate) mod messages;
mod named_files;
pub(crate) mod namespaces;
mod new_files;
mod object;
mod permissions;
mod reach;
pub(crate) mod reads;
mod registration;
mod requests;
mod rows;
mod store;
pub(crate) mod usage;

pub use access::{TABLE_KEY_PREFIX, TableGrant, TableKeys, table_key_secret, table_signer};
pub use claims::{KEY_BYTES, is_recent_claim};
pub use commit_tree::CommitTree;
pub use contents::is_table;
pub use erased_files::list_uri_spellings;
pub use files::{TableFiles, get_table_files, kind_of};
pub use folder::TableFolder;
pub use lost_files::{LostFiles, describe_lost_file};
pub use messages::{
    CommitTables, CreateTable, DropNamespace, DropTable, FileAccess, GetNamespace, GetTable, ListTables,
    LoadedTable, NAMESPACE_LOCATION, OpenTableFile, RenameTable, TableSource, Warehouse, WriteNamespace,
};
pub use named_files::{FileSubset, MAX_MANIFESTS, READ_AT_ONCE};
pub use object::TableObject;
pub use requests::TablesRequests;
pub use rows::decoder::Decoders;
pub use rows::page::ReadRows;
