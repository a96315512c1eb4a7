//! Reads at one timestamp.

mod gathering;
mod get;
mod obstacle;
mod scan;

use std::sync::Arc;

use braid_boxed::boxed;
use bytes::Bytes;

pub(crate) use gathering::Gathering;
pub(crate) use obstacle::LockWaiter;

use crate::core::Core;
use crate::range::{KeyRange, ScanOptions};
use crate::{Error, Timestamp};

/// One state of the cluster. It may be read from many tasks at once.
///
/// Stores do not report that a state was garbage collected, so callers must not read anything older than the
/// result of [`Client::collect_garbage`](crate::Client::collect_garbage).
#[derive(Clone, Debug)]
pub struct Snapshot {
    core: Arc<Core>,
    timestamp: Timestamp,
    /// Whether others may read at the same timestamp.
    is_shared: bool,
}

impl Snapshot {
    pub(crate) fn new(core: Arc<Core>, timestamp: Timestamp) -> Self {
        Self { core, timestamp, is_shared: false }
    }

    pub(crate) fn shared(core: Arc<Core>, timestamp: Timestamp) -> Self {
        Self { core, timestamp, is_shared: true }
    }

    /// Returns the timestamp of this state.
    pub fn timestamp(&self) -> Timestamp {
        self.timestamp
    }

    /// Returns the value of a key.
    ///
    /// # Errors
    /// Any error of the client.
    #[boxed]
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, Error> {
        self.core.check_open()?;
        get::get(&self.core, self.timestamp, self.core.keyspace.enter_slice(key)).await
    }

    /// Returns the values of `keys`, in the same order.
    ///
    /// # Errors
    /// Any error of the client.
    #[boxed]
    pub async fn batch_get(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, Error> {
        self.core.check_open()?;
        let keys: Vec<Bytes> = keys.iter().map(|key| self.core.keyspace.enter(key)).collect();
        let values = get::batch_get(self, keys.clone()).await?;
        Ok(keys.iter().map(|key| get::value_of(&values, key)).collect())
    }

    /// Returns the keys and values of a range, in order.
    ///
    /// # Errors
    /// Any error of the client.
    #[boxed]
    pub async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, Error> {
        self.core.check_open()?;
        let range = self.core.keyspace.enter_range(range);
        let pairs = scan::scan(&self.core, self.timestamp, range, options).await?;
        Ok(pairs.into_iter().map(|(key, value)| (self.core.keyspace.leave(&key), value)).collect())
    }
}
