//! A commit as a read-only file system, by FUSE.

mod blocks;
mod disk_cache;
mod file_system;
mod inodes;
mod listing;
mod mount;
mod read_ahead;
mod source;
mod unmount;

pub use mount::{Mount, Options};
pub use source::Source;
pub use unmount::{unmount, unmount_if_dead};
