//! The requests about repositories, refs, objects, files, commits and merges.

mod attributes;
mod buckets;
mod commit_jobs;
mod commits;
pub(crate) mod data;
mod file_data;
mod file_uploads;
pub(crate) mod files;
mod history;
pub(crate) mod left_out;
pub(crate) mod lookups;
mod merge_warnings;
mod multipart;
pub(crate) mod objects;
mod protected_changes;
mod references;
mod repositories;
mod server;
mod settings;
mod spelling;
mod undo;
pub(crate) mod unmatched_branches;
mod unwritable;
