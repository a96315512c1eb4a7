//! A store whose hot tables are spread over several key ranges, so that a cluster can serve them from several regions.
//!
//! It looks like any other store. A *copied* table has each row in every shard: a write changes all copies in its transaction,
//! and a read takes one. Locks and scans use the first. A *striped* table has each row in one shard, and a scan merges them.

mod layout;
#[cfg(test)]
mod tests;

use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::Clock;
use bytes::Bytes;
use futures::future::try_join_all;

pub use layout::Layout;

use crate::{
    Conflict, Fetched, KeyRange, Kv, KvError, KvRead, Mode, Outcome, Prefetch, ScanOptions, Snapshot,
    Timestamp, Transaction,
};

type Rows = Vec<(Bytes, Bytes)>;

/// Returns the store as its stored layout says: unchanged if it has none.
#[boxed]
pub async fn open_spread(inner: Arc<dyn Kv>) -> Result<Arc<dyn Kv>, KvError> {
    Ok(match inner.snapshot().await?.get(layout::KEY).await? {
        Some(row) => Arc::new(Spread { inner, layout: Arc::new(Layout::decode(&row)?) }),
        None => inner,
    })
}

/// Stores a layout in a store that nothing else uses. It takes effect when the store is [opened](open_spread) next.
///
/// # Errors
/// [`KvError::Cluster`] if its tables have rows in another layout.
#[boxed]
pub async fn store_layout(kv: &dyn Kv, layout: &Layout) -> Result<(), KvError> {
    let mut txn = kv.begin(Mode::Optimistic).await?;
    insert_layout(&mut *txn, layout).await?;
    match txn.commit().await {
        Outcome::Committed(_) => Ok(()),
        Outcome::Refused(error) => Err(error),
        Outcome::Conflict(conflict) => Err(KvError::Cluster { cause: conflict.to_string() }),
        Outcome::Unknown(cause) => Err(KvError::Unavailable { cause }),
    }
}

/// Like [`store_layout`], as a part of a transaction.
#[boxed]
pub async fn insert_layout(txn: &mut dyn Transaction, layout: &Layout) -> Result<(), KvError> {
    let (found, row) = (txn.get(layout::KEY).await?, layout.encode());
    if found.as_ref() == Some(&row) {
        return Ok(());
    }
    for table in layout.tables() {
        if found.is_some() || !txn.scan(&table, ScanOptions::first(1)).await?.is_empty() {
            return Err(KvError::Cluster { cause: "it has records in another layout".to_owned() });
        }
    }
    txn.insert(Bytes::from_static(layout::KEY), row);
    Ok(())
}

/// Returns whether a store has a layout.
#[boxed]
pub async fn is_spread(snapshot: &dyn Snapshot) -> Result<bool, KvError> {
    Ok(snapshot.get(layout::KEY).await?.is_some())
}

struct Spread<T> {
    inner: T,
    layout: Arc<Layout>,
}

impl<T> Spread<T> {
    fn around<U>(&self, inner: U) -> Spread<U> {
        Spread { inner, layout: Arc::clone(&self.layout) }
    }

    fn to_read(&self, keys: &[Bytes], timestamp: Timestamp) -> Vec<Bytes> {
        keys.iter().map(|key| self.layout.to_read(key, timestamp)).collect()
    }

    async fn merged<F: Future<Output = Result<Rows, KvError>>>(
        &self,
        range: &KeyRange,
        options: ScanOptions,
        scan: impl Fn(KeyRange) -> F,
    ) -> Result<Rows, KvError> {
        let parts = try_join_all(self.layout.to_scan(range).into_iter().map(scan)).await?;
        let mut rows: Rows =
            parts.into_iter().flatten().map(|(key, row)| (layout::plain(&key), row)).collect();
        rows.sort_by(|(one, _), (other, _)| if options.reverse { other.cmp(one) } else { one.cmp(other) });
        rows.truncate(options.limit);
        Ok(rows)
    }
}

