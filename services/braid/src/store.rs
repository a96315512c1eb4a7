//! `braid store`: the local object store alone, for several nodes.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;
use braid_boxed::boxed;
use braid_objects::LocalStore;
use braid_tls::Clients;
use braid_types::{SystemClock, SystemRandom};
use clap::Args;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::config::HttpConfig;
use crate::data_folder::DataFolder;
use crate::dispatch::Dispatch;
use crate::http::{Addresses, Ports};
use crate::memory_options::{MemoryOptions, log_budget};
use crate::storage::internal_key;
use crate::tls_options::HttpTls;
use crate::{http, logging, shutdown};

/// Starts only the object store of a data folder, with the S3 API, for several metadata nodes to share.
///
/// Its access key is printed at each start: pass it to the nodes as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  braid store --data /srv/store --http 127.0.0.1:9000\n  braid up --storage \
                        s3://braid.local/lake --s3-endpoint http://127.0.0.1:9000\n\n\
                  `braid storage check` tries whether a bucket that exists has what a server needs."
)]
pub struct Store {
    /// Data folder; created if it does not exist
    #[arg(long, value_name = "DIR", env = "BRAID_DATA")]
    data: PathBuf,

    /// Address of the S3 API
    #[arg(long, value_name = "ADDR", default_value = "127.0.0.1:8000", env = "BRAID_HTTP")]
    http: SocketAddr,

    #[command(flatten)]
    tls: HttpTls,

    #[command(flatten)]
    memory: MemoryOptions,
}

/// An object store that is served from this process.
pub struct StoreServer {
    addresses: Addresses,
    key: braid_objects::InternalKey,
    stop: CancellationToken,
    task: JoinHandle<std::io::Result<()>>,
    _folder: DataFolder,
}

impl StoreServer {
    /// Opens the data folder and serves its object store.
    #[boxed]
    pub async fn start(data: &Path, address: SocketAddr) -> anyhow::Result<Self> {
        Self::start_with(data, address, &HttpConfig::default()).await
    }

    async fn start_with(data: &Path, address: SocketAddr, web: &HttpConfig) -> anyhow::Result<Self> {
        let folder = DataFolder::open(data)?;
        let key = internal_key(&folder.master_key(&SystemRandom)?);
        let store = LocalStore::open(&folder.objects(), Arc::new(SystemClock))
            .context("cannot open the object store")?;
        let ports = Ports::bind(address, web).await?;
        let addresses = ports.addresses;
        let stop = CancellationToken::new();
        let dispatch = Dispatch::new(http::health(), Some(http::served(store, &key)), None);
        let task = tokio::spawn(ports.serve(dispatch, stop.clone()));
        Ok(Self { addresses, key, stop, task, _folder: folder })
    }

    /// Returns the listen address.
    pub fn address(&self) -> SocketAddr {
        self.addresses.main
    }

    /// Returns the key that requests must be signed with.
    pub fn key(&self) -> &braid_objects::InternalKey {
        &self.key
    }

    /// Stops after the transfers in flight have finished.
    #[boxed]
    pub async fn stop(self) -> anyhow::Result<()> {
        self.stop.cancel();
        Ok(self.task.await.context("the HTTP server panicked")??)
    }
}

impl Store {
    /// Serves until shutdown.
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        logging::start("braid-store", "info,s3s=off");
        self.memory.apply(0)?;
        let web = HttpConfig { tls: self.tls.given(&Clients::Anonymous)?, monitoring: None };
        let server = StoreServer::start_with(&self.data, self.http, &web).await?;
        let signal = shutdown::watch()?;
        log_budget();
        println!("Braid's object store is up.");
        println!("  HTTP    {}", server.addresses.url());
        println!("  bucket  {}", braid_objects::LOCAL_BUCKET);
        println!("  data    {}", self.data.display());
        println!();
        println!("  export AWS_ACCESS_KEY_ID={}", server.key().access_key_id);
        println!("  export AWS_SECRET_ACCESS_KEY={}", server.key().secret);
        signal.await;
        server.stop().await
    }
}
