//! Shared state of all operations: stores, clock, randomness, settings and caches.

pub(crate) mod abandoned_runs;
pub(crate) mod fold_queue;
pub(crate) mod hints;
pub(crate) mod known_stagers;
pub(crate) mod merge_memory;
pub(crate) mod opened_refs;
pub(crate) mod owners;
pub(crate) mod read_lease;
pub(crate) mod request_results;
pub(crate) mod reservations;
pub(crate) mod shared_reads;
pub(crate) mod tails;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_files::FileStore;
use braid_gc::Partition;
use braid_kv::{Kv, LanePool, Mode, Prefetch, Snapshot, Timestamp, Transaction};
use braid_packs::{PackCache, Sizes};
use braid_resources::memory_budget::{Budget, CacheKind, budget};
use braid_resources::memory_cache::{AsyncCache, Cache, CacheBuilder};
use braid_search::Index;
use braid_tree::{Pool, RangeStore, TreeFormat, Value};
use braid_types::{
    Clock, Code, Commit, CommitId, Error, Random, RangeId, RepositoryId, RepositoryName, Result,
    StagingToken, Time,
};
use bytes::Bytes;
use parking_lot::Mutex;

use crate::context::abandoned_runs::AbandonedRuns;
use crate::context::hints::Hints;
use crate::context::opened_refs::OpenedRefs;
use crate::context::owners::Owners;
use crate::context::read_lease::ReadLeases;
use crate::context::request_results::RequestResults;
use crate::context::reservations::Reservations;
use crate::context::tails::FeedTails;
use crate::model::branch_address::BranchAddress;
use crate::ports::callers::Callers;
use crate::ports::checker::{CheckSettings, Checker};
use crate::ports::observer::Observer;
use crate::ports::part_workers::PartWorkers;
use crate::ports::peers::Peers;
use crate::ports::row_merge::RowOutcome;
use crate::ports::storage::{Folder, Storage};
use crate::ports::table_store::TableStore;
use crate::primary::namespace_lease::NamespaceLeases;
use crate::primary::own_tokens::OwnTokens;
use crate::primary::role_lease::RoleLease;
use crate::record::lease::LeaseHolder;
use crate::record::pending_deletion::SearchStart;
use crate::record::{OpenLayer, RepositoryRecord};
use crate::scope::{Checkers, Scope};

/// Number of lanes with which a branch's fence begins. A seal or structural change must lock every lane, so there are
/// [more](crate::transaction::branch_lanes) only while many processes write.
const BRANCH_LANES: u16 = 8;

/// Format version of new repositories.
pub const FORMAT_VERSION: u32 = TreeFormat::LATEST;

/// A repository, the hash of a ref and a path, and the generation of the object there.
type ObjectKey = (RepositoryId, [u8; 32], u64);

/// A repository, the two commits of a merge, and whether the caller may read all files at both.
type PreviewKey = (RepositoryId, [CommitId; 2], bool);

/// Changes to the base of a merge, by path.
pub(crate) type BaseChanges = BTreeMap<Bytes, Option<Value>>;

/// Dependencies of a [`Catalog`](crate::Catalog).
#[derive(Clone)]
pub struct Components {
    /// The store of mutable state. Its clock is the only one that a catalog has.
    pub kv: Arc<dyn Kv>,
    /// The store of committed data.
    pub storage: Arc<dyn Storage>,
    /// Randomness, for ids.
    pub random: Arc<dyn Random>,
    /// The workers that help to build large trees.
    pub part_workers: Option<Arc<dyn PartWorkers>>,
    /// Reads and writes the files of tables. Without it, no tables are combined, and their files are not collected.
    pub tables: Option<Arc<dyn TableStore>>,
    /// Is told of each change that makes a commit.
    pub observer: Option<Arc<dyn Observer>>,
    /// Confirms that the callers of jobs still have their permissions. Without it, there are no permissions.
    pub callers: Option<Arc<dyn Callers>>,
    /// Reaches the owners of busy branches. Without it, this process competes with them.
    pub peers: Option<Arc<dyn Peers>>,
    /// Runs the checks of changes. Without it, a change that has checks fails.
    pub checkers: Option<Arc<dyn Checkers>>,
}

