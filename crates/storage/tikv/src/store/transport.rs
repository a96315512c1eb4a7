//! The choice between a shared stream and a gRPC call of its own for a request.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, timeout};
use tonic::{Code, Request, Response, Status};

use super::calls::RegionRequest;
use crate::Settings;
use crate::net::{Channels, Connection, MAX_COMMAND_BYTES, StreamKind, Unanswered};
use crate::proto::tikvpb::BatchedResponse;
use crate::proto::tikvpb::tikv_client::TikvClient;

/// Carries requests over established connections.
#[derive(Debug)]
pub(super) struct Transport {
    channels: Arc<Channels>,
    batch_commands: bool,
    answer_bytes: usize,
}

impl Transport {
    pub(super) fn new(channels: Arc<Channels>, settings: &Settings) -> Self {
        Self { channels, batch_commands: settings.batch_commands, answer_bytes: settings.answer_bytes }
    }

    /// Sends a request, and waits up to `allowed` for its response. The status `OutOfRange` means that this very response
    /// is too large.
    pub(super) async fn call<R: RegionRequest>(
        &self,
        connection: &Connection,
        request: R,
        allowed: Duration,
    ) -> Result<R::Reply, Unanswered> {
        match R::STREAM.filter(|_| self.batch_commands && request.encoded_len() <= MAX_COMMAND_BYTES) {
            Some(kind) => Box::pin(self.batched(connection, kind, request, allowed)).await,
            None => Box::pin(self.unary(connection, request, allowed)).await,
        }
    }

    async fn batched<R: RegionRequest>(
        &self,
        connection: &Connection,
        kind: StreamKind,
        request: R,
        allowed: Duration,
    ) -> Result<R::Reply, Unanswered> {
        let began = Instant::now();
        let read = (kind != StreamKind::Writes).then(|| request.clone());
        let oversized =
            match connection.stream(kind, self.answer_bytes).call(request.into_command(), allowed).await {
                Ok(response) => return reply_of::<R>(response).map_err(Unanswered::sent),
                Err(failure) if failure.status.code() == Code::OutOfRange => failure,
                Err(failure) => return Err(failure),
            };
        // A message of several responses was too large. Only a call of its own shows whether this one is.
        self.channels.forget(connection);
        match read {
            Some(read) => {
                Box::pin(self.unary(connection, read, allowed.saturating_sub(began.elapsed()))).await
            }
            None => Err(Unanswered { status: Status::unavailable(oversized.status.message()), ..oversized }),
        }
    }

    async fn unary<R: RegionRequest>(
        &self,
        connection: &Connection,
        request: R,
        allowed: Duration,
    ) -> Result<R::Reply, Unanswered> {
        let mut request = Request::new(request);
        request.set_timeout(allowed);
        let mut client = TikvClient::new(connection.channel()).max_decoding_message_size(self.answer_bytes);
        match timeout(allowed, R::send(request, &mut client)).await {
            Ok(answer) => answer.map(Response::into_inner).map_err(Unanswered::sent),
            Err(_) => Err(Unanswered::timed_out(allowed, true)),
        }
    }
}

fn reply_of<R: RegionRequest>(response: BatchedResponse) -> Result<R::Reply, Status> {
    let reply = response.reply.and_then(R::unwrap_reply);
    reply.ok_or_else(|| Status::internal("the response on the stream is empty or of another kind"))
}
