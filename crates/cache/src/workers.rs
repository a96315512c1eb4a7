//! Workers: processes that keep files of trees for all nodes together. Without them, and whenever they fail, nodes read from the
//! object store.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use braid_objects::ByteRange;
use braid_tree::{FileId, Value};
use braid_types::Error;
use bytes::Bytes;
use parking_lot::RwLock;
use tokio::time::timeout;

use crate::computing::Computing;
use crate::health::Health;
use crate::hot_files::HotFiles;
use crate::outcome::Outcome;
use crate::ring::{Ring, task_owner};

/// The metric of reads.
const READS: &str = "worker_reads_total";

/// How long a read waits for a worker, which may have to read from the object store itself.
const PATIENCE: Duration = Duration::from_secs(1);

/// How long a file that is stored waits for its worker. One that takes longer gets it in the background.
const HANDING_OVER: Duration = Duration::from_millis(50);

/// A worker, as it is reached.
#[async_trait]
pub trait Worker: fmt::Debug + Send + Sync + 'static {
    /// Part of a file, or all of it; `None` if the worker cannot say what it is: the object store knows then.
    async fn read(&self, file: &TreeFile, part: Option<ByteRange>) -> Result<Option<Bytes>, Error>;

    /// Has the worker keep all of a file. Says whether it does by now.
    async fn fetch(&self, file: &TreeFile) -> Result<bool, Error>;

    /// What a tree has at a path. An error leaves it to the caller to read the tree.
    async fn find(&self, tree: &TreeFile, key: &[u8]) -> Result<Option<Value>, Error>;

    /// Takes a file that was just written.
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

/// A worker as nodes are told of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WorkerPlace {
    /// The name, which tells all nodes alike who keeps what.
    pub name: String,
    /// The zone that it runs in, if that is known.
    pub zone: Option<String>,
    /// Whether it is known to have the installation's key-value store, and so does background tasks.
    pub has_kv: bool,
}

/// All workers of an installation, as they come and go.
#[derive(Debug)]
pub struct Workers {
    /// The name of this process, if it is one of them.
    own_name: Option<String>,
    /// The zone of this process.
    zone: Option<String>,
    members: RwLock<Arc<Members>>,
    hot: HotFiles,
    /// How long a read waits for a worker.
    patience: Duration,
    /// How long a file that is stored waits for its worker to have it, too.
    pub(crate) handing_over: Duration,
}

/// The workers between two changes.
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

    /// A member under the name of `place`: the same connection if there is one.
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
    /// Workers by their names. They stay until the first [change](Self::change).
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
            patience: PATIENCE,
            handing_over: HANDING_OVER,
        }
    }

    /// The same for a process in this zone: of a file's owners, one in the zone is asked first.
    #[must_use]
    pub fn seen_from(self, zone: Option<String>) -> Self {
        Self { zone, ..self }
    }

    /// The same for a process that is the worker of this name.
    #[must_use]
    pub fn seen_by(self, own_name: Option<String>) -> Self {
        Self { own_name, ..self }
    }

    /// The same, waited for as long as it takes: for tests that count requests.
    #[must_use]
    pub fn waited_for(self, patience: Duration) -> Self {
        Self { patience, handing_over: patience, ..self }
    }

    /// Puts other workers in the place of all. Those that stay keep their connection, and what is known of their health.
    /// Those for which `connect` has no connection are left out. Says whether it was done: a change of an epoch that is not
    /// after the last one comes too late.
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

    /// The workers now.
    pub fn places(&self) -> Vec<WorkerPlace> {
        self.members.read().list.iter().map(|member| member.place.clone()).collect()
    }

    /// How many workers are asked for files, and how many are left alone for some seconds because they failed.
    pub fn used_and_resting(&self) -> (usize, usize) {
        let members = self.list();
        let resting = members.iter().filter(|member| member.health.rests()).count();
        (members.len() - resting, resting)
    }

    /// Whether another process than this one is to do a background task: the task's owner among those with the key-value store.
    pub fn have_task(&self, task: &str) -> bool {
        let members = Arc::clone(&self.members.read());
        let able = members.list.iter().filter(|member| member.place.has_kv);
        let owner = task_owner(able.map(|member| &*member.place.name), task);
        owner.is_some_and(|owner| self.own_name.as_deref() != Some(owner))
    }

    pub(crate) fn list(&self) -> Vec<Arc<Member>> {
        self.members.read().list.clone()
    }

    /// The owners of a file that are worth asking, those in the own zone first. Equally near owners of a hot file take turns.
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

    /// Part of a file, or all of it; `None` if no worker has it soon.
    pub(crate) async fn read(&self, file: &TreeFile, part: Option<ByteRange>) -> Option<Bytes> {
        for member in self.owners(file.id) {
            if let Some(found) = self.answer(&member, member.worker.read(file, part)).await {
                return found;
            }
        }
        None
    }

    /// Has a worker keep all of a file. Says whether one does by now.
    pub(crate) async fn fetch(&self, file: &TreeFile) -> bool {
        for member in self.owners(file.id) {
            let fetched = async { Ok(member.worker.fetch(file).await?.then_some(())) };
            if let Some(found) = self.answer(&member, fetched).await {
                return found.is_some();
            }
        }
        false
    }

    /// What a worker answers, if it does so soon; `None` if it failed at once, so that another is worth asking.
    async fn answer<T>(
        &self,
        member: &Member,
        answer: impl Future<Output = Result<Option<T>, Error>>,
    ) -> Option<Option<T>> {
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
        match outcome {
            Outcome::Found | Outcome::Missing => member.health.succeeded(),
            Outcome::Slow | Outcome::Failed | Outcome::Skipped => member.health.failed(),
        }
        (outcome != Outcome::Failed).then_some(found)
    }

    /// What a tree has at a path; `None` if its worker does not say soon.
    pub(crate) async fn find(&self, tree: &TreeFile, key: &[u8]) -> Option<Option<Value>> {
        let member = self.owners(tree.id).next()?;
        match timeout(self.patience, member.worker.find(tree, key)).await {
            Ok(Ok(value)) => {
                Outcome::Found.count(READS);
                member.health.succeeded();
                Some(value)
            }
            Ok(Err(error)) => {
                tracing::debug!(worker = member.place.name, %error, "a worker does not know a path");
                Outcome::Missing.count(READS);
                None
            }
            Err(_) => {
                Outcome::Slow.count(READS);
                member.health.failed();
                None
            }
        }
    }

    /// Hands a file that was just written to its owner.
    pub(crate) async fn keep(&self, file: &TreeFile, content: &Bytes) {
        for member in self.owners(file.id) {
            match timeout(self.patience, member.worker.keep(file, content.clone())).await {
                Ok(Ok(())) => {
                    member.health.succeeded();
                    return;
                }
                Ok(Err(error)) => {
                    tracing::debug!(worker = member.place.name, %error, "a worker took no file");
                }
                Err(_) => tracing::debug!(worker = member.place.name, "a worker took no file in time"),
            }
            member.health.failed();
        }
    }
}

#[cfg(test)]
mod tests;
