//! Jobs of a worker with access to the key-value store: parts of large commits and merges, and background
//! tasks.

use std::sync::{Arc, OnceLock};

use braid_auth::installation::{self, InstallationError};
use braid_boxed::boxed;
use braid_kv::KvError;
use braid_metadata::{Metadata, PartComputer, Parts};
use braid_objects::Stores;
use braid_types::{Code, Error};
use braid_worker::Computer;
use bytes::Bytes;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::bootstrap::{Bootstrap, OpenKv};
use crate::config::ServerConfig;
use crate::ring;
use crate::server::{KV_PAUSE, parts, settings, wait_for_kv, watch};
use crate::shutdown;

/// Computes parts as soon as the key-value store can be reached.
#[derive(Default)]
pub(crate) struct WorkerJobs(OnceLock<PartComputer>);

#[boxed]
impl Computer for WorkerJobs {
    async fn compute(&self, task: Bytes) -> Result<Bytes, Error> {
        match self.0.get() {
            Some(computer) => computer.compute(task).await,
            None => Err(Error::new(Code::Unavailable, "kv", "the key-value store is not open yet")),
        }
    }
}

impl WorkerJobs {
    /// Opens the key-value store of `config`, and runs jobs until `stop`.
    pub(crate) fn start(
        config: ServerConfig,
        stores: Arc<dyn Stores>,
        stop: CancellationToken,
    ) -> (Arc<Self>, JoinHandle<anyhow::Result<()>>) {
        let jobs = Arc::new(Self::default());
        let working = Arc::clone(&jobs).work(config, stores, stop);
        (jobs, tokio::spawn(working))
    }

    /// Computes parts with this service from now on.
    pub(crate) fn compute_with(&self, metadata: &Metadata) {
        self.0.get_or_init(|| metadata.part_computer());
    }

    async fn work(
        self: Arc<Self>,
        config: ServerConfig,
        stores: Arc<dyn Stores>,
        stop: CancellationToken,
    ) -> anyhow::Result<()> {
        // An unusable key-value store stops the worker.
        let _ended = stop.clone().drop_guard();
        let bootstrap =
            Bootstrap::open(None, &config.kv, config.master_key.clone())?.retaining(config.mvcc_retention);
        let opened = stop.run_until_cancelled(wait_for_upgraded_kv(&bootstrap)).await;
        let Some(opened) = opened.transpose()? else { return Ok(()) };
        opened.stop_when_taken(&stop);
        let (kv, signal) = (Arc::clone(&opened.kv), shutdown::watch()?);
        let keys = Arc::new(bootstrap.keys(&kv).await?);
        let cluster = ring::cluster(&config, &bootstrap.master, &stop)?;
        let workers = cluster.map(|cluster| Arc::clone(&cluster.workers));
        let parts = Parts { workers, ..parts(&bootstrap, &kv, stores, &keys).await? };
        watch(&parts);
        let mut settings = braid_metadata::Settings { hooks: None, ..settings(&config) };
        settings.catalog.birthmarks.clone_from(&opened.birthmarks);
        let metadata = Metadata::new(parts, settings)?;
        self.compute_with(&metadata);
        metadata.run_background_tasks(stop.cancelled_owned()).await;
        kv.close().await;
        if opened.has_gone_back() { shutdown::restart_unless(signal) } else { Ok(()) }
    }
}

/// A worker leaves an upgrade to the nodes and gateways. If it stopped the old ones itself, it could not know that new ones will start.
#[boxed]
async fn wait_for_upgraded_kv(bootstrap: &Bootstrap) -> Result<OpenKv, InstallationError> {
    let store = wait_for_kv(bootstrap, |_| {}).await?;
    let Some(reason) = &store.outdated else { return Ok(store) };
    tracing::warn!(%reason, "this worker only caches until a node or a gateway has upgraded the key-value store");
    loop {
        tokio::time::sleep(KV_PAUSE).await;
        match async { installation::check(&*store.kv.snapshot().await?, &store.home).await }.await {
            Err(error) if error.needs_upgrade() || error.may_pass() => {}
            // The migration of the tables ends all snapshots.
            Err(InstallationError::Kv(KvError::SnapshotExpired { .. })) => {}
            checked => break checked?,
        }
    }
    tracing::info!("the key-value store is upgraded, so this worker takes on jobs");
    Ok(store)
}
