//! Prefetching: reads many keys and ranges in one round trip and serves later reads of them from memory.
//!
//! Reading records one by one costs a round trip each. Keys that can be predicted are read together; a wrong
//! guess only enlarges that request. The values come from the state that the reader sees anyway, so results
//! do not change. A store in this process is read key by key.

use crate::{KeyRange, KvError, KvRead, Outcome, ScanOptions, Snapshot, Timestamp, Transaction};
use braid_boxed::boxed;
use bytes::Bytes;
use futures::future::{try_join, try_join_all};
use std::{collections::HashMap, ops::Deref, sync::Arc, time::Duration};

type Rows = Vec<(Bytes, Bytes)>;

/// What to prefetch.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Prefetch {
    /// The keys to look up.
    pub keys: Vec<Bytes>,
    /// The ranges to scan, each with its limit.
    pub scans: Vec<(KeyRange, usize)>,
}

/// The rows of a [`Prefetch`], in its order.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Fetched {
    /// The value of each key.
    pub values: Vec<Option<Bytes>>,
    /// The first rows of each range.
    pub pages: Vec<Rows>,
}

impl Prefetch {
    /// Prefetches these keys.
    pub fn keys(keys: impl IntoIterator<Item = Bytes>) -> Self {
        Self { keys: keys.into_iter().collect(), scans: Vec::new() }
    }

    /// Also prefetches these keys.
    pub fn and_keys(mut self, keys: impl IntoIterator<Item = Bytes>) -> Self {
        self.keys.extend(keys);
        self
    }

    /// Also prefetches the first rows of each range, up to its limit.
    pub fn scans(mut self, scans: impl IntoIterator<Item = (KeyRange, usize)>) -> Self {
        self.scans.extend(scans);
        self
    }

    /// Returns the snapshot, with the rows read.
    #[boxed]
    pub async fn snapshot(self, inner: Arc<dyn Snapshot>) -> Result<Arc<dyn Snapshot>, KvError> {
        if !inner.is_remote() {
            return Ok(inner);
        }
        let fetched = inner.fetch(&self).await?;
        Ok(self.serve(fetched, inner))
    }

    /// Returns the snapshot, with the rows that were `fetched` from its state.
    pub fn serve(&self, fetched: Fetched, inner: Arc<dyn Snapshot>) -> Arc<dyn Snapshot> {
        Arc::new(Ahead { inner, known: Known::new(self, fetched) })
    }

    /// Returns the transaction, with the rows read.
    #[boxed]
    pub async fn transaction(self, inner: Box<dyn Transaction>) -> Result<Box<dyn Transaction>, KvError> {
        if !inner.is_remote() {
            return Ok(inner);
        }
        let known = Known::new(&self, inner.fetch(&self).await?);
        Ok(Box::new(Ahead { inner, known }))
    }

    /// Like [`snapshot`](Self::snapshot). The rows also serve a transaction that has written nothing, if it reads the same state.
    #[boxed]
    pub async fn shared(
        self,
        inner: Arc<dyn Snapshot>,
        mut txn: Box<dyn Transaction>,
    ) -> Result<(Arc<dyn Snapshot>, Box<dyn Transaction>), KvError> {
        let known = Known::new(&self, inner.fetch(&self).await?);
        if txn.timestamp() == inner.timestamp() {
            txn = Box::new(Ahead { inner: txn, known: known.clone() });
        }
        Ok((Arc::new(Ahead { inner, known }), txn))
    }

    /// Reads the keys and each range by concurrent calls.
    pub async fn fetch_apart<R: KvRead + ?Sized>(&self, reader: &R) -> Result<Fetched, KvError> {
        let mut pages = Vec::with_capacity(self.scans.len());
        for (range, limit) in &self.scans {
            pages.push(reader.scan(range, ScanOptions::first(*limit)));
        }
        let (values, pages) = try_join(reader.get_many(&self.keys), try_join_all(pages)).await?;
        Ok(Fetched { values, pages })
    }
}

/// A range and all of its rows.
#[derive(Debug, Clone)]
struct Covered {
    range: KeyRange,
    rows: Rows,
}

impl Covered {
    fn new(asked: &KeyRange, limit: usize, rows: Rows) -> Self {
        let range = match rows.last() {
            _ if rows.len() < limit => asked.clone(),
            Some((last, _)) => KeyRange::new(asked.start.clone(), asked.after(last).start),
            None => asked.before(b""),
        };
        Self { range, rows }
    }

