//! Statistics of a worker's cache: its size, and the tier that served each read.

use std::sync::atomic::{AtomicU64, Ordering};

/// The tier that served a file. For a read of several pieces, the slowest one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ServingTier {
    Memory,
    Disk,
    Store,
}

/// Counters of file reads since startup.
#[derive(Debug, Default)]
pub(crate) struct FileReads {
    memory: AtomicU64,
    disk: AtomicU64,
    store: AtomicU64,
}

/// Size of a cache and its read counts since startup.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FileCacheFigures {
    /// Bytes in memory.
    pub memory_bytes: u64,
    /// Memory limit in bytes.
    pub memory_limit: u64,
    /// Bytes on disk.
    pub disk_bytes: u64,
    /// Disk limit in bytes.
    pub disk_limit: u64,
    /// Files served from memory.
    pub from_memory: u64,
    /// Files served from the disk.
    pub from_disk: u64,
    /// Files that were read from the object store.
    pub from_store: u64,
}

impl FileReads {
    pub(crate) fn count(&self, place: ServingTier) {
        let (counter, from) = match place {
            ServingTier::Memory => (&self.memory, "memory"),
            ServingTier::Disk => (&self.disk, "disk"),
            ServingTier::Store => (&self.store, "store"),
        };
        counter.fetch_add(1, Ordering::Relaxed);
        metrics::counter!("braid_worker_files_total", "from" => from).increment(1);
    }

    /// Returns the read counts, without the sizes.
    pub(crate) fn figures(&self) -> FileCacheFigures {
        FileCacheFigures {
            from_memory: self.memory.load(Ordering::Relaxed),
            from_disk: self.disk.load(Ordering::Relaxed),
            from_store: self.store.load(Ordering::Relaxed),
            ..FileCacheFigures::default()
        }
    }
}
