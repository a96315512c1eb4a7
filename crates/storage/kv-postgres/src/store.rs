//! The store, and what its snapshots and transactions share.

use crate::{
    PostgresSettings, PostgresUri,
    database::Database,
    reads::Reads,
    schema,
    snapshot::{Lifetime, PostgresSnapshot},
    transaction::Open,
    upkeep,
    writer::Writer,
};
use braid_boxed::boxed;
use braid_kv::{
    KeyRange, Kv, KvError, Mode, Prefetch, Snapshot, Timestamp, Transaction,
    backend::{Ages, BufferedTransaction, Engine, LOGICAL_BITS, LockTable, SteadyClock},
};
use braid_stopwatch::Part;
use braid_types::{Clock, Random};
use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::{Mutex, Semaphore},
    time::Instant,
};

/// The age at which the function `oldest_start` refuses a transaction, as a difference of timestamps.
const TRANSACTION_LIFE: u64 = 120_000 << LOGICAL_BITS;

/// The time by which a new snapshot may be behind the clock, as long as the database takes writes.
const LONGEST_LAG: Duration = Duration::from_secs(10);

/// More than the commits that can be in progress.
const COMMITS: u32 = 1 << 24;

/// A store in a schema of a database. Clones share it.
#[derive(Clone)]
pub struct Postgres {
    store: Arc<Store>,
    home: Arc<str>,
    birthmark: Arc<str>,
}

pub(crate) struct Store {
    pub(crate) database: Arc<Database>,
    pub(crate) settings: PostgresSettings,
    /// Each commit in progress has a permit, so that closing can wait for them.
    pub(crate) commits: Arc<Semaphore>,
    reads: Reads,
    pub(crate) writer: Writer,
    locks: LockTable,
    slots: Arc<Semaphore>,
    /// It begins at random, so that the owners of different processes differ.
    next_owner: AtomicI64,
}

impl Postgres {
    /// Opens the store, and creates its schema on first use. Needs a Tokio runtime that outlives the store.
    ///
    /// # Errors
    /// [`KvError::Unavailable`] if no primary can be reached, [`KvError::Cluster`] if it turns this process away, is not
    /// trusted, or has a schema that this version cannot use.
    #[boxed]
    pub async fn connect(
        uri: &PostgresUri,
        settings: PostgresSettings,
        random: &dyn Random,
    ) -> Result<Self, KvError> {
        let database = Arc::new(new_database(uri, &settings));
        let connection = database.connect().await?;
        schema::create(&database, &connection, random).await?;
        let home = format!("the PostgreSQL store {}", database.attach(&connection).await?).into();
        let birthmark = schema::read_birthmark(&database, &connection).await?;
        let birthmark = format!("{birthmark}/{}", database.known().history.lost).into();
        let store = Store {
            reads: Reads::new(Arc::clone(&database)),
            writer: Writer::start(Arc::clone(&database), connection, settings.idle_time).await,
            database,
            settings,
            commits: Arc::new(Semaphore::new(COMMITS as usize)),
            locks: LockTable::default(),
            slots: Arc::new(Semaphore::new(settings.limits.transactions)),
            next_owner: AtomicI64::new(i64::from_be_bytes(random.bytes())),
        };
        store.reads.head().await?;
        Ok(Self { store: Arc::new(store), home, birthmark })
    }

    /// Returns whether the schema has a store. Creates nothing.
    #[boxed]
    pub async fn exists(uri: &PostgresUri) -> Result<bool, KvError> {
        let database = new_database(uri, &PostgresSettings::default());
        schema::exists(&database, &database.connect().await?).await
    }

    /// Returns whether the schema is that of release 0.6. Such a store can be read, and takes small transactions.
    pub fn is_outdated(&self) -> bool {
        self.store.database.is_outdated()
    }

    /// Fails if [`raise_schema`](Self::raise_schema) would have to wait or be refused now. Older servers can go on.
    #[boxed]
    pub async fn check_raising(&self) -> Result<(), KvError> {
        if self.is_outdated() { schema::check_migration(&self.store.database).await } else { Ok(()) }
    }

    /// Migrates an [outdated](Self::is_outdated) schema. That ends all open snapshots and transactions, and older servers can no longer write.
    #[boxed]
    pub async fn raise_schema(&self) -> Result<(), KvError> {
        if self.is_outdated() {
            schema::migrate(&self.store.database).await?;
            // This opens the first history. A transaction that began before would be too late.
            self.store.writer.confirm_turn().await?;
        }
        Ok(())
    }

    /// Returns whether the store has lost commits since this process opened it, which can then no longer use it.
    pub fn has_gone_back(&self) -> bool {
        self.store.database.known().check() == Err(KvError::WentBack)
    }

    /// Returns the store's identity, for display and comparison. It stays the same after a fail-over, and in a dump.
    pub fn home(&self) -> &str {
        &self.home
    }

    /// Returns a value that stays the same after a fail-over, but not in a loaded dump, in a database made from a template, or after
    /// a process has found commits missing.
    pub fn birthmark(&self) -> &str {
        &self.birthmark
    }
}

