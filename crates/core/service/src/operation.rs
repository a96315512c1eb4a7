//! The requests about repositories, refs, objects, files, commits and merges.

pub(crate) mod attributes;
pub(crate) mod buckets;
pub(crate) mod commit_jobs;
pub(crate) mod commits;
pub(crate) mod data;
pub(crate) mod history;
pub(crate) mod left_out;
pub(crate) mod lookups;
pub(crate) mod merge_warnings;
pub(crate) mod objects;
mod protected_changes;
pub(crate) mod references;
pub(crate) mod repositories;
pub(crate) mod search;
pub(crate) mod server;
pub(crate) mod settings;
pub(crate) mod spelling;
pub(crate) mod undo;
pub(crate) mod unmatched_branches;
pub(crate) mod unwritable;
