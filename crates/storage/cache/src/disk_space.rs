//! Free space on the disk of a worker's cache. The cache stops writing before the disk is full: after a failed write, foyer never
//! uses the block again.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// Returns the free bytes of the file system that a folder is on.
pub(crate) type FreeBytes = fn(&Path) -> io::Result<u64>;

/// Queries the operating system for the free bytes.
pub(crate) fn free_bytes(folder: &Path) -> io::Result<u64> {
    let found = rustix::fs::statvfs(folder)?;
    Ok(found.f_bavail.saturating_mul(found.f_frsize))
}

/// The disk that holds a folder, with a reserve that must stay free.
pub(crate) struct DiskSpace {
    folder: PathBuf,
    reserve: u64,
    free_bytes: FreeBytes,
    was_full: AtomicBool,
}

impl DiskSpace {
    pub(crate) fn new(folder: PathBuf, reserve: usize, free_bytes: FreeBytes) -> Self {
        Self { folder, reserve: reserve as u64, free_bytes, was_full: AtomicBool::new(false) }
    }

    /// Returns whether less than the reserve is free, and logs when that changes.
    pub(crate) fn is_full(&self) -> bool {
        let is_full = (self.free_bytes)(&self.folder).is_ok_and(|free| free < self.reserve);
        let folder = self.folder.display();
        match (self.was_full.swap(is_full, Ordering::Relaxed), is_full) {
            (false, true) => tracing::warn!(
                %folder,
                "the cache disk is full, so new files are kept in memory only: free some space, or lower --cache-disk"
            ),
            (true, false) => tracing::info!(%folder, "the cache disk has free space again"),
            _ => {}
        }
        is_full
    }
}
