//! `braid worker`: a process that caches committed trees for all nodes of a cluster.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::Context;
use braid_auth::MasterKey;
use braid_coordinator::{Coordinators, ProcessId, Worker};
use braid_objects::{StorageUri, Stores};
use braid_tls::Clients;
use braid_types::{Random, SystemClock, SystemRandom};
use braid_worker::{Computer, WorkerServer};
use clap::Args;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::cache_options::{self, CacheOptions};
use crate::config::ServerConfig;
use crate::data_cache_options::{DataOptions, Surroundings};
use crate::dispatch::Dispatch;
use crate::http::Ports;
use crate::kv_uri::KvUri;
use crate::memory_options::{MemoryOptions, log_budget};
use crate::options::{ClusterOptions, MasterKeyOptions, RingOptions, S3Options, advertised, listed};
use crate::server::reachable;
use crate::storage::StorageConfig;
use crate::tls_options::HttpOptions;
use crate::worker_jobs::WorkerJobs;
use crate::{http, logging, metrics, ring, shutdown};

type JobsTask = JoinHandle<anyhow::Result<()>>;

/// Starts a worker of a cluster, which keeps committed trees in memory and on a local disk, and computes large ones, for all nodes.
///
/// Nodes find their workers by `--coordinators`, with which workers register, or by a fixed list, `--workers`. Each worker keeps its
/// share of the trees. One that is lost costs time and nothing else: nodes read from the storage then.
///
/// With `--data-cache-bytes` and `--data-listen`, it also caches the data of objects, and serves it to clients that nodes send.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  braid worker --kv tikv://pd1 --storage s3://bucket/prefix --master-key-file master.key --grpc 0.0.0.0:8002 \
                        --http 0.0.0.0:8000 --cache-dir /var/cache/braid --cache-disk 200GiB \
                        --coordinators c1:8003,c2:8003,c3:8003 --advertise worker1:8002\n  \
                        braid metadata --coordinators c1:8003,c2:8003,c3:8003 --kv tikv://pd1 --storage s3://bucket/prefix \
                        --master-key-file master.key"
)]
pub struct WorkerNode {
    /// Where committed trees are: the storage of the nodes, with the same options
    #[arg(long, value_name = "URI", env = "BRAID_STORAGE", value_parser = crate::azure_options::storage_uri)]
    storage: StorageUri,

    /// PostgreSQL or TiKV, the same as for the nodes. With it, the worker also computes parts of large commits and
    /// merges, and runs background tasks
    #[arg(long, value_name = "URI", env = "BRAID_KV")]
    kv: Option<KvUri>,

    #[command(flatten)]
    cluster: ClusterOptions,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    /// Address for the nodes of the cluster
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8002", env = "BRAID_GRPC")]
    grpc: SocketAddr,

    /// Address of the HTTP port: health checks and metrics
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8000", env = "BRAID_HTTP")]
    http: SocketAddr,

    #[command(flatten)]
    cache: CacheOptions,

    #[command(flatten)]
    data: DataOptions,

    #[command(flatten)]
    ring: RingOptions,

    /// Address by which nodes reach this worker, for the coordinators [default: --grpc]
    #[arg(long, value_name = "HOST:PORT", env = "BRAID_ADVERTISE")]
    advertise: Option<String>,

    #[command(flatten)]
    s3: S3Options,

    #[command(flatten)]
    web: HttpOptions,

    #[command(flatten)]
    memory: MemoryOptions,
}

