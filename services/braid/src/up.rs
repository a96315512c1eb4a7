//! `braid up`: everything in one process.

use std::path::PathBuf;

use braid_objects::StorageUri;
use clap::Args;

use crate::cache_options::CacheOptions;
use crate::config::{KvConfig, ServerConfig};
use crate::kv_uri::{FORMS, KvUri};
use crate::options::{
    ClusterOptions, GatewayOptions, Listen, MasterKeyOptions, S3Options, WebhookOptions, listed,
};
use crate::server::Server;
use crate::server_options::ServerOptions;
use crate::storage::StorageConfig;
use crate::values::switch;
use crate::{logging, serve};

/// Starts a complete server in one process: metadata service, key-value store and object store.
///
/// By default, all state is in the data folder. The first start creates the administrator's access key and prints it once.
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  braid up\n  braid up --data /srv/braid --grpc 0.0.0.0:8001 --http 0.0.0.0:8000 \
                        --public-url http://lake.example:8000\n  braid up --storage s3://bucket/prefix --s3-region eu-north-1\n  \
                        braid up --kv postgres://braid@localhost/lake?password-file=db.password\n  \
                        braid up --kv tikv://pd1:2379,pd2:2379?keyspace=lake\n\n\
                        By default, the server keeps everything in the data folder. With --storage, it keeps objects and committed \
                        trees in a bucket. With --kv, it keeps refs and uncommitted changes in PostgreSQL or TiKV."
)]
pub struct Up {
    /// Data folder; created if it does not exist
    #[arg(long, value_name = "DIR", default_value = "braid-data", env = "BRAID_DATA")]
    data: PathBuf,

    #[arg(long, value_name = "URI", env = "BRAID_KV", help = format!("Keep refs and uncommitted changes outside of the data folder, in {FORMS}"))]
    kv: Option<KvUri>,

    #[command(flatten)]
    cluster: ClusterOptions,

    #[command(flatten)]
    webhooks: WebhookOptions,

    #[command(flatten)]
    master_key: MasterKeyOptions,

    #[command(flatten)]
    listen: Listen,

    /// Store data and committed trees here instead of in the data folder: s3://bucket/prefix. Credentials are found as
    /// AWS's tools find them: variables, profile, role. In Azure: az://CONTAINER@ACCOUNT/PREFIX
    #[arg(long, value_name = "URI", env = "BRAID_STORAGE", value_parser = crate::azure_options::storage_uri)]
    storage: Option<StorageUri>,

    #[command(flatten)]
    s3: S3Options,

    #[command(flatten)]
    gateway: GatewayOptions,

    /// Also run a worker and a coordinator. With --storage and --cache-dir, the worker keeps trees from S3 on a local disk
    #[arg(long, env = "BRAID_ALL_ROLES", value_parser = switch)]
    all_roles: bool,

    #[command(flatten)]
    cache: CacheOptions,

    #[command(flatten)]
    server: ServerOptions,
}

impl Up {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid", "info,s3s=off,openraft=off");
        let data = self.data.clone();
        serve::run(self.config().await?, |server| {
            println!("Braid {} is up.", env!("CARGO_PKG_VERSION"));
            println!("  gRPC  {}", server.grpc_url());
            println!("  HTTP  {}", server.http.url());
            println!("  pages {}", server.pages_url());
            server.http.print_monitoring();
            println!("  data  {}", data.display());
            print_first_key(server);
        })
        .await
    }

    async fn config(self) -> anyhow::Result<ServerConfig> {
        let local_worker = self.all_roles.then(|| self.cache.within(self.server.memory.bytes()));
        self.server.memory.apply(local_worker.as_ref().map_or(0, |cache| cache.memory_bytes))?;
        let storage = match self.storage {
            Some(uri) => self.s3.storage(&uri).await?,
            None => StorageConfig::Local,
        };
        if !self.all_roles && !self.cache.are_default() {
            let option = if self.cache.folder().is_some() { "--cache-dir" } else { "--cache-memory" };
            tracing::warn!("{option} has no effect without --all-roles");
        }
        if self.kv.is_none() && !self.cluster.are_default() {
            tracing::warn!("--mvcc-retention has no effect without --kv");
        }
        let base = ServerConfig {
            local_worker,
            mvcc_retention: self.cluster.retention(self.kv.as_ref())?,
            webhook_hosts: listed(&self.webhooks.webhook_hosts),
            kv: self.kv.map_or(KvConfig::Embedded, KvConfig::Cluster),
            master_key: self.master_key.given()?,
            public_url: self.gateway.public_url,
            storage,
            s3_domain: self.gateway.s3_domain,
            ..ServerConfig::in_folder(self.data)
        };
        self.server.config_with_grpc(&self.listen, base)
    }
}

/// Prints the first key. Its secret cannot be read again later.
pub(crate) fn print_first_key(server: &Server) {
    let Some(key) = server.first_key() else {
        return;
    };
    println!();
    println!("First start: this is the administrator's access key. It is shown only now.");
    println!("  export BRAID_ENDPOINT={}", server.grpc_url());
    println!("  export BRAID_ACCESS_KEY_ID={}", key.id);
    println!("  export BRAID_SECRET_ACCESS_KEY={}", key.secret.expose());
    println!();
}
