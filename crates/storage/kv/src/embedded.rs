//! The embedded store: one [redb](https://docs.rs/redb) file with a write-ahead log, one writer.
//!
//! * A *view* is a redb read transaction under a small *memtable* of later changes. Every snapshot and every
//!   transaction reads one, in place: a read takes microseconds and never waits for a writer.
//! * A transaction buffers its writes until it commits. One *writer* thread takes all waiting commits, checks
//!   each against the *history* (the commit timestamps of keys, as far back as the oldest open transaction
//!   reads), appends those that pass to the log, syncs it, publishes the new view, and replies to all. A sync is
//!   thus shared by all commits that arrived during the previous one. Then it flushes a full memtable to redb.
//! * Between batches the writer *compacts* a file that is mostly empty, by copying it.
//! * Keys held for update are in a lock table in memory: they end with the process, as do the transactions.
//!
//! A commit is acknowledged only after its sync. If writing fails, commits that were certainly not written
//! are refused and the others have an unknown outcome. The store then rejects writes until it is reopened,
//! because the disk's content is unknown after a failed sync. A full disk only pauses writes: see `backlog`.

mod backlog;
mod compaction;
mod durable;
mod file;
mod format;
mod history;
mod job;
mod log;
mod record;
mod shared;
mod stamp;
mod tally;
mod view;
mod writer;

#[cfg(test)]
mod tests;

use crate::{
    KeyRange, Kv, KvError, Limits, Mode, Outcome, Snapshot, Timestamp, Transaction,
    locks::Owner,
    transaction::{BufferedTransaction, Engine, Wait},
    writes::Writes,
};
use backlog::Backlog;
use braid_boxed::boxed;
use braid_stopwatch::Part;
use braid_types::{Clock, Random};
use bytes::Bytes;
use compaction::{Compactor, Folder};
use durable::{Durable, Recovery};
use job::{CommitJob, DestroyJob, Job, Reply};
use parking_lot::Mutex;
use redb::StorageBackend;
use shared::{Length, Open, Shared};
use std::{
    path::Path,
    sync::{Arc, mpsc},
    thread::{self, JoinHandle},
    time::Duration,
};
use tokio::sync::oneshot;
use writer::Writer;

/// Number of lanes of a fence: more than the usual number of concurrent writers in one process.
const LANES: u16 = 64;

/// Settings of an [`Embedded`] store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EmbeddedSettings {
    /// Limits on the size and number of transactions.
    pub limits: Limits,
    /// See [`Kv::max_snapshot_age`].
    pub max_snapshot_age: Duration,
    /// Maximum number of pinned states. Each prevents the pages it reads from being reused.
    pub pins: usize,
    /// Bytes by which the file may grow while a state is pinned; it may always double in length. Beyond that,
    /// pins are released early, oldest first.
    pub pinned_growth: u64,
    /// Bytes of the page cache.
    pub cache_bytes: usize,
    /// Bytes of a new store's write-ahead log. A commit that finds it full waits until all changed pages are written.
    pub log_bytes: usize,
    /// Bytes that the file may have beyond five times those of its rows. A longer one is compacted.
    pub spare_bytes: u64,
}

impl Default for EmbeddedSettings {
    fn default() -> Self {
        Self {
            limits: Limits::default(),
            max_snapshot_age: Duration::from_secs(600),
            pins: 1024,
            pinned_growth: 1 << 30,
            cache_bytes: 256 << 20,
            log_bytes: 1 << 20,
            spare_bytes: 32 << 20,
        }
    }
}

/// A store in a local file. Clones share it.
///
/// The file is closed when the last clone and the last transaction are dropped. Closing waits for a commit in
/// progress.
#[derive(Clone, Debug)]
pub struct Embedded(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    store_id: [u8; 16],
    shared: Arc<Shared>,
    jobs: mpsc::Sender<Job>,
    writer: Mutex<Option<JoinHandle<()>>>,
}

/// What a store knows of its files besides their content.
struct StoreFileInfo {
    /// The store's name in errors.
    name: String,
    length: Length,
    /// Without one, the file is not compacted.
    folder: Option<Box<dyn Folder>>,
    /// See [`Recovery::accepts_loss`].
    accepts_loss: bool,
}

impl Embedded {
    /// Opens or creates the store in the file `path`, whose directory must exist. Its write-ahead log is `path`
    /// with `.log` added. Blocks for milliseconds to recover a store that was not closed.
    ///
    /// # Errors
    /// [`KvError::InUse`] if the file is already open, [`KvError::Format`] if a newer version wrote it,
    /// [`KvError::Corrupted`] if it is not a store, or one of its two files is missing, cut short or from another time,
    /// [`KvError::Storage`] on file system errors.
    pub fn open(
        path: &Path,
        settings: EmbeddedSettings,
        clock: Arc<dyn Clock>,
        random: &dyn Random,
    ) -> Result<Self, KvError> {
        let backends = (file::open(path, random)?, file::open_log(path)?);
        let accepts_loss = file::consent_name(path).exists();
        let place = StoreFileInfo {
            name: path.display().to_string(),
            length: file::length_of(path),
            folder: Some(Box::new(file::FolderOf::new(path)?)),
            accepts_loss,
        };
        let store = Self::open_at(backends, place, settings, clock, random)?;
        if accepts_loss {
            file::remove_consent(path)?;
        }
        Ok(store)
    }

