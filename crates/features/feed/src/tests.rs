//! The tests of the feed, and those of the core that read its events.

mod commit_paths;
mod dropped_tokens;
mod feed;
mod files;
mod many_writers;
mod relocations;
mod restores;
mod sealing;
mod shared_tasks;
mod structure_groups;
mod unstored_results;
mod visits;
mod watched_lanes;
mod webhooks;
mod working_copies;
mod wrong_clock;
