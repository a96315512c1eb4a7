//! The state of the service behind every protocol.
//!
//! The [table of requests](crate::requests) gives [`Service`] one method for each request. Each takes the [`Caller`](crate::Caller), and passes
//! its request through [`call`](mod@crate::call) to its handler.

pub(crate) mod admission;
pub(crate) mod blocking;
pub(crate) mod caller;
pub(crate) mod cluster;
pub(crate) mod deadline;
pub(crate) mod features;
pub(crate) mod file_requests;
pub(crate) mod intent;
pub(crate) mod outcome;
pub(crate) mod periodic;
pub(crate) mod requests;
pub(crate) mod storage_histories;
pub(crate) mod tombstones;
pub(crate) mod upload_caches;

use std::borrow::Borrow;
use std::ops::Deref;
use std::sync::Arc;

use braid_audit::AuditLog;
use braid_auth::Keys;
use braid_catalog::Catalog;
use braid_objects::{StorageUri, Stores};
use braid_oidc::Issuers;
use braid_types::{Clock, Random};
use braid_wire::RequestIds;
use tokio::sync::OnceCell;
use tokio_util::sync::CancellationToken;

use self::admission::Admission;
use self::cluster::Cluster;
use self::features::FeatureStates;
use self::intent::Intents;
use self::storage_histories::StorageHistories;
use self::tombstones::LoadedTombstones;
use self::upload_caches::{EtagProbes, Markers};
use crate::settings::Settings;
use crate::storage::address::Addresses;
use crate::storage::inline_copies::InlineCopies;
use crate::storage::namespaces::Namespaces;

/// All that callers can ask of a node. gRPC, REST and S3 parse a request, call its method here, and render the
/// response.
pub struct Service {
    /// Nearly every future and handler holds the service, and rustc proves `Send` and `Sync` anew for each, through all
    /// the types inside. A trait object ends that proof here.
    state: Box<dyn Borrow<State> + Send + Sync>,
}

impl Deref for Service {
    type Target = State;

    fn deref(&self) -> &State {
        (*self.state).borrow()
    }
}

/// What a [`Service`] is made of.
pub struct State {
    pub(crate) catalog: Catalog,
    pub(crate) keys: Arc<Keys>,
    pub(crate) audit: Arc<AuditLog>,
    pub(crate) admission: Arc<Admission>,
    pub(crate) features: FeatureStates,

    pub(crate) issuers: Issuers,
    /// Set once the store is known to be prepared for them.
    pub(crate) issuers_prepared: OnceCell<()>,
    pub(crate) namespaces: Arc<Namespaces>,
    pub(crate) cluster: Option<Arc<dyn Cluster>>,
    pub(crate) intents: Intents,
    pub(crate) etag_probes: EtagProbes,
    pub(crate) storage_histories: StorageHistories,
    pub(crate) tombstones: LoadedTombstones,
    pub(crate) inline_copies: InlineCopies,
    pub(crate) markers: Markers,
    pub(crate) addresses: Addresses,
    pub(crate) default_prefix: StorageUri,
    pub(crate) stores: Arc<dyn Stores>,
    pub(crate) shutdown: Shutdown,
    pub(crate) request_ids: RequestIds,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) random: Arc<dyn Random>,
    pub(crate) settings: Settings,
}

impl Service {
    pub(crate) fn new(state: State) -> Self {
        Self { state: Box::new(state) }
    }
}

/// Signals the service's shutdown to calls in flight.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shutdown {
    /// Streams end; other calls may finish.
    pub(crate) draining: CancellationToken,
    /// Everything ends.
    pub(crate) halted: CancellationToken,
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
