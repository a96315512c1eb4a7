//! `braid metadata`: a stateless metadata node of a cluster.

use braid_kv::TikvUri;
use braid_objects::StorageUri;
use clap::Args;

use crate::access_options::AccessOptions;
use crate::config::ServerConfig;
use crate::operation_options::OperationOptions;
use crate::options::{
    ClusterOptions, Listen, MasterKeyOptions, MetricOptions, S3Options, WebhookOptions, WorkerOptions, listed,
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
    /// TiKV cluster: tikv://PD:PORT,PD:PORT…?keyspace=NAME&prefix=NAME&async-commit=on|off&ca=FILE&cert=FILE&key=FILE&server-name=NAME. The
    /// port (2379) and everything after the question mark are optional
    #[arg(long, value_name = "URI", env = "BRAID_KV")]
    kv: TikvUri,

    /// Where to store data and committed trees: s3://bucket/prefix. Credentials are found as
    /// AWS's tools find them: variables, profile, role
    #[arg(long, value_name = "URI", env = "BRAID_STORAGE")]
    storage: StorageUri,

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
}

impl MetadataNode {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-metadata", "info");
        self.metrics.apply();
        let (kv, storage) = (self.kv.to_string(), self.storage.to_string());
        serve::run(self.config().await?, |server| {
            println!("Braid {} metadata node is up.", env!("CARGO_PKG_VERSION"));
            println!("  gRPC     {}", server.grpc_url());
            println!("  HTTP     {}", server.http.url());
            server.http.print_monitoring();
            println!("  kv       {kv}");
            println!("  storage  {storage}");
        })
        .await
    }

    async fn config(self) -> anyhow::Result<ServerConfig> {
        let (master_key, storage) = (self.master_key.required()?, self.s3.storage(&self.storage).await?);
        let (web, tls) = (self.web.given(&self.access.clients())?, self.listen.tls(&self.access.clients())?);
        let access = self.access.given(web.tls.is_some() || tls.is_some())?;
        Ok(ServerConfig {
            web,
            access,
            operation: self.operation.given(),
            mvcc_retention: self.cluster.retention(),
            webhook_hosts: listed(&self.webhooks.webhook_hosts),
            grpc: Some(self.listen.grpc),
            http: self.listen.http,
            tls,
            workers: listed(&self.workers.workers),
            cluster_tls: self.workers.cluster.tls.given()?,
            coordinators: listed(&self.workers.cluster.coordinators),
            zone: self.workers.cluster.zone,
            ..ServerConfig::in_cluster(self.kv, master_key, storage)
        })
    }
}
