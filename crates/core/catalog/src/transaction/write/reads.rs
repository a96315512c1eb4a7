//! Reading through a write.

use braid_boxed::boxed;
use braid_kv::{Fetched, KeyRange, KvError, KvRead, Prefetch, ScanOptions, Snapshot, Timestamp};
use bytes::Bytes;
use futures::future::BoxFuture;

use super::Write;
use crate::view::{Reads, impl_reads};

impl_reads!(Write);

/// A transaction that has written nothing, as a snapshot for cursors.
pub(crate) struct TransactionState(pub(crate) Write);

#[boxed]
impl KvRead for TransactionState {
    fn timestamp(&self) -> Timestamp {
        self.0.timestamp()
    }

    fn is_remote(&self) -> bool {
        self.0.is_remote()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.0.get(key).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        self.0.get_many(keys).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        self.0.scan(range, options).await
    }

    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        self.0.fetch(rows).await
    }
}

impl Snapshot for TransactionState {
    fn pin(&self) {}
}
