//! The service as a whole: its parts and settings.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use braid_auth::{DerivedKeys, Keys};
use braid_cache::{RangeMemory, Workers};
use braid_catalog::{Catalog, Components};
use braid_kv::Kv;
use braid_objects::{MAX_PRESIGN_TTL, StorageUri, Stores};
use braid_types::{Clock, Code, Error, Random};

use crate::address::Addresses;
use crate::call_handler::CallHandler;
use crate::change_metrics::ChangeMetrics;
use crate::cluster::Cluster;
use crate::imports::Imports;
use crate::inline_copies::InlineCopies;
use crate::intent::Intents;
use crate::namespaces::Namespaces;
use crate::part_workers::RemoteParts;
use crate::service::Core;
use crate::webhooks::WebhookSender;

/// What the service is made of.
#[derive(Clone)]
pub struct Parts {
    /// Where mutable state lives.
    pub kv: Arc<dyn Kv>,
    /// Opens object stores by storage namespace.
    pub stores: Arc<dyn Stores>,
    /// Memory for ranges and metaranges, shared by all namespaces.
    pub range_memory: Arc<RangeMemory>,
    /// Who else keeps committed trees.
    pub workers: Option<Arc<Workers>>,
    /// Who knows the other processes of the cluster.
    pub cluster: Option<Arc<dyn Cluster>>,
    /// Who may call.
    pub keys: Arc<Keys>,
    /// Signs upload intents: the same on every node and after every start, such as
    /// [`MasterKey::derive_all("upload intents")`](braid_auth::MasterKey::derive_all).
    pub intent_key: DerivedKeys,
    /// The time.
    pub clock: Arc<dyn Clock>,
    /// Randomness, for ids.
    pub random: Arc<dyn Random>,
}

/// What can be set.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Where repositories go that were given no storage namespace: a URI such as `s3://braid.local/`.
    pub default_storage_prefix: String,
    /// What keeps the objects, as callers are told: `s3`, `local` or `memory`.
    pub storage_kind: String,
    /// How long presigned URLs live.
    pub presign_ttl: Duration,
    /// How long an upload can be linked after it was asked for.
    pub intent_ttl: Duration,
    /// How long an upload in parts may be under way before it is given up; longer than results of requests are kept.
    pub multipart_ttl: Duration,
    /// The largest object that one presigned PUT takes, in bytes.
    pub upload_bytes: u64,
    /// The version that callers are told.
    pub version: String,
    /// How often dropped data is cleaned up.
    pub clean_up_interval: Duration,
    /// How often the key-value store is told to forget old states, where it does not by itself.
    pub garbage_interval: Duration,
    /// How often imports are looked for that nobody does any more.
    pub import_interval: Duration,
    /// How often it is seen to that committed data becomes durable which is in a fast copy only.
    pub copy_interval: Duration,
    /// How often repositories are looked for whose history is due to be packed.
    pub pack_interval: Duration,
    /// About how often change feeds are sequenced without readers, and sealed.
    pub event_interval: Duration,
    /// About how often webhooks that no process delivers are looked for.
    pub webhook_interval: Duration,
    /// Hosts that webhooks may be sent to, each with its port unless that is the default.
    pub webhook_hosts: Vec<String>,
    /// How long calls may go on after a shutdown began.
    pub drain: Duration,
    /// What the server proves itself with; without it, connections are not encrypted.
    pub tls: Option<TlsIdentity>,
    /// The catalog's.
    pub catalog: braid_catalog::Settings,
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
            drain: Duration::from_secs(30),
            tls: None,
            catalog: braid_catalog::Settings::default(),
        }
    }
}

/// A certificate and its private key, in PEM.
#[derive(Clone)]
pub struct TlsIdentity {
    /// The certificate, and those that vouch for it.
    pub certificates: Vec<u8>,
    /// The private key; never shown.
    pub private_key: Vec<u8>,
}

impl fmt::Debug for TlsIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TlsIdentity").finish_non_exhaustive()
    }
}

/// The metadata service, ready to serve. Nodes over the same parts are interchangeable.
pub struct Metadata {
    pub(crate) core: Arc<Core>,
    pub(crate) keys: Arc<Keys>,
}

impl Metadata {
    /// The service of `parts`. Nothing runs before it is served.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] names the setting that is of no use.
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
            parts.stores,
            parts.range_memory,
            parts.workers.clone(),
            parts.keys.installation(),
        ));
        let components = Components {
            kv: parts.kv,
            storage: namespaces.clone(),
            clock: Arc::clone(&parts.clock),
            random: Arc::clone(&parts.random),
        };
        let upload_grace = settings.catalog.upload_grace.max(settings.intent_ttl);
        let mut catalog =
            Catalog::new(components, braid_catalog::Settings { upload_grace, ..settings.catalog.clone() });
        if let Some(workers) = parts.workers {
            catalog = catalog.with_part_workers(Arc::new(RemoteParts(workers)));
        }
        let catalog = catalog.with_hooks(vec![Arc::new(ChangeMetrics)]);
        let core = Core {
            keys: Arc::clone(&parts.keys),
            imports: Imports::new(catalog.clone(), namespaces.clone()),
            cluster: parts.cluster,
            catalog,
            namespaces,
            intents,
            webhooks,
            inline_copies: InlineCopies::new(Arc::clone(&parts.clock)),
            addresses: Addresses::new(Arc::clone(&parts.random)),
            default_prefix,
            calls: CallHandler::new(Arc::clone(&parts.random)),
            clock: parts.clock,
            random: parts.random,
            settings,
        };
        Ok(Self { core: Arc::new(core), keys: parts.keys })
    }

    /// The catalog that the service works on, for other services in this process.
    pub fn catalog(&self) -> &Catalog {
        &self.core.catalog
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
