//! A client of a cluster.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use tokio::runtime::Handle;
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

use crate::core::Core;
use crate::garbage;
use crate::keyspace::Keyspace;
use crate::locks::{Finishing, Resolver};
use crate::net::{Address, Channels};
use crate::pd::Pd;
use crate::range::KeyRange;
use crate::region::Directory;
use crate::retry::Backoff;
use crate::snapshot::{Gathering, Snapshot};
use crate::store::Sender;
use crate::transaction::{Mode, Transaction};
use crate::{Error, Settings, Timestamp};

/// Timeout of one attempt to connect to a cluster. A caller that waits longer learns the cause of the failure
/// between attempts.
const CONNECTING: Duration = Duration::from_secs(10);

/// A client of a cluster. Clones share everything.
#[derive(Clone, Debug)]
pub struct Client {
    core: Arc<Core>,
}

impl Client {
    /// Connects to the cluster of the PDs at `addresses` (`host:port` each; one reachable PD is enough).
    /// `seed` seeds the retry jitter and should differ between clients.
    ///
    /// # Errors
    /// [`Error::Setting`], [`Error::NoKeyspace`], and [`Error::Deadline`] when no PD could be reached.
    ///
    /// # Panics
    /// Outside of a Tokio runtime.
    #[boxed]
    pub async fn connect(addresses: &[String], settings: Settings, seed: u64) -> Result<Self, Error> {
        let channels = Channels::new(&settings);
        Self::connect_by(channels, addresses, settings, seed).await
    }

    /// Like [`connect`](Self::connect), over the given connections.
    pub(crate) async fn connect_by(
        channels: Channels,
        addresses: &[String],
        settings: Settings,
        seed: u64,
    ) -> Result<Self, Error> {
        settings.check()?;
        let addresses: Vec<Address> =
            addresses.iter().map(|text| Address::parse(text)).collect::<Result<_, _>>()?;
        let channels = Arc::new(channels);
        let backoff = Backoff::new(&settings, seed);
        let mut budget = backoff.budget("connect", settings.read_deadline.min(CONNECTING));
        let pd =
            Arc::new(Pd::new(Arc::new(channels.without_idle_pings()), addresses, backoff.clone(), &settings));
        let cluster = pd.cluster(&mut budget).await?;
        let (keyspace, own_safe_points) = match &settings.keyspace {
            None => (Keyspace::whole(), None),
            Some(name) => {
                let found = pd.keyspace(name, &mut budget).await?;
                let keyspace = Keyspace::of_id(found.id).ok_or_else(|| no_keyspace(name, found.id))?;
                // Up to 8.5 it is called `keyspace_level_gc`.
                let kind = found.config.get("gc_management_type");
                let has_own = kind.is_some_and(|kind| kind.starts_with("keyspace_level"));
                (keyspace, has_own.then_some(found.id))
            }
        };
        let directory = Arc::new(Directory::new(Arc::clone(&pd), &settings));
        let sender = Arc::new(Sender::new(directory, channels, keyspace.clone(), cluster, &settings));
        let resolver = Resolver::new(Arc::clone(&pd), Arc::clone(&sender), &settings);
        let core = Core {
            settings,
            keyspace,
            own_safe_points,
            backoff,
            pd,
            sender,
            resolver,
            finishing: Finishing::default(),
            gathering: Gathering::default(),
            runtime: Handle::current(),
            tasks: TaskTracker::new(),
            closed: AtomicBool::new(false),
        };
        Ok(Self { core: Arc::new(core) })
    }

    #[cfg(test)]
    pub(crate) fn core(&self) -> &Core {
        &self.core
    }

    /// Returns the id assigned to the cluster at its creation.
    pub fn cluster(&self) -> u64 {
        self.core.sender.cluster()
    }

    /// Returns a timestamp greater than all earlier ones.
    ///
    /// # Errors
    /// [`Error::Deadline`] if PD returned none in time.
    #[boxed]
    pub async fn timestamp(&self) -> Result<Timestamp, Error> {
        self.core.timestamp().await
    }

    /// Returns the newest state, which includes everything committed before the call. Callers at the same moment get
    /// the same one, and their point reads share requests.
    ///
    /// # Errors
    /// [`Error::Deadline`] if PD returned no timestamp in time.
    #[boxed]
    pub async fn snapshot(&self) -> Result<Snapshot, Error> {
        self.core.check_open()?;
        Ok(self.snapshot_at(self.core.pd.read_timestamp(&self.core.read_budget("timestamp")).await?))
    }

