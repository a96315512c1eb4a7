//! Changing objects and refs.

mod chosen_changes;
pub(crate) mod delete;
pub(crate) mod discard;
pub(crate) mod import;
pub(crate) mod moving;
pub(crate) mod new_paths;
pub(crate) mod ref_deletion;
pub(crate) mod reflog;
pub(crate) mod refs;
pub(crate) mod selection;
pub(crate) mod uncommitted;
pub(crate) mod undo;
pub(crate) mod upload;