    fn get(&self, key: &[u8]) -> Option<Option<Bytes>> {
        let place = || self.rows.binary_search_by(|(found, _)| found[..].cmp(key)).ok();
        self.range.contains(key).then(|| place().map(|place| self.rows[place].1.clone()))
    }

    /// Returns the result of a scan, unless it needs rows outside the range.
    fn scan(&self, range: &KeyRange, options: ScanOptions) -> Option<Rows> {
        if options.reverse || !self.range.contains(&range.start) {
            return None;
        }
        let rows = self.rows.iter().filter(|(key, _)| range.contains(key)).take(options.limit);
        let value = |value: &Bytes| if options.keys_only { Bytes::new() } else { value.clone() };
        let rows: Rows = rows.map(|(key, found)| (key.clone(), value(found))).collect();
        let ends_within = self.range.end.is_empty() || (!range.end.is_empty() && range.end <= self.range.end);
        (ends_within || rows.len() == options.limit).then_some(rows)
    }
}

/// Prefetched rows.
#[derive(Debug, Default, Clone)]
struct Known {
    values: HashMap<Bytes, Option<Bytes>>,
    ranges: Vec<Covered>,
}

impl Known {
    fn new(asked: &Prefetch, Fetched { values, pages }: Fetched) -> Self {
        let ranges =
            asked.scans.iter().zip(pages).map(|((range, limit), rows)| Covered::new(range, *limit, rows));
        Self { values: asked.keys.iter().cloned().zip(values).collect(), ranges: ranges.collect() }
    }

    fn get(&self, key: &[u8]) -> Option<Option<Bytes>> {
        self.values.get(key).cloned().or_else(|| self.ranges.iter().find_map(|covered| covered.get(key)))
    }

    fn scan(&self, range: &KeyRange, options: ScanOptions) -> Option<Rows> {
        self.ranges.iter().find_map(|covered| covered.scan(range, options))
    }

    /// Returns the prefetched values of `keys`, and the keys that were not prefetched.
    fn split(&self, keys: &[Bytes]) -> (Vec<Option<Option<Bytes>>>, Vec<Bytes>) {
        let values: Vec<_> = keys.iter().map(|key| self.get(key)).collect();
        let missing = keys.iter().zip(&values).filter(|(_, value)| value.is_none());
        let missing = missing.map(|(key, _)| key.clone()).collect();
        (values, missing)
    }

    /// Like [`split`](Self::split), for ranges with their limits.
    fn split_scans(&self, scans: &[(KeyRange, usize)]) -> (Vec<Option<Rows>>, Vec<(KeyRange, usize)>) {
        let pages: Vec<_> =
            scans.iter().map(|(range, limit)| self.scan(range, ScanOptions::first(*limit))).collect();
        let missing = scans.iter().zip(&pages).filter(|(_, page)| page.is_none());
        let missing = missing.map(|(scan, _)| scan.clone()).collect();
        (pages, missing)
    }

    fn forget(&mut self, key: &[u8]) {
        self.values.remove(key);
        self.ranges.retain(|covered| !covered.range.contains(key));
    }
}

/// Fills the gaps of `known` with `read`, in order.
fn fill<T>(known: Vec<Option<T>>, read: Vec<T>) -> Vec<T> {
    let mut read = read.into_iter();
    let mut next = || read.next().expect("all that was missing was read");
    known.into_iter().map(|value| value.unwrap_or_else(&mut next)).collect()
}

/// A snapshot or a transaction with prefetched rows.
struct Ahead<R> {
    inner: R,
    /// Prefetched values, except those of keys written since.
    known: Known,
}

#[boxed]
impl<R: Deref<Target: KvRead> + Send + Sync> KvRead for Ahead<R> {
    fn timestamp(&self) -> Timestamp {
        self.inner.timestamp()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        match self.known.get(key) {
            Some(value) => Ok(value),
            None => self.inner.get(key).await,
        }
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        match self.known.split(keys) {
            (known, missing) if missing.is_empty() => Ok(fill(known, Vec::new())),
            (known, missing) => Ok(fill(known, self.inner.get_many(&missing).await?)),
        }
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        match self.known.scan(range, options) {
            Some(rows) => Ok(rows),
            None => self.inner.scan(range, options).await,
        }
    }