fn new_database(uri: &PostgresUri, settings: &PostgresSettings) -> Database {
    let clock = Arc::new(SteadyClock::start());
    Database::new(uri, Ages::new("PostgreSQL", settings.max_snapshot_age, settings.pins, clock))
}

impl fmt::Debug for Postgres {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Postgres").field("home", &self.home).finish_non_exhaustive()
    }
}

impl Store {
    pub(crate) fn at(&self, timestamp: Timestamp, lifetime: Lifetime) -> Arc<dyn Snapshot> {
        Arc::new(PostgresSnapshot {
            database: Arc::clone(&self.database),
            reads: self.reads.clone(),
            timestamp,
            lifetime,
        })
    }

    pub(crate) async fn newest(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.newest_with(&Prefetch::default()).await
    }

    /// Returns the newest state. It has the rows in memory if one statement can read them.
    async fn newest_with(&self, rows: &Prefetch) -> Result<Arc<dyn Snapshot>, KvError> {
        let _activity = Part::Database.begin();
        let (head, fetched) = self.reads.fetch_newest(rows).await?;
        // After an outage or a jump of the clock, the next heartbeat would make a state expire that has only just been read.
        if head.lag > LONGEST_LAG
            && let Some((newest, age)) = Box::pin(self.writer.advance_time()).await
        {
            return Ok(self.at(newest, Lifetime::Limited(age)));
        }
        let state = self.at(head.newest, Lifetime::Limited(head.age));
        Ok(match fetched {
            Some(fetched) => rows.serve(fetched, state),
            None => state,
        })
    }
}

#[boxed]
impl Kv for Postgres {
    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.store.newest().await
    }

    async fn snapshot_expecting(&self, rows: &Prefetch) -> Result<Arc<dyn Snapshot>, KvError> {
        self.store.newest_with(rows).await
    }

    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        let _activity = Part::Database.begin();
        let Store { database, reads, .. } = &*self.store;
        database.not_closed()?;
        if timestamp > database.ages.newest() {
            // Another process may have committed it.
            reads.head().await?;
        }
        let age = database.ages.of(timestamp).ok_or(KvError::SnapshotExpired { timestamp })?;
        database.ages.check(timestamp, age)?;
        Ok(self.store.at(timestamp, Lifetime::Limited(age)))
    }

    async fn snapshot_since(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.snapshot_at(timestamp).await
    }

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        self.begin_expecting(mode, &Prefetch::default()).await
    }

    async fn begin_expecting(&self, mode: Mode, rows: &Prefetch) -> Result<Box<dyn Transaction>, KvError> {
        let (store, limit) = (&self.store, self.store.settings.limits.transactions);
        let slot = Arc::clone(&store.slots).try_acquire_owned().map_err(|_| KvError::Busy { limit })?;
        let state = store.newest_with(rows).await?;
        let owner = store.next_owner.fetch_add(1, Ordering::Relaxed);
        let open = Open::new(store.writer.clone(), owner, state.timestamp(), slot);
        Ok(Box::new(BufferedTransaction::new(Arc::clone(store), mode, state, store.locks.owner(), open)))
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        let _activity = Part::Database.begin();
        self.store.confirm_durable().await
    }

    fn lineage(&self) -> u32 {
        self.store.database.known().history.lineage
    }

    async fn destroy(&self, range: KeyRange) -> Result<(), KvError> {
        let _activity = Part::Database.begin();
        self.store.database.not_closed()?;
        upkeep::destroy(&self.store.database, &range).await
    }

    async fn collect_garbage(&self) -> Result<(), KvError> {
        let PostgresSettings { retention, max_snapshot_age, .. } = self.store.settings;
        // A transaction that can still commit needs the marks of all that was deleted since it began.
        let least = (2 * max_snapshot_age).max(Duration::from_millis(TRANSACTION_LIFE >> LOGICAL_BITS));
        upkeep::collect_garbage(&self.store.database, retention.max(least)).await
    }

    async fn held_snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        self.held_snapshot_at(self.store.newest().await?.timestamp()).await
    }

    async fn held_snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        let _activity = Part::Database.begin();
        upkeep::keep(&self.store.database, timestamp).await?;
        Ok(self.store.at(timestamp, Lifetime::Held(Mutex::new(Instant::now()))))
    }

    fn settled(&self, timestamp: Timestamp) -> Timestamp {
        u64::from(timestamp).saturating_sub(TRANSACTION_LIFE).into()
    }

    fn clock(&self) -> Arc<dyn Clock> {
        self.store.database.ages.cluster_clock()
    }

    fn writable(&self) -> Result<(), KvError> {
        self.store.writer.writable()
    }

    fn warnings(&self) -> Vec<String> {
        self.store.writer.warnings()
    }

    fn lanes(&self) -> u16 {
        self.store.settings.lanes
    }

    fn max_snapshot_age(&self) -> Duration {
        self.store.database.ages.max()
    }

    async fn close(&self) {
        let _no_commits = self.store.commits.acquire_many(COMMITS).await;
        self.store.commits.close();
        self.store.writer.close().await;
        self.store.database.close();
    }
}
