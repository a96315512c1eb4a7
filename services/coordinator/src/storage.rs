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
pub(crate) struct Log {
    store: Arc<Store>,
    /// See [`Snapshots::saved`].
    saved: watch::Receiver<Option<u64>>,
}

impl RaftLogReader<Group> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry>, StorageError> {
        let range = (range.start_bound().cloned(), range.end_bound().cloned());
        apart(&self.store, move |store| store.entries(range)).await
    }
}

impl RaftLogStorage<Group> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Group>, StorageError> {
        apart(&self.store, Store::log_state).await
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), StorageError> {
        let vote = *vote;
        apart(&self.store, move |store| store.save_vote(&vote)).await
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, StorageError> {
        apart(&self.store, Store::vote).await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), StorageError> {
        let Some(committed) = committed else { return Ok(()) };
        apart(&self.store, move |store| store.save_committed(committed)).await
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, StorageError> {
        apart(&self.store, Store::committed).await
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Group>) -> Result<(), StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        apart(&self.store, move |store| store.append(&entries)).await?;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId) -> Result<(), StorageError> {
        apart(&self.store, move |store| store.truncate(from.index)).await
    }

    /// Raft asks for this while a snapshot from the leader is still being saved. A crash in between would leave neither.
    async fn purge(&mut self, upto: LogId) -> Result<(), StorageError> {
        let saved = self.saved.wait_for(|saved| *saved >= Some(upto.index)).await.map(drop);
        saved.map_err(|_| StorageIOError::write(openraft::AnyError::error("a snapshot was not saved")))?;
        apart(&self.store, move |store| store.purge(upto)).await
    }
}

/// Saves snapshots, and tells the log of them.
#[derive(Debug, Clone)]
struct Snapshots {
    store: Arc<Store>,
    /// The index of the last entry in the saved snapshot.
    saved: watch::Sender<Option<u64>>,
}

impl Snapshots {
    async fn save(&self, snapshot: &Snapshot) -> Result<(), StorageError> {
        let kept = snapshot.clone();
        apart(&self.store, move |store| store.save_snapshot(&kept)).await?;
        self.announce(snapshot);
        Ok(())
    }

    fn announce(&self, snapshot: &Snapshot) {
        let index = snapshot.meta.last_log_id.map(|last| last.index);
        self.saved.send_modify(|saved| *saved = index.max(*saved));
    }
}

/// The workers as of the last entry that was applied.
#[derive(Debug)]
pub(crate) struct Machine {
    snapshots: Snapshots,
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
        let snapshots = Snapshots { store, saved: watch::Sender::default() };
        let mut machine = Self { snapshots, applied: None, membership: StoredMembership::default(), members };
        if let Some(snapshot) = machine.get_current_snapshot().await? {
            machine.snapshots.announce(&snapshot);
            machine.be(snapshot);
        }
        Ok(machine)
    }

    /// Returns the log in the same store.
    pub(crate) fn log(&self) -> Log {
        Log { store: Arc::clone(&self.snapshots.store), saved: self.snapshots.saved.subscribe() }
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
        Writer { snapshots: self.snapshots.clone(), snapshot }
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
        self.snapshots.save(&snapshot).await?;
        self.be(snapshot);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, StorageError> {
        apart(&self.snapshots.store, Store::snapshot).await
    }
}

/// Writes a snapshot of the workers.
#[derive(Debug)]
pub(crate) struct Writer {
    snapshots: Snapshots,
    snapshot: Snapshot,
}

impl RaftSnapshotBuilder<Group> for Writer {
    async fn build_snapshot(&mut self) -> Result<Snapshot, StorageError> {
        self.snapshots.save(&self.snapshot).await?;
        Ok(self.snapshot.clone())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use braid_types::SeededRandom;
    use openraft::testing::{StoreBuilder, Suite, log_id};
    use tempfile::TempDir;
    use tokio::time::timeout;

    use super::*;

    async fn open(folder: &TempDir) -> Machine {
        let store = Store::open(folder.path(), &SeededRandom::new(1)).unwrap();
        Machine::open(store, watch::Sender::default()).await.unwrap()
    }

    async fn install(machine: &mut Machine, index: u64) {
        let meta = SnapshotMeta { last_log_id: Some(log_id(1, 1, index)), ..SnapshotMeta::default() };
        machine.install_snapshot(&meta, Box::default()).await.unwrap();
    }

    struct OnDisk;

    impl StoreBuilder<Group, Log, Machine, TempDir> for OnDisk {
        async fn build(&self) -> Result<(TempDir, Log, Machine), StorageError> {
            let folder = tempfile::tempdir().unwrap();
            let machine = open(&folder).await;
            // The suite purges entries that are in no snapshot.
            let log = Log { saved: watch::channel(Some(u64::MAX)).1, ..machine.log() };
            Ok((folder, log, machine))
        }
    }

    /// The paused clock advances only while no disk work is under way.
    #[tokio::test(start_paused = true)]
    async fn entries_are_purged_only_once_a_saved_snapshot_has_them() {
        let folder = tempfile::tempdir().unwrap();
        let mut machine = open(&folder).await;
        let mut log = machine.log();
        let mut purge = async |index| timeout(Duration::from_secs(1), log.purge(log_id(1, 1, index))).await;
        install(&mut machine, 8).await;
        assert!(purge(9).await.is_err(), "it waits");
        install(&mut machine, 9).await;
        purge(9).await.unwrap().unwrap();
        drop(machine);
        assert!(purge(10).await.unwrap().is_err(), "no snapshot will come");
        drop(log);
        let machine = open(&folder).await;
        timeout(Duration::from_secs(1), machine.log().purge(log_id(1, 1, 9))).await.unwrap().unwrap();
    }

    #[tokio::test]
    async fn an_older_snapshot_does_not_replace_a_newer_one() {
        let folder = tempfile::tempdir().unwrap();
        let mut machine = open(&folder).await;
        install(&mut machine, 3).await;
        let mut slow = machine.get_snapshot_builder().await;
        install(&mut machine, 9).await;
        slow.build_snapshot().await.unwrap();
        let saved = machine.get_current_snapshot().await.unwrap().unwrap();
        assert_eq!(saved.meta.last_log_id, Some(log_id(1, 1, 9)));
    }

    mod long {
        use super::*;

        #[test]
        fn the_store_keeps_what_raft_asks_of_it() {
            Suite::test_all(OnDisk).unwrap();
        }
    }
}
