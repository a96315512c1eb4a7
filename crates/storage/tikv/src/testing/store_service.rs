//! A store's gRPC service, which applies faults to each call and routes it to its region.

mod batches;
mod replication;
mod waits;

use std::sync::Arc;

use bytes::Bytes;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

use super::api_version::misfit;
use super::call::Call;
use super::convert;
use super::fault::RegionFault;
use super::journal::{Place, ResponseKind};
use super::region_error;
use super::regions::Address;
use super::shared::{Shared, Visit, lost};
use super::state::State;
use super::store_call::{Answer, Site, StoreCall};
use crate::proto::errorpb;
use crate::proto::kvrpcpb::{
    BatchGetRequest, BatchGetResponse, BatchRollbackRequest, BatchRollbackResponse,
    CheckSecondaryLocksRequest, CheckSecondaryLocksResponse, CheckTxnStatusRequest, CheckTxnStatusResponse,
    CleanupRequest, CleanupResponse, CommitRequest, CommitResponse, DeleteRangeRequest, DeleteRangeResponse,
    GcRequest, GcResponse, GetRequest, GetResponse, PessimisticLockRequest, PessimisticLockResponse,
    PessimisticRollbackRequest, PessimisticRollbackResponse, PrewriteRequest, PrewriteResponse,
    ResolveLockRequest, ResolveLockResponse, ScanLockRequest, ScanLockResponse, ScanRequest, ScanResponse,
    TxnHeartBeatRequest, TxnHeartBeatResponse, UnsafeDestroyRangeRequest, UnsafeDestroyRangeResponse,
};
use crate::proto::tikvpb::BatchCommandsRequest;
use crate::proto::tikvpb::tikv_server::Tikv;

/// Boxed because it is large and most responses have none.
type RegionError = Box<errorpb::Error>;

/// One store.
#[derive(Clone, Debug)]
pub(super) struct StoreService {
    shared: Arc<Shared>,
    id: u64,
    /// Set for the calls of a `BatchCommands` stream.
    stream_ended: Option<CancellationToken>,
}

impl StoreService {
    pub(super) fn new(shared: Arc<Shared>, id: u64) -> Self {
        Self { shared, id, stream_ended: None }
    }

    /// Records a response in the journal, unless it can no longer reach the caller.
    fn record_answer(&self, entry: Option<Place>, kind: ResponseKind) {
        if !self.stream_ended.as_ref().is_some_and(CancellationToken::is_cancelled) {
            self.shared.journal.answer(entry, kind);
        }
    }

    async fn serve<R: StoreCall>(&self, request: Request<R>) -> Result<Response<R::Answer>, Status> {
        let request = request.into_inner();
        let address = convert::address(request.context());
        let keys = request.keys();
        let journal = &self.shared.journal;
        let entry = request.ends().and_then(|(transaction, role)| journal.enter(transaction, role));
        let visit = self.arrive(R::CALL, &keys).await?;
        if let Some(error) = self.injected(&visit, address, &keys) {
            self.record_answer(entry, ResponseKind::by(&error));
            return Ok(Response::new(R::Answer::refused(*error)));
        }
        if request.context().is_some_and(|context| ![0, self.shared.cluster_id].contains(&context.cluster_id))
        {
            return Err(Status::invalid_argument(
                "the cluster id of the request does not match the TiKV cluster",
            ));
        }
        if let Some(error) = misfit(self.shared.api_v2, R::CALL, request.context(), &keys) {
            return Ok(Response::new(R::Answer::failed(error)));
        }
        if !replication::is_read(R::CALL) {
            self.latched(&keys).await;
        }
        let replicating = self.replicating(&request, &visit, address)?;
        if replicating.is_some() {
            visit.replicate().await?;
        }
        let done = self.at_region(address, |site| match request.misplaced(&site.region) {
            Some(misplaced) => misplaced.answer(&site.region),
            None if replicating.as_ref().is_some_and(|commit| commit.is_lost(site)) => {
                Err(region_error::stale_command().into())
            }
            None => Ok(request.apply(site)),
        })?;
        drop(replicating);
        if matches!(R::CALL, Call::KvCommit | Call::KvPrewrite) {
            self.shared.split_if_large(&keys);
        }
        if !replication::is_read(R::CALL) {
            self.shared.changed();
        }
        let answer = self.undetermined(&visit, address, &keys).map_or(done, Err);
        visit.leave().await?;
        self.record_answer(
            entry,
            match &answer {
                Ok(answer) if R::tells_the_end(answer) => ResponseKind::TheEnd,
                Ok(answer) => ResponseKind::Other { in_doubt: R::leaves_in_doubt(answer) },
                Err(error) => ResponseKind::by(error),
            },
        );
        Ok(Response::new(answer.unwrap_or_else(|error| R::Answer::refused(*error))))
    }

    async fn arrive(&self, call: Call, keys: &[Bytes]) -> Result<Visit, Status> {
        let visit = self.shared.arrive(call, Some(self.id), keys).await?;
        match &visit.fails {
            Some(message) => Err(Status::internal(message.clone())),
            None => Ok(visit),
        }
    }

    /// Runs work on the region of a request, if this store leads it.
    fn at_region<T>(
        &self,
        address: Address,
        work: impl FnOnce(&mut Site<'_>) -> Result<T, RegionError>,
    ) -> Result<Result<T, RegionError>, Status> {
        let mut state = self.state_if_up()?;
        Ok(match state.regions.route(self.id, address).cloned() {
            Ok(region) => work(&mut Site { state: &mut state, store: self.id, region }),
            Err(misaddressed) => Err(region_error::of_map(misaddressed, self.id, address).into()),
        })
    }

    /// Locks the state. Fails if the store went down while the call was held.
    fn state_if_up(&self) -> Result<parking_lot::MutexGuard<'_, State>, Status> {
        let state = self.shared.state();
        let up = state.stores.get(&self.id).is_some_and(|store| store.up);
        if up { Ok(state) } else { Err(lost()) }
    }

