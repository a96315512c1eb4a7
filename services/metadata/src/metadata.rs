//! The service, its dependencies and its settings.

use std::sync::Arc;
use std::time::Duration;

use braid_audit::AuditLog;
use braid_auth::{DerivedKeys, Keys};
use braid_cache::{RangeMemory, Workers};
use braid_catalog::{Catalog, Components, PartWorkers};
use braid_checks::HookSettings;
use braid_kv::Kv;
use braid_objects::{MAX_PRESIGN_TTL, StorageUri, Stores};
use braid_oidc::{IssuerConfig, Issuers};
use braid_tls::ServerTls;
use braid_types::{Clock, Code, Error, Random};
use braid_wire::RequestIds;
use ipnet::IpNet;
use tokio::sync::OnceCell;

use crate::admission::{Admission, LoadSettings, probe_of};
use crate::audit::AuditSettings;
use crate::background::backups::{Schedule, backup_place};
use crate::background::imports::Imports;
use crate::background::webhooks::WebhookSender;
use crate::change_metrics::ChangeMetrics;
use crate::checks::{Checks, RestApi};
use crate::cluster::Cluster;
use crate::data::StorageHistories;
use crate::intent::Intents;
use crate::part_workers::RemoteParts;
use crate::rows::Decoders;
use crate::service::call::Shutdown;
use crate::service::{Service, State};
use crate::storage::address::Addresses;
use crate::storage::inline_copies::InlineCopies;
use crate::storage::markers::Markers;
use crate::storage::namespaces::Namespaces;
use crate::tables::TableFiles;
use crate::write_once::EtagProbes;

/// Dependencies of the service.
#[derive(Clone)]
pub struct Parts {
    /// Store for mutable state.
    pub kv: Arc<dyn Kv>,
    /// Opens object stores by storage namespace.
    pub stores: Arc<dyn Stores>,
    /// Memory for ranges and metaranges, shared by all namespaces.
    pub range_memory: Arc<RangeMemory>,
    /// Workers that cache committed trees.
    pub workers: Option<Arc<Workers>>,
    /// Access to the other processes of the cluster.
    pub cluster: Option<Arc<dyn Cluster>>,
    /// Users and their access keys.
    pub keys: Arc<Keys>,
    /// Signs upload intents: the same on every node and after every start, such as
    /// [`MasterKey::derive_all("upload intents")`](braid_auth::MasterKey::derive_all).
    pub intent_key: DerivedKeys,
    /// The clock.
    pub clock: Arc<dyn Clock>,
    /// Randomness, for ids.
    pub random: Arc<dyn Random>,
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
    /// Whether a user who is created without a role, by someone with full access, gets full access, unless the
    /// installation requires roles.
    pub default_full_access: bool,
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
    /// decodes rows.
    pub hooks: Option<HookSettings>,
    /// Settings of the audit log.
    pub audit: AuditSettings,
    /// Settings of the catalog.
    pub catalog: braid_catalog::Settings,
}

