//! `braid coordinator`: one of the processes that agree on which workers a cluster has.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context;
use braid_coordinator::{Coordinator, CoordinatorOptions};
use braid_tls::Clients;
use braid_types::{SystemClock, SystemRandom};
use clap::Args;
use tokio_util::sync::CancellationToken;

use crate::dispatch::Dispatch;
use crate::http::Ports;
use crate::memory_options::MemoryOptions;
use crate::options::{MasterKeyOptions, advertised};
use crate::server::reachable;
use crate::tls_options::HttpOptions;
use crate::{http, logging, metrics, ring, shutdown};

/// Starts a coordinator of a cluster. Run 1, 3 or 5: a majority of them must run.
///
/// Workers register with the coordinators, which tell nodes and gateways of every change. Without them, nodes go on with the workers
/// that they know.
///
/// The first coordinator of --peers sets the group up as soon as all of them run. One that starts with an empty folder later joins the
/// group, in the place of the one that had its address before.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  braid coordinator --peers c1:8003,c2:8003,c3:8003 --advertise c1:8003 --grpc 0.0.0.0:8003 \
                        --http 0.0.0.0:8000 --data /var/lib/braid --master-key-file master.key\n  \
                        braid worker --coordinators c1:8003,c2:8003,c3:8003 --advertise worker1:8002 …\n  \
                        braid metadata --coordinators c1:8003,c2:8003,c3:8003 …"
)]
pub struct CoordinatorNode {
    /// Folder for the coordinator's log; created if it does not exist
    #[arg(long, value_name = "DIR", default_value = "braid-coordinator", env = "BRAID_DATA")]
    data: PathBuf,

    /// All coordinators of the cluster, this one included, in the same order everywhere: HOST:PORT,HOST:PORT… [default: this
    /// one alone]
    #[arg(long, value_name = "ADDRS", env = "BRAID_PEERS", value_delimiter = ',')]
    peers: Vec<String>,

    /// Address by which the others reach this coordinator, as it is in --peers [default: --grpc]
    #[arg(long, value_name = "HOST:PORT", env = "BRAID_ADVERTISE")]
    advertise: Option<String>,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    /// Address for the processes of the cluster
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8003", env = "BRAID_GRPC")]
    grpc: SocketAddr,

    /// Address of the HTTP port: health checks and metrics
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8000", env = "BRAID_HTTP")]
    http: SocketAddr,

    #[command(flatten)]
    web: HttpOptions,
}

impl CoordinatorNode {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-coordinator", "info,openraft=off");
        MemoryOptions::default().apply(0)?;
        let key = ring::installation_key(&self.master_key.required()?, ring::COORDINATORS);
        let (grpc, web) = (
            http::bind(self.grpc, "gRPC").await?,
            Ports::bind(self.http, &self.web.given(&Clients::Anonymous)?).await?,
        );
        let address = advertised(self.advertise.as_deref(), grpc.local_addr()?)?;
        let peers = if self.peers.is_empty() { vec![address.clone()] } else { self.peers };
        let data = self.data.display().to_string();
        let options = CoordinatorOptions { data: self.data, address: address.clone(), peers, key };
        let coordinator = Coordinator::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await?;
        let stop = CancellationToken::new();
        let _on_any_end = stop.clone().drop_guard();
        tokio::spawn(metrics::keep_up(stop.clone()));
        let observer = Arc::new(coordinator.observer());
        metrics::read_from(&observer);

        let signal = shutdown::watch()?;
        println!("Braid {} coordinator is up.", env!("CARGO_PKG_VERSION"));
        println!("  gRPC     https://{}", reachable(grpc.local_addr()?));
        println!("  HTTP     {}", web.addresses.url());
        web.addresses.print_monitoring();
        println!("  address  {address}");
        println!("  data     {data}");
        let dispatch = Dispatch::new(http::health(), None, None);
        let web = tokio::spawn(web.serve(dispatch, stop.clone()));
        let served = coordinator.serve(grpc, signal).await;
        stop.cancel();
        web.await.context("the HTTP server panicked")??;
        Ok(served?)
    }
}