/// Settings of a catalog.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Limit on retries after lost races, after which an operation fails with a conflict.
    pub attempts: u32,
    /// Maximum time that a seal waits for writers.
    pub lock_wait: Duration,
    /// Minimum time for which a request's result is kept for retries.
    pub request_lifetime: Duration,
    /// Delay between dropping a staging token and destroying it. Must exceed the lifetime of any snapshot.
    pub destroy_delay: Duration,
    /// Delay between destroying a staging token's content and its fence. A writer that saw the token open
    /// must still hit the fence, however late it is. At least the time for which the key-value store keeps old
    /// versions, and that for which an upload can be linked.
    pub fence_delay: Duration,
    /// A dropped staging token with at most this many rows is deleted by a transaction. A larger one is destroyed as a range.
    pub small_token_rows: usize,
    /// Time after which a background task's lease expires unless it is renewed.
    pub lease_lifetime: Duration,
    /// Interval at which an import's progress is stored. Must be below 30 seconds, after which another node
    /// takes over.
    pub import_beat: Duration,
    /// Time after which the fold of a commit goes on as a job.
    pub commit_job_after: Duration,
    /// Age of a request at which it stops waiting for such a job, and asks its caller to repeat it. Must be below the
    /// callers' time limit for a commit.
    pub commit_job_wait: Duration,
    /// Directories with at most this many entries are moved, deleted and reset entry by entry, which adds no
    /// layer. At least 1.
    pub small_directory: usize,
    /// Number of uncommitted layers above which a branch is folded without a commit.
    pub fold_layers: usize,
    /// Time for which moves and deletions of directories wait for the fold of a branch that has no room for more layers.
    /// After a fifth of it, they try to make room by joining layers.
    pub fold_wait: Duration,
    /// Number of lanes up to which a branch's fence grows. Each process that writes to the branch needs two.
    pub most_lanes: u16,
    /// Approximate number of staged entries in one layer at which a branch is folded without a commit.
    pub fold_entries: u64,
    /// Number of uncommitted deletions that one read may skip. If it skips more, the branch is folded too.
    pub fold_deletions: u64,
    /// Maximum number of a tree's entries that such a fold rewrites. If it would be more, the staged entries become a delta.
    pub flatten_entries: u64,
    /// Maximum number of rows that a request writes to join some layers of a full branch.
    pub join_entries: u64,
    /// Minimum number of staged entries in each part of a large tree that a worker computes.
    pub part_entries: u64,
    /// Minimum bytes of records to compare in each part of a merge that a worker computes.
    pub part_bytes: u64,
    /// Whether commits, merges and moves on a cluster first try without locks.
    pub is_optimistic: bool,
    /// Number of cached commits.
    pub cached_commits: u64,
    /// Number of ref changes after which a repository is packed in the background.
    pub pack_after: usize,
    /// Number of commits that are packed and published together.
    pub pack_batch: usize,
    /// Number of paths from which a directory that a commit adds or removes is packed as one row. At least 1.
    pub pack_prefix_paths: u64,
    /// The sizes of packs.
    pub pack_sizes: Sizes,
    /// Number of commits that a merge base search, or a log with an end, reads before it looks for packs.
    pub short_walk: u32,
    /// Memory for the files of one virtual merge base, in bytes. Further files go to the storage.
    pub virtual_base_bytes: u64,
    /// The budget from which merges reserve. It is that of the process, except in tests.
    pub merge_budget: &'static Budget,
    /// Number of unpacked commits that are searched for the one that brought a file to its branch.
    pub arrival_walk: u32,
    /// Time for which an upload is safe from garbage collection after its address was issued. Must exceed the
    /// time for which it can be linked.
    pub upload_grace: Duration,
    /// Time for which a new file of a table is safe from garbage collection. Must exceed the longest write to a table.
    pub table_grace: Duration,
    /// Maximum number of objects whose changes a garbage collection buffers in memory. A small budget lowers it. At least 1.
    pub gc_buffer_rows: usize,
    /// Approximate number of changes appended to the feed in one transaction.
    pub feed_batch: usize,
    /// Age of the oldest event at which events are sealed into a segment.
    pub segment_age: Duration,
    /// Size in bytes at which events are sealed into a segment.
    pub segment_bytes: usize,
    /// The location whose object store confirms the clock before anything expires. `None` if the store runs in this
    /// process, and so has the same clock.
    pub clock_namespace: Option<String>,
    /// The URI of the folder for new backups, without a slash at its end.
    pub backup_place: Option<String>,
    /// The location in which this process looks for a take-over. `None` if no other key-value store can name its files.
    pub owner_location: Option<String>,
    /// Facts of the key-value store that a restart and a fail-over keep, but that a copy of its files or rows gets anew. May be empty.
    pub birthmarks: Vec<String>,
    /// Time for which a process acknowledges writes after it found no take-over. It must be the same in an installation
    /// and in those restored from it.
    pub owner_lease: Duration,
    /// Time for which readers of a remote store rely on the rows of a repository and a tag, and on a commit not having expired. Deletion and expiry
    /// wait for as long, so it must be the same in all processes of an installation. Zero turns both off.
    pub read_lease: Duration,
    /// Overrides the tree format, for tests with small ranges. `None` uses that of the repository's format
    /// version.
    pub tree_format: Option<TreeFormat>,
    /// Number of threads that compute folds, merges and diffs. With 0, they run on the awaiting task.
    pub compute_threads: usize,
}

