//! The object stores of a server.

use std::sync::Arc;

use anyhow::Context;
use braid_auth::MasterKey;
use braid_objects::{
    AzureConfig, AzureContainers, Buckets, Durability, FastCopies, InternalKey, LOCAL_BUCKET, LocalBuckets,
    LocalStore, S3Buckets, S3Config, StorageUri, StoreSet, Stores,
};
use braid_types::{Clock, Random, SystemClock, SystemRandom};

/// Storage for data and committed trees.
#[derive(Debug, Clone)]
pub enum StorageConfig {
    /// In the data folder, served by the process's own S3 endpoint.
    Local,
    /// In the data folder, but accessed through the process's own S3 endpoint, like a remote store.
    LocalOverHttp,
    /// In S3.
    S3 {
        /// Prefix for repositories created without a storage namespace.
        default_prefix: StorageUri,
        /// Connection settings.
        config: Box<S3Config>,
        /// Copies of committed trees in S3 Express.
        express: Option<FastCopies>,
        /// Location of new data, if not the repositories' storage namespaces.
        express_data: Option<StorageUri>,
    },
    /// In Azure Blob Storage.
    Azure {
        /// Prefix for repositories created without a storage namespace.
        default_prefix: StorageUri,
        /// The connection, which all parts of the process share.
        containers: Arc<AzureContainers>,
    },
}

impl StorageConfig {
    /// Returns the configuration for Azure. Sends no request.
    pub(crate) fn in_azure(default_prefix: StorageUri, config: AzureConfig) -> anyhow::Result<Self> {
        let containers = AzureContainers::new(config, Arc::new(SystemClock), Arc::new(SystemRandom))?;
        Ok(Self::Azure { default_prefix, containers: Arc::new(containers) })
    }

    /// Returns the prefix for repositories created without a storage namespace.
    pub(crate) fn default_prefix(&self) -> StorageUri {
        match self {
            Self::Local | Self::LocalOverHttp => {
                format!("s3://{LOCAL_BUCKET}/").parse().expect("the local bucket has a bucket's name")
            }
            Self::S3 { default_prefix, .. } | Self::Azure { default_prefix, .. } => default_prefix.clone(),
        }
    }

