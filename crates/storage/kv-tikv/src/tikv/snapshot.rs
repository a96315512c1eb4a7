//! Snapshots of a TiKV store.

use super::{convert, hold::Hold, shared::Shared};
use braid_boxed::boxed;
use braid_kv::backend::Age;
use braid_kv::{Fetched, KeyRange, KvError, KvRead, Prefetch, ScanOptions, Snapshot, Timestamp};
use braid_stopwatch::Part;
use bytes::Bytes;
use std::sync::Arc;

/// How long a snapshot can be read.
pub(super) enum Lifetime {
    /// Until it is too old.
    Limited(Age),
    /// As long as it is read.
    Held(Box<Hold>),
}

/// A state and its lifetime.
pub(super) struct TikvSnapshot {
    pub(super) shared: Arc<Shared>,
    pub(super) inner: braid_tikv::Snapshot,
    pub(super) lifetime: Lifetime,
}

impl TikvSnapshot {
    /// Returns the result of a read, unless the snapshot expired before the read finished. After garbage
    /// collection, TiKV returns wrong data without an error.
    async fn answer<T>(&self, read: Result<T, braid_tikv::Error>) -> Result<T, KvError> {
        let read = read.map_err(|error| self.shared.failed(error))?;
        match &self.lifetime {
            Lifetime::Limited(age) => self.shared.ages.check(self.inner.timestamp(), *age)?,
            Lifetime::Held(hold) => Box::pin(hold.check(&self.shared, self.inner.timestamp())).await?,
        }
        Ok(read)
    }
}

#[boxed]
impl KvRead for TikvSnapshot {
    fn timestamp(&self) -> Timestamp {
        u64::from(self.inner.timestamp()).into()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        let _activity = Part::Database.begin();
        let key = self.shared.keys.enter(key);
        self.answer(self.inner.get(&key).await).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        let _activity = Part::Database.begin();
        let keys: Vec<_> = keys.iter().map(|key| self.shared.keys.enter(key)).collect();
        self.answer(self.inner.batch_get(&keys).await).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        let _activity = Part::Database.begin();
        let keys = &self.shared.keys;
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let read = self.inner.scan(&keys.enter_range(range), convert::options(options)).await;
        let pairs = self.answer(read).await?;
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

impl Snapshot for TikvSnapshot {
    fn pin(&self) {
        if let Lifetime::Limited(age) = self.lifetime {
            self.shared.ages.pin(self.inner.timestamp(), age);
        }
    }
}