impl Settings {
    /// Makes ranges and pages so small that a tree of a dozen objects has three levels, a delta of five writes, and a prefix
    /// row of two paths. For tests.
    #[must_use]
    pub fn with_tiny_trees(self) -> Self {
        let pages = Some(braid_tree::PageFormat::TINY);
        let tiny = |format| TreeFormat { min_bytes: 1, max_bytes: 300, break_one_in: 2, pages, ..format };
        Self {
            tree_format: TreeFormat::version(FORMAT_VERSION).map(tiny),
            fold_entries: 5,
            gc_buffer_rows: self.gc_buffer_rows.min(64),
            pack_prefix_paths: 2,
            flatten_entries: 0,
            ..self
        }
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            attempts: 32,
            // Outlasts the locks of a crashed node: 8 seconds in TiKV.
            lock_wait: Duration::from_secs(10),
            request_lifetime: Duration::from_secs(24 * 3600),
            destroy_delay: Duration::from_secs(20 * 60),
            fence_delay: Duration::from_secs(24 * 3600),
            small_token_rows: 1000,
            lease_lifetime: Duration::from_secs(5 * 60),
            import_beat: Duration::from_secs(1),
            commit_job_after: Duration::from_secs(5),
            commit_job_wait: Duration::from_secs(14 * 60),
            small_directory: 32,
            fold_layers: 8,
            fold_wait: Duration::from_secs(5),
            most_lanes: 512,
            fold_entries: 100_000,
            fold_deletions: 2_000,
            flatten_entries: 400_000,
            join_entries: 1_000_000,
            // At each boundary between parts, about 10,000 entries are built into ranges twice.
            part_entries: 100_000,
            part_bytes: 32 << 20,
            is_optimistic: true,
            cached_commits: budget().scale_cache(100_000),
            pack_after: 256,
            pack_batch: 10_000,
            pack_prefix_paths: 50_000,
            pack_sizes: Sizes::default(),
            short_walk: 64,
            virtual_base_bytes: 64 << 20,
            merge_budget: budget(),
            arrival_walk: 2_048,
            upload_grace: Duration::from_secs(25 * 3600),
            table_grace: Duration::from_secs(25 * 3600),
            gc_buffer_rows: 500_000,
            feed_batch: 2_000,
            segment_age: Duration::from_secs(600),
            segment_bytes: 32 << 20,
            clock_namespace: None,
            backup_place: None,
            owner_location: None,
            birthmarks: Vec::new(),
            owner_lease: Duration::from_secs(5),
            read_lease: Duration::ZERO,
            tree_format: None,
            compute_threads: std::thread::available_parallelism().map_or(1, usize::from),
        }
    }
}

/// The fence and the end of each lease, and since when this process has seen them while the store's clock stands still.
type SeenLeases = std::collections::HashMap<Bytes, (u64, Time, tokio::time::Instant)>;

