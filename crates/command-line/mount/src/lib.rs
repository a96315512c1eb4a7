//! A commit as a read-only file system, by FUSE.

mod attach;
mod attributes;
mod block_cache;
mod blocks;
mod budget;
mod directories;
mod disk_cache;
mod file_system;
mod inodes;
mod listing;
mod mount;
mod object_directories;
mod read_ahead;
mod resources;
mod source;
mod state;
mod unmount;
mod walk;

pub use mount::{Mount, PreparedMount, describe_local_failure};
pub use resources::{MountLimits, MountResources};
pub use source::Source;
pub use unmount::{unmount, unmount_all, unmount_if_dead};
