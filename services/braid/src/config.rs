//! Server configuration: services and their addresses.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use braid_auth::MasterKey;
use braid_cache::FileCacheOptions;
use braid_kv::TikvUri;
use braid_metadata::TlsIdentity;
use braid_peers::PeerTls;

use crate::storage::StorageConfig;

/// Configuration of a server.
#[derive(Debug, Clone)]
pub struct ServerConfig {
    /// The data folder; `None` for a stateless node.
    pub data: Option<PathBuf>,
    /// Location of mutable state.
    pub kv: KvConfig,
    /// Retention of old versions in a cluster; `None` leaves garbage collection to another process.
    pub mvcc_retention: Option<Duration>,
    /// Key that encrypts stored secrets; `None` uses the data folder's key.
    pub master_key: Option<MasterKey>,
    /// Whether the first server of an installation creates the administrator's access key.
    pub first_key: bool,
    /// Address of the gRPC API, if it is served; port 0 picks a free port.
    pub grpc: Option<SocketAddr>,
    /// Address for health checks, the object store and the gateway; port 0 picks a free port.
    pub http: SocketAddr,
    /// Whether the gateway is served.
    pub gateway: bool,
    /// Domain of the gateway's S3 API; a direct subdomain names a bucket.
    pub s3_domain: Option<String>,
    /// Hosts that webhooks may be sent to.
    pub webhook_hosts: Vec<String>,
    /// TLS identity of the gRPC port; without it, connections are not encrypted.
    pub tls: Option<TlsIdentity>,
    /// Base of the local store's presigned URLs; `None` uses the HTTP address.
    pub public_url: Option<String>,
    /// Storage for data and committed trees.
    pub storage: StorageConfig,
    /// Addresses of the workers that cache committed trees, each `host:port`.
    pub workers: Vec<String>,
    /// Addresses of the coordinators that track the workers, each `host:port`.
    pub coordinators: Vec<String>,
    /// Zone of this process. Workers in the same zone are preferred.
    pub zone: Option<String>,
    /// TLS identity for connections to workers and coordinators; without it, they are not encrypted.
    pub cluster_tls: Option<PeerTls>,
    /// The address under which this process is registered, if it is a worker.
    pub worker_name: Option<String>,
    /// The cache of a worker that runs in this process, with a coordinator; needs the data folder.
    pub local_worker: Option<FileCacheOptions>,
}

/// Location of mutable state.
#[derive(Debug, Clone)]
pub enum KvConfig {
    /// In the data folder.
    Embedded,
    /// In a cluster, which any number of servers share.
    Cluster(TikvUri),
}

impl ServerConfig {
    /// Returns a configuration that keeps everything in one data folder and listens on free loopback ports.
    pub fn in_folder(data: impl Into<PathBuf>) -> Self {
        let any_port = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        Self {
            data: Some(data.into()),
            kv: KvConfig::Embedded,
            mvcc_retention: Some(Duration::from_secs(24 * 3600)),
            master_key: None,
            first_key: true,
            grpc: Some(any_port),
            http: any_port,
            gateway: true,
            s3_domain: None,
            webhook_hosts: Vec::new(),
            tls: None,
            public_url: None,
            storage: StorageConfig::Local,
            workers: Vec::new(),
            coordinators: Vec::new(),
            zone: None,
            cluster_tls: None,
            worker_name: None,
            local_worker: None,
        }
    }

    /// Returns the configuration of a stateless node that listens on free loopback ports.
    pub fn in_cluster(kv: TikvUri, master_key: MasterKey, storage: StorageConfig) -> Self {
        let (kv, master_key) = (KvConfig::Cluster(kv), Some(master_key));
        Self { data: None, kv, master_key, first_key: false, gateway: false, storage, ..Self::in_folder("") }
    }
}