    /// Opens the store on the `backends` of its file and its log. For tests with failing disks.
    ///
    /// # Errors
    /// Same as [`open`](Embedded::open).
    #[cfg(feature = "testing")]
    pub fn open_backend(
        backends: (impl StorageBackend, impl StorageBackend),
        settings: EmbeddedSettings,
        clock: Arc<dyn Clock>,
        random: &dyn Random,
    ) -> Result<Self, KvError> {
        Self::open_on(backends, "backend", settings, clock, random)
    }

    /// Opens the store on `backends`, called `name` in errors.
    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn open_on(
        backends: (impl StorageBackend, impl StorageBackend),
        name: &str,
        settings: EmbeddedSettings,
        clock: Arc<dyn Clock>,
        random: &dyn Random,
    ) -> Result<Self, KvError> {
        let place = StoreFileInfo {
            name: name.to_owned(),
            length: Box::new(|| 0),
            folder: None,
            accepts_loss: false,
        };
        Self::open_at(backends, place, settings, clock, random)
    }

    fn open_at(
        (backend, log): (impl StorageBackend, impl StorageBackend),
        StoreFileInfo { name, length, folder, accepts_loss }: StoreFileInfo,
        settings: EmbeddedSettings,
        clock: Arc<dyn Clock>,
        random: &dyn Random,
    ) -> Result<Self, KvError> {
        let backlog = Backlog::default();
        let (backend, log) = (backlog.database(Arc::new(backend)), backlog.log(Arc::new(log)));
        let database = redb::Builder::new().set_cache_size(settings.cache_bytes).create_with_backend(backend);
        let database = database.map_err(|error| format::open_error(error, &name))?;
        let store_id = format::prepare(&database, random)?;
        let leap = u64::from_be_bytes(random.bytes());
        let recovery = Recovery { name: &name, capacity: settings.log_bytes, leap, accepts_loss };
        let compactor = folder.map(|folder| Compactor::new(folder, settings, store_id, backlog.clone()));
        let durable = Durable::recover(database, Box::new(log), &recovery, compactor)?;
        backlog.switch_to_newest_database();
        let view = durable.view(durable.last()?)?;
        let shared = Arc::new(Shared::new(settings, clock, Arc::clone(&view), length));

        let (jobs, queue) = mpsc::channel();
        let writer = Writer::new(durable, backlog, view, Arc::clone(&shared), queue);
        let thread = thread::Builder::new().name("braid-kv-writer".to_owned()).spawn(move || writer.run());
        let thread = thread.map_err(|error| KvError::Storage {
            operation: "start the writer thread",
            cause: error.to_string(),
        })?;
        Ok(Self(Arc::new(Inner { store_id, shared, jobs, writer: Mutex::new(Some(thread)) })))
    }

    /// Returns the random id assigned to the store at its creation.
    pub fn store_id(&self) -> [u8; 16] {
        self.0.store_id
    }
}

#[boxed]
impl Kv for Embedded {
    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.0.shared.newest()
    }

    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.0.shared.at(timestamp)
    }

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let (state, open) = self.0.shared.open()?;
        let owner = self.0.shared.locks().owner();
        Ok(Box::new(BufferedTransaction::new(Arc::clone(&self.0), mode, state, owner, open)))
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        Ok(())
    }

    fn lineage(&self) -> u32 {
        0
    }

    async fn destroy(&self, range: KeyRange) -> Result<(), KvError> {
        let _activity = Part::Database.begin();
        self.0.shared.writable()?;
        while self.0.destroy_some(range.clone()).await? {}
        Ok(())
    }

    fn skip_past(&self, timestamp: Timestamp) {
        self.0.shared.skip_past(timestamp);
    }

    fn is_remote(&self) -> bool {
        false
    }

    fn writable(&self) -> Result<(), KvError> {
        self.0.shared.writable()
    }

    fn clock(&self) -> Arc<dyn Clock> {
        Arc::clone(&self.0.shared.clock)
    }

    fn lanes(&self) -> u16 {
        LANES
    }

    fn max_snapshot_age(&self) -> Duration {
        self.0.shared.max_snapshot_age()
    }

    async fn close(&self) {
        self.0.shared.close();
        let (stopped, wait) = oneshot::channel();
        // If the writer has already stopped, the receiver completes at once.
        let _ = self.0.jobs.send(Job::Stop(Some(stopped)));
        let _ = wait.await;
    }
}

#[boxed]
impl Engine for Inner {
    type Open = Open;

    fn limits(&self) -> &Limits {
        self.shared.limits()
    }

    async fn settled(
        self: Arc<Self>,
        keys: &[Bytes],
        _: &mut Self::Open,
        _: Wait,
    ) -> Result<Arc<dyn Snapshot>, KvError> {
        self.shared.settled(keys).await
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        Ok(())
    }

    async fn commit(&self, writes: Writes, owner: Owner, open: Open) -> Outcome {
        let (reply, answer) = Reply::new();
        // A job that the writer does not accept is dropped, and its reply reports that.
        let _ = self.jobs.send(Job::Commit(CommitJob { writes, owner, open, reply }));
        answer.await.expect("a reply always answers")
    }
}

impl Inner {
    /// Removes some keys of the range; returns whether more may remain.
    async fn destroy_some(&self, range: KeyRange) -> Result<bool, KvError> {
        let (reply, answer) = oneshot::channel();
        let _ = self.jobs.send(Job::Destroy(DestroyJob { range, reply }));
        answer.await.unwrap_or(Err(KvError::Closed))
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        let _ = self.jobs.send(Job::Stop(None));
        if let Some(writer) = self.writer.lock().take() {
            // A panic of the writer has already been reported.
            let _ = writer.join();
        }
    }
}