    /// Returns the injected region error that replaces the call's execution.
    fn injected(&self, visit: &Visit, address: Address, keys: &[Bytes]) -> Option<RegionError> {
        let fault = visit.region.as_ref()?;
        let applied = *fault == RegionFault::UndeterminedResult { applied: true };
        (!applied).then(|| self.region_error(fault, address, keys))
    }

    /// Returns the injected region error that replaces the call's response.
    fn undetermined(&self, visit: &Visit, address: Address, keys: &[Bytes]) -> Option<RegionError> {
        visit.region.as_ref().map(|fault| self.region_error(fault, address, keys))
    }

    fn region_error(&self, fault: &RegionFault, address: Address, keys: &[Bytes]) -> RegionError {
        let key = keys.first().cloned().unwrap_or_default();
        region_error::of_fault(fault, &self.shared.state().regions, self.id, address, &key).into()
    }

    async fn destroy(
        &self,
        request: UnsafeDestroyRangeRequest,
    ) -> Result<UnsafeDestroyRangeResponse, Status> {
        let visit = self.arrive(Call::UnsafeDestroyRange, std::slice::from_ref(&request.start_key)).await?;
        if request.start_key.is_empty() || request.end_key.is_empty() {
            // A real store asserts both bounds, and crashes.
            self.shared.state().crash(self.id);
            return Err(lost());
        }
        self.destroy_what_is_led(&request)?;
        self.shared.changed();
        visit.leave().await?;
        Ok(UnsafeDestroyRangeResponse::default())
    }

    /// Drops the range in the regions that this store leads. Rows are shared by all replicas here, so each is
    /// attributed to its leader's store, and a client that skips a store leaves data behind.
    fn destroy_what_is_led(&self, request: &UnsafeDestroyRangeRequest) -> Result<(), Status> {
        let mut state = self.state_if_up()?;
        let State { mvcc, regions, .. } = &mut *state;
        let range = (&request.start_key[..], &request.end_key[..]);
        let led = regions.iter().filter(|region| region.leader == Some(self.id));
        led.filter_map(|region| region.clip(range)).for_each(|range| mvcc.destroy(range));
        Ok(())
    }
}

type Reply<T> = Result<Response<T>, Status>;

#[tonic::async_trait]
impl Tikv for StoreService {
    type BatchCommandsStream = batches::Responses;

    async fn batch_commands(
        &self,
        request: Request<Streaming<BatchCommandsRequest>>,
    ) -> Reply<batches::Responses> {
        Ok(Response::new(self.serve_stream(request.into_inner()).await))
    }

    async fn kv_get(&self, request: Request<GetRequest>) -> Reply<GetResponse> {
        self.serve(request).await
    }

    async fn kv_scan(&self, request: Request<ScanRequest>) -> Reply<ScanResponse> {
        self.serve(request).await
    }

    async fn kv_prewrite(&self, request: Request<PrewriteRequest>) -> Reply<PrewriteResponse> {
        self.serve(request).await
    }

    async fn kv_pessimistic_lock(
        &self,
        request: Request<PessimisticLockRequest>,
    ) -> Reply<PessimisticLockResponse> {
        self.lock(request.into_inner()).await.map(Response::new)
    }

    async fn kv_pessimistic_rollback(
        &self,
        request: Request<PessimisticRollbackRequest>,
    ) -> Reply<PessimisticRollbackResponse> {
        self.serve(request).await
    }

    async fn kv_txn_heart_beat(&self, request: Request<TxnHeartBeatRequest>) -> Reply<TxnHeartBeatResponse> {
        self.serve(request).await
    }

    async fn kv_check_txn_status(
        &self,
        request: Request<CheckTxnStatusRequest>,
    ) -> Reply<CheckTxnStatusResponse> {
        self.serve(request).await
    }

    async fn kv_check_secondary_locks(
        &self,
        request: Request<CheckSecondaryLocksRequest>,
    ) -> Reply<CheckSecondaryLocksResponse> {
        self.serve(request).await
    }

    async fn kv_commit(&self, request: Request<CommitRequest>) -> Reply<CommitResponse> {
        self.serve(request).await
    }

    async fn kv_cleanup(&self, request: Request<CleanupRequest>) -> Reply<CleanupResponse> {
        self.serve(request).await
    }

    async fn kv_batch_get(&self, request: Request<BatchGetRequest>) -> Reply<BatchGetResponse> {
        self.serve(request).await
    }

    async fn kv_batch_rollback(
        &self,
        request: Request<BatchRollbackRequest>,
    ) -> Reply<BatchRollbackResponse> {
        self.serve(request).await
    }

    async fn kv_scan_lock(&self, request: Request<ScanLockRequest>) -> Reply<ScanLockResponse> {
        self.serve(request).await
    }

    async fn kv_resolve_lock(&self, request: Request<ResolveLockRequest>) -> Reply<ResolveLockResponse> {
        self.serve(request).await
    }

    async fn kv_gc(&self, request: Request<GcRequest>) -> Reply<GcResponse> {
        self.serve(request).await
    }

    async fn kv_delete_range(&self, request: Request<DeleteRangeRequest>) -> Reply<DeleteRangeResponse> {
        self.serve(request).await
    }

    async fn unsafe_destroy_range(
        &self,
        request: Request<UnsafeDestroyRangeRequest>,
    ) -> Reply<UnsafeDestroyRangeResponse> {
        self.destroy(request.into_inner()).await.map(Response::new)
    }
}
