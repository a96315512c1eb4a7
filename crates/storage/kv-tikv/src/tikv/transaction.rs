//! Transactions of a TiKV store.

use super::{convert, shared::Shared};
use braid_boxed::boxed;
use braid_kv::backend::Age;
use braid_kv::{Fetched, KeyRange, KvError, KvRead, Outcome, Prefetch, ScanOptions, Timestamp, Transaction};
use braid_stopwatch::Part;
use bytes::Bytes;
use std::{sync::Arc, time::Duration};
use tokio::sync::OwnedSemaphorePermit;
use tracing::{Instrument, debug_span};

/// A transaction, the age of its snapshot, and its slot among the open transactions.
pub(super) struct TikvTransaction {
    pub(super) shared: Arc<Shared>,
    pub(super) inner: braid_tikv::Transaction,
    pub(super) age: Age,
    pub(super) slot: OwnedSemaphorePermit,
}

impl TikvTransaction {
    /// Checks the snapshot's age after a read, like [`TikvSnapshot`](super::snapshot::TikvSnapshot).
    fn answer<T>(&self, read: Result<T, braid_tikv::Error>) -> Result<T, KvError> {
        let read = read.map_err(|error| self.shared.failed(error))?;
        self.shared.ages.check(self.inner.timestamp(), self.age)?;
        Ok(read)
    }

    /// Handles the result of a lock requested at `age`, which becomes the age of all later reads.
    fn locked<T>(
        &mut self,
        locked: Result<T, braid_tikv::Error>,
        age: Age,
        wait: Duration,
    ) -> Result<T, KvError> {
        let locked = locked.map_err(|error| match self.shared.failed(error) {
            KvError::LockTimeout { key, .. } => KvError::LockTimeout { key, waited: wait },
            other => other,
        })?;
        self.shared.ages.note(self.inner.timestamp(), age);
        self.age = age;
        Ok(locked)
    }

    fn enter(&self, key: Bytes) -> Bytes {
        self.shared.keys.enter_owned(key)
    }
}

#[boxed]
impl KvRead for TikvTransaction {
    fn timestamp(&self) -> Timestamp {
        u64::from(self.inner.timestamp()).into()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        let _activity = Part::Database.begin();
        let key = self.shared.keys.enter(key);
        self.answer(self.inner.get(&key).await)
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        let _activity = Part::Database.begin();
        let keys: Vec<_> = keys.iter().map(|key| self.shared.keys.enter(key)).collect();
        self.answer(self.inner.batch_get(&keys).await)
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        let _activity = Part::Database.begin();
        let keys = &self.shared.keys;
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let read = self.inner.scan(&keys.enter_range(range), convert::options(options)).await;
        let pairs = self.answer(read)?;
        Ok(pairs.into_iter().map(|(key, value)| (keys.leave(&key), value)).collect())
    }

    fn is_remote(&self) -> bool {
        true
    }

    /// TiKV has no request for both keys and ranges.
    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        rows.fetch_apart(self).await
    }
}

#[boxed]
impl Transaction for TikvTransaction {
    fn put(&mut self, key: Bytes, value: Bytes) {
        let key = self.enter(key);
        self.inner.put(key, value);
    }

    fn delete(&mut self, key: Bytes) {
        let key = self.enter(key);
        self.inner.delete(key);
    }

    fn insert(&mut self, key: Bytes, value: Bytes) {
        let key = self.enter(key);
        self.inner.insert(key, value);
    }

    fn lock(&mut self, key: Bytes) {
        let key = self.enter(key);
        self.inner.lock(key);
    }

    async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, KvError> {
        let _activity = Part::Database.begin();
        let (age, entered) = (self.shared.ages.young(), self.shared.keys.enter(key));
        let locked = self.inner.lock_for_update(&entered, wait).await;
        self.locked(locked, age, wait)
    }

    async fn lock_all_for_update(
        &mut self,
        keys: &[Bytes],
        wait: Duration,
    ) -> Result<Vec<Option<Bytes>>, KvError> {
        let _activity = Part::Database.begin();
        let age = self.shared.ages.young();
        let entered: Vec<Bytes> = keys.iter().map(|key| self.shared.keys.enter(key)).collect();
        let locked = self.inner.lock_all_for_update(&entered, wait).await;
        self.locked(locked, age, wait)
    }

    async fn commit(self: Box<Self>) -> Outcome {
        let _activity = Part::Database.begin();
        let Self { shared, inner, slot, .. } = *self;
        let age = shared.ages.young();
        let read_at = inner.timestamp();
        let outcome = inner.commit().instrument(debug_span!("kv.commit")).await;
        if let braid_tikv::Outcome::Committed(at) = outcome {
            shared.ages.note(at, age);
        }
        drop(slot);
        // A transaction without writes commits at its own timestamp, and asks nobody.
        let is_empty = matches!(outcome, braid_tikv::Outcome::Committed(at) if at == read_at);
        let outcome = convert::outcome(outcome, &shared.keys);
        if !is_empty {
            shared.last_write.note(&outcome);
        }
        outcome
    }
}