    fn is_remote(&self) -> bool {
        self.inner.is_remote()
    }

    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        let (values, keys) = self.known.split(&rows.keys);
        let (pages, scans) = self.known.split_scans(&rows.scans);
        let read = match keys.is_empty() && scans.is_empty() {
            true => Fetched::default(),
            false => self.inner.fetch(&Prefetch { keys, scans }).await?,
        };
        Ok(Fetched { values: fill(values, read.values), pages: fill(pages, read.pages) })
    }
}

impl Snapshot for Ahead<Arc<dyn Snapshot>> {
    fn pin(&self) {
        self.inner.pin();
    }
}

#[boxed]
impl Transaction for Ahead<Box<dyn Transaction>> {
    fn put(&mut self, key: Bytes, value: Bytes) {
        self.known.forget(&key);
        self.inner.put(key, value);
    }

    fn delete(&mut self, key: Bytes) {
        self.known.forget(&key);
        self.inner.delete(key);
    }

    fn insert(&mut self, key: Bytes, value: Bytes) {
        self.known.forget(&key);
        self.inner.insert(key, value);
    }

    fn lock(&mut self, key: Bytes) {
        self.inner.lock(key);
    }

    async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, KvError> {
        // The read timestamp advances, so the prefetched values are stale.
        self.known = Known::default();
        self.inner.lock_for_update(key, wait).await
    }

    async fn lock_all_for_update(
        &mut self,
        keys: &[Bytes],
        wait: Duration,
    ) -> Result<Vec<Option<Bytes>>, KvError> {
        self.known = Known::default();
        self.inner.lock_all_for_update(keys, wait).await
    }

    async fn commit(self: Box<Self>) -> Outcome {
        self.inner.commit().await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Kv, Memory, MemorySettings, Mode};
    use braid_types::SystemClock;
    use parking_lot::Mutex;
    use proptest::{
        collection::{btree_set, vec},
        prelude::*,
    };

    fn b(text: &'static str) -> Bytes {
        Bytes::from_static(text.as_bytes())
    }

    async fn filled() -> Memory {
        let kv = Memory::new(MemorySettings::default(), Arc::new(SystemClock));
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        txn.put(b("a"), b("1"));
        txn.put(b("b"), b("2"));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        kv
    }

    #[tokio::test]
    async fn a_fetch_joins_prefetched_rows_and_others_in_its_order() {
        let plain = filled().await.snapshot().await.unwrap();
        let scan = |prefix: &[u8]| (KeyRange::prefix(prefix), 5);
        let ahead = Prefetch::keys([b("b")]).scans([scan(b"b")]).snapshot(Arc::clone(&plain)).await.unwrap();
        let rows = Prefetch::keys([b("a"), b("b"), b("c")]).scans([scan(b"c"), scan(b"b"), scan(b"a")]);
        assert_eq!(ahead.fetch(&rows).await, plain.fetch(&rows).await);
    }

    /// A snapshot that records the requested keys.
    struct Asked {
        inner: Arc<dyn Snapshot>,
        keys: Arc<Mutex<Vec<Bytes>>>,
    }

    #[boxed]
    impl KvRead for Asked {
        fn timestamp(&self) -> Timestamp {
            self.inner.timestamp()
        }

        async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
            self.keys.lock().push(Bytes::copy_from_slice(key));
            self.inner.get(key).await
        }

