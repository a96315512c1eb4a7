//! The stores under a catalog in tests, with counters, a fuse that "crashes" the process, and interruptions.

pub mod ranges;
pub mod remote_ranges;

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{
    KeyRange, Kv, KvError, KvRead, Mode, Outcome, ScanOptions, Snapshot, Timestamp, Transaction, forward_kv,
};
use braid_packs::Sizes as PackSizes;
use braid_tree::TreeFormat;
use braid_types::{Clock, ManualClock, SeededRandom, Time};
use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::Mutex;

pub(crate) use self::ranges::TestRanges;
use self::ranges::TestStorage;
use super::backend::Backend;
use crate::catalog::Catalog;
use crate::context::{Components, Settings};

/// The state that outlives a catalog.
#[derive(Clone)]
pub struct World {
    pub kv: Arc<dyn Kv>,
    pub ranges: Arc<TestRanges>,
    pub clock: Arc<ManualClock>,
    pub fuse: Arc<Fuse>,
    pub counters: Arc<Counters>,
    /// Runs once, just before the next transaction commits, to simulate another process at the worst moment.
    pub interruption: Arc<Mutex<Option<Interruption>>>,
    /// Runs once, just before the next transaction begins.
    pub before_begin: Arc<Mutex<Option<BeforeBegin>>>,
    /// Fake rows that transactions read instead of the stored ones.
    pub pretended: Arc<Mutex<HashMap<Bytes, Bytes>>>,
    /// Whether results of requests are written.
    pub keeps_requests: Arc<AtomicBool>,
    /// Whether the store can destroy ranges.
    pub destroys: Arc<AtomicBool>,
    /// Whether the store can confirm that what was read is durable.
    pub confirms: Arc<AtomicBool>,
    pub lineage: Arc<AtomicU32>,
    /// Number of upcoming commits that are applied but lose their response.
    pub lost_replies: Arc<AtomicU64>,
    /// Counts down with each read. At the last one, the process pauses until its snapshots have expired.
    pub reads_until_pause: Arc<AtomicI64>,
    pub delay: Arc<Mutex<Delay>>,
    pub seed: Arc<AtomicU64>,
    /// The catalogs' threshold for a small directory.
    pub small_directory: usize,
    /// The size of the parts that workers compute.
    pub part_entries: u64,
    pub part_bytes: u64,
    /// Whether a few objects make a tree of several levels.
    pub has_tiny_trees: bool,
    /// The interval at which catalogs store import progress.
    pub import_beat: Duration,
    /// Number of commits that catalogs read before they look for packs.
    pub short_walk: u32,
    /// Whether catalogs first try without locks.
    pub is_optimistic: bool,
    /// Time that a commit takes to reach the store, so that transactions overlap.
    pub commit_delay: Duration,
}

pub type Interruption = Box<dyn FnOnce() -> BoxFuture<'static, ()> + Send>;

/// A commit whose response is lost before it is applied.
#[derive(Default)]
pub enum Delay {
    #[default]
    None,
    /// The next one is to be delayed.
    Next,
    /// The next one is never to arrive.
    Lose,
    /// It waits for the commit after it.
    Waiting(Box<dyn Transaction>),
}

#[derive(Default)]
pub struct Counters {
    pub gets: AtomicU64,
    pub scans: AtomicU64,
    pub metaranges: AtomicU64,
    pub ranges: AtomicU64,
    pub puts: AtomicU64,
    pub commits: AtomicU64,
    /// The commits that lost a race.
    pub conflicts: AtomicU64,
    /// Rows that scans returned.
    pub rows: AtomicU64,
    /// Pessimistic transactions that began, and the keys that they held.
    pub exclusive: AtomicU64,
    pub holds: AtomicU64,
    /// Keys that transactions wrote or removed.
    pub mutations: AtomicU64,
}

/// Counts down one step per store call. At zero every call fails, as if the process had crashed.
pub struct Fuse {
    pub left: AtomicI64,
}

impl Fuse {
    /// Burns a step, and fails unless the process outlives it.
    pub fn step(&self) -> braid_types::Result<()> {
        if self.burn() == Step::Alive { Ok(()) } else { Err(dead().into()) }
    }

    pub fn set(&self, steps: i64) {
        self.left.store(steps, Ordering::SeqCst);
    }

    pub fn off(&self) {
        self.set(i64::MAX / 2);
    }

    pub fn is_burnt(&self) -> bool {
        self.left.load(Ordering::SeqCst) <= 0
    }

