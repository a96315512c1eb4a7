//! Reviewing and merging changes.

pub(crate) mod changes;
pub(crate) mod checks;
pub(crate) mod commit;
pub(crate) mod compare;
pub(crate) mod conflicts;
pub(crate) mod file_change;
mod graph;
pub(crate) mod log;
pub(crate) mod merge;
pub(crate) mod merge_result;
mod pinned;
pub(crate) mod pull;
pub(crate) mod pulls;
