//! The in-process server behind `braid up`, `braid metadata`, `braid gateway` and tests.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use braid_auth::installation::{self, InstallationError};
use braid_auth::{AuthError, Keys, NewKey};
use braid_boxed::boxed;
use braid_cache::{CacheOptions, RangeMemory};
use braid_gateway::{BoundService, Gateway};
use braid_kv::Kv;
use braid_metadata::{Cluster, Metadata, Parts, RestApi, Service, Settings, find_role, prepare_issuers};
use braid_objects::{MappedStores, Relay, Stores};
use braid_s3_server::RelayEndpoint;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use crate::bootstrap::{Bootstrap, OpenKv};
use crate::config::{AccessConfig, KvConfig, ServerConfig};
use crate::data_folder::DataFolder;
use crate::dispatch::{Dispatch, GatewaySlot, ProxyConfig};
use crate::first_start::{self, Start};
use crate::http::{self, Addresses, Ports};
use crate::kv_uri::KvUri;
use crate::local_cluster::LocalCluster;
use crate::own_node::describe_own_node;
use crate::readiness::Readiness;
use crate::storage::LocalEndpoint;
use crate::upgrade::{StoreUpgrade, find_repository};
use crate::{folder_claim, forwarding, metrics, ring};

/// Grace period for transfers after shutdown begins.
const HTTP_DRAIN: Duration = Duration::from_secs(30);

/// Interval for copying commits that exist only in S3 Express.
const COPY_INTERVAL: Duration = Duration::from_millis(500);

/// Delay before retrying an unreachable key-value store.
pub(crate) const KV_PAUSE: Duration = Duration::from_secs(1);

/// Interval at which a worker looks whether a new key-value store has come into use.
const FIRST_USE_PAUSE: Duration = Duration::from_millis(100);

const STAYS_OUTDATED: &str =
    "the store keeps its older data format until the settings are right, or until you run `braid kv upgrade`";

/// A server that runs in this process.
pub struct Server {
    grpc: Option<SocketAddr>,
    pub(crate) http: Addresses,
    service: Arc<Service>,
    encrypted: bool,
    first_key: Option<NewKey>,
    stop: CancellationToken,
    http_stop: CancellationToken,
    tasks: Tasks,
    keys: Arc<Keys>,
    store: OpenKv,
    _script_api: Arc<dyn RestApi>,
    _bootstrap: Bootstrap,
}

struct Tasks {
    metadata: JoinHandle<anyhow::Result<()>>,
    http: JoinHandle<anyhow::Result<()>>,
    local_cluster: Option<LocalCluster>,
}

impl Server {
    /// Returns the address of the web pages.
    pub(crate) fn pages_url(&self) -> String {
        format!("{}{}", self.http.url(), braid_pages::ROOT)
    }

    /// Returns the service as the owner of an access key calls it.
    pub(crate) async fn service_of(&self, key: &NewKey) -> anyhow::Result<BoundService> {
        let principal = self.keys.authenticate(&key.id, key.secret.expose(), None).await?;
        Ok(BoundService {
            service: Arc::clone(&self.service),
            caller: braid_metadata::Caller::new(principal),
        })
    }

