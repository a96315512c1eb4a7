//! The state of the service behind every protocol.
//!
//! The [table of requests](mod@crate::requests) gives [`Service`] one method for each request. Each takes the [`Caller`](crate::Caller), and passes
//! its request through [`call`](mod@crate::call) to its handler.

pub(crate) mod admission;
pub(crate) mod blocking;
pub(crate) mod caller;
pub(crate) mod cluster;
pub(crate) mod deadline;
pub(crate) mod erasure_markers;
pub(crate) mod features;
pub(crate) mod file_requests;
pub(crate) mod outcome;
pub(crate) mod periodic;
pub(crate) mod requests;
pub(crate) mod storage_histories;

use std::borrow::Borrow;
use std::ops::Deref;
use std::sync::Arc;

use braid_audit::AuditLog;
use braid_auth::Keys;
use braid_catalog::Catalog;
use braid_objects::{StorageUri, Stores};
use braid_oidc::Issuers;
use braid_stopwatch::SlowRequestLog;
use braid_types::{Clock, Random};
use braid_wire::RequestIds;
use tokio::sync::OnceCell;
use tokio_util::sync::CancellationToken;

use self::admission::Admission;
use self::cluster::Cluster;
use self::erasure_markers::LoadedErasureMarkers;
use self::features::FeatureStates;
use self::storage_histories::StorageHistories;
use crate::settings::Settings;
use crate::storage::address::AddressGenerator;
use crate::storage::inline_copies::InlineCopies;
use crate::storage::namespaces::Namespaces;
use crate::uploads::caches::{EmptyObjects, EtagProbes};
use crate::uploads::intent::IntentSigner;

/// All that callers can ask of a node. gRPC, REST and S3 parse a request, call its method here, and render the
/// response.
pub struct Service {
    /// Nearly every future and handler holds the service, and rustc proves `Send` and `Sync` anew for each, through all
    /// the types inside. A trait object ends that proof here.
    state: Box<dyn Borrow<ServiceState> + Send + Sync>,
}

impl Deref for Service {
    type Target = ServiceState;

    fn deref(&self) -> &ServiceState {
        (*self.state).borrow()
    }
}

/// What a [`Service`] is made of.
pub struct ServiceState {
    /// The repositories, with their refs, commits and staged changes.
    pub catalog: Catalog,
    /// Authenticates callers, and gives their rights.
    pub keys: Arc<Keys>,
    /// Receives the record of each request.
    pub audit: Arc<AuditLog>,
    /// Decides whether a request runs, waits or is refused under load.
    pub admission: Arc<Admission>,
    /// Times each request, and logs the slow ones.
    pub slow_requests: SlowRequestLog,
    /// What each feature keeps between requests.
    pub features: FeatureStates,

    /// The OpenID Connect issuers whose tokens are accepted.
    pub issuers: Issuers,
    /// Set once the store is known to be prepared for them.
    pub issuers_prepared: OnceCell<()>,
    /// The storage namespaces of the repositories.
    pub namespaces: Arc<Namespaces>,
    /// The other nodes; `None` if this one belongs to no cluster.
    pub cluster: Option<Arc<dyn Cluster>>,
    /// Signs and checks the proofs that upload addresses were issued.
    pub intents: IntentSigner,
    /// The storage namespaces in which new objects are known to get their MD5 as their ETag, or not to.
    pub etag_probes: EtagProbes,
    /// What each repository knows about copies of its storage.
    pub storage_histories: StorageHistories,
    /// How current this process's set of erased data is.
    pub erasure_markers: LoadedErasureMarkers,
    /// Copies inline objects to the object store, for callers that need a URL.
    pub inline_copies: InlineCopies,
    /// The data that new empty objects of each repository share.
    pub markers: EmptyObjects,
    /// Makes the addresses of new uploads.
    pub addresses: AddressGenerator,
    /// The location under which a repository gets its storage namespace if it names none.
    pub default_prefix: StorageUri,
    /// Opens the object store of a URI.
    pub stores: Arc<dyn Stores>,
    /// Tells the calls in flight that the service is stopping.
    pub shutdown: Shutdown,
    /// Makes the ids of requests that come without one.
    pub request_ids: RequestIds,
    /// The source of all times that the service records, which tests replace.
    pub clock: Arc<dyn Clock>,
    /// The source of all random values, which tests replace.
    pub random: Arc<dyn Random>,
    /// The limits and options that the service was started with.
    pub settings: Settings,
}

impl Service {
    /// Creates the service that owns this state.
    pub fn new(state: ServiceState) -> Self {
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
