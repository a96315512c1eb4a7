//! The memory that the caches of all storage namespaces share.

use std::collections::HashMap;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use braid_resources::memory_budget::{CacheKind, budget};
use braid_single_flight::Flights;
use braid_tree::{DataBlock, KeptChanges, Metarange, Passes, Table, TableIndex, TreeError, open_range};
use braid_types::RangeId;
use bytes::Bytes;
use moka::policy::EvictionPolicy;
use parking_lot::Mutex;

use crate::CacheCounts;
use crate::error::interrupted;
use crate::fetched_ranges::FetchedRanges;
use crate::key::{BlockKey, FileKey};
use crate::loading_cache::LoadingCache;

/// Approximate overhead of an entry: its key and its list nodes.
const OVERHEAD_BYTES: usize = 200;

/// Memory limits. Each cache level has its own, so that one cannot evict another.
///
/// A lookup takes a single read if the metarange and the range's index are in memory. These take a few
/// hundred KiB per million entries, so the defaults, meant for a metadata node, cover hundreds of millions of
/// entries. They shrink to fit the process's memory budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CacheOptions {
    /// Capacity for metaranges and their pages, in bytes. They take about 300 bytes per range.
    pub metarange_bytes: u64,
    /// Capacity for range indexes, in bytes.
    pub index_bytes: u64,
    /// Capacity for decoded data blocks, in bytes.
    pub block_bytes: u64,
    /// Capacity for whole ranges in their stored form, in bytes. Holds ranges that were written, or read by
    /// folds, merges, diffs and scans. It also limits the ranges that are fetched ahead.
    pub file_bytes: u64,
    /// Capacity for whole ranges with their decoded blocks, in bytes. Holds those of `file_bytes` that are read again.
    pub decoded_bytes: u64,
    /// Capacity for the changes of folds, in bytes. Their diffs then read no range.
    pub change_bytes: u64,
}

impl Default for CacheOptions {
    fn default() -> Self {
        Self {
            metarange_bytes: budget().cache_bytes(CacheKind::Metaranges),
            index_bytes: budget().cache_bytes(CacheKind::RangeIndexes),
            block_bytes: budget().cache_bytes(CacheKind::Blocks),
            file_bytes: budget().cache_bytes(CacheKind::RangeFiles),
            decoded_bytes: budget().cache_bytes(CacheKind::DecodedRanges),
            change_bytes: budget().cache_bytes(CacheKind::Changes),
        }
    }
}

impl CacheOptions {
    /// Returns options that disable caching.
    pub fn none() -> Self {
        Self {
            metarange_bytes: 0,
            index_bytes: 0,
            block_bytes: 0,
            file_bytes: 0,
            decoded_bytes: 0,
            change_bytes: 0,
        }
    }
}

/// In-memory caches for the trees of any number of storage namespaces.
pub struct RangeMemory {
    options: CacheOptions,
    pub(crate) metaranges: LoadingCache<FileKey, Arc<Metarange>>,
    pub(crate) indexes: LoadingCache<FileKey, Arc<TableIndex>>,
    pub(crate) blocks: LoadingCache<BlockKey, DataBlock>,
    /// In-flight reads of several blocks in one request, by first and last block.
    pub(crate) runs: Flights<(BlockKey, u32), Vec<DataBlock>, TreeError>,
    pub(crate) files: LoadingCache<FileKey, KeptFile>,
    /// Tables that keep their decoded blocks.
    pub(crate) decoded: LoadingCache<FileKey, Table>,
    pub(crate) fetched: FetchedRanges,
    /// By the tree before a fold, and the tree after it.
    pub(crate) changes: LoadingCache<[FileKey; 2], Arc<KeptChanges>>,
    /// The numbers of the namespaces, by name.
    namespaces: Mutex<HashMap<Arc<str>, u32>>,
}

impl RangeMemory {
    /// Creates empty caches.
    pub fn new(options: CacheOptions) -> Self {
        Self {
            options,
            // A branch's new head must displace the old ones, however often those were used.
            metaranges: LoadingCache::with_policy(
                EvictionPolicy::lru(),
                options.metarange_bytes,
                |metarange: &Arc<Metarange>| metarange.memory_bytes() + OVERHEAD_BYTES,
            ),
            indexes: LoadingCache::new(options.index_bytes, |index: &Arc<TableIndex>| {
                index.memory_bytes() + OVERHEAD_BYTES
            }),
            blocks: LoadingCache::new(options.block_bytes, |block: &DataBlock| {
                block.memory_bytes() + OVERHEAD_BYTES
            }),
            runs: Flights::new(interrupted),
            files: LoadingCache::new(options.file_bytes, |file: &KeptFile| {
                file.0.file.len() + OVERHEAD_BYTES
            }),
            // Commits keep replacing ranges, so that the newest matter most.
            decoded: LoadingCache::with_policy(
                EvictionPolicy::lru(),
                options.decoded_bytes,
                |table: &Table| table.file().len() + table.decoded_bytes() + OVERHEAD_BYTES,
            ),
            fetched: FetchedRanges::new(options.file_bytes),
            changes: LoadingCache::with_policy(
                EvictionPolicy::lru(),
                options.change_bytes,
                |changes: &Arc<KeptChanges>| changes.memory_bytes() + OVERHEAD_BYTES,
            ),
            namespaces: Mutex::default(),
        }
    }

    /// Returns the memory limits.
    pub fn options(&self) -> CacheOptions {
        self.options
    }

    /// Returns the statistics so far.
    pub fn counts(&self) -> CacheCounts {
        CacheCounts {
            metaranges: self.metaranges.counts(),
            indexes: self.indexes.counts(),
            blocks: self.blocks.counts(),
            files: self.files.counts(),
            decoded: self.decoded.counts(),
            changes: self.changes.counts(),
        }
    }

    /// Returns the number assigned to a storage namespace. Numbers are never released: there is one per
    /// repository that this process has served.
    pub(crate) fn number(&self, namespace: Arc<str>) -> u32 {
        let mut namespaces = self.namespaces.lock();
        let next = u32::try_from(namespaces.len()).expect("there are fewer than 2^32 storage namespaces");
        *namespaces.entry(namespace).or_insert(next)
    }
}

impl fmt::Debug for RangeMemory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RangeMemory").field("counts", &self.counts()).finish_non_exhaustive()
    }
}

/// A whole range in its stored form, opened on first read. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct KeptFile(Arc<Kept>);

#[derive(Debug)]
struct Kept {
    file: Bytes,
    table: OnceLock<Result<Table, TreeError>>,
    was_read: AtomicBool,
}

impl KeptFile {
    pub(crate) fn new(file: Bytes) -> Self {
        Self(Arc::new(Kept { file, table: OnceLock::new(), was_read: AtomicBool::new(false) }))
    }

    /// Notes a read of the whole range, and returns whether there was one before.
    pub(crate) fn note_read(&self) -> bool {
        self.0.was_read.swap(true, Ordering::Relaxed)
    }

    /// Makes the first of several passes keep its decoded blocks, as the second would.
    pub(crate) fn expect(&self, passes: Passes) {
        if passes == Passes::Several {
            self.note_read();
        }
    }

    pub(crate) fn table(&self, id: &RangeId) -> Result<Table, TreeError> {
        self.0.table.get_or_init(|| open_range(id, self.0.file.clone())).clone()
    }
}