    /// Starts the services in `config`. Health and readiness are served at once. Waits until the key-value
    /// store is reachable, upgrades it if it has an older data format, then serves gRPC.
    #[boxed]
    pub async fn start(mut config: ServerConfig) -> anyhow::Result<Self> {
        let folder = config.data.as_deref().map(DataFolder::open).transpose()?;
        let bootstrap =
            Bootstrap::open(folder, &config.kv, config.master_key.clone())?.retaining(config.mvcc_retention);
        let grpc = match config.grpc {
            Some(address) => Some(http::bind(address, "gRPC").await?),
            None => None,
        };
        let http = Ports::bind(config.http, &config.web).await?;
        let grpc_address = grpc.as_ref().map(TcpListener::local_addr).transpose()?;
        let http_address = http.addresses;
        let local = bootstrap.local_endpoint(http_address.url(), config.public_url.clone())?;
        let relay = create_relay(&config, &bootstrap, http_address);
        let used_relay = (!config.presigns).then_some(&relay);
        let stores = config.storage.open_stores(
            local.as_ref(),
            Arc::clone(&bootstrap.clock),
            Arc::clone(&bootstrap.random),
        );
        let stores = Arc::new(stores.with_relay(used_relay.cloned()));
        metrics::read_from(&stores);

        let (stop, http_stop) = (CancellationToken::new(), CancellationToken::new());
        let on_failure = http_stop.clone().drop_guard();
        let storage = stores.open(&config.storage.default_prefix())?;
        let readiness = Arc::new(Readiness::new(storage, stop.clone()));
        metrics::read_from(&readiness);
        let gateway = config.gateway.then(GatewaySlot::default);
        let proxy_config = ProxyConfig::new(
            config.public_url.as_deref(),
            local.as_ref().map(|local| local.endpoint.as_str()),
            config.access.trusted_proxies.clone(),
        )
        .with_relay_url(used_relay.map(|relay| relay.gateway_url()));
        // Every gateway serves these URLs, so that the servers of a cluster can change their setting in any order.
        let relay = config.gateway.then(|| RelayEndpoint::new(relay, stores.clone()));
        let dispatch = dispatch(&readiness, local, gateway.clone())
            .with_relay(relay)
            .limited(config.operation.load)
            .behind(proxy_config);
        tokio::spawn(metrics::keep_up(http_stop.clone()));
        let http = spawn_http(http, dispatch, http_stop.clone(), stop.clone());

        let place = bootstrap.kv_place();
        readiness.kv_is_missing(format!("being opened: {place}"));
        let opened = open_when_reachable(&bootstrap, |missing| readiness.kv_is_missing(missing)).await;
        let store = opened?;
        let kv = Arc::clone(&store.kv);
        let services = async {
            let (peers, peer_port) = Box::pin(forwarding::open(&config, &bootstrap.master)).await?;
            let keys = Arc::new(bootstrap.keys(&kv).await?);
            config.access.setup.check()?;
            let local_cluster =
                Box::pin(LocalCluster::start(&mut config, &bootstrap, stores.clone())).await?;
            let cluster = ring::cluster(&config, &bootstrap.master, &stop)?;
            let parts = Parts {
                workers: cluster.as_ref().map(|cluster| Arc::clone(&cluster.workers)),
                cluster: cluster.map(|cluster| cluster as Arc<dyn Cluster>),
                ..parts(&bootstrap, &kv, stores.clone(), &keys).await?
            };
            watch(&parts);
            let mapped_stores = Arc::clone(&parts.stores);
            set_script_endpoints(&mut config).await;
            let listener = grpc_address.unwrap_or(http_address.main);
            let node = Some(describe_own_node(&config, listener, peers.as_ref(), kv.clock().now()));
            let mut settings = Settings { peers, node, ..settings(&config) };
            settings.catalog.birthmarks.clone_from(&store.birthmarks);
            let metadata = Metadata::new(parts.clone(), settings.clone())?;
            let service = metadata.service();
            let pages = braid_pages::Pages::new(braid_pages::Parts {
                service: service.clone(),
                clock: parts.kv.clock(),
            });
            let protocols = over(&metadata, parts, settings, &config);
            let script_api = protocols.for_scripts();
            metadata.set_rest_api(&script_api);
            if let Some(slot) = &gateway {
                slot.fill(&protocols, pages);
            }

            // Whatever can refuse this start comes before here: an upgrade cannot be undone, and the first key is printed only once.
            if store.outdated.is_some() {
                let backups = config.operation.schedule.backup_storage.clone();
                Box::pin(config.storage.reach_all(&*stores, backups)).await.context(STAYS_OUTDATED)?;
                find_repository(&metadata, &*mapped_stores).await.context(STAYS_OUTDATED)?;
                let report = &|done| tracing::info!("upgrade: {done}");
                // The old servers are stopping. Requests that come here wait for the end of the upgrade, instead of failing there.
                let on_wait = &|| readiness.kv_is(Arc::clone(&kv), &store.home);
                StoreUpgrade { bootstrap: &bootstrap, store: &store, metadata: &metadata, report, on_wait }
                    .run()
                    .await?;
            }
            let start = Start {
                store: &store,
                place: &place,
                installation: keys.installation(),
                stores: &*mapped_stores,
                storage: &config.storage.default_prefix(),
                is_new_on_purpose: config.new_installation,
                on_wait: &|reason| readiness.kv_is_missing(reason),
            };
            start.admit().await?;
            if let Some(folder) =
                bootstrap.folder.as_ref().filter(|_| kv.is_remote() && config.storage.is_local())
            {
                Box::pin(folder_claim::claim(folder, &*kv, &metadata, &*mapped_stores, &*bootstrap.random))
                    .await?;
            }
            find_role(&service).await;
            let first_key = Box::pin(config.access.setup.apply(&keys, config.first_key)).await?;
            if let Err(error) = prepare_issuers(&service).await {
                tracing::warn!(%error, "cannot prepare the store for OIDC; the next sign-in tries again");
            }
            if let Some(port) = peer_port {
                spawn_peers(&metadata, port);
            }
            if let Some(local) = &local_cluster {
                local.jobs.compute_with(&metadata);
            }
            if let Some(slot) = &gateway {
                slot.open();
            }
            anyhow::Ok((keys, first_key, local_cluster, metadata, script_api))
        };
        let (keys, first_key, local_cluster, metadata, script_api) = match Box::pin(services).await {
            Ok(started) => started,
            Err(error) => {
                // The release that wrote an embedded store may open it again only if it was closed.
                kv.close().await;
                return Err(error);
            }
        };
        let service = metadata.service();
        readiness.service_is(&service);
        // Only now can the gateway answer.
        readiness.kv_is(kv, &store.home);
        let tasks = Tasks { metadata: spawn_metadata(metadata, grpc, stop.clone()), http, local_cluster };
        on_failure.disarm();
        Ok(Self {
            grpc: grpc_address,
            http: http_address,
            service,
            encrypted: config.tls.is_some(),
            first_key,
            stop,
            http_stop,
            tasks,
            keys,
            store,
            _script_api: script_api,
            _bootstrap: bootstrap,
        })
    }

