//! An in-memory cluster and its nodes, which can be killed. The runtime's clock is paused and advances only
//! when all tasks wait, so a seed determines the whole run.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::{Catalog, Components, PartWorkers, RefsManifest, Settings, Storage, compute_part};
use braid_kv::Kv;
use braid_kv_tikv::{TestPlace, TikvSettings};
use braid_tikv::testing::{Call, Effect, Filter, Lifeline, Options, RegionFault, TestCluster};
use braid_tree::testing::MemoryRangeStore;
use braid_tree::{RangeStore, TreeFormat};
use braid_types::{Clock, Code, Error, Result, SeededRandom, Time};
use bytes::Bytes;
use rand::SeedableRng;
use rand::rngs::StdRng;
use tokio::sync::Mutex;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::flawed::{Flaw, FlawedKv};
use super::lost_outcomes::LostOutcomesKv;
use super::network::Network;

/// Number of nodes.
pub(super) const NODES: usize = 2;

/// Maximum age of a readable snapshot. Older page tokens are rejected.
pub(super) const SNAPSHOT_AGE: Duration = Duration::from_secs(20);

/// Number of bits by which the run's seed is shifted within a node's seed.
const RUN: u32 = 16;

/// A worker that computes parts of trees for a node, but loses some of the tasks.
struct Worker {
    catalog: Catalog,
    tasks: AtomicU64,
}

#[boxed]
impl PartWorkers for Worker {
    fn parts(&self) -> usize {
        3
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes> {
        if self.tasks.fetch_add(1, Ordering::Relaxed).is_multiple_of(5) {
            return Err(Error::new(Code::Unavailable, "worker", "it is gone"));
        }
        compute_part(&self.catalog, task).await
    }

    fn have_task(&self, _: &str) -> bool {
        false
    }
}

/// The nodes and their shared state.
pub(super) struct World {
    place: TestPlace,
    ranges: Arc<MemoryRangeStore>,
    pub(super) clock: Arc<PausedClock>,
    seeds: AtomicU64,
    flaw: Option<Flaw>,
    /// Whether the nodes use async commit. By default they differ in that, and in whether they try without locks.
    pub(super) async_commit: Option<bool>,
    /// Whether the nodes often do not learn the outcome of a write.
    pub(super) loses_outcomes: bool,
    /// Number of lanes of new branches. With few, writers meet.
    pub(super) lanes: u16,
    pub(super) network: Arc<Network>,
    nodes: [Mutex<Option<Arc<Node>>>; NODES],
}

/// One incarnation of a metadata node.
pub(super) struct Node {
    pub(super) catalog: Catalog,
    pub(super) address: String,
    pub(super) dead: CancellationToken,
    lifeline: Lifeline,
}

impl Node {
    /// Cuts the node off from the cluster and its clients.
    pub(super) fn kill(&self) {
        self.dead.cancel();
        self.lifeline.cut();
    }
}

impl World {
    /// Creates the simulation for a seed, optionally on a flawed store.
    pub(super) async fn new(seed: u64, flaw: Option<Flaw>) -> Self {
        let options = Options {
            stores: 3,
            pd_members: 2,
            split_at: ["Bb", "Bc", "Bs", "Bs\x55", "Bs\u{7f}"].map(Bytes::from).to_vec(),
            seed,
            in_memory: true,
            ..Options::default()
        };
        Self {
            place: TestPlace::started(options).await,
            ranges: Arc::default(),
            clock: Arc::new(PausedClock { begun: Instant::now() }),
            seeds: AtomicU64::new(seed << RUN),
            flaw,
            async_commit: flaw.map(|_| false),
            loses_outcomes: false,
            lanes: 3,
            network: Arc::default(),
            nodes: Default::default(),
        }
    }

    pub(super) fn cluster(&self) -> &TestCluster {
        self.place.server().expect("the place is a server of this process")
    }

    /// Returns the live node in this slot, starting one if the last was killed. Returns `None` if the cluster
    /// is unreachable.
    pub(super) async fn node(&self, place: usize) -> Option<Arc<Node>> {
        let mut node = self.nodes[place].lock().await;
        if let Some(alive) = node.as_ref().filter(|node| !node.dead.is_cancelled()) {
            return Some(Arc::clone(alive));
        }
        *node = self.start(true).await.map(Arc::new);
        node.clone()
    }

