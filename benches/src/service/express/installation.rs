//! An installation with short-lived nodes.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use braid_auth::{Keys, MasterKey, Principal};
use braid_cache::{CacheOptions, FileCache, FileCacheOptions, RangeCache, RangeMemory, Workers};
use braid_client::{Client, ClientConfig};
use braid_dev_s3::{Counts, DevS3, Settings};
use braid_kv::{Embedded, EmbeddedSettings, Kv};
use braid_metadata::{Metadata, Parts};
use braid_objects::{MAX_PAGE, Stores};
use braid_tree::RangeStore;
use braid_types::{Clock, Random, SystemClock, SystemRandom};
use braid_worker::WorkerServer;
use futures::{FutureExt, StreamExt, TryStreamExt, future, stream};
use tempfile::TempDir;
use tokio::net::TcpListener;

use super::storage::{Storage, stores};
use crate::store::TreeReads;

const USER: &str = "benchmark";

/// Number of reads that warm up the store client, and the number in flight.
const WARMING_READS: usize = 2000;
const CONNECTIONS: usize = 16;

/// A worker's memory, enough for all trees.
const WORKER_BYTES: usize = 4 << 30;

/// Mutable state in a folder, and committed trees in a storage.
pub(in crate::service) struct Installation {
    s3: DevS3,
    /// The storage's settings during measurement.
    measured: Settings,
    parts: Parts,
    caller: Principal,
    /// The cache options of nodes.
    node: CacheOptions,
    /// A separate store client for setup, because a client learns its store's latency.
    unmeasured: Arc<dyn Stores>,
    /// The repository's storage namespace.
    pub(in crate::service) namespace: String,
    _folder: TempDir,
}

impl Installation {
    pub(in crate::service) async fn over(storage: &Storage) -> anyhow::Result<Self> {
        let s3 = storage.start().await?;
        let folder = tempfile::Builder::new().prefix("braid-benches-").tempdir()?;
        let (clock, random): (Arc<dyn Clock>, Arc<dyn Random>) =
            (Arc::new(SystemClock), Arc::new(SystemRandom));
        let file = folder.path().join("kv.redb");
        let kv: Arc<dyn Kv> =
            Arc::new(Embedded::open(&file, EmbeddedSettings::default(), Arc::clone(&clock), &*random)?);
        let master = MasterKey::generate(&*random);
        let keys = Keys::open(Arc::clone(&kv), &master, Arc::clone(&random)).await?;
        let key = keys.create(USER).await?;
        let caller = keys.authenticate(&key.id, key.secret.expose(), None).await?;
        let workers = match storage.has_worker {
            true => Some(start_worker(stores(&s3), WORKER_BYTES).await?),
            false => None,
        };
        let parts = Parts {
            workers,
            cluster: None,
            kv,
            stores: stores(&s3),
            range_memory: memory(),
            keys: Arc::new(keys),
            intent_key: master.derive_all("upload intents"),
            random,
        };
        let namespace = format!("s3://{}/lake", storage.bucket);
        let unmeasured = stores(&s3);
        Ok(Self {
            s3,
            measured: storage.settings(),
            unmeasured,
            parts,
            caller,
            node: CacheOptions::default(),
            namespace,
            _folder: folder,
        })
    }

    /// Adds a new worker with the given memory, and sets the cache options of nodes.
    pub(in crate::service) async fn with_worker(
        mut self,
        memory_bytes: usize,
        node: CacheOptions,
    ) -> anyhow::Result<Self> {
        self.parts.workers = Some(start_worker(stores(&self.s3), memory_bytes).await?);
        self.node = node;
        Ok(self)
    }

    /// Returns a client of a node with empty caches but open connections.
    pub(in crate::service) fn new_node(&self) -> anyhow::Result<Client> {
        local_client(self.parts.clone(), self.node, &self.caller)
    }

    /// Returns a client of a new node that adds to `bytes` what it reads from the files of trees.
    pub(in crate::service) fn counting_node(&self, bytes: Arc<AtomicU64>) -> anyhow::Result<Client> {
        let stores = Arc::new(TreeReads { inner: Arc::clone(&self.parts.stores), bytes });
        local_client(Parts { stores, ..self.parts.clone() }, self.node, &self.caller)
    }

