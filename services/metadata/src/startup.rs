//! Putting the service together from its dependencies and its features.

mod change_metrics;
mod job_callers;
pub(crate) mod part_workers;
pub(crate) mod peers;
#[cfg(feature = "testing")]
mod testing;

use std::sync::Arc;
use std::time::Duration;

use braid_audit::AuditLog;
use braid_auth::{DerivedKeys, Keys};
use braid_cache::{RangeMemory, Workers};
use braid_catalog::{Catalog, Components, PartWorkers, Peers};
use braid_decoders::DecoderPool;
use braid_feature_admin::{SealedHour, backup_place};
use braid_feature_erasure::Erasures;
use braid_feature_exchange::Imports;
use braid_feature_feed::WebhookSender;
use braid_feature_gc::SpaceMeasurements;
use braid_feature_review::{Checks, RestApi, get_shared_checks};
use braid_feature_tables::{Decoders, TableFiles};
use braid_kv::Kv;
use braid_objects::{MAX_PRESIGN_TTL, StorageUri, Stores};
use braid_oidc::Issuers;
use braid_service::extend::{
    AddressGenerator, Admission, EmptyObjects, EtagProbes, FeatureStates, InlineCopies, IntentSigner,
    LoadedErasureMarkers, Namespaces, ServiceState, Shutdown, StorageHistories, build_probe,
};
use braid_service::{Cluster, Service, Settings};
use braid_stopwatch::SlowRequestLog;
use braid_types::{Code, Error, Random};
use braid_wire::RequestIds;
use tokio::sync::OnceCell;

use crate::startup::change_metrics::ChangeMetrics;
use crate::startup::job_callers::JobCallers;
use crate::startup::part_workers::RemoteParts;
use crate::startup::peers::RemotePeers;

/// Dependencies of the service.
#[derive(Clone)]
pub struct Parts {
    /// Store for mutable state. Its clock is the only one that the service has.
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
    /// Randomness, for ids.
    pub random: Arc<dyn Random>,
}

impl Metadata {
    /// Creates the service. Nothing runs until it is served.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] names the invalid setting.
    pub fn new(parts: Parts, settings: Settings) -> Result<Self, Error> {
        check_ttl("presign_ttl", settings.presign_ttl)?;
        let default_prefix = parse_prefix(&settings.default_storage_prefix)?;
        let clock = parts.kv.clock();
        let webhooks = Arc::new(WebhookSender::new(
            settings.webhook_hosts.clone(),
            parts.intent_key.clone(),
            Arc::clone(&clock),
        ));
        let intents = IntentSigner::new(parts.intent_key);
        let namespaces = Arc::new(Namespaces::new(
            Arc::clone(&parts.stores),
            parts.range_memory,
            parts.workers.clone(),
            parts.keys.installation(),
            DecoderPool::new(settings.hooks.as_ref().and_then(|hooks| hooks.program.clone())),
        ));
        let audit = AuditLog::new(Arc::clone(&parts.kv), Arc::clone(&parts.random));
        let admission = Admission::new(settings.load, build_probe(Arc::clone(&parts.kv)));
        let issuers = Issuers::new(&settings.issuers, &clock)?;
        let service = Arc::new_cyclic(|service| {
            let checks = Arc::new(Checks::new(service.clone(), settings.hooks.clone()));
            let tables = Arc::new(TableFiles::new(
                service.clone(),
                namespaces.clone(),
                Arc::clone(&clock),
                Arc::clone(&parts.random),
            ));
            let components = Components {
                checkers: Some(checks.clone()),
                kv: parts.kv,
                storage: namespaces.clone(),
                random: Arc::clone(&parts.random),
                part_workers: parts
                    .workers
                    .map(|workers| Arc::new(RemoteParts(workers)) as Arc<dyn PartWorkers>),
                tables: Some(tables.clone()),
                observer: Some(Arc::new(ChangeMetrics)),
                callers: Some(Arc::new(JobCallers(service.clone()))),
                peers: settings
                    .peers
                    .clone()
                    .map(|peers| Arc::new(RemotePeers::new(peers)) as Arc<dyn Peers>),
            };
            let clock_namespace = (!settings.has_local_storage()).then(|| default_prefix.to_string());
            let upload_grace = settings.catalog.upload_grace.max(settings.intent_ttl);
            // The notes on uploads and some results of requests go with the fence.
            let fence_delay =
                settings.catalog.fence_delay.max(settings.intent_ttl).max(settings.catalog.request_lifetime);
            let catalog = Catalog::new(
                components,
                braid_catalog::Settings {
                    upload_grace,
                    fence_delay,
                    backup_place: backup_place(&settings),
                    owner_location: clock_namespace
                        .clone()
                        .or_else(|| settings.catalog.owner_location.clone()),
                    clock_namespace,
                    ..settings.catalog.clone()
                },
            );

            let decoders = Decoders::new(namespaces.decoders.clone());
            let features = FeatureStates::default()
                .with(checks)
                .with(Arc::new(decoders))
                .with(Arc::new(Imports::new(namespaces.clone())))
                .with(Arc::<SealedHour>::default())
                .with(Arc::new(Erasures::new(service.clone())))
                .with(Arc::<SpaceMeasurements>::default())
                .with(tables)
                .with(webhooks);
            Service::new(ServiceState {
                features,

                keys: parts.keys,
                admission: Arc::new(admission),
                slow_requests: SlowRequestLog::new(settings.load.slow_request),
                audit: Arc::new(audit),
                issuers,
                issuers_prepared: OnceCell::new(),
                cluster: parts.cluster,
                catalog,
                namespaces,
                etag_probes: EtagProbes::default(),
                storage_histories: StorageHistories::default(),
                erasure_markers: LoadedErasureMarkers::default(),
                intents,
                inline_copies: InlineCopies::new(Arc::clone(&clock)),
                markers: EmptyObjects::default(),
                addresses: AddressGenerator::new(Arc::clone(&parts.random)),
                default_prefix,
                stores: parts.stores,
                shutdown: Shutdown::default(),
                request_ids: RequestIds::default(),
                clock,
                random: parts.random,
                settings,
            })
        });
        Ok(Self { service })
    }

    /// Gives scripts the REST API to call, for as long as the caller keeps it.
    pub fn set_rest_api(&self, api: &Arc<dyn RestApi>) {
        get_shared_checks(&self.service).api.get_or_init(|| Arc::downgrade(api));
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

/// The metadata service. Nodes with the same dependencies are interchangeable.
#[derive(Clone)]
pub struct Metadata {
    pub(crate) service: Arc<Service>,
}

impl Metadata {
    /// Returns the service, for the protocols of this process.
    pub fn service(&self) -> Arc<Service> {
        Arc::clone(&self.service)
    }

    /// Returns the service's catalog, for other services in this process.
    pub fn catalog(&self) -> &Catalog {
        &self.service.catalog
    }
}