impl Settings {
    /// Returns whether the data is in this server's own folder, which no other installation can reach.
    pub(crate) fn has_local_storage(&self) -> bool {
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
            default_full_access: true,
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

/// The metadata service. Nodes with the same dependencies are interchangeable.
pub struct Metadata {
    pub(crate) service: Arc<Service>,
}

impl Metadata {
    /// Creates the service. Nothing runs until it is served.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] names the invalid setting.
    pub fn new(parts: Parts, settings: Settings) -> Result<Self, Error> {
        check_ttl("presign_ttl", settings.presign_ttl)?;
        let default_prefix = parse_prefix(&settings.default_storage_prefix)?;
        let webhooks = Arc::new(WebhookSender::new(
            settings.webhook_hosts.clone(),
            parts.intent_key.clone(),
            Arc::clone(&parts.clock),
        ));
        let intents = Intents::new(parts.intent_key);
        let namespaces = Arc::new(Namespaces::new(
            Arc::clone(&parts.stores),
            parts.range_memory,
            parts.workers.clone(),
            parts.keys.installation(),
        ));
        let audit = AuditLog::new(Arc::clone(&parts.kv), Arc::clone(&parts.clock), Arc::clone(&parts.random));
        let admission = Admission::new(settings.load, probe_of(Arc::clone(&parts.kv)));
        let tables = Arc::new(TableFiles::new(
            namespaces.clone(),
            Arc::clone(&parts.clock),
            Arc::clone(&parts.random),
        ));
        let components = Components {
            kv: parts.kv,
            storage: namespaces.clone(),
            clock: Arc::clone(&parts.clock),
            random: Arc::clone(&parts.random),
            part_workers: parts.workers.map(|workers| Arc::new(RemoteParts(workers)) as Arc<dyn PartWorkers>),
            tables: Some(tables.clone()),
            observer: Some(Arc::new(ChangeMetrics)),
        };
        let clock_namespace = (!settings.has_local_storage()).then(|| default_prefix.to_string());
        let upload_grace = settings.catalog.upload_grace.max(settings.intent_ttl);
        let catalog = Catalog::new(
            components,
            braid_catalog::Settings {
                upload_grace,
                backup_place: backup_place(&settings),
                owner_location: clock_namespace.clone(),
                clock_namespace,
                ..settings.catalog.clone()
            },
        );
        let issuers = Issuers::new(&settings.issuers, &parts.clock)?;
        let service = Arc::new_cyclic(|service| {
            Service::new(State {
                checks: Checks::new(service.clone(), settings.hooks.clone()),
                decoders: Arc::new(Decoders::new(
                    settings.hooks.as_ref().and_then(|hooks| hooks.program.clone()),
                )),
                keys: parts.keys,
                admission: Arc::new(admission),
                audit: Arc::new(audit),
                issuers,
                issuers_prepared: OnceCell::new(),
                newest_format: OnceCell::new(),
                imports: Imports::new(namespaces.clone()),
                cluster: parts.cluster,
                catalog,
                namespaces,
                tables,
                etag_probes: EtagProbes::default(),
                storage_histories: StorageHistories::default(),
                intents,
                webhooks,
                inline_copies: InlineCopies::new(Arc::clone(&parts.clock)),
                markers: Markers::default(),
                addresses: Addresses::new(Arc::clone(&parts.random)),
                default_prefix,
                stores: parts.stores,
                shutdown: Shutdown::default(),
                request_ids: RequestIds::default(),
                clock: parts.clock,
                random: parts.random,
                settings,
            })
        });
        Ok(Self { service })
    }

    /// Gives scripts the REST API to call, for as long as the caller keeps it.
    pub fn set_rest_api(&self, api: &Arc<dyn RestApi>) {
        self.service.checks.api.get_or_init(|| Arc::downgrade(api));
    }

    /// Returns the service, for the protocols of this process.
    pub fn service(&self) -> Arc<Service> {
        Arc::clone(&self.service)
    }

    /// Returns the service's catalog, for other services in this process.
    pub fn catalog(&self) -> &Catalog {
        &self.service.catalog
    }
}

fn check_ttl(name: &str, ttl: Duration) -> Result<(), Error> {
    if (Duration::from_secs(1)..=MAX_PRESIGN_TTL).contains(&ttl) {
        return Ok(());
    }
    let most = MAX_PRESIGN_TTL.as_secs();
    let message = format!("setting '{name}' is {ttl:?}; it must be 1 second to {most} seconds");
    Err(Error::new(Code::InvalidArgument, name, message))
}

fn parse_prefix(text: &str) -> Result<StorageUri, Error> {
    text.parse().map_err(|error| {
        let message = format!("invalid setting 'default_storage_prefix': {error}");
        Error::new(Code::InvalidArgument, "default_storage_prefix", message)
    })
}
