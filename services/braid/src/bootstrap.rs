//! The parts that every server process opens first: data folder, master key, key-value store.

mod home_lease;
#[cfg(test)]
mod tests;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use braid_audit::{AuditLog, Priority, Record, Target};
use braid_auth::installation::{self, InstallationError};
use braid_auth::{Keys, MasterKey};
use braid_kv::{Embedded, EmbeddedSettings, Kv, KvError, Timestamp};
use braid_kv_postgres::{Postgres, PostgresSettings};
use braid_kv_tikv::{Tikv, TikvSettings};
use braid_metadata::{Metadata, Settings, spread_layout};
use braid_objects::{LocalStore, StoreSet};
use braid_resources::memory_budget::{CacheKind, budget};
use braid_types::{Clock, Random, SystemClock, SystemRandom};
use tokio_util::sync::CancellationToken;

use self::home_lease::HomeLease;
pub(crate) use self::home_lease::LEASES_END;
use crate::config::KvConfig;
use crate::data_folder::DataFolder;
use crate::kv_uri::KvUri;
use crate::storage::{LocalEndpoint, internal_key};

/// Longest wait for the clock of a store to pass the time of another.
const CLOCK_WAIT: Duration = Duration::from_secs(30);

/// Data folder, master key and address of the key-value store of a server process.
pub(crate) struct Bootstrap {
    pub(crate) folder: Option<DataFolder>,
    kv: KvPlace,
    retention: Option<Duration>,
    pub(crate) master: MasterKey,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) random: Arc<dyn Random>,
}

enum KvPlace {
    File(PathBuf),
    Cluster(KvUri),
}

/// An open key-value store.
pub(crate) struct OpenKv {
    pub(crate) kv: Arc<dyn Kv>,
    /// Human-readable identity of the store.
    pub(crate) home: String,
    /// What kept this version from serving the store when it was opened, and what an upgrade mends.
    pub(crate) outdated: Option<InstallationError>,
    /// What tells the store from a copy of its files or rows.
    pub(crate) birthmarks: Vec<String>,
    lease: Option<Arc<HomeLease>>,
    /// The same store, if it is on PostgreSQL.
    postgres: Option<Postgres>,
}

impl OpenKv {
    fn new(kv: Arc<dyn Kv>, home: &str) -> Self {
        Self {
            kv,
            home: home.to_owned(),
            outdated: None,
            birthmarks: Vec::new(),
            lease: None,
            postgres: None,
        }
    }

    /// Returns whether the store has the tables of an older release.
    pub(crate) fn has_old_schema(&self) -> bool {
        self.postgres.as_ref().is_some_and(Postgres::is_outdated)
    }

    /// Fails if [`raise_schema`](Self::raise_schema) could not begin now. It shuts nobody out.
    pub(crate) async fn check_raising(&self) -> Result<(), KvError> {
        let Some(postgres) = &self.postgres else { return Ok(()) };
        postgres.check_raising().await
    }

    /// Migrates the tables of an older release, whose servers must have stopped.
    pub(crate) async fn raise_schema(&self) -> Result<(), KvError> {
        let Some(postgres) = &self.postgres else { return Ok(()) };
        postgres.raise_schema().await
    }

    /// Returns whether the store has lost commits since it was opened.
    pub(crate) fn has_gone_back(&self) -> bool {
        self.postgres.as_ref().is_some_and(Postgres::has_gone_back)
    }

    /// Stops this process if a restore, a move or a later upgrade takes its store, or if that goes back. Its background tasks would act on a part of the rows, or on old ones.
    pub(crate) fn stop_when_taken(&self, stop: &CancellationToken) {
        if let Some(lease) = &self.lease {
            lease.watch(stop.clone());
        }
    }
}

