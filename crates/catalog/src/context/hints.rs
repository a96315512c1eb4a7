//! Cache of the last seen state of branches. It predicts the keys that an operation will read, so that one
//! request can fetch them all.
//!
//! Hints do not affect correctness: callers check them against the current branch, and a stale hint costs a
//! round trip.

use std::sync::Arc;
use std::time::Duration;

use braid_kv::KeyRange;
use braid_memory_cache::{Cache, CacheBuilder};
use braid_types::{BranchName, RepositoryId, RepositoryName, Time};
use bytes::Bytes;

use crate::context::fold_queue::{FoldQueue, Urgency};
use crate::context::known_stagers::KnownStagers;
use crate::model::branch_address::BranchAddress;
use crate::record::{self, BranchRecord, OpenLayer, RepositoryRecord, staged};
use crate::view::{FIRST_PAGE, Stack};

/// Limits of the cache: the number of branches and repositories, and the time since last use.
const BRANCHES: u64 = 100_000;
const REPOSITORIES: u64 = 10_000;
const IDLE: Duration = Duration::from_secs(3600);

/// Time for which a branch is locked at once after an optimistic attempt has lost a race on it.
const CONTENDED: Duration = Duration::from_secs(5);

/// The last seen state of a branch.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Hint {
    repository: RepositoryId,
    /// The open layer.
    pub(crate) open: OpenLayer,
    stack: Stack,
}

/// The last seen state of repositories and branches, keyed by name.
#[derive(Clone)]
pub(crate) struct Hints {
    // These two are on the path of every read, so they avoid the dynamic calls of `Cache`.
    branches: moka::sync::Cache<(RepositoryName, BranchName), Arc<Hint>>,
    repositories: moka::sync::Cache<RepositoryName, Arc<RepositoryRecord>>,
    /// The time at which an optimistic attempt last lost a race on a branch.
    lost: Cache<BranchAddress, Time>,
    fold_queue: Arc<FoldQueue>,
    pub(crate) stagers: KnownStagers,
    /// Number of layers above which a branch is queued for folding.
    fold_layers: usize,
}

impl Hints {
    pub(crate) fn new(fold_layers: usize) -> Self {
        Self {
            fold_queue: Arc::default(),
            stagers: KnownStagers::new(),
            fold_layers,
            lost: CacheBuilder::new(BRANCHES).time_to_live(IDLE).build(),
            branches: moka::sync::Cache::builder().max_capacity(BRANCHES).time_to_idle(IDLE).build(),
            repositories: moka::sync::Cache::builder().max_capacity(REPOSITORIES).time_to_idle(IDLE).build(),
        }
    }

    /// Returns the queue of branches to fold.
    pub(crate) fn fold_queue(&self) -> &Arc<FoldQueue> {
        &self.fold_queue
    }

    pub(crate) fn repository(&self, name: &RepositoryName) -> Option<Arc<RepositoryRecord>> {
        self.repositories.get(name)
    }

    /// Evicts a repository whose record is stale.
    pub(crate) fn forget(&self, name: &RepositoryName) {
        self.repositories.invalidate(name);
    }

    pub(crate) fn of(&self, repository: &RepositoryName, branch: &BranchName) -> Option<Arc<Hint>> {
        self.branches.get(&(repository.clone(), branch.clone()))
    }

    /// Caches a branch and its repository as they were read.
    pub(crate) fn note(
        &self,
        repository: &RepositoryRecord,
        branch: &BranchName,
        record: &BranchRecord,
    ) -> Arc<Hint> {
        self.note_repository(repository);
        self.note_branch(repository, branch, record)
    }

    /// Caches only the repository.
    pub(crate) fn note_repository(&self, repository: &RepositoryRecord) {
        if self.repository(&repository.name).is_none_or(|known| *known != *repository) {
            self.repositories.insert(repository.name.clone(), Arc::new(repository.clone()));
        }
    }

    /// Caches only the branch.
    pub(crate) fn note_branch(
        &self,
        repository: &RepositoryRecord,
        branch: &BranchName,
        record: &BranchRecord,
    ) -> Arc<Hint> {
        self.note_layers(repository, branch, record);
        let hint = Hint { repository: repository.id, open: record.open, stack: Stack::staged(record) };
        if let Some(known) = self.of(&repository.name, branch).filter(|known| **known == hint) {
            return known;
        }
        let hint = Arc::new(hint);
        self.branches.insert((repository.name.clone(), branch.clone()), Arc::clone(&hint));
        hint
    }

    /// Notes that an optimistic attempt has lost a race on a branch.
    pub(crate) fn note_lost(&self, at: &BranchAddress, now: Time) {
        self.lost.insert(at.clone(), now);
    }

    /// Returns whether that happened a moment ago.
    pub(crate) fn is_contended(&self, at: &BranchAddress, now: Time) -> bool {
        self.lost.get(at).is_some_and(|lost| now < lost.plus(CONTENDED))
    }

    /// Queues a branch for folding if it has many layers, in case the process that added them does not fold it.
    pub(crate) fn note_layers(
        &self,
        repository: &RepositoryRecord,
        branch: &BranchName,
        record: &BranchRecord,
    ) {
        if record.has_many_layers(self.fold_layers) {
            self.fold_queue.note_layers(
                &BranchAddress::new(&repository.name, branch),
                record,
                Urgency::Eventually,
            );
        }
    }
}

impl Hint {
    /// Returns the keys of the repository and of the branch.
    pub(crate) fn branch_keys(&self, repository: &RepositoryName, branch: &BranchName) -> [Bytes; 2] {
        [record::repository::key(repository), record::branch::key(&self.repository, branch)]
    }

    /// Returns the scans with which a listing of a directory begins.
    pub(crate) fn first_pages(&self, directory: &[u8]) -> impl Iterator<Item = (KeyRange, usize)> + use<> {
        let layers = self.stack.trace(directory).staged.into_iter();
        layers.map(|(token, from)| {
            (staged::range_between(&token, &from, braid_tree::prefix_end(&from).as_deref()), FIRST_PAGE)
        })
    }

    /// Returns the scans that read who has staged the branch's entries.
    pub(crate) fn stager_scans(&self) -> impl Iterator<Item = (KeyRange, usize)> + use<> {
        let layers = self.stack.trace(&[]).staged.into_iter();
        layers.map(|(token, _)| (record::stager::range(&token), FIRST_PAGE))
    }

    /// Returns the keys under which a path may be staged.
    pub(crate) fn staged_keys(&self, path: &[u8]) -> impl Iterator<Item = Bytes> + use<> {
        self.stack.trace(path).staged.into_iter().map(|(token, path)| staged::key(&token, &path))
    }
}
