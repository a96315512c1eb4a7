//! The refs that this process has opened last in a local store, each with the rows that it was opened from.
//!
//! An opened ref is a function of those rows. A reader reads them again in its own snapshot, and decodes nothing if their bytes are
//! the same. So nothing is ever stale, and no writer has to know of this cache.

use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, KvError, ScanOptions};
use braid_resources::memory_budget::budget;
use braid_types::{CommitId, RepositoryName};
use bytes::Bytes;
use parking_lot::Mutex;

use crate::record::RepositoryRecord;
use crate::view::{Reads, View};

/// The number of refs with a full memory budget, and the most bytes that the rows of one may have.
const REFS: u64 = 512;
const ROW_BYTES: usize = 4 << 10;

/// What a ref was opened to.
#[derive(Clone)]
pub(crate) struct OpenedRef {
    pub(crate) repository: Arc<RepositoryRecord>,
    pub(crate) view: View,
    pub(crate) head: CommitId,
    pub(crate) reset_at: Option<i64>,
}

/// Keys, and their values in one state of the store.
#[derive(Default)]
pub(crate) struct Rows {
    keys: Vec<Bytes>,
    values: Vec<Option<Bytes>>,
}

struct CachedRef {
    name: String,
    rows: Rows,
    opened: OpenedRef,
}

/// Each ref has one slot, which it takes from any other. That needs no upkeep, unlike a cache that tracks uses.
pub(crate) struct OpenedRefs {
    slots: Vec<Mutex<Option<Arc<CachedRef>>>>,
    hasher: RandomState,
}

impl OpenedRefs {
    pub(crate) fn new() -> Self {
        Self::with_slots(budget().scale_cache(REFS).max(1))
    }

    pub(crate) fn with_slots(count: u64) -> Self {
        Self { slots: (0..count).map(|_| Mutex::default()).collect(), hasher: RandomState::new() }
    }

    /// Returns the ref with this name, if its rows in `reads` are those that it was opened from.
    pub(crate) async fn find(
        &self,
        reads: &dyn Reads,
        repository: &RepositoryName,
        name: &str,
    ) -> Result<Option<OpenedRef>, KvError> {
        let entry = self.slot(repository, name).lock().clone();
        let entry = entry.filter(|entry| entry.name == name && entry.opened.repository.name == *repository);
        let Some(entry) = entry else { return Ok(None) };
        let is_current = reads.get_many(&entry.rows.keys).await? == entry.rows.values;
        Ok(is_current.then(|| entry.opened.clone()))
    }

    /// Keeps a ref that depends on nothing but `rows`.
    pub(crate) fn keep(&self, name: &str, rows: Rows, opened: OpenedRef) {
        if rows.values.iter().flatten().map(Bytes::len).sum::<usize>() <= ROW_BYTES {
            let slot = self.slot(&opened.repository.name, name);
            *slot.lock() = Some(Arc::new(CachedRef { name: name.to_owned(), rows, opened }));
        }
    }

    fn slot(&self, repository: &RepositoryName, name: &str) -> &Mutex<Option<Arc<CachedRef>>> {
        &self.slots[self.hasher.hash_one((repository.as_str(), name)) as usize % self.slots.len()]
    }
}

/// A reader that records the rows that it reads.
pub(crate) struct RecordingReads<'a> {
    inner: &'a dyn Reads,
    /// `None` after a scan, whose result also depends on rows that it did not return.
    rows: Mutex<Option<Rows>>,
}

impl<'a> RecordingReads<'a> {
    pub(crate) fn new(inner: &'a dyn Reads) -> Self {
        Self { inner, rows: Mutex::new(Some(Rows::default())) }
    }

    /// Returns the rows, if they determine all that was read.
    pub(crate) fn into_rows(self) -> Option<Rows> {
        self.rows.into_inner()
    }

    /// Copies the value, which may be a slice of a larger buffer.
    fn record(&self, key: &[u8], value: Option<&[u8]>) {
        if let Some(rows) = &mut *self.rows.lock() {
            rows.keys.push(Bytes::copy_from_slice(key));
            rows.values.push(value.map(Bytes::copy_from_slice));
        }
    }
}

#[boxed]
impl Reads for RecordingReads<'_> {
    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        let value = self.inner.get(key).await?;
        self.record(key, value.as_deref());
        Ok(value)
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        let values = self.inner.get_many(keys).await?;
        keys.iter().zip(&values).for_each(|(key, value)| self.record(key, value.as_deref()));
        Ok(values)
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        *self.rows.lock() = None;
        self.inner.scan(range, options).await
    }
}
