//! Where the results of requests are stored.
//!
//! Results go into *generations*, each a key range that is destroyed as a whole. A row in the store names the current one,
//! so no clock decides where a result is. A generation takes two steps:
//!
//! | step | a request reads | it writes | it locks |
//! |---|---|---|---|
//! | `n` is open, for the lifetime of a result | `n`, `n - 1` | `n` | |
//! | `n` is closing | `n + 1`, `n` | `n` | `n + 1` |
//!
//! Attempts in the same step or in adjacent ones see each other's results, and conflict on a key. The clean-up takes a step
//! only once no transaction follows the one before the current, so a process may know the step a little late.
//!
//! Operations know only a result's plain key. The catalog's snapshots and transactions translate it.

use std::borrow::Cow;
use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use braid_kv::{
    Fetched, KeyRange, Kv, KvError, KvRead, Outcome, Prefetch, ScanOptions, Snapshot, Timestamp, Transaction,
};
use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::RwLock;

use crate::record::Row;
use crate::record::generation::{self, Generation, is_plain, record_key};
use crate::view::Reads;

type Values = Result<Vec<Option<Bytes>>, KvError>;

/// What this process knows about the generations.
pub(crate) struct RequestResults {
    kv: Arc<dyn Kv>,
    /// The step, and the latest timestamp at which it was read.
    known: RwLock<(Generation, Timestamp)>,
}

impl RequestResults {
    pub(crate) fn new(kv: Arc<dyn Kv>) -> Self {
        Self { kv, known: RwLock::default() }
    }

    /// Returns a snapshot that finds results by their plain keys.
    pub(crate) fn snapshot(self: &Arc<Self>, inner: Arc<dyn Snapshot>) -> Arc<dyn Snapshot> {
        Arc::new(Reader { inner, results: Arc::clone(self) })
    }

    /// Returns a transaction that finds results by their plain keys.
    pub(crate) fn transaction(self: &Arc<Self>, inner: Box<dyn Transaction>) -> Box<dyn Transaction> {
        Box::new(Reader { inner, results: Arc::clone(self) })
    }

    /// Returns the rows that a read of these will probably ask the store for.
    pub(crate) fn predict_stored<'a>(&self, rows: &'a Prefetch) -> Cow<'a, Prefetch> {
        if !rows.keys.iter().any(|key| is_plain(key)) {
            return Cow::Borrowed(rows);
        }
        let (mut keys, _) = stored_keys(&rows.keys, self.known.read().0.newest_read());
        keys.push(generation::key());
        Cow::Owned(Prefetch { keys, scans: rows.scans.clone() })
    }

    /// Writes a result. It must have been looked for in the transaction's state, which keeps the step up to date.
    pub(crate) fn put(&self, txn: &mut dyn Transaction, plain: &Bytes, row: Bytes) {
        let (step, _) = *self.known.read();
        txn.put(record_key(step.number, plain), row);
        if step.is_closing {
            txn.lock(record_key(step.number + 1, plain));
        }
    }

    /// Reads keys, of which some are those of results, from the state at `timestamp`. It takes one round trip, and a second
    /// if the generations to read have changed.
    async fn get_many(&self, reads: &dyn Reads, timestamp: Timestamp, keys: &[Bytes]) -> Values {
        let ((step, read_at), settled) = (*self.known.read(), self.kv.settled(timestamp));
        let expected = step.newest_read();
        if settled != Timestamp::default() && settled < read_at {
            return read_generations(reads, keys, expected).await;
        }
        let mut values = read_generations(reads, &[keys, &[generation::key()]].concat(), expected).await?;
        let newest = self.learn(values.pop().flatten(), timestamp)?.newest_read();
        if newest == expected { Ok(values) } else { read_generations(reads, keys, newest).await }
    }

    /// Notes the row of the step as it was at `timestamp`, and returns the latest step known.
    fn learn(&self, row: Option<Bytes>, timestamp: Timestamp) -> Result<Generation, KvError> {
        let step = row.map(|row| Generation::from_row(&row)).transpose();
        let step = step.map_err(|error| KvError::Corrupted { what: error.to_string() })?;
        let mut known = self.known.write();
        if known.1 <= timestamp {
            *known = (step.unwrap_or_default(), timestamp);
        }
        Ok(known.0)
    }
}

