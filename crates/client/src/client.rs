//! The client itself.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use braid_types::{Clock, Error, Random, RequestId, SystemClock, SystemRandom};
use braid_wire::RequestIds;
use braid_wire::{Retries, RetryPolicy};
use http::{Extensions, Request, Response};
use tokio::sync::Semaphore;
use tonic::body::Body;
use tonic::codegen::StdError;
use tonic::metadata::{Ascii, MetadataValue};
use tower::Service;

use crate::config::{ClientConfig, Timeouts};
use crate::credentials::Credentials;
use crate::gather::Gather;
use crate::id_prefixes::{BranchKey, IdPrefixes};
use crate::nodes::Nodes;
use crate::reconnecting::ReconnectingNodes;
use crate::transport::{Transport, transport};
use crate::warnings::Warnings;
use crate::{channel, transfer};

/// A client of one service, on one node or many. Cheap to clone; clones share their connections.
///
/// Every call is retried a bounded number of times if its error is retryable. Mutating calls carry the same
/// request id on each attempt, so they take effect once, whichever nodes receive them. An error that [may
/// have happened](Error::may_have_happened) means that no attempt could determine the outcome.
#[derive(Debug, Clone)]
pub struct Client {
    shared: Arc<Shared>,
    extensions: Arc<Extensions>,
    pub(crate) accepts_inline: bool,
    pub(crate) batches_lookups: bool,
    pub(crate) omits_generations: bool,
    pub(crate) pages_by_name: bool,
    pub(crate) prefers_cache: bool,
    pub(crate) zone: Option<MetadataValue<Ascii>>,
    pub(crate) warnings: Option<Warnings>,
    pub(crate) window: Option<Arc<transfer::Window>>,
}

#[derive(Debug)]
struct Shared {
    transport: Transport,
    credentials: Option<Credentials>,
    endpoints: Vec<String>,
    timeouts: Timeouts,
    retry: RetryPolicy,
    http: transfer::HttpClient,
    random: Arc<dyn Random>,
    clock: Arc<dyn Clock>,
    gather: Gather,
    request_ids: RequestIds,
    id_prefixes: IdPrefixes,
    /// Whether an object store has required the MD5 of the data in a request header.
    sends_md5: AtomicBool,
    accepted_copies: transfer::AcceptedCopies,
    /// Permits for the connections that downloads use beside their first.
    extra_connections: Semaphore,
}

impl Client {
    /// Creates a client of the nodes in `config`, with the system's clock and randomness: see
    /// [`Client::connect`].
    ///
    /// # Errors
    /// Those of [`Client::connect`].
    pub fn new(config: &ClientConfig) -> Result<Self, Error> {
        Self::connect(config, Arc::new(SystemRandom), Arc::new(SystemClock))
    }

