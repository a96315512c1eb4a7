//! The ranges that folds, merges and diffs have [fetched ahead](braid_tree::RangeStore::fetch_ahead).
//!
//! They go to the cache of files like any others. But that cache may evict or reject a range before it is used, so whoever asked
//! for the range also holds it. All held ranges of a process together fit that cache.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use braid_single_flight::Flight;
use braid_tree::{RangeDescriptor, TreeError};
use parking_lot::Mutex;

use crate::key::FileKey;
use crate::memory::KeptFile;
use crate::source::Source;

/// Metaranges tell the size of a range's records, but not that of its file. Files with random paths are the largest, at a
/// little less than half.
const RECORD_BYTES_PER_FILE_BYTE: u64 = 2;

type HeldRangeMap = Mutex<HashMap<FileKey, Weak<FetchedRange>>>;

/// The held ranges of all storage namespaces.
pub(crate) struct FetchedRanges {
    held: Arc<HeldRangeMap>,
    bytes: Arc<AtomicU64>,
    most_bytes: u64,
}

/// A range that is in memory, or on its way, until this is dropped.
pub(crate) struct FetchedRange {
    key: FileKey,
    file: Flight<KeptFile, TreeError>,
    held: Arc<HeldRangeMap>,
    _reserved: Arc<Reserved>,
}

/// The memory of one range. Its read shares it, since a read goes on when nobody waits for it any more.
pub(crate) struct Reserved {
    bytes: u64,
    total: Arc<AtomicU64>,
}

impl FetchedRanges {
    pub(crate) fn new(most_bytes: u64) -> Self {
        Self { held: Arc::default(), bytes: Arc::default(), most_bytes }
    }

    /// Holds a range, and begins its read with `start` unless it is held already. Returns `None` if it does not fit.
    pub(crate) fn hold(
        &self,
        key: FileKey,
        range: &RangeDescriptor,
        start: impl FnOnce(Arc<Reserved>) -> Flight<KeptFile, TreeError>,
    ) -> Option<Arc<FetchedRange>> {
        if let Some(fetched) = self.find(&key) {
            return Some(fetched);
        }
        let reserved = Arc::new(self.reserve(range.size / RECORD_BYTES_PER_FILE_BYTE)?);
        let file = start(Arc::clone(&reserved));
        let fetched = Arc::new(FetchedRange { key, file, held: Arc::clone(&self.held), _reserved: reserved });
        self.held.lock().insert(key, Arc::downgrade(&fetched));
        Some(fetched)
    }

    /// Returns a held range. A read that has failed is reported once, so that later readers try again.
    pub(crate) async fn file(&self, key: &FileKey, source: &Source) -> Result<Option<KeptFile>, TreeError> {
        let Some(fetched) = self.find(key) else { return Ok(None) };
        source.wait_for(fetched.file.clone()).await.map(Some).inspect_err(|_| fetched.forget())
    }

    fn find(&self, key: &FileKey) -> Option<Arc<FetchedRange>> {
        self.held.lock().get(key).and_then(Weak::upgrade)
    }

    fn reserve(&self, bytes: u64) -> Option<Reserved> {
        let add = |total: u64| total.checked_add(bytes).filter(|total| *total <= self.most_bytes);
        self.bytes.try_update(Ordering::Relaxed, Ordering::Relaxed, add).ok()?;
        Some(Reserved { bytes, total: Arc::clone(&self.bytes) })
    }
}

impl FetchedRange {
    /// Hides it from readers, unless a later fetch has taken its place.
    fn forget(&self) {
        let mut held = self.held.lock();
        if held.get(&self.key).is_some_and(|listed| std::ptr::eq(listed.as_ptr(), self)) {
            held.remove(&self.key);
        }
    }
}

impl Drop for FetchedRange {
    fn drop(&mut self) {
        self.forget();
    }
}

impl Drop for Reserved {
    fn drop(&mut self) {
        self.total.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}
