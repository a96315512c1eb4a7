//! A `BatchCommands` stream, which concurrent calls to one store share.
//!
//! The transport takes commands from the queue when it is ready to send them, so batches grow with the load and no timer
//! delays a call. A call that fails or is cancelled before that is never sent. A stream that has ended is not reopened: its
//! connection is replaced.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::stream::{BoxStream, Stream, StreamExt};
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore};
use tokio_util::task::AbortOnDropHandle;
use tonic::Status;
use tonic::transport::Channel;

use super::command_queue::CommandQueue;
use crate::proto::tikvpb::batched_request::Command;
use crate::proto::tikvpb::tikv_client::TikvClient;
use crate::proto::tikvpb::{BatchCommandsRequest, BatchedResponse};

/// A larger request would delay the others on its stream, and gains nothing from sharing it.
pub(crate) const MAX_COMMAND_BYTES: usize = 64 << 10;
/// Maximum number of calls that are queued or unanswered. Further callers wait.
const MAX_CALLS: usize = 1024;

/// The streams of a connection. The large response of a scan delays no point read, and a read that breaks its stream leaves
/// no write in doubt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StreamKind {
    Gets,
    Scans,
    Writes,
}

impl StreamKind {
    pub(super) const COUNT: usize = 3;
}

/// A call that got no response.
#[derive(Debug)]
pub(crate) struct Unanswered {
    pub(crate) status: Status,
    /// Whether the request may have reached the store, or still may.
    pub(crate) maybe_sent: bool,
}

impl Unanswered {
    pub(crate) fn sent(status: Status) -> Self {
        Self { status, maybe_sent: true }
    }

    pub(crate) fn timed_out(allowed: Duration, maybe_sent: bool) -> Self {
        Self { status: Status::deadline_exceeded(format!("no answer in {allowed:?}")), maybe_sent }
    }
}

/// An open stream. Dropping it ends the stream.
#[derive(Debug)]
pub(crate) struct CommandStream {
    shared: Arc<Shared>,
    permits: Semaphore,
    _exchange: AbortOnDropHandle<()>,
}

#[derive(Debug, Default)]
struct Shared {
    queue: Mutex<CommandQueue>,
    /// Notified when a command is queued or the stream ends.
    changed: Notify,
}

impl CommandStream {
    /// Opens a stream in the background. A response message of more than `answer_bytes` ends it with `OutOfRange`.
    pub(super) fn open(channel: Channel, answer_bytes: usize) -> Self {
        let shared = Arc::new(Shared::default());
        let client = TikvClient::new(channel).max_decoding_message_size(answer_bytes);
        let exchange = Exchange(Arc::clone(&shared));
        let task = tokio::spawn(async move {
            if let Err(status) = exchange.run(client).await {
                exchange.close(status);
            }
        });
        Self { shared, permits: Semaphore::new(MAX_CALLS), _exchange: AbortOnDropHandle::new(task) }
    }

    /// Sends a command, and waits up to `allowed` for its reply.
    pub(crate) async fn call(
        &self,
        command: Command,
        allowed: Duration,
    ) -> Result<BatchedResponse, Unanswered> {
        let queue = &self.shared.queue;
        let mut call = PendingCall { queue, id: None };
        let replied = async {
            let _permit = self.permits.acquire().await.expect("the semaphore is never closed");
            let (id, reply) = queue.lock().push(command);
            call.id = Some(id);
            self.shared.changed.notify_one();
            reply.await
        };
        match tokio::time::timeout(allowed, replied).await {
            Ok(Ok(response)) => {
                call.id = None;
                Ok(response)
            }
            Ok(Err(_)) => {
                let status = queue.lock().end().cloned().expect("only the end of the stream drops a caller");
                Err(Unanswered { status, maybe_sent: call.withdraw() })
            }
            Err(_) => Err(Unanswered::timed_out(allowed, call.withdraw())),
        }
    }
}

/// Withdraws a call from the queue if its caller is cancelled.
struct PendingCall<'a> {
    queue: &'a Mutex<CommandQueue>,
    id: Option<u64>,
}

impl PendingCall<'_> {
    /// Returns whether the call may have been sent.
    fn withdraw(&mut self) -> bool {
        self.id.take().is_some_and(|id| self.queue.lock().withdraw(id))
    }
}

impl Drop for PendingCall<'_> {
    fn drop(&mut self) {
        self.withdraw();
    }
}

/// The gRPC call of a stream. However it ends, the queue is closed.
struct Exchange(Arc<Shared>);

impl Exchange {
    async fn run(&self, mut client: TikvClient<Channel>) -> Result<(), Status> {
        let mut responses = client.batch_commands(self.requests()).await?.into_inner();
        while let Some(message) = responses.message().await? {
            self.0.queue.lock().deliver(message)?;
        }
        Ok(())
    }

    fn requests(&self) -> Requests {
        let next = |shared: Arc<Shared>| async move { Some((shared.next_message().await?, shared)) };
        Requests(futures::stream::unfold(Arc::clone(&self.0), next).boxed())
    }

    fn close(&self, status: Status) {
        self.0.queue.lock().close(status);
        self.0.changed.notify_one();
    }
}

impl Drop for Exchange {
    fn drop(&mut self) {
        self.close(Status::unavailable("the stream ended"));
    }
}

/// The outgoing messages. With the bare trait object, the compiler cannot prove that the call's future is `Send`.
struct Requests(BoxStream<'static, BatchCommandsRequest>);

impl Stream for Requests {
    type Item = BatchCommandsRequest;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.poll_next_unpin(context)
    }
}

impl Shared {
    /// Waits for commands to send. Returns `None` once the stream has ended.
    async fn next_message(&self) -> Option<BatchCommandsRequest> {
        loop {
            {
                let mut queue = self.queue.lock();
                let message = queue.take_message();
                if message.is_some() || queue.end().is_some() {
                    return message;
                }
            }
            self.changed.notified().await;
            // Tasks that are ready to run add their commands first.
            tokio::task::yield_now().await;
        }
    }
}
