//! Server configuration: services and their addresses.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;

use braid_auth::MasterKey;
use braid_cache::FileCacheOptions;
use braid_metadata::{AuditSettings, LoadSettings, Schedule, Settings};
use braid_oidc::IssuerConfig;
use braid_tls::ServerTls;
use ipnet::IpNet;

use crate::forwarding::ForwardingConfig;
use crate::kv_uri::KvUri;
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
    /// Whether a new key-value store begins an installation even if the storage holds another.
    pub new_installation: bool,
    /// Address of the gRPC API, if it is served; port 0 picks a free port.
    pub grpc: Option<SocketAddr>,
    /// Address for health checks, the object store and the gateway; port 0 picks a free port.
    pub http: SocketAddr,
    /// Whether the gateway is served.
    pub gateway: bool,
    /// Domain of the gateway's S3 API; a direct subdomain names a bucket.
    pub s3_domain: Option<String>,
    /// Hosts that webhooks and hooks may reach.
    pub webhook_hosts: Vec<String>,
    /// TLS identity of the gRPC port; without it, connections are not encrypted.
    pub tls: Option<ServerTls>,
    /// TLS of the HTTP port, and the monitoring port.
    pub web: HttpConfig,
    /// Sign-in, rights and the audit log.
    pub access: AccessConfig,
    /// Limits on requests, and schedules.
    pub operation: OperationConfig,
    /// URL of a proxy in front of the HTTP port, without a path. The local store's presigned URLs are signed for it.
    pub public_url: Option<String>,
    /// Whether clients get presigned URLs of the buckets. If not, they get URLs of the gateway.
    pub presigns: bool,
    /// Storage for data and committed trees.
    pub storage: StorageConfig,
    /// Addresses of the workers that cache committed trees, each `host:port`.
    pub workers: Vec<String>,
    /// Addresses of the coordinators that track the workers, each `host:port`.
    pub coordinators: Vec<String>,
    /// Zone of this process. Workers in the same zone are preferred.
    pub zone: Option<String>,
    /// Where other nodes and gateways reach this one.
    pub forwarding: ForwardingConfig,
    /// The address under which this process is registered, if it is a worker.
    pub worker_name: Option<String>,
    /// The cache of a worker that runs in this process, with a coordinator; needs the data folder.
    pub local_worker: Option<FileCacheOptions>,
}

/// Limits on requests, and schedules.
#[derive(Debug, Clone, Default)]
pub struct OperationConfig {
    /// Limits on hooks. By default no script runs.
    pub hooks: braid_metadata::HookSettings,
    /// Limits on requests.
    pub load: LoadSettings,
    /// When backups and collections start by themselves.
    pub schedule: Schedule,
    /// Time for which a new file of a table is safe from collections; `None` for the default.
    pub table_grace: Option<Duration>,
    /// Overrides the lifetime of the lease for writes, for tests that count requests.
    pub owner_lease: Option<Duration>,
}

/// Configuration of the HTTP ports.
#[derive(Debug, Clone, Default)]
pub struct HttpConfig {
    /// Their certificate; without it, connections are not encrypted.
    pub tls: Option<ServerTls>,
    /// Address of a second port, which alone serves metrics and readiness.
    pub monitoring: Option<SocketAddr>,
}

/// Configuration of sign-in, rights and the audit log. The fields are those of the service's settings.
#[derive(Debug, Clone)]
pub struct AccessConfig {
    /// The OIDC issuers.
    pub issuers: Vec<IssuerConfig>,
    /// Lifetime of their users' sessions.
    pub session_lifetime: Duration,
    /// Proxies whose `X-Forwarded-For` is believed.
    pub trusted_proxies: Vec<IpNet>,
    /// Settings of the audit log.
    pub audit: AuditSettings,
    /// What a start sets up.
    pub setup: crate::setup::Setup,
}

impl Default for AccessConfig {
    fn default() -> Self {
        let Settings { issuers, session_lifetime, trusted_proxies, audit, .. } = Settings::default();
        Self { issuers, session_lifetime, trusted_proxies, audit, setup: crate::setup::Setup::default() }
    }
}

/// Location of mutable state.
#[derive(Debug, Clone)]
pub enum KvConfig {
    /// In the data folder.
    Embedded,
    /// In a cluster, which any number of servers share.
    Cluster(KvUri),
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
            new_installation: false,
            grpc: Some(any_port),
            http: any_port,
            gateway: true,
            s3_domain: None,
            webhook_hosts: Vec::new(),
            tls: None,
            web: HttpConfig::default(),
            access: AccessConfig::default(),
            operation: OperationConfig::default(),
            public_url: None,
            presigns: true,
            storage: StorageConfig::Local,
            workers: Vec::new(),
            coordinators: Vec::new(),
            zone: None,
            forwarding: ForwardingConfig::default(),
            worker_name: None,
            local_worker: None,
        }
    }

    /// Returns the configuration of a stateless node that listens on free loopback ports.
    pub fn in_cluster(kv: impl Into<KvUri>, master_key: MasterKey, storage: StorageConfig) -> Self {
        let (kv, master_key) = (KvConfig::Cluster(kv.into()), Some(master_key));
        Self { data: None, kv, master_key, first_key: false, gateway: false, storage, ..Self::in_folder("") }
    }
}
