//! The rules that operations must obey, for the sake of permissions, checks, GC and backups.

pub(crate) mod backup_list;
pub(crate) mod checks;
pub(crate) mod copies;
pub(crate) mod deletion;
pub(crate) mod erased_data;
pub(crate) mod gc;
pub(crate) mod hook_files;
pub(crate) mod known_copies;
pub(crate) mod legal_holds;
pub(crate) mod ownership;
pub(crate) mod packed;
pub(crate) mod paged_trees;
pub(crate) mod ref_names;
pub(crate) mod refs;
pub(crate) mod resolution;
pub(crate) mod reuse;
pub(crate) mod script_authors;
pub(crate) mod used_branches;