    /// Returns the gRPC address.
    ///
    /// # Panics
    /// If the server does not serve gRPC.
    pub fn grpc_address(&self) -> SocketAddr {
        self.grpc.expect("the server serves gRPC")
    }

    /// Returns the gRPC URL for a client on this machine.
    ///
    /// # Panics
    /// If the server does not serve gRPC.
    pub fn grpc_url(&self) -> String {
        let scheme = if self.encrypted { "https" } else { "http" };
        format!("{scheme}://{}", reachable(self.grpc_address()))
    }

    /// Returns the HTTP address.
    pub fn http_address(&self) -> SocketAddr {
        self.http.main
    }

    /// Returns the administrator's key, if this server created it at the installation's first start.
    pub fn first_key(&self) -> Option<&NewKey> {
        self.first_key.as_ref()
    }

    /// Creates another access key.
    #[boxed]
    pub async fn create_key(&self, user: &str) -> anyhow::Result<NewKey> {
        Ok(self.keys.create(user).await?)
    }

    /// Makes the server [fail](Self::failed) when a restore, a move or a later upgrade takes its key-value store.
    pub(crate) fn stop_when_taken(&self) {
        self.store.stop_when_taken(&self.stop);
    }

    /// Returns whether the key-value store has lost commits since this server opened it.
    pub(crate) fn has_store_gone_back(&self) -> bool {
        self.store.has_gone_back()
    }

    /// Completes when a part of the server fails.
    #[boxed]
    pub async fn failed(&self) {
        self.stop.cancelled().await;
    }

    /// Stops accepting calls, waits for those in flight, then closes the stores. HTTP stops last: a commit in
    /// progress may write to the object store, and readiness checks must report that the server is not ready.
    #[boxed]
    pub async fn stop(self) -> anyhow::Result<()> {
        self.stop.cancel();
        let metadata = self.tasks.metadata.await.context("the metadata service panicked").flatten();
        self.http_stop.cancel();
        let http = match tokio::time::timeout(HTTP_DRAIN, self.tasks.http).await {
            Ok(ended) => ended.context("the HTTP server panicked").flatten(),
            Err(_) => Ok(()),
        };
        self.service.flush().await;
        let local_cluster = match self.tasks.local_cluster {
            Some(cluster) => cluster.stop().await,
            None => Ok(()),
        };
        self.store.kv.close().await;
        metadata.and(http).and(local_cluster)
    }
}

/// Opens the key-value store for a worker, as soon as it is reachable and no longer [new](first_start). Only nodes and gateways
/// decide about a first start, and a worker's tasks would write to the storage before that.
#[boxed]
pub(crate) async fn wait_for_kv(
    bootstrap: &Bootstrap,
    missing: fn(String),
) -> Result<OpenKv, InstallationError> {
    loop {
        let store = open_when_reachable(bootstrap, missing).await?;
        if store.outdated.is_some()
            || first_start::unless_taken(&store, wait_for_first_use(bootstrap, &store)).await.is_some()
        {
            return Ok(store);
        }
        store.kv.close().await;
    }
}

