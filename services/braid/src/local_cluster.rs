//! A coordinator and a worker in the process of `braid up`. The node reaches them over loopback, as it would in a cluster.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;

use anyhow::Context;
use braid_coordinator::{Coordinator, CoordinatorOptions, Coordinators, ProcessId, Worker};
use braid_objects::Stores;
use braid_worker::WorkerServer;
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::bootstrap::Bootstrap;
use crate::config::ServerConfig;
use crate::worker_jobs::WorkerJobs;
use crate::{cache_options, http, metrics, ring};

/// The running coordinator and worker.
pub(crate) struct LocalCluster {
    pub(crate) jobs: Arc<WorkerJobs>,
    stop: CancellationToken,
    tasks: JoinSet<anyhow::Result<()>>,
}

impl LocalCluster {
    /// Starts them if `config` asks for it, and writes their addresses into it.
    pub(crate) async fn start(
        config: &mut ServerConfig,
        bootstrap: &Bootstrap,
        stores: Arc<dyn Stores>,
    ) -> anyhow::Result<Option<Self>> {
        let (Some(cache), Some(data)) = (config.local_worker.clone(), &config.data) else { return Ok(None) };
        let cache = cache_options::open(cache).await?;
        let mut cluster =
            Self { jobs: Arc::default(), stop: CancellationToken::new(), tasks: JoinSet::new() };
        config.coordinators = vec![cluster.start_coordinator(&data.join("coordinator"), bootstrap).await?];
        let key = ring::installation_key(&bootstrap.master, ring::WORKERS);
        let server = WorkerServer::new(stores, cache, key, Some(cluster.jobs.clone()));
        config.worker_name =
            Some(cluster.start_worker(server, config.coordinators.clone(), bootstrap).await?);
        Ok(Some(cluster))
    }

    /// Starts the coordinator and returns its address.
    async fn start_coordinator(&mut self, data: &Path, bootstrap: &Bootstrap) -> anyhow::Result<String> {
        // The log of an earlier run holds only that run's ports.
        if let Err(error) = tokio::fs::remove_dir_all(data).await
            && error.kind() != ErrorKind::NotFound
        {
            return Err(error).with_context(|| format!("cannot empty '{}'", data.display()));
        }
        let (listener, address) = free_port().await?;
        let key = ring::installation_key(&bootstrap.master, ring::COORDINATORS);
        let options = CoordinatorOptions {
            data: data.to_owned(),
            address: address.clone(),
            peers: vec![address.clone()],
            key,
        };
        let coordinator =
            Coordinator::start(options, Arc::clone(&bootstrap.clock), Arc::clone(&bootstrap.random)).await?;
        let stopped = self.stop.clone().cancelled_owned();
        self.tasks.spawn(async move {
            let observer = Arc::new(coordinator.observer());
            metrics::read_from(&observer);
            Ok(coordinator.serve(listener, stopped).await?)
        });
        Ok(address)
    }

    /// Starts the worker and returns its address.
    async fn start_worker(
        &mut self,
        server: WorkerServer,
        coordinators: Vec<String>,
        bootstrap: &Bootstrap,
    ) -> anyhow::Result<String> {
        let (listener, address) = free_port().await?;
        let key = ring::installation_key(&bootstrap.master, ring::COORDINATORS);
        let coordinators = Coordinators::new(coordinators, key)?;
        let process = ProcessId(bootstrap.random.bytes());
        let worker =
            Worker { address: address.clone(), zone: None, process, has_kv: true, is_draining: false };
        let stop = self.stop.clone();
        self.tasks.spawn(async move {
            let watched = Arc::new(server.clone());
            metrics::read_from(&watched);
            // The coordinator stops with the worker, so there is no ring to leave.
            let registered = async {
                stop.run_until_cancelled(Box::pin(coordinators.register(worker, std::future::pending())))
                    .await;
            };
            Ok(server.serve(listener, registered).await?)
        });
        Ok(address)
    }

    /// Stops both, and waits until the worker has written its cache.
    pub(crate) async fn stop(self) -> anyhow::Result<()> {
        self.stop.cancel();
        self.tasks.join_all().await.into_iter().collect()
    }
}

async fn free_port() -> anyhow::Result<(TcpListener, String)> {
    let listener = http::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)), "gRPC").await?;
    let address = listener.local_addr()?.to_string();
    Ok((listener, address))
}
