//! Cache statistics.

use std::sync::atomic::{AtomicU64, Ordering};

/// Counters of one cache level.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    hits: AtomicU64,
    misses: AtomicU64,
    bytes_read: AtomicU64,
    bytes_written: AtomicU64,
    evictions: AtomicU64,
}

/// Statistics of one cache level since startup.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CacheLevelCounts {
    /// Entries served from memory, or by another reader's request.
    pub hits: u64,
    /// Entries read intact from the object store.
    pub misses: u64,
    /// Bytes read from the object store, including corrupt ones.
    pub bytes_read: u64,
    /// Bytes of files written to the object store or found to exist there already.
    pub bytes_written: u64,
    /// Approximate memory in use, in bytes.
    pub bytes_held: u64,
    /// Entries evicted to make room for others.
    pub evictions: u64,
}

/// Statistics of all cache levels.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CacheCounts {
    /// Metaranges.
    pub metaranges: CacheLevelCounts,
    /// Range indexes. The bytes read are those of file tails, which also contain some data blocks.
    pub indexes: CacheLevelCounts,
    /// Data blocks of ranges.
    pub blocks: CacheLevelCounts,
    /// Whole range files.
    pub files: CacheLevelCounts,
    /// Whole ranges with their decoded blocks. Hits and misses are both hits of `files`.
    pub decoded: CacheLevelCounts,
    /// The changes of folds. Each diff of two trees is a hit or a miss.
    pub changes: CacheLevelCounts,
}

impl Counters {
    pub(crate) fn answered(&self, things: usize, from_store: bool) {
        let counter = if from_store { &self.misses } else { &self.hits };
        counter.fetch_add(things as u64, Ordering::Relaxed);
    }

    pub(crate) fn read(&self, bytes: usize) {
        self.bytes_read.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    pub(crate) fn written(&self, bytes: usize) {
        self.bytes_written.fetch_add(bytes as u64, Ordering::Relaxed);
    }

    pub(crate) fn evicted(&self) {
        self.evictions.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn counts(&self, bytes_held: u64) -> CacheLevelCounts {
        CacheLevelCounts {
            hits: self.hits.load(Ordering::Relaxed),
            misses: self.misses.load(Ordering::Relaxed),
            bytes_read: self.bytes_read.load(Ordering::Relaxed),
            bytes_written: self.bytes_written.load(Ordering::Relaxed),
            bytes_held,
            evictions: self.evictions.load(Ordering::Relaxed),
        }
    }
}
