//! What every operation works with: the stores, the time, randomness, settings and caches.

use std::sync::Arc;
use std::time::Duration;

use braid_files::FileStore;
use braid_gc::Partition;
use braid_kv::{Kv, LanePool, Mode, Snapshot, Timestamp, Transaction};
use braid_packs::{PackCache, Sizes};
use braid_search::Index;
use braid_tree::{Pool, RangeStore, TreeFormat};
use braid_types::{
    Clock, Code, Commit, CommitId, Error, Random, RangeId, RepositoryId, RepositoryName, Result,
    StagingToken, Time,
};
use moka::sync::Cache;

use crate::hints::Hints;
use crate::part_workers::PartWorkers;
use crate::record::lease::Holder;
use crate::record::{OpenLayer, RepositoryRecord};
use crate::storage::{Folder, Storage};
use crate::tails::Tails;

/// Lanes of a branch's fence. Whoever changes the structure of a branch, or seals it, writes every one of them, and those who
/// write to a branch on one node go together in one transaction: few are enough.
const BRANCH_LANES: u16 = 8;

/// Memory for search indexes.
const INDEX_BYTES: u64 = 512 << 20;
/// The format version of repositories that are created now.
pub(crate) const FORMAT_VERSION: u32 = 1;

/// Dependencies of a [`Catalog`](crate::Catalog).
#[derive(Clone)]
pub struct Components {
    /// Where mutable state lives.
    pub kv: Arc<dyn Kv>,
    /// Where committed data lives.
    pub storage: Arc<dyn Storage>,
    /// The time.
    pub clock: Arc<dyn Clock>,
    /// Randomness, for ids.
    pub random: Arc<dyn Random>,
}

/// What can be set.
#[derive(Debug, Clone)]
pub struct Settings {
    /// How often an operation that lost a race is done again before it is refused as a conflict.
    pub attempts: u32,
    /// How long a sealer waits for writers.
    pub lock_wait: Duration,
    /// How long the result of a request is kept for retries.
    pub request_lifetime: Duration,
    /// How long after it was dropped a staging token is destroyed; longer than any snapshot lives.
    pub destroy_delay: Duration,
    /// How long after its content a staging token's fence is destroyed: a writer that saw it open, however late, must meet it.
    /// As long as the key-value store keeps old states.
    pub fence_delay: Duration,
    /// How long a node keeps a background task that it does not renew.
    pub lease_lifetime: Duration,
    /// How often it is written down how far an import is; less than half a minute, after which another node takes it.
    pub import_beat: Duration,
    /// Directories with no more entries are moved, deleted and reset entry by entry, which leaves no layer; at least 1.
    pub small_directory: usize,
    /// A branch with more layers of uncommitted change gets them folded without a commit.
    pub fold_layers: usize,
    /// So does one with about so many staged entries in one layer.
    pub fold_entries: u64,
    /// Of a large tree, workers compute parts of at least so many staged entries each.
    pub part_entries: u64,
    /// Of a merge, they compute parts with at least so many bytes of records to compare.
    pub part_bytes: u64,
    /// How many commits are kept in memory.
    pub cached_commits: u64,
    /// A repository is packed in the background after so many changes of its refs.
    pub pack_after: usize,
    /// Commits that are packed and published together.
    pub pack_batch: usize,
    /// The sizes of packs.
    pub pack_sizes: Sizes,
    /// A search for a merge base reads so many commits before it looks for packs.
    pub short_walk: u32,
    /// How long after its address was given out an upload is safe from garbage collection; longer than it can be linked.
    pub upload_grace: Duration,
    /// A garbage collection keeps changes of so many objects in memory, at about 200 bytes each.
    pub gc_buffer_rows: usize,
    /// About so many changes go into the feed in one transaction.
    pub feed_batch: usize,
    /// Events are sealed into a segment when the oldest is so old.
    pub segment_age: Duration,
    /// Or when they have so many bytes.
    pub segment_bytes: usize,
    /// Overrides the rules of trees, for tests with small ranges; `None` takes those of the repository's format version.
    pub tree_format: Option<TreeFormat>,
    /// How many threads compute folds, merges and diffs; with 0 they are computed where they are awaited.
    pub compute_threads: usize,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            attempts: 32,
            // Longer than the locks of a node that died: 8 seconds in TiKV.
            lock_wait: Duration::from_secs(10),
            request_lifetime: Duration::from_secs(24 * 3600),
            destroy_delay: Duration::from_secs(20 * 60),
            fence_delay: Duration::from_secs(24 * 3600),
            lease_lifetime: Duration::from_secs(5 * 60),
            import_beat: Duration::from_secs(1),
            small_directory: 32,
            fold_layers: 8,
            fold_entries: 100_000,
            // Where two parts meet, ranges are made twice: some 10,000 entries.
            part_entries: 100_000,
            part_bytes: 32 << 20,
            cached_commits: 100_000,
            pack_after: 256,
            pack_batch: 10_000,
            pack_sizes: Sizes::default(),
            short_walk: 64,
            upload_grace: Duration::from_secs(25 * 3600),
            gc_buffer_rows: 500_000,
            feed_batch: 2_000,
            segment_age: Duration::from_secs(600),
            segment_bytes: 32 << 20,
            tree_format: None,
            compute_threads: std::thread::available_parallelism().map_or(1, usize::from),
        }
    }
}

