//! `braid metadata`: a stateless metadata node of a cluster.

use clap::Args;

use crate::config::ServerConfig;
use crate::node_options::NodeOptions;
use crate::options::{ClusterOptions, Listen, MasterKeyOptions, S3Options, WebhookOptions, WorkerOptions};
use crate::server_options::ServerOptions;
use crate::values::{domain, switch, url_without_path};
use crate::{logging, serve};

/// Starts a metadata node of a cluster. Nodes are stateless: run any number of them.
///
/// All nodes share PostgreSQL or TiKV, the storage and the master key. Create the first access key with `braid key create --kv`.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  openssl rand -hex 32 > master.key\n  braid metadata --kv postgres://braid@db/lake?password-file=db.password \
                        --storage s3://bucket/prefix --master-key-file master.key\n  \
                        braid key create --kv postgres://braid@db/lake?password-file=db.password --master-key-file master.key"
)]
pub struct MetadataNode {
    #[command(flatten)]
    node: NodeOptions,

    #[command(flatten)]
    cluster: ClusterOptions,

    #[command(flatten)]
    webhooks: WebhookOptions,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    #[command(flatten)]
    listen: Listen,

    #[command(flatten)]
    workers: WorkerOptions,

    #[command(flatten)]
    s3: S3Options,

    /// URL, without a path, at which clients reach the gateways. With --no-presign, clients upload and download data through it
    #[arg(long, value_name = "URL", env = "BRAID_PUBLIC_URL", value_parser = url_without_path)]
    public_url: Option<String>,

    /// Also be a gateway: serve REST, S3, WebHDFS, Iceberg and the web UI on the HTTP port
    #[arg(long, env = "BRAID_WITH_GATEWAY", value_parser = switch)]
    with_gateway: bool,

    /// With --with-gateway, the domain of the S3 API, such as s3.lake.example, for clients that put the bucket into the host
    /// name (REPOSITORY.DOMAIN)
    #[arg(long, value_name = "DOMAIN", env = "BRAID_S3_DOMAIN", value_parser = domain)]
    s3_domain: Option<String>,

    #[command(flatten)]
    server: ServerOptions,
}

impl MetadataNode {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-metadata", "info,s3s=off");
        self.server.memory.apply(0)?;
        let stores = self.node.summary();
        serve::run(self.config().await?, |server| {
            println!("Braid {} metadata node is up.", env!("CARGO_PKG_VERSION"));
            println!("  gRPC     {}", server.grpc_url());
            println!("  HTTP     {}", server.http.url());
            server.http.print_monitoring();
            println!("{stores}");
        })
        .await
    }

    async fn config(self) -> anyhow::Result<ServerConfig> {
        let node =
            self.node.config(&self.master_key, &self.s3, &self.cluster, &self.webhooks, self.workers).await?;
        let base = ServerConfig {
            gateway: self.with_gateway,
            public_url: self.public_url,
            s3_domain: self.s3_domain,
            ..node
        };
        self.server.config_with_grpc(&self.listen, base)
    }
}
