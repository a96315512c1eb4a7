//! Changing objects and refs.

pub(crate) mod import;
pub(crate) mod refs;
pub(crate) mod selection;
pub(crate) mod uncommitted;
pub(crate) mod upload;
