//! Ref updates: commits, merges, resets and tags, all through one queue.

mod changed_ranges;
pub(crate) mod commit;
pub(crate) mod commit_job;
pub(crate) mod commit_paths;
pub(crate) mod commit_set;
pub(crate) mod commit_tree;
pub(crate) mod conflicts;
mod decisions;
pub(crate) mod hard_reset;
pub(crate) mod head_update;
pub(crate) mod hidden_directories;
pub(crate) mod left_behind;
mod limits;
pub(crate) mod merge;
pub(crate) mod moves;
mod own_layers;
pub(crate) mod pick;
mod picked_paths;
pub(crate) mod plan;
mod prepared;
pub(crate) mod publish;
pub(crate) mod queue;
mod relocations;
pub(crate) mod tables;
pub(crate) mod tags;
mod take_paths;
pub(crate) mod tree_files;
