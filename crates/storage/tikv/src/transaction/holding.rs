//! Keys that a transaction has locked before its commit.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use tokio::time::Instant;

use super::heartbeat::LockHeartbeat;
use super::rollback;
use crate::Timestamp;
use crate::core::Core;

/// Locked keys, and the heartbeat that keeps them locked.
#[derive(Debug)]
pub(super) struct Holding {
    core: Arc<Core>,
    primary: Bytes,
    start: Timestamp,
    /// Locked keys with their committed values.
    keys: BTreeMap<Bytes, Option<Bytes>>,
    /// Timestamp of the latest lock.
    for_update: Timestamp,
    _heartbeat: LockHeartbeat,
}

impl Holding {
    /// Starts with the first locked key.
    pub(super) fn begin(core: Arc<Core>, primary: Bytes, start: Timestamp, begun: Instant) -> Self {
        let heartbeat = LockHeartbeat::start(Arc::clone(&core), primary.clone(), start, begun);
        Self { core, primary, start, keys: BTreeMap::new(), for_update: start, _heartbeat: heartbeat }
    }

    pub(super) fn add(&mut self, key: Bytes, value: Option<Bytes>, for_update: Timestamp) {
        self.keys.insert(key, value);
        self.for_update = self.for_update.max(for_update);
    }

    /// Returns the primary key of the transaction.
    pub(super) fn primary(&self) -> &Bytes {
        &self.primary
    }

    pub(super) fn for_update(&self) -> Timestamp {
        self.for_update
    }

    /// Returns the committed value of a key, if it is locked.
    pub(super) fn value(&self, key: &Bytes) -> Option<Option<Bytes>> {
        self.keys.get(key).cloned()
    }

    /// Returns whether a locked key exists.
    pub(super) fn exists(&self, key: &Bytes) -> Option<bool> {
        self.keys.get(key).map(Option::is_some)
    }

    /// Returns the locked keys.
    pub(super) fn keys(&self) -> impl Iterator<Item = &Bytes> {
        self.keys.keys()
    }

    /// Releases the locks. Those that cannot be reached expire.
    pub(super) async fn release(self) {
        let keys = self.keys.keys().cloned().collect();
        rollback::release(&self.core, self.start, self.for_update, keys).await;
    }
}