/// The stores, settings and caches that all operations share. It knows nothing of any caller. Cheap to clone.
#[derive(Clone)]
pub struct Context {
    /// The stores and the other dependencies that the catalog was made with.
    pub parts: Components,
    /// The limits and time spans that the catalog was made with.
    pub settings: Arc<Settings>,
    lanes: Cache<[u8; 16], LanePool>,
    /// This process's pool for the open layer that it last wrote on each branch.
    pub(crate) branch_pools: Cache<BranchAddress, Arc<Mutex<(OpenLayer, LanePool)>>>,
    /// The keys of staged paths over which this process has lost a race while it only read them.
    pub(crate) contended_reads: Cache<Bytes, ()>,
    commits: Cache<(RepositoryId, CommitId), Arc<Commit>>,
    /// The cache of what has been read from packs.
    pub packs: PackCache,
    /// For each object, the last head at which its arrival was searched, and the result.
    pub(crate) arrivals: Cache<ObjectKey, (CommitId, Time)>,
    /// What the first page of a three-dot diff has decided about the merge of two commits.
    pub(crate) previews: Cache<PreviewKey, Arc<BaseChanges>>,
    /// The outcomes of merges of rows by the hash of all that decides them, each with the time at which its work began.
    pub(crate) row_outcomes: Cache<[u8; 32], (Time, Arc<RowOutcome>)>,
    /// The ends of the feeds that readers in this process follow.
    pub tails: FeedTails,
    pub(crate) indexes: AsyncCache<RangeId, Arc<Index>, Error>,
    /// The filter files of erasures, by storage namespace and name. They share the budget of search indexes.
    pub filters: Cache<(Arc<str>, String), Bytes>,
    /// The partitions that this process has registered.
    pub(crate) partitions: Cache<(RepositoryId, Partition), ()>,
    /// Where this process's next search for pending deletions begins.
    pub deletion_search: Arc<Mutex<SearchStart>>,
    pub(crate) results: Arc<RequestResults>,
    pub(crate) reservations: Reservations,
    pub(crate) abandoned_runs: AbandonedRuns,
    /// The last time that the object store confirmed.
    pub(crate) confirmed_time: Arc<Mutex<Option<Time>>>,
    pub(crate) seen_leases: Arc<Mutex<SeenLeases>>,
    /// The last confirmed role of this installation, and how long it may be trusted.
    pub role_lease: Arc<RoleLease>,
    pub(crate) own_tokens: Arc<tokio::sync::Mutex<OwnTokens>>,
    pub(crate) namespace_leases: NamespaceLeases,
    /// The resolved refs that readers may use without asking the store.
    pub read_leases: ReadLeases,
    pub(crate) owners: Owners,
    pub(crate) opened_refs: Arc<OpenedRefs>,
    clock: Arc<dyn Clock>,
    hints: Hints,
    holder: LeaseHolder,
    pool: Pool,
    /// The threads of `pool`, as far as one merge has memory for them.
    pub(crate) merge_pool: Pool,

    /// The checks of repositories, by revision.
    pub(crate) check_settings: Cache<(RepositoryId, u64), Arc<CheckSettings>>,
}

