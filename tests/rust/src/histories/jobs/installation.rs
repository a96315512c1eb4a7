//! Nodes with their schedulers, over one TiKV cluster and one object store. They and their worker can be killed, paused and restored.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use braid_auth::installation::{Occupant, Restore, claim};
use braid_auth::{Keys, MasterKey};
use braid_cache::{CacheOptions, RangeMemory, Worker, Workers};
use braid_feature_admin::adopt_backup;
use braid_kv::{KeyRange, Kv, Mode, Outcome, ScanOptions};
use braid_kv_tikv::{TestPlace, TikvSettings};
use braid_metadata::{CatalogSettings, Metadata, Parts, Settings};
use braid_objects::testing::in_memory::answered_by;
use braid_objects::{S3Buckets, S3Config, S3Timeouts, StoreSet, Stores};
use braid_tikv::testing::{Effect, Filter, Lifeline, Options, TestCluster};
use braid_types::{Clock, Error, Result, SeededRandom};
use bytes::Bytes;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::sync::CancellationToken;

use super::faults::{LATEST, Log, Store};
use super::worker::RemoteWorker;
use crate::histories::world::{NODES, PausedClock, hasty};

const HOME: &str = "the simulation";
/// The slot of the worker, which runs no scheduler.
pub(super) const WORKER: usize = NODES;
pub(super) const OWNER_LEASE: Duration = Duration::from_secs(15);
const BACKUPS: &str = "s3://lake/_backups";

pub(super) struct Installation {
    this: Weak<Self>,
    seed: u64,
    place: TestPlace,
    pub(super) store: Arc<Store>,
    master: MasterKey,
    started: AtomicU64,
    nodes: [tokio::sync::Mutex<Option<Arc<Node>>>; NODES + 1],
    /// By how much PD's timestamps were ahead when its clock was set right.
    pub(super) lead: Mutex<Duration>,
    /// By how much PD's clock is ahead, and runs.
    jumped: Mutex<Duration>,
}

pub(super) struct Node {
    pub(super) metadata: Metadata,
    pub(super) keys: Arc<Keys>,
    pub(super) dead: CancellationToken,
    kv: Arc<dyn Kv>,
    stores: Arc<dyn Stores>,
    lifeline: Lifeline,
    /// Until then, its requests to the bucket wait.
    cut_off_until: Arc<Mutex<Instant>>,
}

impl Node {
    fn kill(&self) {
        self.dead.cancel();
        self.lifeline.cut();
    }
}

/// Leases and pauses are short, so that a run covers many of them.
fn settings() -> Settings {
    let (often, rarely) = (Duration::from_secs(20), Duration::from_secs(120));
    let lease_lifetime = 2 * LATEST + Duration::from_secs(10);
    Settings {
        default_storage_prefix: "s3://lake/".to_owned(),
        storage_kind: "s3".to_owned(),
        clean_up_interval: often,
        import_interval: often,
        pack_interval: rarely,
        event_interval: rarely,
        copy_interval: rarely,
        webhook_interval: 10 * rarely,
        hooks: None,
        catalog: CatalogSettings {
            compute_threads: 0,
            lease_lifetime,
            owner_lease: OWNER_LEASE,
            import_beat: often / 4,
            ..CatalogSettings::default()
        },
        ..Settings::default()
    }
}

impl Installation {
    pub(super) async fn new(seed: u64, log: Arc<Log>) -> Arc<Self> {
        Self::over(Arc::new(Store::new(seed, log)), seed).await
    }

    /// Returns all rows of one moment, as a dump of the database has them.
    pub(super) async fn dump(&self) -> Vec<(Bytes, Bytes)> {
        loop {
            let read = async {
                let snapshot = self.connect(self.next_seed()).await?.0.snapshot().await?;
                Ok::<_, Error>(snapshot.scan(&KeyRange::prefix(b""), ScanOptions::first(100_000)).await?)
            };
            if let Ok(rows) = read.await {
                return rows;
            }
        }
    }

    /// Loads a dump into a cluster of its own, with the same bucket. No node runs there yet.
    pub(super) async fn copy(&self, rows: Vec<(Bytes, Bytes)>) -> Arc<Self> {
        let copy = Self::over(Arc::clone(&self.store), self.seed).await;
        // Its processes must draw other numbers than the original's.
        copy.started.store(1 << 15, Ordering::Relaxed);
        copy.cluster().advance(self.store.now().since(PausedClock { begun: Instant::now() }.now()));
        let (kv, _lifeline) = copy.connect(copy.next_seed()).await.unwrap();
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        rows.into_iter().for_each(|(key, value)| txn.put(key, value));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        copy
    }

