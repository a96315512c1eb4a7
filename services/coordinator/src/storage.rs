//! Raft's log and state machine on top of the [`Store`].

use std::fmt::Debug;
use std::ops::RangeBounds;
use std::sync::Arc;

use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{EntryPayload, LogState, OptionalSend, RaftLogReader, RaftSnapshotBuilder, StorageIOError};
use tokio::sync::watch;

use crate::group::{Entry, Group, LogId, Snapshot, SnapshotMeta, StorageError, StoredMembership, Vote};
use crate::members::Members;
use crate::store::{Store, StoreError};

/// Runs blocking disk work without blocking other tasks.
async fn apart<T: Send + 'static>(
    store: &Arc<Store>,
    work: impl FnOnce(&Store) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, StorageError> {
    let store = Arc::clone(store);
    let done = tokio::task::spawn_blocking(move || work(&store)).await;
    let failed = |error: &(dyn std::error::Error + 'static)| {
        tracing::error!(%error, "the coordinator's disk failed");
        StorageIOError::write(openraft::AnyError::error(error)).into()
    };
    match done {
        Ok(Ok(value)) => Ok(value),
        Ok(Err(error)) => Err(failed(&error)),
        Err(error) => Err(failed(&error)),
    }
}

/// The log.
#[derive(Debug, Clone)]
pub(crate) struct Log(pub(crate) Arc<Store>);

impl RaftLogReader<Group> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry>, StorageError> {
        let range = (range.start_bound().cloned(), range.end_bound().cloned());
        apart(&self.0, move |store| store.entries(range)).await
    }
}

impl RaftLogStorage<Group> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Group>, StorageError> {
        apart(&self.0, Store::log_state).await
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), StorageError> {
        let vote = *vote;
        apart(&self.0, move |store| store.save_vote(&vote)).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, StorageError> {
        apart(&self.0, Store::vote).await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), StorageError> {
        let Some(committed) = committed else { return Ok(()) };
        apart(&self.0, move |store| store.save_committed(committed)).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, StorageError> {
        apart(&self.0, Store::committed).await
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Group>) -> Result<(), StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        apart(&self.0, move |store| store.append(&entries)).await?;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId) -> Result<(), StorageError> {
        apart(&self.0, move |store| store.truncate(from.index)).await
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), StorageError> {
        apart(&self.0, move |store| store.purge(upto)).await
    }
}

/// The workers as of the last entry that was applied.
#[derive(Debug)]
pub(crate) struct Machine {
    store: Arc<Store>,
    applied: Option<LogId>,
    membership: StoredMembership,
    members: watch::Sender<Members>,
}

impl Machine {
    /// Loads the workers from the last snapshot. Later states are published to `members`.
    pub(crate) async fn open(
        store: Arc<Store>,
        members: watch::Sender<Members>,
    ) -> Result<Self, StorageError> {
        let mut machine = Self { store, applied: None, membership: StoredMembership::default(), members };
        if let Some(snapshot) = apart(&machine.store, Store::snapshot).await? {
            machine.be(snapshot);
        }
        Ok(machine)
    }

    fn be(&mut self, Snapshot { meta, snapshot }: Snapshot) {
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership;
        self.members.send_replace(*snapshot);
    }
}

impl RaftStateMachine<Group> for Machine {
    type SnapshotBuilder = Writer;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), StorageError> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<()>, StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut answers = Vec::new();
        for Entry { log_id, payload } in entries {
            self.applied = Some(log_id);
            match payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(command) => {
                    self.members.send_if_modified(|members| {
                        let before = members.epoch;
                        members.apply(&command);
                        members.epoch != before
                    });
                }
                EntryPayload::Membership(membership) => {
                    self.membership = StoredMembership::new(Some(log_id), membership);
                }
            }
            answers.push(());
        }
        Ok(answers)
    }

    async fn get_snapshot_builder(&mut self) -> Writer {
        let snapshot_id = self.applied.map(|last| last.to_string()).unwrap_or_default();
        let meta =
            SnapshotMeta { last_log_id: self.applied, last_membership: self.membership.clone(), snapshot_id };
        let snapshot = Snapshot { meta, snapshot: Box::new(self.members.borrow().clone()) };
        Writer { store: Arc::clone(&self.store), snapshot }
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Members>, StorageError> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: Box<Members>,
    ) -> Result<(), StorageError> {
        let snapshot = Snapshot { meta: meta.clone(), snapshot };
        let kept = snapshot.clone();
        apart(&self.store, move |store| store.save_snapshot(&kept)).await?;
        self.be(snapshot);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, StorageError> {
        apart(&self.store, Store::snapshot).await
    }
}

/// Writes a snapshot of the workers.
#[derive(Debug)]
pub(crate) struct Writer {
    store: Arc<Store>,
    snapshot: Snapshot,
}

impl RaftSnapshotBuilder<Group> for Writer {
    async fn build_snapshot(&mut self) -> Result<Snapshot, StorageError> {
        let snapshot = self.snapshot.clone();
        apart(&self.store, move |store| store.save_snapshot(&snapshot)).await?;
        Ok(self.snapshot.clone())
    }
}

#[cfg(test)]
mod tests {
    use braid_types::SeededRandom;
    use openraft::testing::{StoreBuilder, Suite};
    use tempfile::TempDir;

    use super::*;

    struct OnDisk;

    impl StoreBuilder<Group, Log, Machine, TempDir> for OnDisk {
        async fn build(&self) -> Result<(TempDir, Log, Machine), StorageError> {
            let folder = tempfile::tempdir().unwrap();
            let store = Store::open(folder.path(), &SeededRandom::new(1)).unwrap();
            let machine = Machine::open(Arc::clone(&store), watch::Sender::default()).await?;
            Ok((folder, Log(store), machine))
        }
    }

    #[test]
    fn the_store_keeps_what_raft_asks_of_it() {
        Suite::test_all(OnDisk).unwrap();
    }
}
