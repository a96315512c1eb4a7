//! The settings of the service.

use std::num::NonZeroU32;
use std::time::Duration;

use braid_checks::HookSettings;
use braid_objects::StorageUri;
use braid_oidc::IssuerConfig;
use braid_tls::ServerTls;
use braid_tls::peers::InstallationKey;
use braid_wire::ClusterNode;
use ipnet::IpNet;

/// How the nodes and gateways of a cluster reach each other.
#[derive(Debug, Clone)]
pub struct PeerSettings {
    /// What they show each other.
    pub key: InstallationKey,
    /// The `HOST:PORT` at which the others reach this one, if they do.
    pub address: Option<String>,
}

/// Settings of the service.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Prefix for repositories created without a storage namespace: a URI such as `s3://braid.local/`.
    pub default_storage_prefix: String,
    /// Type of the object store, as reported to callers: `s3`, `local` or `memory`.
    pub storage_kind: String,
    /// Lifetime of presigned URLs.
    pub presign_ttl: Duration,
    /// Time within which an upload can be linked after it was requested.
    pub intent_ttl: Duration,
    /// Time after which an unfinished multipart upload is aborted; longer than the retention of request
    /// results.
    pub multipart_ttl: Duration,
    /// Maximum object size for one presigned PUT, in bytes.
    pub upload_bytes: u64,
    /// The version reported to callers.
    pub version: String,
    /// This process in the list of nodes; `None` if it serves no clients.
    pub node: Option<ClusterNode>,
    /// Interval for cleaning up dropped data.
    pub clean_up_interval: Duration,
    /// Interval for discarding old versions in a key-value store that does not do so itself.
    pub garbage_interval: Duration,
    /// Interval for finding abandoned imports.
    pub import_interval: Duration,
    /// Interval for making committed data durable if it exists only in a fast copy.
    pub copy_interval: Duration,
    /// Interval for finding repositories whose history is due to be packed.
    pub pack_interval: Duration,
    /// Approximate interval for sequencing change feeds without readers, and for sealing them.
    pub event_interval: Duration,
    /// Approximate interval for finding webhooks that no process delivers.
    pub webhook_interval: Duration,
    /// Hosts that webhooks may be sent to, each with its port unless that is the default.
    pub webhook_hosts: Vec<String>,
    /// Whether this process sends the events of the feed to them. Hooks reach them in any case.
    pub delivers_webhooks: bool,
    /// Grace period for calls after shutdown begins.
    pub drain: Duration,
    /// TLS of the gRPC port; without it, connections are not encrypted.
    pub tls: Option<ServerTls>,
    /// How changes of a busy branch are forwarded to its owner; without it, they are not.
    pub peers: Option<PeerSettings>,
    /// The OIDC issuers whose users may sign in.
    pub issuers: Vec<IssuerConfig>,
    /// Lifetime of the session of such a user.
    pub session_lifetime: Duration,
    /// Proxies whose `X-Forwarded-For` is believed.
    pub trusted_proxies: Vec<IpNet>,
    /// Limits on requests.
    pub load: LoadSettings,
    /// When backups and collections start by themselves.
    pub schedule: Schedule,
    /// Limits on hooks. Without them, this process runs no checks, and makes no change that has some. Their program also
    /// decodes files, which is otherwise left to the program of this process.
    pub hooks: Option<HookSettings>,
    /// Settings of the audit log.
    pub audit: AuditSettings,
    /// Settings of the catalog.
    pub catalog: braid_catalog::Settings,
}

impl Settings {
    /// Returns the names of the server's variables for hooks.
    pub fn variable_names(&self) -> Vec<String> {
        self.hooks.iter().flat_map(|hooks| hooks.variables.keys().cloned()).collect()
    }

    /// Returns whether the data is in this server's own folder.
    pub fn has_local_storage(&self) -> bool {
        self.storage_kind == "local"
    }
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            default_storage_prefix: "s3://braid.local/".to_owned(),
            storage_kind: "local".to_owned(),
            presign_ttl: Duration::from_secs(15 * 60),
            intent_ttl: Duration::from_secs(24 * 3600),
            multipart_ttl: Duration::from_secs(7 * 24 * 3600),
            upload_bytes: 5 << 30,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            node: None,
            clean_up_interval: Duration::from_secs(60),
            garbage_interval: Duration::from_secs(600),
            import_interval: Duration::from_secs(10),
            copy_interval: Duration::from_secs(60),
            pack_interval: Duration::from_secs(300),
            event_interval: Duration::from_secs(60),
            webhook_interval: Duration::from_secs(10),
            webhook_hosts: Vec::new(),
            delivers_webhooks: true,
            drain: Duration::from_secs(30),
            tls: None,
            peers: None,
            issuers: Vec::new(),
            session_lifetime: Duration::from_secs(12 * 3600),
            trusted_proxies: Vec::new(),
            load: LoadSettings::default(),
            schedule: Schedule::default(),
            hooks: Some(HookSettings::default()),
            audit: AuditSettings::default(),
            catalog: braid_catalog::Settings::default(),
        }
    }
}

/// Limits on the requests of one process.
#[derive(Debug, Clone, Copy)]
pub struct LoadSettings {
    /// Maximum number of requests in flight. As many more may wait.
    pub max_requests: usize,
    /// Maximum requests a second of one user.
    pub user_rate: Option<NonZeroU32>,
    /// Maximum requests a second for one repository.
    pub repository_rate: Option<NonZeroU32>,
    /// A request that takes longer is logged.
    pub slow_request: Option<Duration>,
}

impl Default for LoadSettings {
    fn default() -> Self {
        Self {
            max_requests: 4096,
            user_rate: None,
            repository_rate: None,
            slow_request: Some(Duration::from_secs(5)),
        }
    }
}

/// Settings of the audit log.
#[derive(Debug, Clone)]
pub struct AuditSettings {
    /// Whether reads are recorded.
    pub reads: bool,
    /// Whether every change is recorded before it runs.
    pub sync: bool,
    /// How long records are kept; `None` if this process deletes none.
    pub retention: Option<Duration>,
    /// Interval for writing records.
    pub interval: Duration,
}

impl Default for AuditSettings {
    fn default() -> Self {
        Self { reads: false, sync: false, retention: None, interval: Duration::from_secs(60) }
    }
}

/// When backups and collections start by themselves.
#[derive(Debug, Clone)]
pub struct Schedule {
    /// Where backups are written; by default `_backups/` under the default storage prefix.
    pub backup_storage: Option<StorageUri>,
    /// Time between two backups.
    pub backup_interval: Option<Duration>,
    /// Number of scheduled backups that are kept.
    pub backup_keep: usize,
    /// Whether each backup has all of its files in its own folder.
    pub backup_full: bool,
    /// Whether backups share files even in an installation that comes from a release without such backups.
    pub backup_incremental: bool,
    /// Time between two collections of a repository that has retention rules.
    pub gc_interval: Option<Duration>,
}

impl Default for Schedule {
    fn default() -> Self {
        Self {
            backup_storage: None,
            backup_interval: None,
            backup_keep: 7,
            backup_full: false,
            backup_incremental: false,
            gc_interval: None,
        }
    }
}