    /// Burns a step, and reports whether it is the last one before the crash.
    pub fn burn(&self) -> Step {
        match self.left.fetch_sub(1, Ordering::SeqCst) {
            1 => Step::Last,
            left if left > 1 => Step::Alive,
            _ => Step::Dead,
        }
    }
}

#[derive(PartialEq)]
pub enum Step {
    Alive,
    /// The call takes effect, but the caller gets no response.
    Last,
    Dead,
}

pub fn dead() -> KvError {
    KvError::Unavailable { cause: "the process is dead".into() }
}

impl World {
    pub async fn new() -> Self {
        Self::on(Backend::chosen()).await
    }

    pub async fn on(backend: Backend) -> Self {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(1_700_000_000)));
        let fuse = Arc::new(Fuse { left: AtomicI64::new(i64::MAX / 2) });
        let counters = Arc::new(Counters::default());
        let ranges = TestRanges {
            gate: Mutex::default(),
            failures: Mutex::default(),
            marker: ranges::Marker::default(),
            is_fast: AtomicBool::new(false),
            files: Mutex::default(),
            manifest: Mutex::default(),
            owners: braid_files::testing::MemoryFiles::default(),
            folders: Mutex::default(),
            fuse: Arc::clone(&fuse),
            counters: Arc::clone(&counters),
        };
        Self {
            kv: backend.open(clock.clone()).await,
            ranges: Arc::new(ranges),
            clock,
            fuse,
            counters,
            interruption: Arc::default(),
            before_begin: Arc::default(),
            pretended: Arc::default(),
            keeps_requests: Arc::new(AtomicBool::new(true)),
            destroys: Arc::new(AtomicBool::new(true)),
            confirms: Arc::new(AtomicBool::new(true)),
            lineage: Arc::default(),
            lost_replies: Arc::default(),
            reads_until_pause: Arc::default(),
            delay: Arc::default(),
            seed: Arc::new(AtomicU64::new(1)),
            small_directory: Settings::default().small_directory,
            part_entries: Settings::default().part_entries,
            part_bytes: Settings::default().part_bytes,
            has_tiny_trees: false,
            import_beat: Duration::from_secs(3600),
            short_walk: Settings::default().short_walk,
            is_optimistic: true,
            commit_delay: Duration::ZERO,
        }
    }

    /// Runs `interruption` just before the next transaction commits.
    pub fn interrupt<F>(&self, interruption: impl FnOnce() -> F + Send + 'static)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        *self.interruption.lock() = Some(Box::new(|| Box::pin(interruption())));
    }

    /// Runs `interruption` just before the next transaction begins.
    pub fn interrupt_begin<F>(&self, interruption: impl FnOnce() -> F + Send + 'static)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let modes = &[Mode::Optimistic, Mode::Pessimistic];
        *self.before_begin.lock() = Some((modes, Box::new(|| Box::pin(interruption()))));
    }

    /// Runs `interruption` just before the next optimistic transaction begins, such as one that publishes a
    /// commit.
    pub fn interrupt_optimistic<F>(&self, interruption: impl FnOnce() -> F + Send + 'static)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        *self.before_begin.lock() = Some((&[Mode::Optimistic], Box::new(|| Box::pin(interruption()))));
    }

    /// Makes transactions read this row instead of the stored one.
    pub fn pretend(&self, key: Bytes, row: Bytes) {
        self.pretended.lock().insert(key, row);
    }

    pub fn pretend_nothing(&self) {
        self.pretended.lock().clear();
    }

    /// Sets whether transactions write the results of requests.
    pub fn keep_requests(&self, keep: bool) {
        self.keeps_requests.store(keep, Ordering::SeqCst);
    }

    /// Applies the next `count` commits but loses their responses.
    pub fn lose_replies(&self, count: u64) {
        self.lost_replies.store(count, Ordering::SeqCst);
    }

    /// Reports an unknown outcome for the next commit, and sends it to the store just before the following
    /// one.
    pub fn delay_next_commit(&self) {
        *self.delay.lock() = Delay::Next;
    }

    /// Reports an unknown outcome for the next commit, and never sends it.
    pub fn lose_next_commit(&self) {
        *self.delay.lock() = Delay::Lose;
    }

    pub fn has_delayed_commit(&self) -> bool {
        !matches!(*self.delay.lock(), Delay::None)
    }

    /// The store as a process reaches it, with this clock.
    pub fn kv_with(&self, clock: Arc<dyn Clock>) -> Arc<dyn Kv> {
        Arc::new(TestKv { inner: Arc::clone(&self.kv), clock, world: self.clone() })
    }

    /// Another process on the same stores.
    pub fn catalog(&self) -> Catalog {
        let parts = Components {
            checkers: None,
            kv: self.kv_with(self.clock.clone()),
            storage: Arc::new(TestStorage(Arc::clone(&self.ranges), Arc::clone(&self.clock))),
            random: Arc::new(SeededRandom::new(self.seed.fetch_add(1, Ordering::Relaxed))),
            part_workers: None,
            tables: None,
            observer: None,
            callers: None,
            peers: None,
        };
        let mut format = TreeFormat::version(2).expect("version 2 exists");
        (format.min_bytes, format.max_bytes, format.break_one_in) = (400, 2_000, 3);
        let settings = Settings {
            tree_format: Some(format),
            clock_namespace: Some("mem://".to_owned()),
            attempts: 400,
            fold_wait: Duration::ZERO,
            small_directory: self.small_directory,
            part_entries: self.part_entries,
            part_bytes: self.part_bytes,
            import_beat: self.import_beat,
            pack_after: 8,
            pack_batch: 7,
            gc_buffer_rows: 5,
            feed_batch: 3,
            segment_bytes: 4 << 10,
            pack_sizes: PackSizes { group: 4 << 10, file: 4 << 10, buffer: 8 << 10 },
            short_walk: self.short_walk,
            is_optimistic: self.is_optimistic,
            ..Settings::default()
        };
        Catalog::new(parts, if self.has_tiny_trees { settings.with_tiny_trees() } else { settings })
    }
}