impl WorkerNode {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-worker", "info");
        let cache = self.cache.within(self.memory.bytes());
        self.memory.apply(cache.memory_bytes)?;
        let master = self.master_key.required()?;
        let storage = self.s3.storage(&self.storage).await?;
        storage.check()?;
        let stores = storage.stores(None, Arc::new(SystemClock), Arc::new(SystemRandom));
        metrics::read_from(&stores);
        let stores: Arc<dyn Stores> = stores;
        let web_config = self.web.given(&Clients::Anonymous)?;
        let (grpc, web) = (http::bind(self.grpc, "gRPC").await?, Ports::bind(self.http, &web_config).await?);
        let stop = CancellationToken::new();
        let _on_any_end = stop.clone().drop_guard();
        tokio::spawn(metrics::keep_up(stop.clone()));
        let cache = cache_options::open(cache).await?;
        let surroundings = Surroundings {
            folder: self.cache.folder(),
            advertise: self.advertise.as_deref(),
            zone: self.ring.zone.clone(),
            tls: web_config.tls,
            keys: ring::grant_keys(&master),
            stores: Arc::clone(&stores),
        };
        let data = self.data.open(surroundings).await?;

        let registration = self.registration(&master, grpc.local_addr()?)?;
        let name = registration.as_ref().map(|(_, worker)| worker.address.clone());

        let signal = shutdown::watch()?;
        log_budget();
        println!("Braid {} worker is up.", env!("CARGO_PKG_VERSION"));
        println!("  gRPC     https://{}", reachable(grpc.local_addr()?));
        println!("  HTTP     {}", web.addresses.url());
        web.addresses.print_monitoring();
        if let Some(data) = &data {
            println!("  data     {}", data.host.url);
        }
        println!("  storage  {}", self.storage);
        let dispatch = Dispatch::new(http::health(), None, None);
        let web = tokio::spawn(web.serve(dispatch, stop.clone()));
        let told = async {
            tokio::select! {
                () = signal => {}
                () = stop.cancelled() => {}
            }
        };
        // Leave the ring first, so that nodes switch to other workers.
        let stopped = async {
            match registration {
                Some((coordinators, worker)) => {
                    Box::pin(coordinators.register(worker, told)).await;
                }
                None => told.await,
            }
        };
        let key = ring::installation_key(&master, ring::WORKERS);
        let jobs = self.jobs(&master, name, storage, &stores, &stop)?;
        let (computer, working) = jobs.unzip();
        let computer = computer.map(|jobs| jobs as Arc<dyn Computer>);
        let server = WorkerServer::new(stores, cache, key, computer);
        let watched = Arc::new(server.clone());
        metrics::read_from(&watched);
        let served = Box::pin(server.serve_with_data(grpc, data, stopped)).await;
        stop.cancel();
        if let Some(working) = working {
            working.await.context("the worker's background tasks panicked")??;
        }
        web.await.context("the HTTP server panicked")??;
        Ok(served?)
    }

    /// Starts the jobs that need the key-value store, if one is configured.
    fn jobs(
        &self,
        master: &MasterKey,
        name: Option<String>,
        storage: StorageConfig,
        stores: &Arc<dyn Stores>,
        stop: &CancellationToken,
    ) -> anyhow::Result<Option<(Arc<WorkerJobs>, JobsTask)>> {
        let Some(kv) = &self.kv else { return Ok(None) };
        let config = ServerConfig {
            mvcc_retention: self.cluster.retention(Some(kv))?,
            coordinators: listed(&self.ring.coordinators),
            zone: self.ring.zone.clone(),
            worker_name: name,
            ..ServerConfig::in_cluster(kv.clone(), master.clone(), storage)
        };
        Ok(Some(WorkerJobs::start(config, Arc::clone(stores), stop.clone())))
    }

    /// Returns the coordinators to register with, and the worker's record.
    fn registration(
        &self,
        master: &MasterKey,
        grpc: SocketAddr,
    ) -> anyhow::Result<Option<(Coordinators, Worker)>> {
        let coordinators = listed(&self.ring.coordinators);
        if coordinators.is_empty() {
            return Ok(None);
        }
        let key = ring::installation_key(master, ring::COORDINATORS);
        let coordinators = Coordinators::new(coordinators, key)?;
        let random: &dyn Random = &SystemRandom;
        let worker = Worker {
            address: advertised(self.advertise.as_deref(), grpc)?,
            zone: self.ring.zone.clone(),
            process: ProcessId(random.bytes()),
            has_kv: self.kv.is_some(),
            is_draining: false,
        };
        Ok(Some((coordinators, worker)))
    }
}