/// The operations that need no queue, and what all others share. Cheap to clone.
#[derive(Clone)]
pub struct Context {
    pub(crate) parts: Components,
    pub(crate) settings: Arc<Settings>,
    lanes: Cache<[u8; 16], LanePool>,
    commits: Cache<(RepositoryId, CommitId), Arc<Commit>>,
    pub(crate) packs: PackCache,
    pub(crate) tails: Tails,
    pub(crate) indexes: moka::future::Cache<RangeId, Arc<Index>>,
    /// The partitions that this process has registered.
    pub(crate) partitions: Cache<(RepositoryId, Partition), ()>,
    hints: Hints,
    holder: Holder,
    pool: Pool,
    part_workers: Option<Arc<dyn PartWorkers>>,
}

impl Context {
    pub(crate) fn new(parts: Components, settings: Settings) -> Self {
        let idle = Duration::from_secs(600);
        Self {
            lanes: Cache::builder().max_capacity(10_000).time_to_idle(idle).build(),
            commits: Cache::new(settings.cached_commits),
            packs: PackCache::default(),
            tails: Tails::default(),
            indexes: moka::future::Cache::builder()
                .max_capacity(INDEX_BYTES)
                .weigher(|_, index: &Arc<Index>| index.bytes() as u32)
                .build(),
            partitions: Cache::new(10_000),
            holder: Holder::random(&*parts.random),
            hints: Hints::new(settings.fold_layers),
            pool: match settings.compute_threads {
                0 => Pool::inline(),
                threads => Pool::new(threads),
            },
            part_workers: None,
            parts,
            settings: Arc::new(settings),
        }
    }

    /// The same with workers that help to make large trees.
    pub(crate) fn with_part_workers(self, workers: Arc<dyn PartWorkers>) -> Self {
        Self { part_workers: Some(workers), ..self }
    }

    /// Who helps to make large trees.
    pub(crate) fn part_workers(&self) -> Option<&Arc<dyn PartWorkers>> {
        self.part_workers.as_ref()
    }

    /// A repository as it was last seen in this process, which may have been changed or deleted since. For callers whose
    /// work is refused then: [`stage_in`](crate::Catalog::stage_in) wants exactly this one.
    pub fn known_repository(&self, name: &RepositoryName) -> Option<Arc<RepositoryRecord>> {
        self.hints.repository(name)
    }

    /// The store's newest state.
    pub(crate) async fn snapshot(&self) -> Result<Arc<dyn Snapshot>> {
        Ok(self.parts.kv.snapshot().await?)
    }

    /// A state that has everything up to `timestamp`, which a transaction has just read at or was committed at.
    pub(crate) async fn snapshot_since(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>> {
        Ok(self.parts.kv.snapshot_since(timestamp).await?)
    }

    /// Begins an optimistic transaction.
    pub(crate) async fn begin(&self) -> Result<Box<dyn Transaction>> {
        Ok(self.parts.kv.begin(Mode::Optimistic).await?)
    }

    /// Begins a transaction that can hold fences.
    pub(crate) async fn begin_exclusive(&self) -> Result<Box<dyn Transaction>> {
        Ok(self.parts.kv.begin(Mode::Pessimistic).await?)
    }

    pub(crate) fn now(&self) -> Time {
        self.parts.clock.now()
    }

    pub(crate) fn random(&self) -> &dyn Random {
        &*self.parts.random
    }

    /// Where trees are computed.
    pub(crate) fn pool(&self) -> &Pool {
        &self.pool
    }

    /// A new open layer.
    pub(crate) fn fresh_layer(&self) -> OpenLayer {
        let lanes = self.parts.kv.lanes().min(BRANCH_LANES);
        OpenLayer { token: StagingToken::random(self.random()), lanes }
    }

    /// The lanes of a fence as this process uses them; `owner` is the staging token or repository that it guards.
    pub(crate) fn lanes(&self, owner: &[u8; 16], lanes: u16) -> LanePool {
        let first = || u16::from_be_bytes(self.random().bytes());
        self.lanes.get_with(*owner, || LanePool::new(lanes, first()))
    }

    /// This process, among those that take leases.
    pub(crate) fn holder(&self) -> Holder {
        self.holder
    }

    /// What was last seen of branches.
    pub(crate) fn hints(&self) -> &Hints {
        &self.hints
    }

    pub(crate) fn cached_commits(&self) -> &Cache<(RepositoryId, CommitId), Arc<Commit>> {
        &self.commits
    }

    /// The ranges of a repository.
    pub(crate) async fn ranges(&self, repository: &RepositoryRecord) -> Result<Arc<dyn RangeStore>> {
        self.parts.storage.ranges(&repository.storage_namespace).await
    }

    /// The files in a folder of a repository.
    pub(crate) fn files(&self, repository: &RepositoryRecord, folder: Folder) -> Result<Arc<dyn FileStore>> {
        self.parts.storage.files(&repository.storage_namespace, folder)
    }

    /// The rules by which a repository's trees are built.
    pub(crate) fn tree_format(&self, repository: &RepositoryRecord) -> Result<TreeFormat> {
        self.format_of_version(repository.format_version, repository.name.as_str())
    }

    /// The rules of a format version; `repository` names the one that has it.
    pub(crate) fn format_of_version(&self, version: u32, repository: &str) -> Result<TreeFormat> {
        if let Some(format) = self.settings.tree_format {
            return Ok(format);
        }
        TreeFormat::version(version).ok_or_else(|| {
            let message = format!(
                "repository '{repository}' has format version {version}; this version of Braid knows up to {FORMAT_VERSION}"
            );
            Error::new(Code::UnsupportedFormat, repository, message)
        })
    }
}