    /// Returns the state at a timestamp that this cluster issued.
    pub fn snapshot_at(&self, timestamp: Timestamp) -> Snapshot {
        Snapshot::shared(Arc::clone(&self.core), timestamp)
    }

    /// Begins a transaction on the newest state.
    ///
    /// # Errors
    /// [`Error::Deadline`] if PD returned no timestamp in time.
    #[boxed]
    pub async fn begin(&self, mode: Mode) -> Result<Transaction, Error> {
        let begun = Instant::now();
        let start = self.timestamp().await?;
        Ok(Transaction::new(Arc::clone(&self.core), mode, start, begun))
    }

    /// Removes every key of a range on every store, bypassing transactions and history: no snapshot sees them
    /// afterwards. The caller guarantees that the range is no longer read or written, and that no transaction
    /// whose primary is in it has locks elsewhere ([`resolve_locks`](Self::resolve_locks)). After an error it
    /// may be partly done and must be retried.
    ///
    /// # Errors
    /// [`Error::Deadline`] if a store did not finish in time.
    #[boxed]
    pub async fn destroy_range(&self, range: &KeyRange) -> Result<(), Error> {
        self.core.check_open()?;
        garbage::destroy(&self.core, self.core.keyspace.enter_range(range)).await
    }

    /// Ends every transaction of the cluster that began at or before `before` and still has a lock.
    /// Uncommitted ones are rolled back, even if alive; one that has only pessimistic locks may still commit
    /// if its keys have not been written since. `before` should be older than
    /// [`transaction_age`](Settings::transaction_age). Returns the number of locks found.
    ///
    /// # Errors
    /// [`Error::Deadline`] if a region could not be reached. The call can be retried.
    #[boxed]
    pub async fn resolve_locks(&self, before: Timestamp) -> Result<u64, Error> {
        self.core.check_open()?;
        garbage::resolve_locks(&self.core, self.core.keyspace.everybodys(), before).await
    }

    /// Resolves only the locks in one key range, for callers that know that no other user's transactions have
    /// locks there.
    ///
    /// # Errors
    /// Same as [`resolve_locks`](Self::resolve_locks).
    #[boxed]
    pub async fn resolve_locks_in(&self, range: &KeyRange, before: Timestamp) -> Result<u64, Error> {
        self.core.check_open()?;
        garbage::resolve_locks(&self.core, self.core.keyspace.enter_range(range), before).await
    }

    /// Lets stores discard versions that no state within the [`retention`](Settings::retention) needs, as far
    /// as all services of the cluster allow. If another service collects garbage (as TiDB does), this only
    /// registers the states still needed here. Returns the safe point: nothing older may be read. All
    /// keyspaces share one safe point, except those with `gc_management_type = keyspace_level`.
    ///
    /// # Errors
    /// [`Error::Deadline`] if a region could not be reached. The safe point is then unchanged.
    #[boxed]
    pub async fn collect_garbage(&self) -> Result<Timestamp, Error> {
        self.core.check_open()?;
        garbage::collect(&self.core).await
    }

    /// Keeps the state at `timestamp` from all garbage collectors for an hour. Returns `false` if one has passed it.
    ///
    /// # Errors
    /// [`Error::Deadline`] if PD did not answer in time.
    #[boxed]
    pub async fn hold(&self, timestamp: Timestamp) -> Result<bool, Error> {
        let mut budget = self.core.cleanup_budget("hold");
        if self.core.own_safe_points.is_some() {
            // Stores without support for keyspace safe points use the cluster's.
            self.core.pd.hold(None, timestamp, &mut budget).await?;
        }
        self.core.pd.hold(self.core.own_safe_points, timestamp, &mut budget).await
    }

    /// Rejects new work, and waits for submitted commits and their clean-up.
    #[boxed]
    pub async fn close(&self) {
        self.core.closed.store(true, Ordering::Release);
        self.core.tasks.close();
        self.core.tasks.wait().await;
    }
}

fn no_keyspace(name: &str, id: u32) -> Error {
    Error::NoKeyspace { name: name.to_owned(), reason: format!("its id {id} has more than three bytes") }
}