impl Context {
    pub(crate) fn new(parts: Components, settings: Settings) -> Self {
        let idle = Duration::from_secs(600);
        let index_bytes = budget().cache_bytes(CacheKind::SearchIndexes);
        let pool = match settings.compute_threads {
            0 => Pool::inline(),
            threads => Pool::new(threads),
        };
        Self {
            lanes: CacheBuilder::new(10_000).time_to_idle(idle).build(),
            branch_pools: CacheBuilder::new(10_000).time_to_idle(idle).build(),
            contended_reads: Cache::new(1_000),
            commits: Cache::new(settings.cached_commits),
            packs: PackCache::default(),
            arrivals: Cache::new(budget().scale_cache(50_000)),
            previews: CacheBuilder::new(budget().scale_cache(32 << 20))
                .weigher(|_, changes: &Arc<BaseChanges>| {
                    changes.keys().fold(256, |sum, path| sum + 128 + path.len())
                })
                .time_to_idle(idle)
                .lru()
                .build(),
            row_outcomes: CacheBuilder::new(budget().scale_cache(16 << 20))
                .weigher(|_, (_, outcome): &(Time, Arc<RowOutcome>)| outcome.count_bytes())
                .time_to_live(Duration::from_secs(3600))
                .lru()
                .build(),
            tails: FeedTails::default(),
            filters: CacheBuilder::new(index_bytes / 8).weigher(|_, file: &Bytes| file.len() + 256).build(),
            indexes: CacheBuilder::new(index_bytes / 8 * 7)
                .weigher(|_, index: &Arc<Index>| index.bytes())
                .build_async(),
            partitions: Cache::new(10_000),
            deletion_search: Arc::default(),
            results: Arc::new(RequestResults::new(Arc::clone(&parts.kv))),
            reservations: Reservations::default(),
            abandoned_runs: AbandonedRuns::default(),
            confirmed_time: Arc::default(),
            seen_leases: Arc::default(),
            role_lease: Arc::new(RoleLease::new(
                Arc::clone(&parts.kv),
                Arc::clone(&parts.storage),
                parts.kv.clock(),
                settings.owner_location.clone(),
                settings.owner_lease,
            )),
            own_tokens: Arc::default(),
            namespace_leases: NamespaceLeases::new(
                Arc::clone(&parts.storage),
                parts.kv.clock(),
                settings.owner_lease,
            ),
            read_leases: ReadLeases::new(if parts.kv.is_remote() {
                settings.read_lease
            } else {
                Duration::ZERO
            }),
            owners: Owners::new(),
            opened_refs: Arc::new(OpenedRefs::new()),
            clock: parts.kv.clock(),
            holder: LeaseHolder::random(&*parts.random),
            hints: Hints::new(settings.fold_layers),
            merge_pool: merge_memory::merge_pool(&pool, settings.merge_budget),
            pool,

            check_settings: Cache::new(1_000),
            parts,
            settings: Arc::new(settings),
        }
    }

    /// Returns what runs the checks of the changes that are made in a scope.
    pub fn choose_checker(&self, scope: &dyn Scope) -> Option<Arc<dyn Checker>> {
        scope.choose_checker(self.parts.checkers.as_deref())
    }

    /// Returns the workers that help to build large trees.
    pub(crate) fn part_workers(&self) -> Option<&Arc<dyn PartWorkers>> {
        self.parts.part_workers.as_ref()
    }

    /// Returns the cached record of a repository, which may have been changed or deleted since. For callers
    /// that are rejected later in that case: [`stage_in`](crate::Catalog::stage_in) requires exactly this
    /// repository.
    pub fn known_repository(&self, name: &RepositoryName) -> Option<Arc<RepositoryRecord>> {
        self.hints.repository(name)
    }

    /// Returns the latest snapshot of the store.
    pub async fn snapshot(&self) -> Result<Arc<dyn Snapshot>> {
        Ok(self.results.snapshot(self.parts.kv.snapshot().await?))
    }

    /// Returns the latest snapshot, with rows read ahead. On PostgreSQL, that is one statement.
    #[boxed]
    pub(crate) async fn snapshot_with(&self, rows: Prefetch) -> Result<Arc<dyn Snapshot>> {
        if !self.parts.kv.is_remote() {
            return self.snapshot().await;
        }
        let newest = self.parts.kv.snapshot_expecting(&self.results.predict_stored(&rows)).await?;
        Ok(rows.snapshot(self.results.snapshot(newest)).await?)
    }

    /// Returns the `pinned` snapshot, or else the latest.
    pub(crate) async fn or_newest(&self, pinned: Option<Arc<dyn Snapshot>>) -> Result<Arc<dyn Snapshot>> {
        match pinned {
            Some(pinned) => Ok(pinned),
            None => self.snapshot().await,
        }
    }

