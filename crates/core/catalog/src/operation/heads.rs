//! Ref updates: commits, merges, resets and tags, all through one queue.

pub(crate) mod commit;
pub(crate) mod commit_job;
pub(crate) mod commit_paths;
pub(crate) mod commit_set;
pub(crate) mod commit_tree;
pub(crate) mod conflicts;
pub(crate) mod hard_reset;
pub(crate) mod head_update;
mod limits;
pub(crate) mod merge;
mod own_layers;
pub(crate) mod pick;
pub(crate) mod plan;
mod prepared;
pub(crate) mod promote;
pub(crate) mod publish;
pub(crate) mod queue;
mod relocations;
pub(crate) mod rollback;
pub(crate) mod tags;
mod taken_content;
pub(crate) mod tree_files;
pub(crate) mod unwritable;