    async fn over(store: Arc<Store>, seed: u64) -> Arc<Self> {
        let place =
            TestPlace::started(Options { stores: 1, seed, in_memory: true, ..Options::default() }).await;
        let (started, nodes, lead, jumped) = Default::default();
        Arc::new_cyclic(|this| Self {
            this: this.clone(),
            jumped,
            seed,
            place,
            store,
            master: MasterKey::generate(&SeededRandom::new(seed)),
            started,
            nodes,
            lead,
        })
    }

    pub(super) fn cluster(&self) -> &TestCluster {
        self.place.server().expect("the place is a server of this process")
    }

    pub(super) fn running(&self, slot: usize) -> Option<Arc<Node>> {
        self.nodes[slot].try_lock().ok()?.clone()
    }

    /// Returns the live node in this slot, and starts one if the last was killed.
    pub(super) async fn node(&self, slot: usize) -> Arc<Node> {
        let mut node = self.nodes[slot].lock().await;
        while node.as_ref().is_none_or(|node| node.dead.is_cancelled()) {
            match self.open().await {
                Ok(started) => {
                    if slot != WORKER {
                        tokio::spawn(
                            started
                                .metadata
                                .clone()
                                .run_background_tasks(started.dead.clone().cancelled_owned()),
                        );
                    }
                    *node = Some(Arc::new(started));
                }
                Err(error) => {
                    assert!(
                        error.is_retryable() || error.may_have_happened(),
                        "a node cannot start: {error}"
                    );
                    sleep(Duration::from_secs(1)).await;
                }
            }
        }
        Arc::clone(node.as_ref().unwrap())
    }

    fn next_seed(&self) -> u64 {
        (self.seed << 16) + self.started.fetch_add(1, Ordering::Relaxed)
    }

    async fn connect(&self, seed: u64) -> Result<(Arc<dyn Kv>, Lifeline)> {
        let (kv, lifeline) = self
            .place
            .open_mortal(
                TikvSettings::default(),
                |client| braid_tikv::Settings {
                    batch_commands: !self.seed.is_multiple_of(7),
                    ..hasty(client, seed)
                },
                Arc::new(PausedClock { begun: Instant::now() }),
                seed,
            )
            .await?;
        Ok((Arc::new(kv), lifeline))
    }

    /// Starts a node outside of the slots, without its background tasks.
    pub(super) async fn open(&self) -> Result<Node> {
        let seed = self.next_seed();
        let random = Arc::new(SeededRandom::new(seed));
        let (kv, lifeline) = self.connect(seed).await?;
        claim(&*kv, HOME)
            .await
            .map_err(|error| Error::new(braid_types::Code::Unavailable, HOME, error.to_string()))?;
        let keys = Keys::open(Arc::clone(&kv), &self.master, random.clone()).await?;
        let keys = Arc::new(keys.with_machine_clock(self.store.clone()));
        let worker: Arc<dyn Worker> = Arc::new(RemoteWorker(self.this.clone()));
        let (dead, cut_off_until) = (CancellationToken::new(), Arc::new(Mutex::new(Instant::now())));
        let way = (Arc::clone(&self.store), dead.clone(), Arc::clone(&cut_off_until));
        let config = answered_by(move |request| {
            let (store, dead, until) = (Arc::clone(&way.0), way.1.clone(), *way.2.lock());
            Box::pin(async move {
                sleep_until(until).await;
                if dead.is_cancelled() { std::future::pending().await } else { store.send(request).await }
            })
        });
        let timeouts = S3Timeouts {
            attempt: Duration::from_secs(3),
            request: Duration::from_secs(12),
            ..S3Timeouts::default()
        };
        let buckets = S3Buckets::new(&S3Config { timeouts, ..config }, self.store.clone(), random.clone());
        let stores: Arc<dyn Stores> = Arc::new(StoreSet::new(None, Some(Arc::new(buckets))));
        let parts = Parts {
            kv: Arc::clone(&kv),
            stores: Arc::clone(&stores),
            range_memory: Arc::new(RangeMemory::new(CacheOptions::default())),
            workers: self
                .seed
                .is_multiple_of(2)
                .then(|| Arc::new(Workers::new([("worker".to_owned(), worker)]))),
            cluster: None,
            keys: Arc::clone(&keys),
            intent_key: self.master.derive_all("upload intents"),
            random,
        };
        Ok(Node {
            metadata: Metadata::new(parts, settings())?,
            keys,
            dead,
            kv,
            stores,
            lifeline,
            cut_off_until,
        })
    }

