//! Snapshots that hold back the cluster's safe point while they are read.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::convert;
use super::shared::Shared;
use crate::{KeyRange, KvError, ScanOptions, Snapshot, Timestamp};

/// Interval for renewing the hold. PD keeps it for an hour.
const RENEWAL: Duration = Duration::from_secs(60);

pub(super) struct HeldSnapshot {
    shared: Arc<Shared>,
    inner: braid_tikv::Snapshot,
    renewed: Mutex<Option<Instant>>,
}

impl HeldSnapshot {
    pub(super) fn new(shared: Arc<Shared>, timestamp: braid_tikv::Timestamp) -> Self {
        Self { inner: shared.client.snapshot_at(timestamp), shared, renewed: Mutex::default() }
    }

    /// Checks after a read that the state was still whole.
    async fn checked<T>(&self, read: Result<T, braid_tikv::Error>) -> Result<T, KvError> {
        let (read, mut renewed) =
            (read.map_err(|error| self.shared.failed(error))?, self.renewed.lock().await);
        if renewed.is_none_or(|at| at.elapsed() > RENEWAL) {
            let begun = Instant::now();
            if !self
                .shared
                .client
                .hold(self.inner.timestamp())
                .await
                .map_err(|error| self.shared.failed(error))?
            {
                return Err(KvError::SnapshotExpired { timestamp: self.timestamp() });
            }
            *renewed = Some(begun);
        }
        Ok(read)
    }
}

#[async_trait]
impl Snapshot for HeldSnapshot {
    fn timestamp(&self) -> Timestamp {
        u64::from(self.inner.timestamp()).into()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.checked(self.inner.get(&self.shared.keys.enter(key)).await).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        let keys: Vec<_> = keys.iter().map(|key| self.shared.keys.enter(key)).collect();
        self.checked(self.inner.batch_get(&keys).await).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let keys = &self.shared.keys;
        let pairs =
            self.checked(self.inner.scan(&keys.enter_range(range), convert::options(options)).await).await?;
        Ok(pairs.into_iter().map(|(key, value)| (keys.leave(&key), value)).collect())
    }

    fn pin(&self) {}
}
