//! The moment between the decision of a one-phase or async commit and its replication.

use bytes::Bytes;
use tonic::Status;

use super::StoreService;
use crate::testing::call::Call;
use crate::testing::regions::Address;
use crate::testing::shared::{Shared, Visit};
use crate::testing::store_call::{Site, StoreCall};

impl StoreService {
    /// Waits until no commit of one of `keys` is in progress. Reads fail instead of waiting.
    pub(super) async fn latched(&self, keys: &[Bytes]) {
        let mut changes = self.shared.changes();
        while self.shared.state().stores[&self.id].memory_locks.holds_any(keys) {
            let changed = changes.changed().await.is_ok();
            assert!(changed, "the sender is borrowed here, so it is not gone");
        }
    }

    /// Puts the locks of a commit into the store's memory, if a test wants to see it before it is replicated.
    pub(super) fn replicating<R: StoreCall>(
        &self,
        request: &R,
        visit: &Visit,
        address: Address,
    ) -> Result<Option<Replicating<'_>>, Status> {
        if !visit.replicates_slowly() {
            return Ok(None);
        }
        let start = self.at_region(address, |site| {
            let fits = request.misplaced(&site.region).is_none();
            let locks = if fits { request.memory_locks(site) } else { Vec::new() };
            let start = locks.first().map(|(_, lock)| lock.start);
            site.memory_locks().add(locks);
            Ok(start)
        })?;
        let start = start.ok().flatten();
        Ok(start.map(|start| Replicating { shared: &self.shared, store: self.id, start }))
    }
}

/// Returns whether a call only reads.
pub(super) fn is_read(call: Call) -> bool {
    matches!(call, Call::KvGet | Call::KvBatchGet | Call::KvScan | Call::KvScanLock)
}

/// A commit whose locks are in a store's memory; dropping it removes them.
pub(super) struct Replicating<'a> {
    shared: &'a Shared,
    store: u64,
    start: u64,
}

impl Replicating<'_> {
    /// Returns whether the store has lost the region's leadership meanwhile.
    pub(super) fn is_lost(&self, site: &mut Site<'_>) -> bool {
        site.memory_locks().commit_of(self.start).is_none()
    }
}

impl Drop for Replicating<'_> {
    fn drop(&mut self) {
        if let Some(store) = self.shared.state().store(self.store) {
            store.memory_locks.remove(self.start);
        }
        self.shared.changed();
    }
}
