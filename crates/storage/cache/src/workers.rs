//! Workers: processes that cache tree files for all nodes. If there are none, or they fail, nodes read from
//! the object store.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_objects::ByteRange;
use braid_tree::{FileId, Value};
use braid_types::Error;
use bytes::Bytes;
use parking_lot::RwLock;
use tokio::time::timeout;

use crate::computing::Computing;
use crate::health::{Health, Watch};
use crate::hot_files::HotFiles;
use crate::outcome::Outcome;
use crate::ring::{Ring, task_owner};

/// Name of the metric that counts reads.
const READS: &str = "braid_worker_reads_total";

/// Timeout of a read from a worker, which may itself have to read from the object store.
const READ_TIMEOUT: Duration = Duration::from_secs(1);

/// Time that a write waits for the worker once the file is stored. After that, the transfer continues in the
/// background.
const HANDING_OVER: Duration = Duration::from_millis(50);

/// A connection to a worker.
#[boxed]
pub trait Worker: fmt::Debug + Send + Sync + 'static {
    /// Reads a file or a part of it. Returns `None` if the worker cannot serve it; the caller then reads from
    /// the object store.
    async fn read(&self, file: &TreeFile, part: Option<ByteRange>) -> Result<Option<Bytes>, Error>;

    /// Asks the worker to cache a whole file. Returns whether it is cached by now.
    async fn fetch(&self, file: &TreeFile) -> Result<bool, Error>;

    /// Looks up a path in a tree. On error, the caller reads the tree itself.
    async fn find(&self, tree: &TreeFile, key: &[u8]) -> Result<Option<Value>, Error>;

    /// Caches a file that was just written.
    async fn keep(&self, file: &TreeFile, content: Bytes) -> Result<(), Error>;

    /// Computes a part of a large tree.
    async fn compute(&self, task: Bytes) -> Result<Bytes, Error>;
}

/// A file and the storage namespace that it is in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TreeFile {
    /// The namespace, as `s3://bucket/prefix`.
    pub namespace: Arc<str>,
    /// The file.
    pub id: FileId,
}

/// A worker as announced to nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkerPlace {
    /// The name, from which all nodes derive the same assignment of files.
    pub name: String,
    /// The worker's zone, if known.
    pub zone: Option<String>,
    /// Whether the worker is known to have access to the installation's key-value store, and so runs
    /// background tasks.
    pub has_kv: bool,
}

/// The changing set of workers of an installation.
#[derive(Debug)]
pub struct Workers {
    /// The name of this process, if it is a worker.
    own_name: Option<String>,
    /// The zone of this process.
    zone: Option<String>,
    members: RwLock<Arc<Members>>,
    hot: HotFiles,
    /// Timeout of a read from a worker.
    patience: Duration,
    /// Time that a write waits for the worker once the file is stored.
    pub(crate) handing_over: Duration,
}

/// The set of workers between two membership changes.
#[derive(Debug)]
struct Members {
    epoch: u64,
    ring: Ring,
    list: Vec<Arc<Member>>,
}

#[derive(Debug)]
pub(crate) struct Member {
    pub(crate) place: WorkerPlace,
    pub(crate) worker: Arc<dyn Worker>,
    health: Arc<Health>,
    pub(crate) computing: Arc<Computing>,
}

impl Members {
    fn new(epoch: u64, list: Vec<Arc<Member>>) -> Arc<Self> {
        let ring = Ring::new(list.iter().map(|member| &*member.place.name));
        Arc::new(Self { epoch, ring, list })
    }

    /// Returns the member for `place`, reusing the existing connection of that name if there is one.
    fn keep(
        &self,
        place: WorkerPlace,
        connect: impl FnOnce(&str) -> Option<Arc<dyn Worker>>,
    ) -> Option<Arc<Member>> {
        let known = self.list.iter().find(|known| known.place.name == place.name);
        let (worker, health, computing) = match known {
            Some(known) => {
                (Arc::clone(&known.worker), Arc::clone(&known.health), Arc::clone(&known.computing))
            }
            None => (connect(&place.name)?, Arc::default(), Arc::default()),
        };
        Some(Arc::new(Member { place, worker, health, computing }))
    }
}

impl Workers {
    /// Creates a set of named workers, valid until the first [change](Self::change).
    pub fn new(workers: impl IntoIterator<Item = (String, Arc<dyn Worker>)>) -> Self {
        let member = |(name, worker)| {
            let place = WorkerPlace { name, zone: None, has_kv: false };
            Arc::new(Member { place, worker, health: Arc::default(), computing: Arc::default() })
        };
        let members = RwLock::new(Members::new(0, workers.into_iter().map(member).collect()));
        Self {
            own_name: None,
            zone: None,
            members,
            hot: HotFiles::new(),
            patience: READ_TIMEOUT,
            handing_over: HANDING_OVER,
        }
    }

    /// Sets the zone of this process. Owners in the same zone are tried first.
    #[must_use]
    pub fn seen_from(self, zone: Option<String>) -> Self {
        Self { zone, ..self }
    }

    /// Sets the name of this process, if it is a worker.
    #[must_use]
    pub fn seen_by(self, own_name: Option<String>) -> Self {
        Self { own_name, ..self }
    }

    /// Overrides the timeouts, for tests that count requests.
    #[must_use]
    pub fn waited_for(self, patience: Duration) -> Self {
        Self { patience, handing_over: patience, ..self }
    }

