//! `braid metadata`: a stateless metadata node of a cluster.

use clap::Args;

use crate::access_options::AccessOptions;
use crate::config::ServerConfig;
use crate::memory_options::MemoryOptions;
use crate::node_options::NodeOptions;
use crate::operation_options::OperationOptions;
use crate::options::{
    ClusterOptions, Listen, MasterKeyOptions, MetricOptions, S3Options, WebhookOptions, WorkerOptions,
};
use crate::tls_options::HttpOptions;
use crate::{logging, serve};

/// Starts a metadata node of a cluster. Nodes are stateless: run any number of them.
///
/// All nodes share the TiKV cluster, the storage and the master key. Create the first access key with `braid key create --kv`.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  openssl rand -hex 32 > master.key\n  braid metadata --kv tikv://pd1:2379,pd2:2379?keyspace=lake \
                        --storage s3://bucket/prefix --master-key-file master.key\n  \
                        braid key create --kv tikv://pd1:2379,pd2:2379?keyspace=lake --master-key-file master.key"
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

    #[command(flatten)]
    web: HttpOptions,

    #[command(flatten)]
    access: AccessOptions,

    #[command(flatten)]
    operation: OperationOptions,

    #[command(flatten)]
    metrics: MetricOptions,

    #[command(flatten)]
    memory: MemoryOptions,
}

impl MetadataNode {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-metadata", "info");
        self.metrics.apply();
        self.memory.apply(0)?;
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
        let (web, tls) = (self.web.given(&self.access.clients())?, self.listen.tls(&self.access.clients())?);
        let access = self.access.given(web.tls.is_some() || tls.is_some())?;
        Ok(ServerConfig {
            web,
            access,
            operation: self.operation.given(),
            grpc: Some(self.listen.grpc),
            http: self.listen.http,
            tls,
            ..node
        })
    }
}