/// Reads keys, and looks for results in the generation `newest` and in the one before it.
async fn read_generations(reads: &dyn Reads, keys: &[Bytes], newest: u64) -> Values {
    let (stored, results) = stored_keys(keys, newest);
    let mut values = reads.get_many(&stored).await?;
    for (index, older) in results.into_iter().zip(values.split_off(keys.len())) {
        values[index] = values[index].take().or(older);
    }
    Ok(values)
}

/// Returns the keys with those of results in the generation `newest`, and after them the same results in the one before it. Also
/// returns the index that each of those has among the first.
fn stored_keys(keys: &[Bytes], newest: u64) -> (Vec<Bytes>, Vec<usize>) {
    let (mut stored, mut results) = (keys.to_vec(), Vec::new());
    for (index, key) in keys.iter().enumerate().filter(|(_, key)| newest > 0 && is_plain(key)) {
        stored[index] = record_key(newest, key);
        stored.push(record_key(newest - 1, key));
        results.push(index);
    }
    (stored, results)
}

// The wrappers below make snapshots and transactions look for the result of a request in its generations.
//
// All other calls return the store's own future, so that they cost no allocation.

type Reply<'a, T> = BoxFuture<'a, Result<T, KvError>>;

struct Reader<R> {
    inner: R,
    results: Arc<RequestResults>,
}

impl<R: Reads + Deref<Target: KvRead>> KvRead for Reader<R> {
    fn timestamp(&self) -> Timestamp {
        self.inner.timestamp()
    }

    fn is_remote(&self) -> bool {
        self.inner.is_remote()
    }

    fn get<'a>(&'a self, key: &'a [u8]) -> Reply<'a, Option<Bytes>> {
        if !is_plain(key) {
            return self.inner.get(key);
        }
        Box::pin(async move { Ok(self.get_many(&[Bytes::copy_from_slice(key)]).await?.pop().flatten()) })
    }

    fn get_many<'a>(&'a self, keys: &'a [Bytes]) -> Reply<'a, Vec<Option<Bytes>>> {
        if !keys.iter().any(|key| is_plain(key)) {
            return self.inner.get_many(keys);
        }
        Box::pin(self.results.get_many(&self.inner, self.timestamp(), keys))
    }

    fn scan<'a>(&'a self, range: &'a KeyRange, options: ScanOptions) -> Reply<'a, Vec<(Bytes, Bytes)>> {
        self.inner.scan(range, options)
    }

    fn fetch<'a>(&'a self, rows: &'a Prefetch) -> Reply<'a, Fetched> {
        if rows.keys.iter().any(|key| is_plain(key)) {
            Box::pin(rows.fetch_apart(self))
        } else {
            self.inner.fetch(rows)
        }
    }
}

impl Snapshot for Reader<Arc<dyn Snapshot>> {
    fn pin(&self) {
        self.inner.pin();
    }
}

impl Transaction for Reader<Box<dyn Transaction>> {
    fn put(&mut self, key: Bytes, value: Bytes) {
        self.inner.put(key, value);
    }

    fn delete(&mut self, key: Bytes) {
        self.inner.delete(key);
    }

    fn insert(&mut self, key: Bytes, value: Bytes) {
        self.inner.insert(key, value);
    }

    fn lock(&mut self, key: Bytes) {
        self.inner.lock(key);
    }

    fn lock_for_update<'a>(&'a mut self, key: &'a [u8], wait: Duration) -> Reply<'a, Option<Bytes>> {
        self.inner.lock_for_update(key, wait)
    }

    fn lock_all_for_update<'a>(
        &'a mut self,
        keys: &'a [Bytes],
        wait: Duration,
    ) -> Reply<'a, Vec<Option<Bytes>>> {
        self.inner.lock_all_for_update(keys, wait)
    }

    fn commit<'a>(self: Box<Self>) -> BoxFuture<'a, Outcome> {
        self.inner.commit()
    }
}