        async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
            self.keys.lock().extend_from_slice(keys);
            self.inner.get_many(keys).await
        }

        async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
            self.keys.lock().push(range.start.clone());
            self.inner.scan(range, options).await
        }
    }

    impl Snapshot for Asked {
        fn pin(&self) {
            self.inner.pin();
        }
    }

    #[tokio::test]
    async fn what_was_read_ahead_is_not_read_again() {
        let keys = Arc::new(Mutex::new(Vec::new()));
        let inner = filled().await.snapshot().await.unwrap();
        let asked = Arc::new(Asked { inner, keys: Arc::clone(&keys) });
        let ahead = Prefetch::keys([b("a"), b("x")]).snapshot(asked).await.unwrap();
        assert_eq!(std::mem::take(&mut *keys.lock()), [b("a"), b("x")]);
        assert_eq!(ahead.get(b"a").await.unwrap(), Some(b("1")));
        let found = ahead.get_many(&[b("x"), b("b"), b("a"), b("c"), b("b")]).await.unwrap();
        assert_eq!(found, [None, Some(b("2")), Some(b("1")), None, Some(b("2"))]);
        assert_eq!(*keys.lock(), [b("b"), b("c"), b("b")]);
    }

    #[tokio::test]
    async fn a_transaction_sees_its_own_writes_all_the_same() {
        let kv = filled().await;
        let inner = kv.begin(Mode::Optimistic).await.unwrap();
        let mut txn = Prefetch::keys([b("a"), b("b"), b("c"), b("d")]).transaction(inner).await.unwrap();
        txn.put(b("a"), b("own"));
        txn.delete(b("b"));
        txn.insert(b("c"), b("own"));
        txn.lock(b("d"));
        for (key, value) in [("a", Some("own")), ("b", None), ("c", Some("own")), ("d", None)] {
            assert_eq!(txn.get(key.as_bytes()).await.unwrap(), value.map(b), "{key}");
        }
        let all = [b("a"), b("b"), b("c")];
        assert_eq!(txn.get_many(&all).await.unwrap(), [Some(b("own")), None, Some(b("own"))]);
    }

    #[tokio::test]
    async fn what_was_read_ahead_is_forgotten_when_the_state_moves() {
        let kv = filled().await;
        let inner = kv.begin(Mode::Pessimistic).await.unwrap();
        let mut txn = Prefetch::keys([b("a"), b("b")]).transaction(inner).await.unwrap();
        let mut other = kv.begin(Mode::Optimistic).await.unwrap();
        other.put(b("a"), b("new"));
        assert!(matches!(other.commit().await, Outcome::Committed(_)));
        assert_eq!(txn.get(b"a").await.unwrap(), Some(b("1")));
        txn.lock_for_update(b"b", Duration::ZERO).await.unwrap();
        assert_eq!(txn.get(b"a").await.unwrap(), Some(b("new")));
    }

    #[tokio::test]
    async fn a_scanned_range_answers_gets_and_scans_as_far_as_it_was_read() {
        let keys = Arc::new(Mutex::new(Vec::new()));
        let inner = filled().await.snapshot().await.unwrap();
        let asked = Arc::new(Asked { inner, keys: Arc::clone(&keys) });
        let ahead = Prefetch::default().scans([(KeyRange::all(), 1)]).snapshot(asked).await.unwrap();
        keys.lock().clear();
        assert_eq!(ahead.get_many(&[b("0"), b("a")]).await.unwrap(), [None, Some(b("1"))]);
        let from_0 = KeyRange::new(b("0"), b(""));
        assert_eq!(ahead.scan(&from_0, ScanOptions::first(1)).await.unwrap().len(), 1);
        assert!(keys.lock().is_empty());
        assert_eq!(ahead.scan(&from_0, ScanOptions::first(2)).await.unwrap().len(), 2);
        assert_eq!(ahead.get(b"b").await.unwrap(), Some(b("2")));
        assert_eq!(*keys.lock(), [b("0"), b("b")]);
    }

    fn key() -> impl Strategy<Value = Bytes> {
        vec(0..3u8, 0..3).prop_map(Bytes::from)
    }

    fn scan() -> impl Strategy<Value = (KeyRange, usize)> {
        ((key(), key()).prop_map(|(start, end)| KeyRange::new(start, end)), 0..6usize)
    }

    proptest! {
        #[test]
        fn prefetching_changes_no_result(
            stored in btree_set(key(), 0..9),
            prefetched in vec(scan(), 0..3),
            written in vec((key(), any::<bool>()), 0..2),
            (range, limit) in scan(),
            (read, reverse, keys_only) in (key(), any::<bool>(), any::<bool>()),
        ) {
            tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap().block_on(async {
                let kv = Memory::new(MemorySettings::default(), Arc::new(SystemClock));
                let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
                stored.iter().filter(|key| !key.is_empty()).for_each(|key| txn.put(key.clone(), key.clone()));
                assert!(matches!(txn.commit().await, Outcome::Committed(_)));
                let begin = async || kv.begin(Mode::Optimistic).await.unwrap();
                let ahead = Prefetch::default().scans(prefetched).transaction(begin().await).await.unwrap();
                let mut results = Vec::new();
                for mut txn in [begin().await, ahead] {
                    for (key, is_put) in written.clone() {
                        if is_put { txn.put(key, b("own")) } else { txn.delete(key) }
                    }
                    let options = ScanOptions { limit, reverse, keys_only };
                    results.push((txn.scan(&range, options).await, txn.get(&read).await));
                }
                assert_eq!(results[0], results[1]);
            });
        }
    }
}