/// Also returns for a store that has another master key, so that the caller refuses it at once.
async fn wait_for_first_use(bootstrap: &Bootstrap, store: &OpenKv) {
    let mut is_reported = false;
    loop {
        if let Ok(snapshot) = store.kv.snapshot().await
            && installation::check(&*snapshot, &store.home).await.is_ok()
        {
            let key = installation::check_master_key(&*snapshot, &bootstrap.master).await;
            if matches!(key, Err(AuthError::WrongMasterKey))
                || first_start::is_new(&snapshot).await.is_ok_and(|is_new| !is_new)
            {
                return;
            }
        }
        if !std::mem::replace(&mut is_reported, true) {
            tracing::info!(
                "this worker only caches until a node or a gateway has started on the key-value store"
            );
        }
        tokio::time::sleep(FIRST_USE_PAUSE).await;
    }
}

/// Opens the key-value store as soon as it is reachable, whatever its older format. Reports each failure to `missing`.
async fn open_when_reachable(
    bootstrap: &Bootstrap,
    missing: impl Fn(String),
) -> Result<OpenKv, InstallationError> {
    tracing::info!(place = bootstrap.kv_place(), "opening the key-value store");
    loop {
        match bootstrap.open_kv_to_upgrade().await {
            Ok(opened) => return Ok(opened),
            Err(error) if error.may_pass() => {
                tracing::warn!(%error, "the key-value store cannot be used yet; trying again");
                missing(error.to_string());
                tokio::time::sleep(KV_PAUSE).await;
            }
            Err(error) => return Err(error),
        }
    }
}

/// Returns the dependencies of the service. Its object stores follow the installation's storage map.
pub(crate) async fn parts(
    bootstrap: &Bootstrap,
    kv: &Arc<dyn Kv>,
    stores: Arc<dyn Stores>,
    keys: &Arc<Keys>,
) -> anyhow::Result<Parts> {
    let stores = MappedStores::wrap(stores, crate::storage_map::load(&**kv).await?);
    Ok(Parts {
        kv: Arc::clone(kv),
        stores,
        range_memory: Arc::new(RangeMemory::new(CacheOptions::default())),
        workers: None,
        cluster: None,
        keys: Arc::clone(keys),
        intent_key: bootstrap.master.derive_all("upload intents"),
        random: Arc::clone(&bootstrap.random),
    })
}

/// Registers the services' components as metric sources.
pub(crate) fn watch(parts: &Parts) {
    metrics::read_from(&parts.range_memory);
    metrics::read_from(&parts.keys);
    if let Some(workers) = &parts.workers {
        metrics::read_from(workers);
    }
}

/// Gives scripts that name no endpoint that of the storage, or else those of the environment, as lakeFS does.
async fn set_script_endpoints(config: &mut ServerConfig) {
    let configured = braid_objects::ConfiguredEndpoints::read().await;
    config.operation.hooks.s3_endpoint = config.storage.s3_endpoint().or(configured.s3);
    config.operation.hooks.glue_endpoint = configured.glue;
}

/// Processes of different releases wait out each other's leases, so this must not change.
const READ_LEASE: Duration = Duration::from_millis(500);

/// On PostgreSQL, a transaction that deletes a row writes many times as much log as a range that is destroyed, which needs one more commit.
const SMALL_TOKEN_ROWS_ON_POSTGRES: usize = 12;

