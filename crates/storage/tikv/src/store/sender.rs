//! Sending of single requests to a region's leader.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;
use tonic::{Code, Request};
use tracing::{Instrument, debug_span};

use super::calls::{RegionReply, RegionRequest};
use super::reaction::{Reaction, RoutingHint, react};
use super::transport::Transport;
use crate::failure::{Failure, TransientError};
use crate::keyspace::Keyspace;
use crate::net::{Address, Channels, Connection, Unanswered, reason};
use crate::proto::errorpb;
use crate::proto::kvrpcpb::{ApiVersion, Context, UnsafeDestroyRangeRequest};
use crate::proto::tikvpb::tikv_client::TikvClient;
use crate::range::KeyRange;
use crate::region::{Directory, Region};
use crate::retry::{Pause, RetryBudget};
use crate::{Error, Settings, meters};

/// Timeout for dropping a range, for which a store processes all its files. A dead store is detected earlier
/// through its connection.
const DESTROYING: Duration = Duration::from_secs(300);

/// Sends requests to stores, and updates the directory from their responses.
#[derive(Debug)]
pub(crate) struct Sender {
    directory: Arc<Directory>,
    channels: Arc<Channels>,
    keyspace: Keyspace,
    cluster: u64,
    call_timeout: Duration,
    transport: Transport,
}

/// Request options other than the region.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extras {
    /// Transactions whose locks are ignored.
    pub(crate) read_past: Vec<u64>,
    /// Transactions whose locks are read as committed.
    pub(crate) committed: Vec<u64>,
    /// Maximum time that the store may wait for locks before it responds.
    pub(crate) waits: Duration,
    /// The request is about TiDB's keys, which lie in no keyspace.
    pub(crate) tidb: bool,
}

impl Sender {
    pub(crate) fn new(
        directory: Arc<Directory>,
        channels: Arc<Channels>,
        keyspace: Keyspace,
        cluster: u64,
        settings: &Settings,
    ) -> Self {
        let transport = Transport::new(Arc::clone(&channels), settings);
        Self { directory, channels, keyspace, cluster, call_timeout: settings.call_timeout, transport }
    }

    /// Returns the id of the cluster.
    pub(crate) fn cluster(&self) -> u64 {
        self.cluster
    }

    pub(crate) fn directory(&self) -> &Arc<Directory> {
        &self.directory
    }

    /// Sends `request` to the region of `key`, retrying until it gets a response.
    pub(crate) async fn call<R: RegionRequest>(
        &self,
        key: &Bytes,
        request: R,
        budget: &mut RetryBudget,
    ) -> Result<R::Reply, Error> {
        loop {
            let region = self.directory.region(key, budget).await?;
            match self.send(&region, request.clone(), budget, Extras::default()).await {
                Ok(reply) => return Ok(reply),
                Err(failure) => budget.after(failure).await?,
            }
        }
    }

    /// Sends `request` to `region` once. Any routing information in an error is applied to the directory
    /// before this returns.
    pub(crate) async fn send<R: RegionRequest>(
        &self,
        region: &Region,
        mut request: R,
        budget: &RetryBudget,
        extras: Extras,
    ) -> Result<R::Reply, Failure> {
        let allowed = budget.call(self.call_timeout + extras.waits);
        let context = self.context(region, extras);
        // The client does not wait longer than this.
        let max_execution_duration_ms = u64::try_from(allowed.as_millis()).unwrap_or(u64::MAX);
        request.address(Context { max_execution_duration_ms, ..context });
        let connection = self.connect(region, allowed).await?;
        let began = Instant::now();
        let span = debug_span!("tikv.call", otel.name = R::CALL, otel.kind = "client", region = region.id);
        let answer = self.transport.call(&connection, request, allowed).instrument(span).await;
        R::record_time(began.elapsed());
        let mut reply = answer.map_err(|failure| self.lost(R::CALL, region, &connection, &failure))?;
        let Some(error) = reply.take_region_error() else {
            R::count_answer();
            return Ok(reply);
        };
        meters::called(R::CALL, "region_error");
        Err(self.refused(R::CALL, region, &error))
    }