    pub(super) fn set_faults(&self, has_faults: bool) {
        self.store.has_faults.store(has_faults, Ordering::Relaxed);
        self.cluster().withdraw_all();
        for effect in [Effect::LoseReply, Effect::LoseRequest].into_iter().filter(|_| has_faults) {
            self.cluster().inject(Filter::any().with_chance(0.003), effect);
        }
    }

    pub(super) async fn kill(&self, slot: usize) {
        if let Some(node) = self.nodes[slot].lock().await.take() {
            self.store.log.note(format_args!("node {slot} is killed"));
            self.store.log.count("kill");
            node.kill();
        }
    }

    pub(super) async fn start_all(&self) {
        for slot in 0..=WORKER {
            self.node(slot).await;
        }
    }

    /// Replaces all nodes by new ones, which have nothing cached.
    pub(super) async fn restart_all(&self) {
        for slot in 0..NODES {
            self.kill(slot).await;
            self.node(slot).await;
        }
    }

    /// Keeps killing and pausing processes, and cutting them off from the bucket.
    pub(super) async fn strike_nodes(self: Arc<Self>) {
        let mut random = StdRng::seed_from_u64(!self.seed);
        loop {
            sleep(Duration::from_secs(random.random_range(3..60))).await;
            if !self.store.has_faults.load(Ordering::Relaxed) {
                continue;
            }
            let (slot, time) =
                (random.random_range(0..=WORKER), Duration::from_secs(random.random_range(1..80)));
            let (kind, log) = (random.random_range(0..4), &self.store.log);
            if kind < 2 {
                self.kill(slot).await;
                sleep(time / 2).await;
                self.node(slot).await;
                continue;
            }
            let node = self.node(slot).await;
            *node.cut_off_until.lock() = Instant::now() + time;
            if kind == 2 {
                node.lifeline.stall(time);
            }
            let fault = if kind == 2 { "pause" } else { "cut from the bucket" };
            log.note(format_args!("node {slot} has a {fault} for {time:?}"));
            log.count(fault);
            sleep(time).await;
        }
    }

    /// Puts PD's clock ahead by less than Braid would notice, so that all leases end early.
    pub(super) fn jump(&self, time: Duration) {
        let mut jumped = self.jumped.lock();
        if jumped.is_zero() && self.lead.lock().is_zero() {
            self.store.log.note(format_args!("PD's clock jumps ahead by {time:?}"));
            self.store.log.count("jumping clock");
            self.cluster().advance(time);
            *jumped = time;
        }
    }

    /// Puts PD's clock ahead for a moment. The time in its timestamps then stands still.
    pub(super) async fn make_clock_stand(&self, lead: Duration) {
        self.cluster().advance(lead);
        while self.node(0).await.kv.snapshot().await.is_err() {}
        self.cluster().set_clock_back(lead);
        *self.lead.lock() = lead;
        self.store.log.count("standing clock");
    }

    /// Lets time pass on all clocks but the timers, and at least so much that PD's runs again.
    pub(super) async fn skip(&self, time: Duration) {
        let time = time + std::mem::take(&mut *self.lead.lock());
        self.cluster().advance(time);
        *self.store.skipped.lock() += time + std::mem::take(&mut *self.jumped.lock());
        for slot in 0..NODES {
            while self.node(slot).await.kv.snapshot().await.is_err() {}
        }
    }

    /// Loses all nodes and rows, and restores a backup. The installation is then on standby.
    pub(super) async fn restore(&self, name: &str) -> Result<()> {
        let mut slots = Vec::new();
        for slot in &self.nodes {
            let mut node = slot.lock().await;
            node.take().iter().for_each(|node| node.kill());
            slots.push(node);
        }
        self.set_faults(false);
        self.store.log.count("restore");
        let Node { kv, stores, .. } = &self.open().await?;
        let open = |uri: &str| stores.open(&uri.parse().unwrap()).unwrap();
        let mut reader =
            braid_backup::Reader::open(open(&format!("{BACKUPS}/{name}")), open(BACKUPS)).await?;
        let occupant = Occupant::read(&*kv.snapshot().await?).await?;
        let restore = Restore::begin(&**kv, &occupant, name, &SeededRandom::new(self.seed)).await?;
        restore.clear(&**kv).await?;
        while let Some(rows) = reader.read_part().await? {
            restore.write(&**kv, rows).await?;
        }
        restore.finish(&**kv, HOME).await?;
        adopt_backup(
            self.open().await?.metadata.catalog(),
            name,
            reader.manifest().rows,
            reader.manifest().bytes,
        )
        .await?;
        self.set_faults(true);
        Ok(())
    }
}
