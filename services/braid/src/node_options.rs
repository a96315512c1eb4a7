//! The options and the configuration that metadata nodes and gateways share.

use braid_objects::StorageUri;
use clap::Args;

use crate::config::ServerConfig;
use crate::kv_uri::{FORMS, KvUri};
use crate::options::{ClusterOptions, MasterKeyOptions, S3Options, WebhookOptions, WorkerOptions, listed};

/// The stores that all nodes of a cluster use.
#[derive(Debug, Args)]
pub(crate) struct NodeOptions {
    #[arg(long, value_name = "URI", env = "BRAID_KV", help = FORMS)]
    kv: KvUri,

    /// Where to store data and committed trees: s3://bucket/prefix. Credentials are found as
    /// AWS's tools find them: variables, profile, role. In Azure: az://CONTAINER@ACCOUNT/PREFIX
    #[arg(long, value_name = "URI", env = "BRAID_STORAGE", value_parser = crate::azure_options::storage_uri)]
    storage: StorageUri,
}

impl NodeOptions {
    /// Returns the lines of the startup message that name the stores.
    pub(crate) fn summary(&self) -> String {
        format!("  kv       {}\n  storage  {}", self.kv, self.storage)
    }

    /// Returns the configuration with which a node joins its cluster. The caller adds what the node serves.
    pub(crate) async fn config(
        self,
        master_key: &MasterKeyOptions,
        s3: &S3Options,
        cluster: &ClusterOptions,
        webhooks: &WebhookOptions,
        workers: WorkerOptions,
    ) -> anyhow::Result<ServerConfig> {
        let (master_key, storage) = (master_key.required()?, s3.storage(&self.storage).await?);
        Ok(ServerConfig {
            mvcc_retention: cluster.retention(Some(&self.kv))?,
            webhook_hosts: listed(&webhooks.webhook_hosts),
            workers: listed(&workers.workers),
            coordinators: listed(&workers.cluster.coordinators),
            zone: workers.cluster.zone,
            ..ServerConfig::in_cluster(self.kv, master_key, storage)
        })
    }
}