    /// Replaces the set of workers. Workers that remain keep their connection and health state. Workers for
    /// which `connect` returns no connection are skipped. Returns whether the change was applied: it is
    /// ignored unless its epoch is newer than the last one.
    pub fn change(
        &self,
        epoch: u64,
        places: Vec<WorkerPlace>,
        mut connect: impl FnMut(&str) -> Option<Arc<dyn Worker>>,
    ) -> bool {
        let mut members = self.members.write();
        if epoch <= members.epoch {
            return false;
        }
        let list = places.into_iter().filter_map(|place| members.keep(place, &mut connect)).collect();
        *members = Members::new(epoch, list);
        true
    }

    /// Returns the current workers.
    pub fn places(&self) -> Vec<WorkerPlace> {
        self.members.read().list.iter().map(|member| member.place.clone()).collect()
    }

    /// Returns the number of workers in use, and the number skipped for a few seconds because they failed.
    pub fn used_and_resting(&self) -> (usize, usize) {
        let members = self.list();
        let resting = members.iter().filter(|member| member.health.rests()).count();
        (members.len() - resting, resting)
    }

    /// Returns whether another process owns a background task. Only workers with access to the key-value
    /// store own tasks.
    pub fn have_task(&self, task: &str) -> bool {
        let members = Arc::clone(&self.members.read());
        let able = members.list.iter().filter(|member| member.place.has_kv);
        let owner = task_owner(able.map(|member| &*member.place.name), task);
        owner.is_some_and(|owner| self.own_name.as_deref() != Some(owner))
    }

    pub(crate) fn list(&self) -> Vec<Arc<Member>> {
        self.members.read().list.clone()
    }

    /// Returns the healthy owners of a file, those in this process's zone first. Equally near owners of a hot
    /// file alternate.
    fn owners(&self, file: FileId) -> impl Iterator<Item = Arc<Member>> + use<> {
        let members = Arc::clone(&self.members.read());
        let mut owners: Vec<usize> = members.ring.owners(file).collect();
        if self.hot.goes_to_second_owner(file) {
            owners.reverse();
        }
        if self.zone.is_some() {
            owners.sort_by_key(|place| members.list[*place].place.zone != self.zone);
        }
        owners.into_iter().map(move |place| Arc::clone(&members.list[place])).filter(|member| {
            let is_good = member.health.is_good();
            if !is_good {
                Outcome::Skipped.count(READS);
            }
            is_good
        })
    }

    /// Reads a file or a part of it. Returns `None` if no worker serves it in time.
    pub(crate) async fn read(&self, file: &TreeFile, part: Option<ByteRange>) -> Option<Bytes> {
        for member in self.owners(file.id) {
            if let Some(found) = self.answer(&member, member.worker.read(file, part)).await {
                return found;
            }
        }
        None
    }

    /// Asks a worker to cache a whole file. Returns whether one has it by now.
    pub(crate) async fn fetch(&self, file: &TreeFile) -> bool {
        for member in self.owners(file.id) {
            let fetched = async { Ok(member.worker.fetch(file).await?.then_some(())) };
            if let Some(found) = self.answer(&member, fetched).await {
                return found.is_some();
            }
        }
        false
    }

    /// Waits for a worker's response until the timeout. Returns `None` if the worker failed right away, so
    /// that another is worth trying.
    async fn answer<T>(
        &self,
        member: &Member,
        answer: impl Future<Output = Result<Option<T>, Error>>,
    ) -> Option<Option<T>> {
        let watch = self.watch(member);
        let (outcome, found) = match timeout(self.patience, answer).await {
            Ok(Ok(Some(content))) => (Outcome::Found, Some(content)),
            Ok(Ok(None)) => (Outcome::Missing, None),
            Ok(Err(error)) => {
                tracing::debug!(worker = member.place.name, %error, "a worker failed");
                (Outcome::Failed, None)
            }
            Err(_) => (Outcome::Slow, None),
        };
        outcome.count(READS);
        watch.end(matches!(outcome, Outcome::Found | Outcome::Missing));
        (outcome != Outcome::Failed).then_some(found)
    }

    /// Watches a request to a worker, whose caller may give up before the timeout.
    fn watch<'a>(&self, member: &'a Member) -> Watch<'a> {
        member.health.watch(self.patience / 2)
    }

    /// Looks up a path in a tree. Returns `None` if the tree's worker does not respond in time.
    pub(crate) async fn find(&self, tree: &TreeFile, key: &[u8]) -> Option<Option<Value>> {
        let member = self.owners(tree.id).next()?;
        let watch = self.watch(&member);
        match timeout(self.patience, member.worker.find(tree, key)).await {
            Ok(Ok(value)) => {
                Outcome::Found.count(READS);
                watch.end(true);
                Some(value)
            }
            Ok(Err(error)) => {
                tracing::debug!(worker = member.place.name, %error, "a worker does not know a path");
                Outcome::Missing.count(READS);
                None
            }
            Err(_) => {
                Outcome::Slow.count(READS);
                watch.end(false);
                None
            }
        }
    }

    /// Sends a file that was just written to its owner.
    pub(crate) async fn keep(&self, file: &TreeFile, content: &Bytes) {
        for member in self.owners(file.id) {
            match timeout(self.patience, member.worker.keep(file, content.clone())).await {
                Ok(Ok(())) => {
                    member.health.succeeded();
                    return;
                }
                Ok(Err(error)) => {
                    tracing::debug!(worker = member.place.name, %error, "a worker did not accept a file");
                }
                Err(_) => tracing::debug!(worker = member.place.name, "sending a file to a worker timed out"),
            }
            member.health.failed();
        }
    }
}

#[cfg(test)]
mod tests;
