//! A commit as a read-only file system, by FUSE.

mod attributes;
mod blocks;
mod directories;
mod disk_cache;
mod file_system;
mod inodes;
mod listing;
mod mount;
mod object_directories;
mod read_ahead;
mod source;
mod state;
mod unmount;

pub use mount::{Mount, Options};
pub use source::Source;
pub use unmount::{unmount, unmount_if_dead};
