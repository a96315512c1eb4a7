//! The tests of checks and pull requests, and those of the core that need them or a preview.

mod checks;
mod cliffs;
mod durability;
mod hook_files;
mod merge_history;
mod merge_memory;
mod pulls;
mod reflog;
mod requests;
mod units;
mod writers;