    /// Returns the storage type reported to clients.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Local | Self::LocalOverHttp => "local",
            Self::S3 { .. } => "s3",
            Self::Azure { .. } => "azure",
        }
    }

    /// Returns whether the files are in the data folder.
    pub(crate) fn is_local(&self) -> bool {
        matches!(self, Self::Local | Self::LocalOverHttp)
    }

    /// Returns the URL of an S3-compatible store.
    pub(crate) fn s3_endpoint(&self) -> Option<String> {
        match self {
            Self::Local | Self::LocalOverHttp | Self::Azure { .. } => None,
            Self::S3 { config, .. } => config.endpoint_url.clone(),
        }
    }

    /// Returns whether the store itself encrypts all data, as AWS and Azure do with AES-256.
    pub(crate) fn encrypts(&self) -> bool {
        matches!(self, Self::Azure { .. })
            || matches!(self, Self::S3 { config, .. } if config.endpoint_url.is_none())
    }

    /// Returns whether commits are acknowledged before they are in the durable bucket.
    pub(crate) fn answers_from_express(&self) -> bool {
        matches!(self, Self::S3 { express: Some(copies), .. } if copies.durability == Durability::Express)
    }

    /// Refuses settings of the environment that cannot work, and warns, in the background, of directory buckets that cannot
    /// be reached: a server starts without them.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        if matches!(self, Self::S3 { .. }) {
            braid_objects::check_ca_bundle()?;
        }
        for (place, option, consequence) in self.express_places() {
            let store = self.stores(None, Arc::new(SystemClock), Arc::new(SystemRandom)).open(&place)?;
            tokio::spawn(async move {
                if let Err(error) = store.reach().await {
                    tracing::warn!(%error, "{option} {place} cannot be reached; until it can, {consequence}");
                }
            });
        }
        Ok(())
    }

    /// Fails unless every bucket of the settings answers, and that of `backups`.
    pub(crate) async fn reach_all(
        &self,
        stores: &dyn Stores,
        backups: Option<StorageUri>,
    ) -> anyhow::Result<()> {
        let express = self.express_places().into_iter().map(|(place, option, _)| (place, option));
        let backups = backups.map(|place| (place, "--backup-storage"));
        for (place, option) in
            [(self.default_prefix(), "--storage")].into_iter().chain(express).chain(backups)
        {
            stores
                .open(&place)?
                .reach()
                .await
                .with_context(|| format!("{option} {place} cannot be reached"))?;
        }
        Ok(())
    }

    /// Returns the places in directory buckets, each with its option and with what happens while it cannot be reached.
    fn express_places(&self) -> Vec<(StorageUri, &'static str, &'static str)> {
        let Self::S3 { express, express_data, .. } = self else { return Vec::new() };
        let copies = express
            .as_ref()
            .map(|copies| (copies.storage.clone(), "--express-storage", "trees come from --storage"));
        let data = express_data.clone().map(|place| (place, "--express-data", "uploads fail"));
        copies.into_iter().chain(data).collect()
    }

    /// Returns the stores that namespaces are opened in. `local` is this process's store; there is none
    /// without a data folder.
    pub(crate) fn stores(
        &self,
        local: Option<&LocalEndpoint>,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> Arc<StoreSet> {
        Arc::new(self.open_stores(local, clock, random))
    }

    /// The same, for a caller that has more to set.
    pub(crate) fn open_stores(
        &self,
        local: Option<&LocalEndpoint>,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> StoreSet {
        let s3 = |config: &S3Config| -> Arc<dyn Buckets> { Arc::new(S3Buckets::new(config, clock, random)) };
        let own = local.map(LocalEndpoint::direct);
        match self {
            Self::Local => StoreSet::new(own, None),
            Self::LocalOverHttp => StoreSet::new(local.map(|local| s3(&local.s3_config())), None),
            Self::Azure { containers, .. } => {
                StoreSet::new(own, Some(Arc::clone(containers) as Arc<dyn Buckets>))
            }
            Self::S3 { config, express, express_data, .. } => {
                let remote = s3(config);
                // The endpoint may be that of `braid store`, which has the local bucket.
                let far = config.endpoint_url.is_some().then(|| Arc::clone(&remote));
                let stores = StoreSet::new(far.or(own), Some(remote));
                let stores = stores.naming_encryption(config.encryption.is_some());
                stores.with_fast_copies(express.clone()).with_data_in(express_data.clone())
            }
        }
    }
}

/// The local store and its endpoint.
pub(crate) struct LocalEndpoint {
    pub(crate) store: Arc<LocalStore>,
    pub(crate) key: InternalKey,
    pub(crate) endpoint: String,
    pub(crate) public_url: String,
}

impl LocalEndpoint {
    fn direct(&self) -> Arc<dyn Buckets> {
        Arc::new(LocalBuckets::new(Arc::clone(&self.store), &self.public_url, &self.key))
    }

    fn s3_config(&self) -> S3Config {
        let credentials = braid_objects::S3Credentials {
            access_key_id: self.key.access_key_id.clone(),
            secret_access_key: self.key.secret.clone(),
            session_token: None,
        };
        S3Config {
            endpoint_url: Some(self.endpoint.clone()),
            public_url: Some(self.public_url.clone()),
            ..S3Config::aws("us-east-1", credentials)
        }
    }
}

/// Derives the local store's key from the master key, so it is secret and the same at every start.
pub(crate) fn internal_key(master: &MasterKey) -> InternalKey {
    InternalKey {
        access_key_id: format!("BRDI{}", hex::encode_upper(&master.derive("local store access key id")[..8])),
        secret: hex::encode(master.derive("local store secret")),
    }
}