    /// Returns a snapshot that includes everything up to `timestamp`, the read or commit timestamp of a
    /// recent transaction.
    pub(crate) async fn snapshot_since(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>> {
        Ok(self.results.snapshot(self.parts.kv.snapshot_since(timestamp).await?))
    }

    /// Begins an optimistic transaction for the catalog's own upkeep. A user's change needs
    /// [`begin_write`](Context::begin_write).
    pub async fn begin(&self) -> Result<Box<dyn Transaction>> {
        Ok(self.results.transaction(self.parts.kv.begin(Mode::Optimistic).await?))
    }

    /// Like [`begin`](Context::begin), for a transaction that can hold fences.
    pub async fn begin_exclusive(&self) -> Result<Box<dyn Transaction>> {
        Ok(self.results.transaction(self.parts.kv.begin(Mode::Pessimistic).await?))
    }

    /// Returns whether to try without locks on a branch. That saves round trips, unless writers are in the way.
    pub(crate) fn is_optimistic(&self, at: &BranchAddress) -> bool {
        self.settings.is_optimistic && self.parts.kv.is_remote() && !self.hints.is_contended(at, self.now())
    }

    /// Returns the time of the key-value store.
    pub fn now(&self) -> Time {
        self.clock.now()
    }

    pub(crate) fn is_clock_standing(&self) -> bool {
        self.clock.standing_for().is_some()
    }

    /// Returns the source of all random ids, which tests replace.
    pub fn random(&self) -> &dyn Random {
        &*self.parts.random
    }

    /// Returns the pool that computes trees.
    pub fn pool(&self) -> &Pool {
        &self.pool
    }

    /// Creates an open layer.
    pub(crate) fn fresh_layer(&self) -> OpenLayer {
        OpenLayer { token: StagingToken::random(self.random()), lanes: self.fewest_lanes() }
    }

    /// Returns the number of lanes of a new branch.
    pub fn fewest_lanes(&self) -> u16 {
        self.parts.kv.lanes().min(BRANCH_LANES)
    }

    /// Returns this process's pool of the lanes of a repository's fence. `owner` is the repository's id.
    pub(crate) fn lanes(&self, owner: &[u8; 16], lanes: u16) -> LanePool {
        let first = || u16::from_be_bytes(self.random().bytes());
        self.lanes.get_with(owner, || LanePool::new(lanes, first()))
    }

    /// Moves to other lanes of a repository's fence after a lost race, since another process may have the same.
    pub(crate) fn change_lanes(&self, repository: &RepositoryRecord) {
        self.lanes(repository.id.as_bytes(), repository.fence_lanes)
            .move_to(u16::from_be_bytes(self.random().bytes()) & !1);
    }

    /// Returns this process's identity as a lease holder.
    pub fn holder(&self) -> LeaseHolder {
        self.holder
    }

    /// Returns the cached branch hints.
    pub(crate) fn hints(&self) -> &Hints {
        &self.hints
    }

    /// Returns the cache of commits. It also has planned ones, so a hit does not show that a commit exists.
    pub fn cached_commits(&self) -> &Cache<(RepositoryId, CommitId), Arc<Commit>> {
        &self.commits
    }

    /// Returns the range store of a repository.
    pub async fn ranges(&self, repository: &RepositoryRecord) -> Result<Arc<dyn RangeStore>> {
        self.parts.storage.ranges(&repository.storage_namespace).await
    }

    /// Returns the file store for a folder of a repository.
    pub fn files(&self, repository: &RepositoryRecord, folder: Folder) -> Result<Arc<dyn FileStore>> {
        self.parts.storage.files(&repository.storage_namespace, folder)
    }

    /// Returns the format of a repository's trees.
    pub fn tree_format(&self, repository: &RepositoryRecord) -> Result<TreeFormat> {
        self.format_of_version(repository.format_version, repository.name.as_str())
    }

    /// Returns the tree format of a format version. `repository` names the repository that uses it.
    pub(crate) fn format_of_version(&self, version: u32, repository: &str) -> Result<TreeFormat> {
        if let Some(format) = self.settings.tree_format {
            return Ok(TreeFormat { pages: format.pages.filter(|_| version > 1), ..format });
        }
        TreeFormat::version(version).ok_or_else(|| {
            let message = format!(
                "repository '{repository}' has format version {version}; this version of Braid knows up to {FORMAT_VERSION}"
            );
            Error::new(Code::UnsupportedFormat, repository, message)
        })
    }
}