    /// Creates a client of the nodes in `config`. Nothing is sent before the first call. `random` provides
    /// request ids, retry delays and the choice of the first node; `clock` is used to detect expired URLs,
    /// and to decide when files of credentials are read again. Must be called within a Tokio runtime.
    ///
    /// # Errors
    /// `invalid_argument` if an endpoint or the TLS options are invalid, or if credentials would go over the
    /// network unencrypted.
    pub fn connect(
        config: &ClientConfig,
        random: Arc<dyn Random>,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, Error> {
        let transport = if config.credentials.as_ref().is_none_or(Credentials::is_fixed) {
            transport(Nodes::new(channel::nodes(config)?, &*random))
        } else {
            transport(ReconnectingNodes::new(config, Arc::clone(&random))?)
        };
        Self::of(config, transport, random, clock)
    }

    /// Creates a client of in-process services: calls go straight to `service`, which accepts the same
    /// requests as a gRPC server. Otherwise like [`Client::connect`]; the connection settings in `config` are
    /// ignored.
    ///
    /// # Errors
    /// `invalid_argument` if the TLS options, which transfers use, are invalid.
    pub fn over<S>(
        service: S,
        config: &ClientConfig,
        random: Arc<dyn Random>,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, Error>
    where
        S: Service<Request<Body>, Response = Response<Body>> + Clone + Send + Sync + 'static,
        S::Error: Into<StdError>,
        S::Future: Send,
    {
        Self::of(config, transport(service), random, clock)
    }

    /// Returns a client whose requests carry `extension`. An in-process service can use it to identify the
    /// user that a call is made for. Extensions are not sent over connections, so it never reaches a remote
    /// server.
    #[must_use]
    pub fn with_extension<T: Clone + Send + Sync + 'static>(&self, extension: T) -> Self {
        let mut extensions = Extensions::clone(&self.extensions);
        extensions.insert(extension);
        Self { extensions: Arc::new(extensions), ..self.clone() }
    }

    /// Returns a client for a caller that transfers data only with [`put`](Self::put) and [`get`](Self::get).
    /// Its uploads and downloads of [inline objects](braid_types::inline) have no URL, and need no request to
    /// the object store. `get` verifies what it reads, so the server does not look at imported files before it signs their URLs.
    #[must_use]
    pub fn accepting_inline(&self) -> Self {
        Self { accepts_inline: true, ..self.clone() }
    }

    /// The same client, in whose lists and diffs every object has generation 0. That saves the server a hash of each.
    #[must_use]
    pub fn without_generations(&self) -> Self {
        Self { omits_generations: true, ..self.clone() }
    }

    /// The same client, for a caller that continues a list or a diff with `after`. The token of a full page then only says
    /// that more follows, and the server keeps no snapshot for it. That of a shorter page still works.
    #[must_use]
    pub fn paging_by_name(&self) -> Self {
        Self { pages_by_name: true, ..self.clone() }
    }

    fn of(
        config: &ClientConfig,
        transport: Transport,
        random: Arc<dyn Random>,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, Error> {
        let http = transfer::http_client(config)?;
        let shared = Shared {
            transport,
            credentials: config.credentials.clone(),
            endpoints: config.endpoints.clone(),
            timeouts: config.timeouts,
            retry: config.retry,
            http,
            random,
            clock,
            gather: Gather::default(),
            request_ids: RequestIds::default(),
            id_prefixes: IdPrefixes::default(),
            sends_md5: AtomicBool::new(false),
            accepted_copies: transfer::AcceptedCopies::default(),
            extra_connections: Semaphore::new(transfer::EXTRA_CONNECTIONS),
        };
        Ok(Self {
            shared: Arc::new(shared),
            extensions: Arc::default(),
            accepts_inline: false,
            batches_lookups: true,
            omits_generations: false,
            pages_by_name: false,
            prefers_cache: false,
            zone: None,
            warnings: None,
            window: None,
        })
    }

    pub(crate) fn accepted_copies(&self) -> &transfer::AcceptedCopies {
        &self.shared.accepted_copies
    }

    pub(crate) fn transport(&self) -> &Transport {
        &self.shared.transport
    }

    pub(crate) fn extensions(&self) -> &Extensions {
        &self.extensions
    }

    /// Returns whether calls are made on behalf of a user named in their extensions. Such calls must not be
    /// batched with those of other users.
    pub(crate) fn is_on_behalf_of_user(&self) -> bool {
        !self.extensions.is_empty()
    }

    pub(crate) fn gather(&self) -> &Gather {
        &self.shared.gather
    }

    pub(crate) fn credentials(&self) -> Option<&Credentials> {
        self.shared.credentials.as_ref()
    }

    /// Refuses to sign in over the network unencrypted.
    pub(crate) fn check_private(&self) -> Result<(), Error> {
        self.shared.endpoints.iter().try_for_each(|endpoint| channel::check_private(endpoint))
    }

    pub(crate) fn timeouts(&self) -> Timeouts {
        self.shared.timeouts
    }

    pub(crate) fn retries(&self) -> Retries {
        Retries::new(self.shared.retry, Arc::clone(&self.shared.random))
    }

    pub(crate) fn fresh_request_id(&self) -> RequestId {
        self.shared.request_ids.next_single_use(&*self.shared.random)
    }

    /// Returns a new id for a change of objects on a branch.
    pub(crate) fn fresh_request_id_on(&self, branch: &BranchKey) -> RequestId {
        let unique = self.shared.request_ids.next(&*self.shared.random);
        self.shared.id_prefixes.prepend(branch, &unique).unwrap_or_else(|| self.fresh_request_id())
    }

    pub(crate) fn id_prefixes(&self) -> &IdPrefixes {
        &self.shared.id_prefixes
    }

    pub(crate) fn random(&self) -> &dyn Random {
        &*self.shared.random
    }

    pub(crate) fn clock(&self) -> &dyn Clock {
        &*self.shared.clock
    }

    pub(crate) fn sends_md5(&self) -> &AtomicBool {
        &self.shared.sends_md5
    }

    pub(crate) fn http(&self, url: &str) -> &reqwest::Client {
        self.shared.http.for_url(url)
    }

    pub(crate) fn extra_connections(&self) -> &Semaphore {
        &self.shared.extra_connections
    }
}