impl Bootstrap {
    /// Locates the parts. An embedded store needs the folder; `master_key` defaults to the folder's key.
    pub(crate) fn open(
        folder: Option<DataFolder>,
        kv: &KvConfig,
        master_key: Option<MasterKey>,
    ) -> anyhow::Result<Self> {
        let random: Arc<dyn Random> = Arc::new(SystemRandom);
        let kv = match (kv, &folder) {
            (KvConfig::Cluster(uri), _) => KvPlace::Cluster(uri.clone()),
            (KvConfig::Embedded, Some(folder)) => KvPlace::File(folder.kv_file()),
            (KvConfig::Embedded, None) => anyhow::bail!("an embedded key-value store needs a data folder"),
        };
        let master = match (master_key, &folder) {
            (Some(key), _) => key,
            (None, Some(folder)) => folder.master_key(&*random)?,
            (None, None) => anyhow::bail!("a server without a data folder must be given its master key"),
        };
        let retention = TikvSettings::default().retention;
        Ok(Self { folder, kv, retention, master, clock: Arc::new(SystemClock), random })
    }

    /// Sets how long a cluster keeps old versions; `None` leaves garbage collection to another process.
    pub(crate) fn retaining(mut self, retention: Option<Duration>) -> Self {
        self.retention = retention;
        self
    }

    /// Returns the human-readable location of the key-value store.
    pub(crate) fn kv_place(&self) -> String {
        match &self.kv {
            KvPlace::File(path) => path.display().to_string(),
            KvPlace::Cluster(uri) => uri.to_string(),
        }
    }

    /// Opens the key-value store and checks its installation record. Refuses an older data format, since raising it stops the
    /// servers that use the store.
    pub(crate) async fn open_kv(&self) -> Result<OpenKv, InstallationError> {
        let mut opened = self.open_kv_to_upgrade().await?;
        let Some(outdated) = opened.outdated.take() else { return Ok(opened) };
        opened.kv.close().await;
        Err(outdated)
    }

    /// Like [`open_kv`](Self::open_kv), but the store may be [outdated](OpenKv::outdated).
    pub(crate) async fn open_kv_to_upgrade(&self) -> Result<OpenKv, InstallationError> {
        let raw = self.connect_raw_kv().await?;
        if self.wants_spread() == Some(true) {
            installation::create_spread(&*raw.kv, &raw.home, &spread_layout()).await?;
        }
        // Until the record exists, another process may still choose the layout.
        let outdated = match installation::claim(&*raw.kv, &raw.home).await {
            Err(error) if !error.needs_upgrade() => return Err(error),
            claimed => claimed.err(),
        };
        if outdated.is_none() {
            // An older release may have created the tables, and no installation in them.
            raw.raise_schema().await?;
        }
        let opened = OpenKv { outdated, ..self.apply_layout(&raw).await? };
        if !opened.kv.is_remote() {
            return Ok(opened);
        }
        let lease = HomeLease::take(Arc::clone(&opened.kv), &opened.home).await?;
        Ok(OpenKv { kv: lease.guarded(), lease: Some(lease), ..opened })
    }

    /// Returns whether opening the key-value store would find its tables, and not create them.
    pub(crate) async fn has_store(&self) -> Result<bool, InstallationError> {
        let KvPlace::Cluster(KvUri::Postgres(uri)) = &self.kv else { return Ok(true) };
        Ok(Postgres::exists(uri).await?)
    }

    /// Opens the key-value store, which need not have an installation.
    pub(crate) async fn connect_kv(&self) -> Result<OpenKv, InstallationError> {
        self.apply_layout(&self.connect_raw_kv().await?).await
    }

    /// Returns whether the store must be spread; `None` accepts either layout.
    pub(crate) fn wants_spread(&self) -> Option<bool> {
        match &self.kv {
            KvPlace::File(_) => None,
            KvPlace::Cluster(uri) => uri.spread(),
        }
    }

    /// Returns the store in its stored layout. Fails if its URL asks for the other one.
    pub(crate) async fn apply_layout(&self, raw: &OpenKv) -> Result<OpenKv, InstallationError> {
        if let Some(wants_spread) = self.wants_spread() {
            installation::check_layout(&*raw.kv.snapshot().await?, &raw.home, wants_spread).await?;
        }
        let kv = braid_kv::open_spread(Arc::clone(&raw.kv)).await?;
        Ok(OpenKv {
            birthmarks: raw.birthmarks.clone(),
            postgres: raw.postgres.clone(),
            ..OpenKv::new(kv, &raw.home)
        })
    }

