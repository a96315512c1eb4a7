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
pub(crate) mod outcome;
pub(crate) mod periodic;
pub(crate) mod requests;
pub(crate) mod storage_histories;
pub(crate) mod tombstones;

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
use self::storage_histories::StorageHistories;
use self::tombstones::LoadedTombstones;
use crate::settings::Settings;
use crate::storage::address::Addresses;
use crate::storage::inline_copies::InlineCopies;
use crate::storage::namespaces::Namespaces;
use crate::uploads::caches::{EtagProbes, Markers};
use crate::uploads::intent::Intents;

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
    pub catalog: Catalog,
    pub keys: Arc<Keys>,
    pub audit: Arc<AuditLog>,
    pub admission: Arc<Admission>,
    pub features: FeatureStates,

    pub issuers: Issuers,
    /// Set once the store is known to be prepared for them.
    pub issuers_prepared: OnceCell<()>,
    pub namespaces: Arc<Namespaces>,
    pub cluster: Option<Arc<dyn Cluster>>,
    pub intents: Intents,
    pub etag_probes: EtagProbes,
    pub storage_histories: StorageHistories,
    pub tombstones: LoadedTombstones,
    pub inline_copies: InlineCopies,
    pub markers: Markers,
    pub addresses: Addresses,
    pub default_prefix: StorageUri,
    pub stores: Arc<dyn Stores>,
    pub shutdown: Shutdown,
    pub request_ids: RequestIds,
    pub clock: Arc<dyn Clock>,
    pub random: Arc<dyn Random>,
    pub settings: Settings,
}

impl Service {
    pub fn new(state: State) -> Self {
        Self { state: Box::new(state) }
    }
}

/// Signals the service's shutdown to calls in flight.
#[derive(Debug, Clone, Default)]
pub struct Shutdown {
    /// Streams end; other calls may finish.
    pub draining: CancellationToken,
    /// Everything ends.
    pub halted: CancellationToken,
}
