//! Changing objects and refs.

pub(crate) mod import;
pub(crate) mod reflog;
pub(crate) mod refs;
pub(crate) mod rollback;
pub(crate) mod selection;
pub(crate) mod suggested_branch;
pub(crate) mod uncommitted;
pub(crate) mod upload;