    /// Moves the change feed into the bucket, as a server does within minutes. The other nodes here run no background tasks.
    pub(in crate::service) async fn seal_feed(&self) -> anyhow::Result<()> {
        let event_interval = Duration::from_millis(500);
        let mut settings = braid_metadata::Settings { event_interval, ..braid_metadata::Settings::default() };
        settings.catalog.segment_age = Duration::ZERO;
        let node = Metadata::new(self.parts.clone(), settings)?;
        let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
        let tasks = tokio::spawn(node.run_background_tasks(stopped.map(drop)));
        let mut sealed = 0;
        for _ in 0..60 {
            tokio::time::sleep(10 * event_interval).await;
            let before = std::mem::replace(&mut sealed, self.stored_bytes("_braid/events/").await?);
            if sealed > 0 && sealed == before {
                drop(stop);
                return Ok(tasks.await?);
            }
        }
        anyhow::bail!("the change feed was not sealed in 5 minutes")
    }

    /// Returns a client of a node used for setup.
    pub(in crate::service) fn unmeasured_node(&self) -> anyhow::Result<Client> {
        local_client(
            Parts { stores: Arc::clone(&self.unmeasured), ..self.parts.clone() },
            self.node,
            &self.caller,
        )
    }

    /// Lets the store client open connections and learn the store's latency.
    pub(in crate::service) async fn warm_up(&self) -> anyhow::Result<()> {
        self.take_time(true)?;
        let objects = self.parts.stores.open(&self.namespace.parse()?)?;
        let reads = stream::iter(0..WARMING_READS).map(|_| objects.get("_lakefs/dummy", None));
        Ok(reads.buffer_unordered(CONNECTIONS).try_for_each(|_| future::ready(Ok(()))).await?)
    }

    /// Returns direct access to the repository's trees, bypassing nodes.
    pub(in crate::service) fn trees(&self) -> anyhow::Result<Arc<dyn RangeStore>> {
        let objects = self.unmeasured.open(&self.namespace.parse()?)?;
        Ok(Arc::new(RangeCache::new(memory(), self.namespace.as_str(), objects)))
    }

    /// Returns the total size of the first page of objects under a prefix of the repository's namespace.
    pub(in crate::service) async fn stored_bytes(&self, prefix: &str) -> anyhow::Result<u64> {
        let (store, mut after, mut bytes) =
            (self.unmeasured.open(&self.namespace.parse()?)?, None::<String>, 0);
        loop {
            let page = store.list(prefix, after.as_deref(), MAX_PAGE).await?;
            bytes += page.items.iter().map(|object| object.size).sum::<u64>();
            after = page.next;
            if after.is_none() {
                return Ok(bytes);
            }
        }
    }

    /// Turns the storage's latency on or off.
    pub(in crate::service) fn take_time(&self, takes: bool) -> anyhow::Result<()> {
        let settings = if takes { self.measured.clone() } else { Settings::instant() };
        Ok(self.s3.set(settings)?)
    }

    /// Returns the storage's request counts since the last call.
    pub(in crate::service) fn take_counts(&self) -> Counts {
        let counts = self.s3.counts();
        self.s3.reset_counts();
        counts
    }
}

/// Returns a client of a new node in this process.
pub(in crate::service) fn local_client(
    parts: Parts,
    memory: CacheOptions,
    caller: &Principal,
) -> anyhow::Result<Client> {
    let parts = Parts { range_memory: Arc::new(RangeMemory::new(memory)), ..parts };
    let (random, clock) = (Arc::clone(&parts.random), parts.kv.clock());
    let node = Metadata::new(parts, braid_metadata::Settings::default())?;
    let client = Client::over(node.in_process(), &ClientConfig::new(""), random, clock)?;
    Ok(client.with_extension(caller.clone()))
}

/// Starts an in-process worker that is reached like any other.
async fn start_worker(stores: Arc<dyn Stores>, memory_bytes: usize) -> anyhow::Result<Arc<Workers>> {
    let key = [7; 32];
    let cache = FileCache::open(FileCacheOptions { memory_bytes, disk: None }).await?;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    tokio::spawn(WorkerServer::new(stores, cache, key, None).serve(listener, future::pending()));
    Ok(Arc::new(braid_worker::connect(&[address], key)?))
}

fn memory() -> Arc<RangeMemory> {
    Arc::new(RangeMemory::new(CacheOptions::default()))
}