    /// Starts one more node.
    pub(super) async fn start(&self, has_owners: bool) -> Option<Node> {
        let seed = self.seeds.fetch_add(1, Ordering::Relaxed);
        let settings =
            TikvSettings { lanes: self.lanes, max_snapshot_age: SNAPSHOT_AGE, ..TikvSettings::default() };
        let mixed = seed + (seed >> RUN);
        let async_commit = self.async_commit.unwrap_or(mixed % 4 != 3);
        let client = |client| braid_tikv::Settings { async_commit, ..hasty(client, seed) };
        let opened = self.place.open_mortal(settings, client, self.clock.clone(), seed);
        let (kv, lifeline) = opened.await.ok()?;
        let mut kv: Arc<dyn Kv> = Arc::new(kv);
        if self.loses_outcomes {
            kv = Arc::new(LostOutcomesKv { inner: kv, rng: StdRng::seed_from_u64(seed).into() });
        }
        let address = format!("node-{seed}");
        let mut parts = Components {
            checkers: None,
            kv: match self.flaw {
                None => kv,
                Some(flaw) => Arc::new(FlawedKv { inner: kv, flaw }),
            },
            storage: Arc::new(OneNamespace(Arc::clone(&self.ranges))),
            callers: None,
            peers: (has_owners && self.flaw.is_none()).then(|| self.network.port(&address)),
            random: Arc::new(SeededRandom::new(seed)),
            part_workers: None,
            tables: None,
            observer: None,
        };
        let mut format = TreeFormat::version(2).expect("version 2 exists");
        (format.min_bytes, format.max_bytes, format.break_one_in) = (400, 2_000, 3);
        let has_read_leases = self.flaw.is_none() && self.async_commit.is_none() && mixed % 7 < 4;
        let settings = Settings {
            read_lease: if has_read_leases { Duration::from_millis(500) } else { Duration::ZERO },
            tree_format: Some(format),
            // The flaws tell sealers from writers by their locks.
            is_optimistic: self.flaw.is_none() && (self.async_commit.is_some() || mixed % 5 != 4),
            compute_threads: 0,
            lock_wait: Duration::from_secs(1),
            small_directory: 1 + usize::from(seed.is_multiple_of(2)),
            fold_layers: 1,
            // Without an allowance for flattening, folds make deltas.
            flatten_entries: if self.flaw.is_none() && mixed % 3 == 1 {
                0
            } else {
                Settings::default().flatten_entries
            },
            part_entries: 1,
            part_bytes: 1,
            ..Settings::default()
        };
        // In every second run, workers build the trees.
        if (seed >> RUN).is_multiple_of(2) {
            let catalog = Catalog::new(parts.clone(), settings.clone());
            parts.part_workers = Some(Arc::new(Worker { catalog, tasks: AtomicU64::new(seed) }));
        }
        let catalog = Catalog::new(parts, settings);
        let dead = CancellationToken::new();
        self.network.connect(&address, &catalog, &dead);
        Some(Node { catalog, address, dead, lifeline })
    }

    /// Starts injecting random faults. With some seeds, the calls that decide a commit are mostly lost.
    pub(super) fn strike(&self, seed: u64) {
        let effects = [
            Effect::LoseReply,
            Effect::LoseRequest,
            Effect::SwallowReply,
            Effect::Delay(Duration::from_millis(10)),
            Effect::Region(RegionFault::NotLeader { hint: true }),
            Effect::Region(RegionFault::EpochNotMatch { current: false }),
            Effect::Region(RegionFault::ServerIsBusy { backoff_ms: 1 }),
            Effect::Region(RegionFault::UndeterminedResult { applied: true }),
            Effect::Region(RegionFault::UndeterminedResult { applied: false }),
        ];
        *self.network.chance.lock() = Some(StdRng::seed_from_u64(seed));
        let cluster = self.cluster();
        // Delay calls so that operations interleave.
        cluster.inject(Filter::any().with_chance(0.5), Effect::Delay(Duration::from_millis(1)));
        for effect in effects {
            let often = if effect == Effect::SwallowReply { 0.001 } else { 0.003 };
            cluster.inject(Filter::any().with_chance(often), effect);
        }
        let often = [0.0, 0.01, 0.05, 0.15][usize::try_from(seed % 4).expect("it is less than four")];
        for effect in [Effect::LoseReply, Effect::LoseRequest] {
            let deciding = Filter::on(Call::KvPrewrite).or_on(Call::KvCommit).or_on(Call::KvCheckTxnStatus);
            cluster.inject(deciding.with_chance(often), effect);
        }
    }
}

impl World {
    /// Starts delaying some writes until long after the state that they depend on has changed.
    pub(super) fn slow_writes(&self) {
        let late = Duration::from_millis(40);
        self.cluster().inject(Filter::on(Call::KvPrewrite).with_chance(0.25), Effect::Delay(late));
    }
}

/// Returns client settings with short timeouts, so that a run covers many events.
pub(super) fn hasty(client: braid_tikv::Settings, seed: u64) -> braid_tikv::Settings {
    braid_tikv::Settings {
        backoff_base: Duration::from_millis(1),
        backoff_cap: Duration::from_millis(8),
        call_timeout: Duration::from_millis(50),
        pd_timeout: Duration::from_millis(100),
        connect_timeout: Duration::from_millis(100),
        read_deadline: Duration::from_secs(5),
        commit_deadline: Duration::from_millis(300),
        cleanup_deadline: Duration::from_millis(300),
        commit_lock_wait: Duration::from_millis(20),
        lock_ttl: Duration::from_secs(3),
        one_phase: !seed.is_multiple_of(3),
        ..client
    }
}

/// A wall clock driven by the runtime's clock.
#[derive(Debug)]
pub(super) struct PausedClock {
    pub(super) begun: Instant,
}

impl Clock for PausedClock {
    fn now(&self) -> Time {
        Time::from_seconds(1_767_225_600).plus(self.begun.elapsed())
    }
}

/// Maps every namespace to the same store.
struct OneNamespace(Arc<MemoryRangeStore>);

#[boxed]
impl Storage for OneNamespace {
    async fn claim(&self, _namespace: &str) -> Result<()> {
        Ok(())
    }

    async fn take_over(&self, _namespace: &str) -> Result<()> {
        Ok(())
    }

    async fn put_refs_manifest(&self, namespace: &str, _manifest: &RefsManifest) -> Result<()> {
        Err(Error::new(Code::Unimplemented, namespace, "histories hold no dumps"))
    }

    async fn refs_manifest(&self, _namespace: &str) -> Result<Option<RefsManifest>> {
        Ok(None)
    }

    async fn ranges(&self, _namespace: &str) -> Result<Arc<dyn RangeStore>> {
        Ok(self.0.clone())
    }
}
