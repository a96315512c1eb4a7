//! Changes of whole directories.

pub(crate) mod change;
mod draft;
pub(crate) mod erase;
pub(crate) mod files;
mod forwarded;
pub(crate) mod graft;
pub(crate) mod move_objects;
pub(crate) mod queue;
pub(crate) mod reset;
pub(crate) mod restructure;
pub(crate) mod small_directory;
