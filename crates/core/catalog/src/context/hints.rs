//! Cache of the last seen state of branches. It predicts the keys that an operation will read, so that one
//! request can fetch them all.
//!
//! Hints do not affect correctness: callers check them against the current branch, and a stale hint costs a
//! round trip.

use std::sync::Arc;
use std::time::Duration;

use braid_kv::KeyRange;
use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_types::{BranchName, RepositoryId, RepositoryName, Time};
use bytes::Bytes;
use parking_lot::Mutex;

use crate::context::fold_queue::{FoldQueue, Urgency};
use crate::context::known_stagers::KnownStagers;
use crate::context::read_lease::Moment;
use crate::model::branch_address::BranchAddress;
use crate::record::upload::UploadRecord;
use crate::record::{self, BranchRecord, OpenLayer, RepositoryRecord, staged};
use crate::view::{FIRST_PAGE, Stack};

/// Limits of the cache: the number of branches, repositories and multipart uploads, and the time since last use.
const BRANCHES: u64 = 100_000;
const REPOSITORIES: u64 = 10_000;
const UPLOADS: u64 = 4096;
const IDLE: Duration = Duration::from_secs(3600);

/// Time for which a branch is locked at once after an optimistic attempt has lost a race on it.
const CONTENDED: Duration = Duration::from_secs(5);

/// A write to a layer within this time of the last one has the feed watch its lane.
const WRITTEN_OFTEN: Duration = Duration::from_secs(5);

/// The last seen state of a branch.
pub(crate) struct Hint {
    repository: RepositoryId,
    /// The open layer.
    pub(crate) open: OpenLayer,
    stack: Stack,
    activity: Mutex<Activity>,
}

/// What this process has seen of the writes to a branch.
#[derive(Default)]
struct Activity {
    /// Whether the open layer is known to have had entries.
    has_entries: bool,
    /// The time of this process's last write to that layer.
    written: Option<Time>,
    /// The beginning of its last write to the branch, which has found the repository without a suspension of leases.
    upload_lease: Option<Moment>,
}

/// The last seen state of repositories and branches, keyed by name.
#[derive(Clone)]
pub(crate) struct Hints {
    // These two are on the path of every read, so they avoid the dynamic calls of `Cache`.
    branches: moka::sync::Cache<(RepositoryName, BranchName), Arc<Hint>>,
    repositories: moka::sync::Cache<RepositoryName, Arc<RepositoryRecord>>,
    /// The time at which an optimistic attempt last lost a race on a branch.
    lost: Cache<BranchAddress, Time>,
    /// The address and the start of multipart uploads, by their ids.
    uploads: Cache<String, (String, Time)>,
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
            uploads: CacheBuilder::new(UPLOADS).lru().time_to_live(IDLE).build(),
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
        let (open, stack) = (record.open, Stack::staged(record));
        let upload_lease = match self.of(&repository.name, branch) {
            Some(known) if (known.repository, known.open, &known.stack) == (repository.id, open, &stack) => {
                return known;
            }
            known => known.and_then(|known| known.upload_lease(&repository.id)),
        };
        let activity = Mutex::new(Activity { upload_lease, ..Activity::default() });
        let hint = Arc::new(Hint { repository: repository.id, open, stack, activity });
        self.branches.insert((repository.name.clone(), branch.clone()), Arc::clone(&hint));
        hint
    }

    /// Caches what the keys of the notes on an upload's parts are made of.
    pub(crate) fn note_upload(&self, id: &str, record: &UploadRecord) {
        self.uploads.insert(id.to_owned(), (record.address.clone(), record.started));
    }

    /// Returns the address and the start of an upload.
    pub(crate) fn recall_upload(&self, id: &str) -> Option<(String, Time)> {
        self.uploads.get(id)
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
    /// Returns whether the branch has no staged entries, as far as this process knows.
    pub(crate) fn may_be_clean(&self) -> bool {
        !self.activity.lock().has_entries && self.stack.count_staged() == 1
    }

    pub(crate) fn note_entries(&self) {
        self.activity.lock().has_entries = true;
    }

    /// Notes that this process has staged changes, in a transaction that grants this lease.
    pub(crate) fn note_write(&self, now: Time, upload_lease: Option<Moment>) {
        *self.activity.lock() = Activity { has_entries: true, written: Some(now), upload_lease };
    }

    pub(crate) fn is_written_often(&self, now: Time) -> bool {
        self.activity.lock().written.is_some_and(|written| now < written.plus(WRITTEN_OFTEN))
    }

    /// Returns when the last lease for uploads to this repository began.
    pub(crate) fn upload_lease(&self, repository: &RepositoryId) -> Option<Moment> {
        self.activity.lock().upload_lease.filter(|_| self.repository == *repository)
    }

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

    /// Returns the scans with which that listing goes on after a path.
    pub(crate) fn later_pages(&self, directory: &[u8], after: &[u8]) -> Vec<(KeyRange, usize)> {
        let rest = after.strip_prefix(directory).unwrap_or_default();
        let later =
            |(range, limit): (KeyRange, usize)| (range.after(&[&range.start[..], rest].concat()), limit);
        if rest.is_empty() {
            self.first_pages(directory).collect()
        } else {
            self.first_pages(directory).map(later).collect()
        }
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