    /// Drops all versions of a range on one store. Does not retry.
    pub(crate) async fn destroy(&self, store: &Address, range: &KeyRange) -> Result<(), Failure> {
        const CALL: &str = "UnsafeDestroyRange";
        let connection = self.channels.get(store).await.map_err(Failure::transient)?;
        let context = Context { api_version: self.keyspace.api_version().into(), ..Context::default() };
        let mut request = Request::new(UnsafeDestroyRangeRequest {
            context: Some(context),
            start_key: range.start.clone(),
            end_key: range.end.clone(),
        });
        request.set_timeout(DESTROYING);
        let mut client = TikvClient::new(connection.channel());
        let cause = match tokio::time::timeout(DESTROYING, client.unsafe_destroy_range(request)).await {
            Ok(Ok(reply)) => {
                let reply = reply.into_inner();
                match reply.region_error {
                    None if reply.error.is_empty() => {
                        meters::called(CALL, "answered");
                        return Ok(());
                    }
                    None => reply.error,
                    Some(error) => error.message,
                }
            }
            Ok(Err(status)) => reason(&status),
            Err(_) => format!("no answer in {DESTROYING:?}"),
        };
        meters::called(CALL, "failed");
        self.channels.forget(&connection);
        Err(Failure::transient(format!("{CALL} at '{store}': {cause}")))
    }

    fn context(&self, region: &Region, extras: Extras) -> Context {
        let api_version = if extras.tidb { ApiVersion::V1 } else { self.keyspace.api_version() };
        Context {
            region_id: region.id,
            region_epoch: Some(region.wire_epoch()),
            peer: Some(*region.peer()),
            resolved_locks: extras.read_past,
            committed_locks: extras.committed,
            api_version: api_version.into(),
            cluster_id: self.cluster,
            ..Context::default()
        }
    }

    /// Returns the connection to the target peer's store. If this fails, nothing was sent.
    async fn connect(&self, region: &Region, allowed: Duration) -> Result<Connection, Failure> {
        let store = region.peer().store_id;
        let connecting = async {
            let address = self.directory.store(store).await?;
            let connection = self.channels.get(&address).await;
            connection.map_err(|cause| Failure::Transient(TransientError::new(Pause::None, cause)))
        };
        let connected = tokio::time::timeout(allowed, connecting).await.unwrap_or_else(|_| {
            Err(Failure::transient(format!("cannot connect to the store {store} within {allowed:?}")))
        });
        if connected.is_err() {
            self.directory.pass_on(region);
        }
        connected
    }

    /// Handles a call without a response.
    fn lost(
        &self,
        call: &'static str,
        region: &Region,
        connection: &Connection,
        failure: &Unanswered,
    ) -> Failure {
        let (status, unsure) = (&failure.status, failure.maybe_sent);
        meters::called(call, "failed");
        let cause = format!("{call} at '{}': {}", connection.address, reason(status));
        // The response was too large to read. (Stores do not use this code.)
        if status.code() == Code::OutOfRange {
            let error = TransientError::new(Pause::Growing, cause);
            return Failure::Transient(TransientError { oversized: true, unsure, ..error });
        }
        if status.code() == Code::Unimplemented {
            return Error::Refused { call, reason: status.message().to_owned() }.into();
        }
        self.channels.forget(connection);
        self.directory.pass_on(region);
        Failure::Transient(TransientError { unsure, ..TransientError::new(Pause::None, cause) })
    }

    /// Handles a region error.
    fn refused(&self, call: &'static str, region: &Region, error: &errorpb::Error) -> Failure {
        let Reaction { kind, news, pause, unsure } = react(error, region);
        metrics::counter!(meters::REGION_ERRORS, "kind" => kind).increment(1);
        match news {
            RoutingHint::None => {}
            RoutingHint::Busy => self.directory.ask_next(region),
            RoutingHint::Leader(leader) => self.directory.learn_leader(region, &leader),
            RoutingHint::Current(current) => self.directory.learn_current(region, &current),
            RoutingHint::Stale => self.directory.forget(region),
            RoutingHint::StoreMoved => {
                self.directory.forget_store(region.peer().store_id);
                self.directory.forget(region);
            }
        }
        if let Some(too_large) = &error.raft_entry_too_large {
            let reason = format!("the request is too large for the store: {} bytes", too_large.entry_size);
            return Error::Refused { call, reason }.into();
        }
        let cause = format!("{call} of the region {}: {kind} {}", region.id, error.message);
        Failure::Transient(TransientError { unsure, ..TransientError::new(pause, cause.trim_end()) })
    }
}
