//! The rows of sealed layers, for a reader that may outlive a snapshot.
//!
//! Sealed layers never change, so every snapshot in which the branch has them shows the same rows. In any other snapshot,
//! the clean-up may have destroyed some.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Fetched, KeyRange, Kv, KvError, KvRead, Prefetch, ScanOptions, Snapshot, Timestamp};
use braid_types::StagingToken;
use bytes::Bytes;
use parking_lot::Mutex;

use crate::record::BranchRecord;
use crate::record::branch::list_sealed_tokens;

/// A snapshot of a branch's sealed layers that expires only once the branch has lost one. No other rows may be read through it.
struct SealedRows {
    renewal: Renewal,
    current: Mutex<Arc<dyn Snapshot>>,
}

/// The source of later snapshots with the same sealed layers.
pub(crate) struct Renewal {
    kv: Arc<dyn Kv>,
    branch_key: Bytes,
    tokens: Vec<StagingToken>,
}

impl Renewal {
    pub(crate) fn new(kv: &Arc<dyn Kv>, branch_key: Bytes, branch: &BranchRecord) -> Self {
        Self { kv: Arc::clone(kv), branch_key, tokens: list_sealed_tokens(&branch.sealed).collect() }
    }

    /// Returns the rows, beginning with a snapshot that has them.
    pub(crate) fn rows(self, first: &Arc<dyn Snapshot>) -> Arc<dyn Snapshot> {
        Arc::new(SealedRows { renewal: self, current: Mutex::new(Arc::clone(first)) })
    }

    /// As [`rows`](Self::rows), for a snapshot that another process has taken.
    pub(crate) async fn rows_at(self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        let first = match self.kv.snapshot_at(timestamp).await {
            Ok(first) => first,
            Err(error) => self.after(error).await?,
        };
        Ok(self.rows(&first))
    }

    /// Returns a new snapshot if `error` is an expiry and the branch still has the layers, and otherwise that error.
    async fn after(&self, error: KvError) -> Result<Arc<dyn Snapshot>, KvError> {
        if !matches!(error, KvError::SnapshotExpired { .. }) {
            return Err(error);
        }
        let snapshot = self.kv.snapshot().await?;
        let branch = snapshot.get(&self.branch_key).await?.and_then(|row| BranchRecord::decode(&row).ok());
        // The open layer counts too: the publish of a deferred seal checks that nothing was written to it.
        let kept = branch.map(|branch| branch.tokens()).unwrap_or_default();
        if self.tokens.iter().all(|token| kept.contains(token)) { Ok(snapshot) } else { Err(error) }
    }
}

impl SealedRows {
    fn current(&self) -> Arc<dyn Snapshot> {
        Arc::clone(&self.current.lock())
    }

    async fn renew(&self, error: KvError) -> Result<Arc<dyn Snapshot>, KvError> {
        let renewed = self.renewal.after(error).await?;
        *self.current.lock() = Arc::clone(&renewed);
        Ok(renewed)
    }
}

#[boxed]
impl KvRead for SealedRows {
    fn timestamp(&self) -> Timestamp {
        self.current().timestamp()
    }

    fn is_remote(&self) -> bool {
        self.current().is_remote()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        match self.current().get(key).await {
            Err(error) => self.renew(error).await?.get(key).await,
            read => read,
        }
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        match self.current().get_many(keys).await {
            Err(error) => self.renew(error).await?.get_many(keys).await,
            read => read,
        }
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        match self.current().scan(range, options).await {
            Err(error) => self.renew(error).await?.scan(range, options).await,
            read => read,
        }
    }

    async fn fetch(&self, rows: &Prefetch) -> Result<Fetched, KvError> {
        match self.current().fetch(rows).await {
            Err(error) => self.renew(error).await?.fetch(rows).await,
            read => read,
        }
    }
}

impl Snapshot for SealedRows {
    fn pin(&self) {
        self.current().pin();
    }
}
