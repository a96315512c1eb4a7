//! `braid gateway`: a stateless process that serves the protocols of existing clients for a cluster.

use std::net::SocketAddr;

use braid_kv::TikvUri;
use braid_objects::StorageUri;
use clap::Args;

use crate::access_options::AccessOptions;
use crate::config::ServerConfig;
use crate::operation_options::OperationOptions;
use crate::options::{
    ClusterOptions, GatewayOptions, MasterKeyOptions, MetricOptions, S3Options, WebhookOptions,
    WorkerOptions, listed,
};
use crate::tls_options::HttpOptions;
use crate::{logging, serve};

/// Starts a gateway of a cluster, which serves lakeFS's REST API and the S3 API. Gateways are stateless: run any number of
/// them.
///
/// All nodes share the TiKV cluster, the storage and the master key. A gateway includes the metadata service.
#[derive(Debug, Args)]
#[command(after_help = "Example:\n  braid gateway --kv tikv://pd1:2379,pd2:2379?keyspace=lake \
                        --storage s3://bucket/prefix --master-key-file master.key --http 0.0.0.0:8000")]
pub struct GatewayNode {
    /// TiKV cluster: tikv://PD:PORT,PD:PORT…?keyspace=NAME&prefix=NAME&async-commit=on|off&ca=FILE&cert=FILE&key=FILE&server-name=NAME. The
    /// port (2379) and everything after the question mark are optional
    #[arg(long, value_name = "URI", env = "BRAID_KV")]
    kv: TikvUri,

    /// Where to store data and committed trees: s3://bucket/prefix. Credentials are found as
    /// AWS's tools find them: variables, profile, role
    #[arg(long, value_name = "URI", env = "BRAID_STORAGE")]
    storage: StorageUri,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    /// Address of the HTTP port: REST and S3 APIs, health checks and metrics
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
    web: HttpOptions,

    #[command(flatten)]
    access: AccessOptions,

    #[command(flatten)]
    operation: OperationOptions,

    #[command(flatten)]
    metrics: MetricOptions,
}

impl GatewayNode {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-gateway", "info,s3s=off");
        self.metrics.apply();
        let (kv, storage) = (self.kv.to_string(), self.storage.to_string());
        serve::run(self.config().await?, |server| {
            println!("Braid {} gateway is up.", env!("CARGO_PKG_VERSION"));
            println!("  HTTP     {}", server.http.url());
            server.http.print_monitoring();
            println!("  kv       {kv}");
            println!("  storage  {storage}");
        })
        .await
    }

    async fn config(self) -> anyhow::Result<ServerConfig> {
        let (master_key, storage) = (self.master_key.required()?, self.s3.storage(&self.storage).await?);
        let web = self.web.given(&self.access.clients())?;
        let access = self.access.given(web.tls.is_some())?;
        Ok(ServerConfig {
            web,
            access,
            operation: self.operation.given(),
            grpc: None,
            http: self.http,
            gateway: true,
            mvcc_retention: self.cluster.retention(),
            webhook_hosts: listed(&self.webhooks.webhook_hosts),
            workers: listed(&self.workers.workers),
            cluster_tls: self.workers.cluster.tls.given()?,
            coordinators: listed(&self.workers.cluster.coordinators),
            zone: self.workers.cluster.zone,
            s3_domain: self.gateway.s3_domain,
            ..ServerConfig::in_cluster(self.kv, master_key, storage)
        })
    }
}
