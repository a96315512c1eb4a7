//! Read-only operations.

mod clean_branch;
pub(crate) mod diff;
pub(crate) mod differences;
pub(crate) mod digest;
pub(crate) mod du;
pub(crate) mod erased_needs;
pub(crate) mod files;
pub(crate) mod list_objects;
pub(crate) mod open;
pub(crate) mod search;
pub(crate) mod staged_diff;
pub(crate) mod stat;
pub(crate) mod table_directories;
pub(crate) mod warm;