/// An interruption that runs just before the next transaction in one of these modes begins.
pub type BeforeBegin = (&'static [Mode], Interruption);

pub struct TestKv {
    pub inner: Arc<dyn Kv>,
    pub clock: Arc<dyn Clock>,
    pub world: World,
}

pub struct TestSnapshot {
    pub inner: Arc<dyn Snapshot>,
    pub world: World,
}

pub struct TestTransaction {
    pub inner: Box<dyn Transaction>,
    pub world: World,
}

pub type Rows = Result<Vec<(Bytes, Bytes)>, KvError>;

impl World {
    pub fn burn(&self) -> Result<(), KvError> {
        if self.fuse.burn() == Step::Alive { Ok(()) } else { Err(dead()) }
    }

    pub fn get(&self) -> Result<(), KvError> {
        self.counters.gets.fetch_add(1, Ordering::Relaxed);
        self.read()
    }

    pub fn scan(&self) -> Result<(), KvError> {
        self.counters.scans.fetch_add(1, Ordering::Relaxed);
        self.read()
    }

    fn read(&self) -> Result<(), KvError> {
        if self.reads_until_pause.fetch_sub(1, Ordering::SeqCst) == 1 {
            self.clock.advance(2 * self.kv.max_snapshot_age());
        }
        self.burn()
    }

    pub fn scanned(&self, rows: Rows) -> Rows {
        self.counters.rows.fetch_add(rows.as_ref().map_or(0, Vec::len) as u64, Ordering::Relaxed);
        rows
    }

    pub fn mutate(&self) {
        self.counters.mutations.fetch_add(1, Ordering::Relaxed);
    }

    pub fn snapshot(&self, inner: Arc<dyn Snapshot>) -> Arc<dyn Snapshot> {
        Arc::new(TestSnapshot { inner, world: self.clone() })
    }
}

#[boxed]
impl Kv for TestKv {
    forward_kv!(inner: settled, lanes, max_snapshot_age, close);

    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.world.burn()?;
        Ok(self.world.snapshot(self.inner.snapshot().await?))
    }

    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        Ok(self.world.snapshot(self.inner.snapshot_at(timestamp).await?))
    }

    async fn held_snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.world.burn()?;
        Ok(self.world.snapshot(self.inner.held_snapshot().await?))
    }

    async fn held_snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        Ok(self.world.snapshot(self.inner.held_snapshot_at(timestamp).await?))
    }

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let interruption = self.world.before_begin.lock().take_if(|(modes, _)| modes.contains(&mode));
        if let Some((_, interruption)) = interruption {
            interruption().await;
        }
        self.world.burn()?;
        if mode == Mode::Pessimistic {
            self.world.counters.exclusive.fetch_add(1, Ordering::Relaxed);
        }
        Ok(Box::new(TestTransaction { inner: self.inner.begin(mode).await?, world: self.world.clone() }))
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        if !self.world.confirms.load(Ordering::SeqCst) {
            return Err(KvError::Unavailable { cause: "the standby is away".into() });
        }
        self.inner.confirm_durable().await
    }

    fn lineage(&self) -> u32 {
        self.world.lineage.load(Ordering::SeqCst)
    }

    async fn destroy(&self, range: KeyRange) -> Result<(), KvError> {
        self.world.burn()?;
        if !self.world.destroys.load(Ordering::SeqCst) {
            return Err(KvError::Unavailable { cause: "a part of the store is down".into() });
        }
        self.inner.destroy(range).await
    }

    async fn collect_garbage(&self) -> Result<(), KvError> {
        self.world.burn()?;
        self.inner.collect_garbage().await
    }

    fn clock(&self) -> Arc<dyn Clock> {
        Arc::clone(&self.clock)
    }
}