#[boxed]
impl Kv for Spread<Arc<dyn Kv>> {
    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        Ok(Arc::new(self.around(self.inner.snapshot().await?)))
    }

    /// The copy to read depends on the state, so the rows cannot be named before it is chosen.
    async fn snapshot_expecting(&self, _: &Prefetch) -> Result<Arc<dyn Snapshot>, KvError> {
        self.snapshot().await
    }

    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        Ok(Arc::new(self.around(self.inner.snapshot_at(timestamp).await?)))
    }

    async fn snapshot_since(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        Ok(Arc::new(self.around(self.inner.snapshot_since(timestamp).await?)))
    }

    async fn held_snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        Ok(Arc::new(self.around(self.inner.held_snapshot().await?)))
    }

    async fn held_snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        Ok(Arc::new(self.around(self.inner.held_snapshot_at(timestamp).await?)))
    }

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        Ok(Box::new(self.around(self.inner.begin(mode).await?)))
    }

    async fn begin_expecting(&self, mode: Mode, _: &Prefetch) -> Result<Box<dyn Transaction>, KvError> {
        self.begin(mode).await
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        self.inner.confirm_durable().await
    }

    fn lineage(&self) -> u32 {
        self.inner.lineage()
    }

    async fn destroy(&self, range: KeyRange) -> Result<(), KvError> {
        try_join_all(self.layout.to_destroy(&range).into_iter().map(|part| self.inner.destroy(part)))
            .await
            .map(drop)
    }

    async fn collect_garbage(&self) -> Result<(), KvError> {
        self.inner.collect_garbage().await
    }

    fn skip_past(&self, timestamp: Timestamp) {
        self.inner.skip_past(timestamp);
    }

    fn settled(&self, timestamp: Timestamp) -> Timestamp {
        self.inner.settled(timestamp)
    }

    fn is_remote(&self) -> bool {
        self.inner.is_remote()
    }

    fn writable(&self) -> Result<(), KvError> {
        self.inner.writable()
    }

    fn clock(&self) -> Arc<dyn Clock> {
        self.inner.clock()
    }

    fn warnings(&self) -> Vec<String> {
        self.inner.warnings()
    }

    fn lanes(&self) -> u16 {
        self.inner.lanes()
    }

    fn max_snapshot_age(&self) -> Duration {
        self.inner.max_snapshot_age()
    }

    async fn close(&self) {
        self.inner.close().await;
    }
}

#[boxed]
impl<R: Deref<Target: KvRead> + Send + Sync> KvRead for Spread<R> {
    fn timestamp(&self) -> Timestamp {
        self.inner.timestamp()
    }

    fn is_remote(&self) -> bool {
        self.inner.is_remote()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.inner.get(&self.layout.to_read(&Bytes::copy_from_slice(key), self.timestamp())).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        self.inner.get_many(&self.to_read(keys, self.timestamp())).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Rows, KvError> {
        self.merged(range, options, |part| async move { self.inner.scan(&part, options).await }).await
    }

    /// Each range is merged from its shards.
    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        rows.fetch_apart(self).await
    }
}

impl Snapshot for Spread<Arc<dyn Snapshot>> {
    fn pin(&self) {
        self.inner.pin();
    }
}

#[boxed]
impl Transaction for Spread<Box<dyn Transaction>> {
    fn put(&mut self, key: Bytes, value: Bytes) {
        self.layout.copies(&key).for_each(|copy| self.inner.put(copy, value.clone()));
        self.inner.put(self.layout.first(&key), value);
    }

    fn delete(&mut self, key: Bytes) {
        self.layout.copies(&key).for_each(|copy| self.inner.delete(copy));
        self.inner.delete(self.layout.first(&key));
    }

    fn insert(&mut self, key: Bytes, value: Bytes) {
        self.layout.copies(&key).for_each(|copy| self.inner.insert(copy, value.clone()));
        self.inner.insert(self.layout.first(&key), value);
    }

    fn lock(&mut self, key: Bytes) {
        self.inner.lock(self.layout.first(&key));
    }

    async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, KvError> {
        let key = self.layout.first(&Bytes::copy_from_slice(key));
        self.inner.lock_for_update(&key, wait).await
    }

    async fn lock_all_for_update(
        &mut self,
        keys: &[Bytes],
        wait: Duration,
    ) -> Result<Vec<Option<Bytes>>, KvError> {
        let keys: Vec<_> = keys.iter().map(|key| self.layout.first(key)).collect();
        self.inner.lock_all_for_update(&keys, wait).await
    }

    async fn commit(self: Box<Self>) -> Outcome {
        match self.inner.commit().await {
            Outcome::Conflict(Conflict { key, reason }) => {
                Outcome::Conflict(Conflict { key: layout::plain(&key), reason })
            }
            outcome => outcome,
        }
    }
}
