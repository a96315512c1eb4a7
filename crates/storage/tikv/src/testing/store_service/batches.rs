//! `BatchCommands`: calls that share a stream.
//!
//! As in TiKV, each call runs by itself and goes on if the stream ends. A call has no status of its own, so a fault that
//! would fail it ends the stream.

use futures::stream::{self, BoxStream, StreamExt};
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Status, Streaming};

use super::StoreService;
use crate::proto::tikvpb::batched_request::Command;
use crate::proto::tikvpb::batched_response::Reply;
use crate::proto::tikvpb::{BatchCommandsRequest, BatchCommandsResponse, BatchedResponse};
use crate::testing::store_call::StoreCall;

/// Maximum number of responses in a message.
const MESSAGE_RESPONSES: usize = 128;

pub(super) type Responses = BoxStream<'static, Result<BatchCommandsResponse, Status>>;

/// The id of a request, and its result.
type Finished = (u64, Result<Option<Reply>, Status>);

impl StoreService {
    /// Serves a stream. Returns once there is a response, because TiKV sends no headers before that.
    pub(super) async fn serve_stream(&self, requests: Streaming<BatchCommandsRequest>) -> Responses {
        let (finished, results) = mpsc::unbounded_channel();
        let ended = CancellationToken::new();
        tokio::spawn(Self { stream_ended: Some(ended.clone()), ..self.clone() }.receive(requests, finished));
        let end_on_drop = ended.drop_guard();
        let chunks = UnboundedReceiverStream::new(results).ready_chunks(MESSAGE_RESPONSES);
        let mut responses = chunks
            .flat_map(move |results| {
                let _lives_with_the_stream = &end_on_drop;
                stream::iter(messages(results))
            })
            .boxed();
        stream::iter(responses.next().await).chain(responses).boxed()
    }

    async fn receive(
        self,
        mut requests: Streaming<BatchCommandsRequest>,
        finished: mpsc::UnboundedSender<Finished>,
    ) {
        while let Ok(Some(message)) = requests.message().await {
            self.shared.state().batches += 1;
            for (id, request) in message.request_ids.into_iter().zip(message.requests) {
                let (service, finished) = (self.clone(), finished.clone());
                tokio::spawn(async move {
                    let result = match request.command {
                        Some(command) => service.execute(command).await.map(Some),
                        None => Ok(None),
                    };
                    if let (Err(_), Some(ended)) = (&result, &service.stream_ended) {
                        ended.cancel();
                    }
                    let _stream_ended = finished.send((id, result));
                });
            }
        }
    }

    async fn execute(&self, command: Command) -> Result<Reply, Status> {
        match command {
            Command::Get(request) => self.answer(request).await.map(Reply::Get),
            Command::Scan(request) => self.answer(request).await.map(Reply::Scan),
            Command::Prewrite(request) => self.answer(request).await.map(Reply::Prewrite),
            Command::Commit(request) => self.answer(request).await.map(Reply::Commit),
            Command::Cleanup(request) => self.answer(request).await.map(Reply::Cleanup),
            Command::BatchGet(request) => self.answer(request).await.map(Reply::BatchGet),
            Command::BatchRollback(request) => self.answer(request).await.map(Reply::BatchRollback),
            Command::ScanLock(request) => self.answer(request).await.map(Reply::ScanLock),
            Command::ResolveLock(request) => self.answer(request).await.map(Reply::ResolveLock),
            Command::Gc(request) => self.answer(request).await.map(Reply::Gc),
            Command::DeleteRange(request) => self.answer(request).await.map(Reply::DeleteRange),
            Command::PessimisticLock(request) => self.lock(request).await.map(Reply::PessimisticLock),
            Command::PessimisticRollback(request) => {
                self.answer(request).await.map(Reply::PessimisticRollback)
            }
            Command::CheckTxnStatus(request) => self.answer(request).await.map(Reply::CheckTxnStatus),
            Command::TxnHeartBeat(request) => self.answer(request).await.map(Reply::TxnHeartBeat),
            Command::CheckSecondaryLocks(request) => {
                self.answer(request).await.map(Reply::CheckSecondaryLocks)
            }
        }
    }

    async fn answer<R: StoreCall>(&self, request: R) -> Result<R::Answer, Status> {
        Ok(self.serve(Request::new(request)).await?.into_inner())
    }
}

/// Returns a message with the replies up to the first failure, followed by that failure.
fn messages(results: Vec<Finished>) -> Vec<Result<BatchCommandsResponse, Status>> {
    let mut message = BatchCommandsResponse::default();
    for (id, result) in results {
        match result {
            Ok(reply) => {
                message.request_ids.push(id);
                message.responses.push(BatchedResponse { reply });
            }
            Err(status) => return vec![Ok(message), Err(status)],
        }
    }
    vec![Ok(message)]
}
