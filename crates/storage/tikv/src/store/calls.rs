//! A common interface for the store calls that are addressed to a region.

use std::time::Duration;

use tonic::transport::Channel;
use tonic::{Request, Response, Status};

use crate::meters;
use crate::net::StreamKind::{self, Gets, Scans, Writes};
use crate::proto::errorpb;
use crate::proto::kvrpcpb::{self as kv, Context};
use crate::proto::tikvpb::batched_request::Command;
use crate::proto::tikvpb::batched_response::Reply;
use crate::proto::tikvpb::tikv_client::TikvClient;

/// A request to one region.
pub(crate) trait RegionRequest: prost::Message + Clone + Send + Sync + 'static {
    /// The response type.
    type Reply: RegionReply;
    /// The call's name in errors and metrics.
    const CALL: &'static str;
    /// The stream that the call may share with others.
    const STREAM: Option<StreamKind>;

    /// Wraps the request for a stream.
    fn into_command(self) -> Command;

    /// Unwraps a reply from a stream. Returns `None` for that of another kind of call.
    fn unwrap_reply(reply: Reply) -> Option<Self::Reply>;

    /// Records the duration of a call. Each kind has its own copy, because literal labels need no allocation.
    fn record_time(elapsed: Duration);

    /// Counts a call that was answered.
    fn count_answer();

    /// Sets the request's context.
    fn address(&mut self, context: Context);

    /// Sends the request as a gRPC call of its own.
    fn send(
        request: Request<Self>,
        client: &mut TikvClient<Channel>,
    ) -> impl Future<Output = Result<Response<Self::Reply>, Status>> + Send;
}

/// A response from a region.
pub(crate) trait RegionReply: Send + 'static {
    /// Takes the region error, if any.
    fn take_region_error(&mut self) -> Option<errorpb::Error>;
}

macro_rules! calls {
    ($($name:literal $call:ident: $variant:ident($request:ident) -> $reply:ident on $stream:expr),* $(,)?) => {
        $(
            impl RegionRequest for kv::$request {
                type Reply = kv::$reply;
                const CALL: &'static str = $name;
                const STREAM: Option<StreamKind> = $stream;

                fn into_command(self) -> Command {
                    Command::$variant(self)
                }

                fn unwrap_reply(reply: Reply) -> Option<Self::Reply> {
                    if let Reply::$variant(reply) = reply { Some(reply) } else { None }
                }

                fn record_time(elapsed: Duration) {
                    metrics::histogram!(meters::CALL_SECONDS, "call" => $name).record(elapsed);
                }

                fn count_answer() {
                    metrics::counter!(meters::CALLS, "call" => $name, "result" => "answered").increment(1);
                }

                fn address(&mut self, context: Context) {
                    self.context = Some(context);
                }

                async fn send(
                    request: Request<Self>,
                    client: &mut TikvClient<Channel>,
                ) -> Result<Response<Self::Reply>, Status> {
                    client.$call(request).await
                }
            }

            impl RegionReply for kv::$reply {
                fn take_region_error(&mut self) -> Option<errorpb::Error> {
                    self.region_error.take()
                }
            }
        )*
    };
}

calls!(
    "KvGet" kv_get: Get(GetRequest) -> GetResponse on Some(Gets),
    "KvBatchGet" kv_batch_get: BatchGet(BatchGetRequest) -> BatchGetResponse on Some(Gets),
    "KvScan" kv_scan: Scan(ScanRequest) -> ScanResponse on Some(Scans),
    "KvPrewrite" kv_prewrite: Prewrite(PrewriteRequest) -> PrewriteResponse on Some(Writes),
    "KvCommit" kv_commit: Commit(CommitRequest) -> CommitResponse on Some(Writes),
    "KvBatchRollback" kv_batch_rollback:
        BatchRollback(BatchRollbackRequest) -> BatchRollbackResponse on Some(Writes),
    // Its values can exceed the limit of a response, which would break the stream of other writes.
    "KvPessimisticLock" kv_pessimistic_lock:
        PessimisticLock(PessimisticLockRequest) -> PessimisticLockResponse on None,
    "KVPessimisticRollback" kv_pessimistic_rollback:
        PessimisticRollback(PessimisticRollbackRequest) -> PessimisticRollbackResponse on Some(Writes),
    "KvTxnHeartBeat" kv_txn_heart_beat:
        TxnHeartBeat(TxnHeartBeatRequest) -> TxnHeartBeatResponse on Some(Writes),
    "KvCheckTxnStatus" kv_check_txn_status:
        CheckTxnStatus(CheckTxnStatusRequest) -> CheckTxnStatusResponse on Some(Writes),
    "KvCheckSecondaryLocks" kv_check_secondary_locks:
        CheckSecondaryLocks(CheckSecondaryLocksRequest) -> CheckSecondaryLocksResponse on Some(Writes),
    "KvResolveLock" kv_resolve_lock: ResolveLock(ResolveLockRequest) -> ResolveLockResponse on Some(Writes),
    "KvScanLock" kv_scan_lock: ScanLock(ScanLockRequest) -> ScanLockResponse on Some(Scans),
);
