//! The stores that the processes of a cluster share.

use crate::child::Child;
use crate::machine::process_time;
use crate::service::express::local_client;
use crate::service::processes::Process;
use braid_auth::{Keys, MasterKey, Principal};
use braid_cache::{CacheOptions, RangeMemory};
use braid_client::{Client, ClientConfig, Credentials};
use braid_dev_s3::{ACCESS_KEY_ID, DevS3, Options, SECRET_ACCESS_KEY};
use braid_kv::Kv;
use braid_kv_tikv::{Tikv, TikvSettings};
use braid_metadata::{Metadata, Parts};
use braid_objects::{S3Buckets, StoreSet, Stores};
use braid_types::{Clock, Random, SystemClock, SystemRandom};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// The stores of a cluster, and the means to set up repositories in them.
pub(super) struct Cluster {
    pub(super) s3: DevS3,
    pub(super) metadata: Metadata,
    client: ClientConfig,
    pub(super) environment: Vec<(&'static str, String)>,
    tikv: Child,
    pub(super) parts: Parts,
    caller: Principal,
}

impl Cluster {
    pub(super) async fn start() -> anyhow::Result<Self> {
        Self::start_in(None).await
    }

    /// Starts a cluster whose bucket is in a folder, or else in memory.
    pub(super) async fn start_in(folder: Option<&Path>) -> anyhow::Result<Self> {
        let (tikv, pd) = Child::tikv_mock(&["--split-above", "100000"]).await?;
        let buckets = vec!["lake".parse()?];
        let options = Options { buckets, data: folder.map(Path::to_owned), ..Options::default() };
        let (clock, random): (Arc<dyn Clock>, Arc<dyn Random>) =
            (Arc::new(SystemClock), Arc::new(SystemRandom));
        let s3 = DevS3::start(options, Arc::clone(&clock), Arc::clone(&random)).await?;
        let kv = format!("tikv://{pd}");
        let digits = "5".repeat(64);
        let environment = vec![
            ("BRAID_MASTER_KEY", digits.clone()),
            ("BRAID_KV", kv.clone()),
            ("BRAID_MVCC_RETENTION", "off".to_owned()),
            ("BRAID_STORAGE", "s3://lake/braid".to_owned()),
            ("BRAID_S3_ENDPOINT", s3.url()),
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY_ID.to_owned()),
            ("AWS_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY.to_owned()),
            ("AWS_EC2_METADATA_DISABLED", "true".to_owned()),
        ];
        // The first node initializes the installation.
        Process::start("metadata", &environment).await?;
        let uri = kv.parse()?;
        let kv = Tikv::connect(&uri, TikvSettings::default(), &*random).await?;
        let kv: Arc<dyn Kv> = Arc::new(kv);
        let master: MasterKey = digits.parse()?;
        let keys = Keys::open(Arc::clone(&kv), &master, Arc::clone(&random)).await?;
        let key = keys.create("benchmark").await?;
        let caller = keys.authenticate(&key.id, key.secret.expose(), None).await?;
        let credentials = Some(Credentials::new(&key.id, key.secret.expose())?);
        let buckets = S3Buckets::new(&s3.config(), Arc::clone(&clock), Arc::clone(&random));
        let parts = Parts {
            workers: None,
            cluster: None,
            kv,
            stores: Arc::new(StoreSet::new(None, Some(Arc::new(buckets)))),
            range_memory: Arc::new(RangeMemory::new(CacheOptions::none())),
            keys: Arc::new(keys),
            intent_key: master.derive_all("upload intents"),
            random,
        };
        let metadata = Metadata::new(parts.clone(), braid_metadata::Settings::default())?;
        let client = ClientConfig { credentials, ..ClientConfig::new("") };
        Ok(Self { s3, metadata, client, environment, tikv, parts, caller })
    }

    /// Returns the CPU time that the stores have used so far.
    pub(super) fn computed(&self) -> anyhow::Result<Duration> {
        Ok(process_time() + braid_bench::processor_time(self.tikv.id()?)?)
    }

    /// Returns a client of a new node in this process, over other stores. It caches metaranges, but no ranges.
    pub(super) fn local_node(&self, stores: Arc<dyn Stores>) -> anyhow::Result<Client> {
        let memory =
            CacheOptions { metarange_bytes: CacheOptions::default().metarange_bytes, ..CacheOptions::none() };
        local_client(Parts { stores, ..self.parts.clone() }, memory, &self.caller)
    }

    pub(super) fn client_of(&self, node: &Process) -> anyhow::Result<Client> {
        let config = ClientConfig { endpoints: vec![format!("http://{}", node.grpc)], ..self.client.clone() };
        Ok(Client::connect(&config, Arc::new(SystemRandom), Arc::new(SystemClock))?)
    }
}
