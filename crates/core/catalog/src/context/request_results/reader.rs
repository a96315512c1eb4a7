//! Snapshots and transactions that look for the result of a request in its generations.
//!
//! All other calls return the store's own future, so that they cost no allocation.

use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use braid_kv::{
    Fetched, KeyRange, KvError, KvRead, Outcome, Prefetch, ScanOptions, Snapshot, Timestamp, Transaction,
};
use bytes::Bytes;
use futures::future::BoxFuture;

use super::RequestResults;
use crate::record::generation::is_plain;
use crate::view::Reads;

type Reply<'a, T> = BoxFuture<'a, Result<T, KvError>>;

pub(super) struct Reader<R> {
    pub(super) inner: R,
    pub(super) results: Arc<RequestResults>,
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
