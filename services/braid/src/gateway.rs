//! `braid gateway`: a stateless process that serves the protocols of existing clients for a cluster.

use std::net::SocketAddr;

use clap::Args;

use crate::config::ServerConfig;
use crate::node_options::NodeOptions;
use crate::options::{
    ClusterOptions, GatewayOptions, MasterKeyOptions, S3Options, WebhookOptions, WorkerOptions,
};
use crate::server_options::ServerOptions;
use crate::{logging, serve};

/// Starts a gateway of a cluster, which serves lakeFS's REST API, the S3 API, WebHDFS, the Iceberg catalog and the web UI.
/// Gateways are stateless: run any number of them.
///
/// All nodes share PostgreSQL or TiKV, the storage and the master key. A gateway includes the metadata service.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  braid gateway --kv tikv://pd1:2379,pd2:2379?keyspace=lake \
                        --storage s3://bucket/prefix --master-key-file master.key --http 0.0.0.0:8000")]
pub struct GatewayNode {
    #[command(flatten)]
    node: NodeOptions,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    /// Address of the HTTP port: REST, S3, WebHDFS, Iceberg, the web UI, health checks and metrics
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8000", env = "BRAID_HTTP")]
    http: SocketAddr,

    #[command(flatten)]
    cluster: ClusterOptions,

    #[command(flatten)]
    webhooks: WebhookOptions,

    #[command(flatten)]
    workers: WorkerOptions,

    #[command(flatten)]
    s3: S3Options,

    #[command(flatten)]
    gateway: GatewayOptions,

    #[command(flatten)]
    server: ServerOptions,
}

impl GatewayNode {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-gateway", "info,s3s=off");
        self.server.memory.apply(0)?;
        let stores = self.node.summary();
        serve::run(self.config().await?, |server| {
            println!("Braid {} gateway is up.", env!("CARGO_PKG_VERSION"));
            println!("  HTTP     {}", server.http.url());
            server.http.print_monitoring();
            println!("{stores}");
        })
        .await
    }

    async fn config(self) -> anyhow::Result<ServerConfig> {
        let node =
            self.node.config(&self.master_key, &self.s3, &self.cluster, &self.webhooks, self.workers).await?;
        self.server.config(ServerConfig {
            grpc: None,
            http: self.http,
            gateway: true,
            public_url: self.gateway.public_url,
            s3_domain: self.gateway.s3_domain,
            ..node
        })
    }
}
