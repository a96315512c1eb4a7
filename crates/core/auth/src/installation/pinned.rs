//! A store whose transactions commit only while its installation record stays as it is.
//!
//! A move or a restore may pause for any time, while another one takes the store and servers begin to use it. Whatever the
//! first run writes afterwards, also through the catalog or the audit log, must fail.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Kv, KvError, Mode, Prefetch, Snapshot, Timestamp, Transaction};
use braid_types::Clock;
use bytes::Bytes;

use super::{Installation, InstallationError, KEY};

pub(super) const TAKEN: &str = "another restore, a move or an upgrade has taken the store";

/// Checks the record like [`check`](super::check), and returns the store such that every transaction checks it again.
#[boxed]
pub async fn pin(kv: Arc<dyn Kv>, home: &str) -> Result<Arc<dyn Kv>, InstallationError> {
    let record = kv.snapshot().await?.get(KEY).await?;
    let record = record.ok_or_else(|| InstallationError::Absent { home: home.to_owned() })?;
    Installation::decode(&record, home)?.compare(home)?;
    Ok(Arc::new(Pinned { kv, record }))
}

/// Begins a transaction that commits only under this record. Returns `None` if the store has another.
pub(super) async fn begin_under(
    kv: &dyn Kv,
    record: &Bytes,
    mode: Mode,
) -> Result<Option<Box<dyn Transaction>>, KvError> {
    hold_record(kv.begin(mode).await?, record).await
}

async fn hold_record(
    mut txn: Box<dyn Transaction>,
    record: &Bytes,
) -> Result<Option<Box<dyn Transaction>>, KvError> {
    if txn.get(KEY).await?.as_ref() != Some(record) {
        return Ok(None);
    }
    txn.lock(Bytes::from_static(KEY));
    Ok(Some(txn))
}

pub(super) struct Pinned {
    pub(super) kv: Arc<dyn Kv>,
    pub(super) record: Bytes,
}

#[boxed]
impl Kv for Pinned {
    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let txn = begin_under(&*self.kv, &self.record, mode).await?;
        txn.ok_or_else(|| KvError::Cluster { cause: TAKEN.to_owned() })
    }

    async fn begin_expecting(&self, mode: Mode, rows: &Prefetch) -> Result<Box<dyn Transaction>, KvError> {
        let rows = rows.clone().and_keys([Bytes::from_static(KEY)]);
        let txn = hold_record(self.kv.begin_expecting(mode, &rows).await?, &self.record).await?;
        txn.ok_or_else(|| KvError::Cluster { cause: TAKEN.to_owned() })
    }

    /// It bypasses transactions, so the record can only be checked beforehand.
    async fn destroy(&self, range: KeyRange) -> Result<(), KvError> {
        drop(self.begin(Mode::Optimistic).await?);
        self.kv.destroy(range).await
    }

    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.kv.snapshot().await
    }

    async fn snapshot_expecting(&self, rows: &Prefetch) -> Result<Arc<dyn Snapshot>, KvError> {
        self.kv.snapshot_expecting(rows).await
    }

    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.kv.snapshot_at(timestamp).await
    }

    async fn snapshot_since(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.kv.snapshot_since(timestamp).await
    }

    async fn held_snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.kv.held_snapshot().await
    }

    async fn held_snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.kv.held_snapshot_at(timestamp).await
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        self.kv.confirm_durable().await
    }

    fn lineage(&self) -> u32 {
        self.kv.lineage()
    }

    async fn collect_garbage(&self) -> Result<(), KvError> {
        self.kv.collect_garbage().await
    }

    fn skip_past(&self, timestamp: Timestamp) {
        self.kv.skip_past(timestamp);
    }

    fn settled(&self, timestamp: Timestamp) -> Timestamp {
        self.kv.settled(timestamp)
    }

    fn clock(&self) -> Arc<dyn Clock> {
        self.kv.clock()
    }

    fn is_remote(&self) -> bool {
        self.kv.is_remote()
    }

    fn writable(&self) -> Result<(), KvError> {
        self.kv.writable()
    }

    fn warnings(&self) -> Vec<String> {
        self.kv.warnings()
    }

    fn lanes(&self) -> u16 {
        self.kv.lanes()
    }

    fn max_snapshot_age(&self) -> Duration {
        self.kv.max_snapshot_age()
    }

    async fn close(&self) {
        self.kv.close().await;
    }
}

#[cfg(test)]
mod tests {
    use braid_kv::{Memory, MemorySettings, Outcome};
    use braid_types::{SeededRandom, SystemClock};

    use super::*;
    use crate::installation::{Move, claim};

    #[tokio::test]
    async fn nothing_is_written_once_the_record_has_changed() {
        let store: Arc<dyn Kv> = Arc::new(Memory::new(MemorySettings::default(), Arc::new(SystemClock)));
        assert!(matches!(pin(Arc::clone(&store), "home").await, Err(InstallationError::Absent { .. })));
        claim(&*store, "home").await.unwrap();
        let kv = pin(Arc::clone(&store), "home").await.unwrap();
        let mut paused = kv.begin(Mode::Optimistic).await.unwrap();
        paused.put("key".into(), "value".into());

        Move::begin(&*store, "home", &*store, "there", &SeededRandom::new(1)).await.unwrap();
        assert!(matches!(paused.commit().await, Outcome::Conflict(_)));
        assert!(kv.begin(Mode::Optimistic).await.is_err() && kv.destroy(KeyRange::all()).await.is_err());
        assert!(kv.begin_expecting(Mode::Optimistic, &Prefetch::default()).await.is_err());
        assert!(matches!(pin(store, "home").await, Err(InstallationError::Leaving { .. })));
    }
}