pub(crate) fn settings(config: &ServerConfig) -> Settings {
    let mut defaults = braid_metadata::CatalogSettings::default();
    if std::env::var_os("BRAID_TEST_TINY_TREES").is_some_and(|value| value == "1") {
        tracing::warn!("BRAID_TEST_TINY_TREES is set, which makes trees slow: use it only for tests");
        defaults = defaults.with_tiny_trees();
    }
    let AccessConfig { issuers, session_lifetime, trusted_proxies, audit, setup: _ } = config.access.clone();
    Settings {
        issuers,
        session_lifetime,
        trusted_proxies,
        audit,
        default_storage_prefix: config.storage.default_prefix().to_string(),
        load: config.operation.load,
        hooks: Some(config.operation.hooks.clone()),
        schedule: config.operation.schedule.clone(),
        storage_kind: config.storage.kind().to_owned(),
        tls: config.tls.clone(),
        webhook_hosts: config.webhook_hosts.clone(),
        delivers_webhooks: config.grpc.is_some(),
        copy_interval: match config.storage.answers_from_express() {
            true => COPY_INTERVAL,
            false => Settings::default().copy_interval,
        },
        catalog: braid_metadata::CatalogSettings {
            table_grace: config.operation.table_grace.unwrap_or(defaults.table_grace),
            owner_lease: config.operation.owner_lease.unwrap_or(defaults.owner_lease),
            // Only an embedded store is copied together with the files in its folder.
            owner_location: matches!(config.kv, KvConfig::Cluster(_))
                .then(|| config.storage.default_prefix().to_string()),
            read_lease: READ_LEASE,
            fence_delay: config.mvcc_retention.unwrap_or(defaults.fence_delay),
            small_token_rows: match config.kv {
                KvConfig::Cluster(KvUri::Postgres(_)) => SMALL_TOKEN_ROWS_ON_POSTGRES,
                _ => defaults.small_token_rows,
            },
            ..defaults
        },
        ..Settings::default()
    }
}

/// Creates what signs and checks the URLs that stand in for presigned ones.
fn create_relay(config: &ServerConfig, bootstrap: &Bootstrap, http: Addresses) -> Arc<Relay> {
    let url = config.public_url.clone().unwrap_or_else(|| http.url());
    let keys = bootstrap.master.derive_all("relay grants");
    Arc::new(Relay::new(&url, keys.accepted(), Arc::clone(&bootstrap.clock)))
}

/// Creates a gateway over the services in this process.
fn over(metadata: &Metadata, parts: Parts, settings: Settings, config: &ServerConfig) -> Gateway {
    let settings = braid_gateway::Settings {
        version: settings.version,
        storage_kind: settings.storage_kind,
        default_storage_prefix: settings.default_storage_prefix,
        s3_domain: config.s3_domain.clone(),
        encrypts: config.storage.encrypts(),
        uploads_need_headers: parts.stores.uploads_need_headers(),
        zone: config.zone.clone(),
    };
    let Parts { keys, kv, random, .. } = parts;
    Gateway::new(
        braid_gateway::Parts { service: metadata.service(), keys, clock: kv.clock(), random },
        settings,
    )
}

fn dispatch(
    readiness: &Arc<Readiness>,
    local: Option<LocalEndpoint>,
    gateway: Option<GatewaySlot>,
) -> Dispatch {
    let checks = http::health_of(Arc::clone(readiness)).merge(http::ready(Arc::clone(readiness)));
    let store = local.map(|local| http::served(local.store, &local.key));
    Dispatch::new(checks, store, gateway)
}

fn spawn_metadata(
    metadata: Metadata,
    grpc: Option<TcpListener>,
    stop: CancellationToken,
) -> JoinHandle<anyhow::Result<()>> {
    tokio::spawn(async move {
        // The server stops when this task ends, for any reason.
        let _ended = stop.clone().drop_guard();
        match grpc {
            Some(listener) => Ok(metadata.serve(listener, stop.cancelled_owned()).await?),
            None => {
                metadata.run_background_tasks(stop.cancelled_owned()).await;
                Ok(())
            }
        }
    })
}

/// Serves the other nodes until the service shuts down. They go on without this one, so a failure does not stop the server.
fn spawn_peers(metadata: &Metadata, port: TcpListener) {
    let serving = metadata.serve_peers(port);
    tokio::spawn(async move {
        if let Err(error) = serving.await {
            tracing::warn!(%error, "other nodes can no longer forward changes here");
        }
    });
}

fn spawn_http(
    ports: Ports,
    dispatch: Dispatch,
    stop: CancellationToken,
    server: CancellationToken,
) -> JoinHandle<anyhow::Result<()>> {
    tokio::spawn(async move {
        let _ended = server.drop_guard();
        ports.serve(dispatch, stop).await.context("the HTTP server failed")
    })
}

/// Returns the address at which this machine reaches a listener: loopback, if it listens on all interfaces.
pub(crate) fn reachable(mut address: SocketAddr) -> SocketAddr {
    if address.ip().is_unspecified() {
        let loopback = match address {
            SocketAddr::V4(_) => std::net::Ipv4Addr::LOCALHOST.into(),
            SocketAddr::V6(_) => std::net::Ipv6Addr::LOCALHOST.into(),
        };
        address.set_ip(loopback);
    }
    address
}