    /// Opens the key-value store without applying its layout, so that all copies of spread rows are visible.
    pub(crate) async fn connect_raw_kv(&self) -> Result<OpenKv, InstallationError> {
        Ok(match &self.kv {
            KvPlace::File(path) => {
                let cache_bytes = budget().cache_bytes(CacheKind::EmbeddedStore) as usize;
                let settings = EmbeddedSettings { cache_bytes, ..EmbeddedSettings::default() };
                let kv = Embedded::open(path, settings, Arc::clone(&self.clock), &*self.random)?;
                let home = format!("the embedded store {}", hex::encode(kv.store_id()));
                let birthmarks = self.folder.as_ref().map(DataFolder::birthmarks).unwrap_or_default();
                OpenKv { birthmarks, ..OpenKv::new(Arc::new(kv), &home) }
            }
            KvPlace::Cluster(KvUri::Tikv(uri)) => {
                let settings = TikvSettings { retention: self.retention, ..TikvSettings::default() };
                let kv = Tikv::connect(uri, settings, &*self.random).await?;
                OpenKv::new(Arc::new(kv.clone()), kv.home())
            }
            KvPlace::Cluster(KvUri::Postgres(uri)) => {
                let defaults = PostgresSettings::default();
                let settings =
                    PostgresSettings { retention: self.retention.unwrap_or(defaults.retention), ..defaults };
                let kv = Postgres::connect(uri, settings, &*self.random).await?;
                OpenKv {
                    birthmarks: vec![kv.birthmark().to_owned()],
                    postgres: Some(kv.clone()),
                    ..OpenKv::new(Arc::new(kv.clone()), kv.home())
                }
            }
        })
    }

    /// Opens the access keys in `kv` with the master key.
    pub(crate) async fn keys(&self, kv: &Arc<dyn Kv>) -> anyhow::Result<Keys> {
        let keys = Keys::open(Arc::clone(kv), &self.master, Arc::clone(&self.random)).await?;
        Ok(if kv.is_remote() { keys.with_machine_clock(Arc::new(SystemClock)) } else { keys })
    }

    /// Opens the service for a command that works on the rows alone. None of its tasks is started.
    pub(crate) async fn open_without_storage(&self, kv: &Arc<dyn Kv>) -> anyhow::Result<Metadata> {
        let keys = Arc::new(self.keys(kv).await?);
        let parts = crate::server::parts(self, kv, Arc::new(StoreSet::new(None, None)), &keys).await?;
        Ok(Metadata::new(parts, Settings::default())?)
    }

    /// Records a change in the audit log that a command has made directly in the store.
    pub(crate) async fn audit(&self, kv: &Arc<dyn Kv>, operation: &str, target: Target) {
        let log = AuditLog::new(Arc::clone(kv), Arc::clone(&self.random));
        let (operation, result, detail) =
            (operation.to_owned(), "ok".to_owned(), "with the master key".to_owned());
        log.add(
            Record { operation, result, detail, targets: vec![target], ..Record::default() },
            Priority::High,
        );
        if let Err(error) = log.flush().await {
            tracing::warn!(%error, "the change is not in the audit log");
        }
    }

    /// Returns the data folder's object store, served at the URL `endpoint`, if there is a data folder.
    pub(crate) fn local_endpoint(
        &self,
        endpoint: String,
        public_url: Option<String>,
    ) -> anyhow::Result<Option<LocalEndpoint>> {
        let Some(folder) = &self.folder else {
            return Ok(None);
        };
        let store = LocalStore::open(&folder.objects(), Arc::clone(&self.clock))
            .context("cannot open the object store")?;
        let public_url = public_url.unwrap_or_else(|| endpoint.clone());
        Ok(Some(LocalEndpoint { store, key: internal_key(&self.master), endpoint, public_url }))
    }
}

/// Waits until new timestamps of a store are later than all in the rows of `origin`, whose newest is `timestamp`.
pub(crate) async fn pass_time(kv: &dyn Kv, timestamp: Timestamp, origin: &str) -> anyhow::Result<()> {
    let begun = Instant::now();
    kv.skip_past(timestamp);
    while kv.is_remote() && kv.snapshot().await?.timestamp() <= timestamp {
        anyhow::ensure!(
            begun.elapsed() < CLOCK_WAIT,
            "the clock of the key-value store is behind that of {origin}: correct it, and run this again"
        );
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}