#[boxed]
impl KvRead for TestSnapshot {
    forward_kv!(inner: timestamp);

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.world.get()?;
        self.inner.get(key).await
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        self.world.get()?;
        self.inner.get_many(keys).await
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        self.world.scan()?;
        self.world.scanned(self.inner.scan(range, options).await)
    }
}

impl Snapshot for TestSnapshot {
    fn pin(&self) {
        self.inner.pin();
    }
}

#[boxed]
impl KvRead for TestTransaction {
    forward_kv!(inner: timestamp);

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, KvError> {
        self.world.get()?;
        let pretended = self.world.pretended.lock().get(key).cloned();
        match pretended {
            Some(row) => Ok(Some(row)),
            None => self.inner.get(key).await,
        }
    }

    async fn get_many(&self, keys: &[Bytes]) -> Result<Vec<Option<Bytes>>, KvError> {
        self.world.get()?;
        let read = self.inner.get_many(keys).await?;
        let pretended = self.world.pretended.lock();
        Ok(keys.iter().zip(read).map(|(key, read)| pretended.get(key).cloned().or(read)).collect())
    }

    async fn scan(&self, range: &KeyRange, options: ScanOptions) -> Result<Vec<(Bytes, Bytes)>, KvError> {
        self.world.scan()?;
        self.world.scanned(self.inner.scan(range, options).await)
    }
}

#[boxed]
impl Transaction for TestTransaction {
    forward_kv!(inner: lock);

    fn put(&mut self, key: Bytes, value: Bytes) {
        if key.starts_with(b"q") && !self.world.keeps_requests.load(Ordering::SeqCst) {
            return;
        }
        self.world.mutate();
        self.inner.put(key, value);
    }

    fn delete(&mut self, key: Bytes) {
        self.world.mutate();
        self.inner.delete(key);
    }

    fn insert(&mut self, key: Bytes, value: Bytes) {
        self.world.mutate();
        self.inner.insert(key, value);
    }

    async fn lock_for_update(&mut self, key: &[u8], wait: Duration) -> Result<Option<Bytes>, KvError> {
        self.world.burn()?;
        self.world.counters.holds.fetch_add(1, Ordering::Relaxed);
        self.inner.lock_for_update(key, wait).await
    }

    async fn commit(self: Box<Self>) -> Outcome {
        self.world.counters.commits.fetch_add(1, Ordering::Relaxed);
        let interruption = self.world.interruption.lock().take();
        if let Some(interruption) = interruption {
            interruption().await;
        }
        if !self.world.commit_delay.is_zero() {
            tokio::time::sleep(self.world.commit_delay).await;
        }
        let delayed = std::mem::take(&mut *self.world.delay.lock());
        match delayed {
            Delay::None => {}
            Delay::Lose => return Outcome::Unknown("the request is lost".into()),
            Delay::Next => {
                *self.world.delay.lock() = Delay::Waiting(self.inner);
                return Outcome::Unknown("the request is delayed".into());
            }
            // The delayed commit may fail by now.
            Delay::Waiting(late) => drop(late.commit().await),
        }
        match self.world.fuse.burn() {
            Step::Alive => {
                let outcome = self.inner.commit().await;
                self.world
                    .counters
                    .conflicts
                    .fetch_add(u64::from(matches!(outcome, Outcome::Conflict(_))), Ordering::Relaxed);
                let is_lost = |left: u64| left.checked_sub(1);
                let lost = matches!(outcome, Outcome::Committed(_))
                    && self
                        .world
                        .lost_replies
                        .try_update(Ordering::SeqCst, Ordering::SeqCst, is_lost)
                        .is_ok();
                if lost { Outcome::Unknown("the reply was lost".into()) } else { outcome }
            }
            Step::Last => match self.inner.commit().await {
                Outcome::Committed(_) => Outcome::Unknown("the reply was lost".into()),
                other => other,
            },
            Step::Dead => Outcome::Refused(dead()),
        }
    }
}
