//! The TiKV backend. Any number of processes can share the store; none holds any of its data.
//!
//! The client (`braid_tikv`) implements reads, writes and locks. This module adds the key prefix, the maximum
//! snapshot age, the limit of open transactions, and the conversion of errors and outcomes. As on every
//! store, a fence's stripes are in the key range of the token that they guard.

mod convert;
mod hold;
mod keys;
mod last_write;
mod settings;
mod shared;
mod snapshot;
#[cfg(any(test, feature = "testing"))]
mod testing;
#[cfg(test)]
mod tests;
mod transaction;
mod uri;

pub use settings::TikvSettings;
#[cfg(any(test, feature = "testing"))]
pub use testing::TestPlace;
pub use uri::{InvalidTikvUri, TikvTls, TikvUri};

use braid_boxed::boxed;
use braid_kv::backend::{Ages, SteadyClock};
use braid_kv::{KeyRange, Kv, KvError, Mode, Snapshot, Timestamp, Transaction};
use braid_stopwatch::Part;
use braid_tikv::Client;
use braid_types::{Clock, Random};
use shared::Shared;
use snapshot::{Lifetime, TikvSnapshot};
use std::{fmt, sync::Arc, time::Duration};
use transaction::TikvTransaction;

/// A store in a cluster. Clones share it.
#[derive(Clone)]
pub struct Tikv {
    shared: Arc<Shared>,
    lanes: u16,
    home: Arc<str>,
}

impl Tikv {
    /// Opens the store in the cluster at `uri`. Needs one reachable PD server, and a Tokio runtime that
    /// outlives the store.
    ///
    /// # Errors
    /// [`KvError::Unavailable`] if the cluster does not respond, [`KvError::Cluster`] if it is unsuitable: it
    /// has no such keyspace, or its servers belong to different clusters.
    #[boxed]
    pub async fn connect(
        uri: &TikvUri,
        settings: TikvSettings,
        random: &dyn Random,
    ) -> Result<Self, KvError> {
        Self::connect_as(uri, settings.client(uri), settings, Arc::new(SteadyClock::start()), random).await
    }

    /// Opens the store with custom client settings. `clock` only measures how much time passes.
    async fn connect_as(
        uri: &TikvUri,
        client: braid_tikv::Settings,
        settings: TikvSettings,
        clock: Arc<dyn Clock>,
        random: &dyn Random,
    ) -> Result<Self, KvError> {
        let seed = u64::from_be_bytes(random.bytes());
        let client = Client::connect(uri.endpoints(), client, seed).await;
        let client = client.map_err(|error| convert::error(error, &settings::keys(uri)))?;
        Self::over(client, uri, settings, clock).await
    }

    /// Creates a store over `client`, which is connected to `uri`, and learns the cluster's time.
    async fn over(
        client: Client,
        uri: &TikvUri,
        settings: TikvSettings,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, KvError> {
        let part =
            |what, name: Option<&str>| name.map_or_else(String::new, |name| format!("{what} '{name}' of "));
        let (prefix, keyspace) = (part("prefix", uri.prefix()), part("keyspace", uri.keyspace()));
        let home = format!("{prefix}{keyspace}TiKV cluster {}", client.cluster());
        let ages = Ages::new("PD", settings.max_snapshot_age, settings.pins, clock);
        let shared = Arc::new(Shared::new(client, settings::keys(uri), ages, settings.limits));
        shared.now().await?;
        Ok(Self { shared, lanes: settings.lanes, home: home.into() })
    }

    /// Returns the store's identity, for display and comparison: the cluster's id, the keyspace and the
    /// prefix.
    pub fn home(&self) -> &str {
        &self.home
    }
}

impl fmt::Debug for Tikv {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tikv").field("home", &self.home).finish_non_exhaustive()
    }
}

#[boxed]
impl Kv for Tikv {
    async fn snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        let _activity = Part::Database.begin();
        let (timestamp, age) = self.shared.now().await?;
        let inner = self.shared.client.snapshot_at(timestamp);
        Ok(Arc::new(TikvSnapshot {
            shared: Arc::clone(&self.shared),
            inner,
            lifetime: Lifetime::Limited(age),
        }))
    }

    async fn snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        let _activity = Part::Database.begin();
        self.shared.not_closed()?;
        let timestamp = u64::from(timestamp).into();
        let age = self.shared.age_of(timestamp).await?;
        let inner = self.shared.client.snapshot_at(timestamp);
        Ok(Arc::new(TikvSnapshot {
            shared: Arc::clone(&self.shared),
            inner,
            lifetime: Lifetime::Limited(age),
        }))
    }

    async fn snapshot_since(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.snapshot_at(timestamp).await
    }

    async fn begin(&self, mode: Mode) -> Result<Box<dyn Transaction>, KvError> {
        let _activity = Part::Database.begin();
        let (shared, slot) = (Arc::clone(&self.shared), self.shared.slot()?);
        let age = shared.ages.young();
        let begun = shared.client.begin(convert::mode(mode)).await;
        let inner = begun.map_err(|error| shared.failed(error))?;
        shared.ages.note(inner.timestamp(), age);
        Ok(Box::new(TikvTransaction { shared, inner, age, slot }))
    }

    async fn confirm_durable(&self) -> Result<(), KvError> {
        Ok(())
    }

    fn lineage(&self) -> u32 {
        0
    }

    async fn destroy(&self, range: KeyRange) -> Result<(), KvError> {
        let _activity = Part::Database.begin();
        self.shared.not_closed()?;
        if range.is_empty() {
            return Ok(());
        }
        self.shared.clear_locks().await?;
        let destroyed = self.shared.client.destroy_range(&self.shared.keys.enter_range(&range)).await;
        destroyed.map_err(|error| self.shared.failed(error))
    }

    async fn collect_garbage(&self) -> Result<(), KvError> {
        self.shared.not_closed()?;
        let collected = self.shared.client.collect_garbage().await;
        collected.map(|_| ()).map_err(|error| self.shared.failed(error))
    }

    async fn held_snapshot(&self) -> Result<Arc<dyn Snapshot>, KvError> {
        let _activity = Part::Database.begin();
        let (timestamp, _) = self.shared.now().await?;
        self.held_snapshot_at(u64::from(timestamp).into()).await
    }

    async fn held_snapshot_at(&self, timestamp: Timestamp) -> Result<Arc<dyn Snapshot>, KvError> {
        self.shared.not_closed()?;
        let shared = Arc::clone(&self.shared);
        let inner = shared.client.snapshot_at(u64::from(timestamp).into());
        Ok(Arc::new(TikvSnapshot { shared, inner, lifetime: Lifetime::Held(Box::default()) }))
    }

    fn settled(&self, timestamp: Timestamp) -> Timestamp {
        u64::from(braid_tikv::Timestamp::from(u64::from(timestamp)).before(shared::LIVING)).into()
    }

    fn clock(&self) -> Arc<dyn Clock> {
        self.shared.ages.cluster_clock()
    }

    fn writable(&self) -> Result<(), KvError> {
        self.shared.last_write.result()
    }

    fn lanes(&self) -> u16 {
        self.lanes
    }

    fn max_snapshot_age(&self) -> Duration {
        self.shared.ages.max()
    }

    async fn close(&self) {
        self.shared.close().await;
    }
}
