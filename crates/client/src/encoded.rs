//! Calls whose messages are encoded already.
//!
//! Nothing here is generic, and futures are boxed: otherwise every crate that uses the client would compile the gRPC stack once
//! for each method.

use std::time::Duration;

use braid_types::Error;
use braid_wire::Call;
use braid_wire::proto::MAX_MESSAGE_BYTES;
use bytes::{Buf, BufMut, Bytes};
use futures::future::BoxFuture;
use futures::{StreamExt, TryStreamExt, stream};
use http::uri::PathAndQuery;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::{Status, Streaming};

use crate::call::{Entries, within};
use crate::client::Client;
use crate::transport::Transport;

/// One call of a method.
pub(crate) struct Encoded {
    pub(crate) path: &'static str,
    pub(crate) message: Bytes,
    pub(crate) kind: Call,
}

impl Client {
    /// Sends a unary call, with retries. The timeout is that of each attempt.
    pub(crate) fn send_with_retries(
        &self,
        call: Encoded,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Bytes, Error>> {
        Box::pin(async move { self.retries().run(|| self.attempt_encoded(&call, timeout)).await })
    }

    /// Sends a unary call once.
    pub(crate) fn send_once(&self, call: Encoded, timeout: Duration) -> BoxFuture<'_, Result<Bytes, Error>> {
        Box::pin(async move { self.attempt_encoded(&call, timeout).await })
    }

    /// Opens a stream of messages. Retries until the first one arrives; after that an error ends the stream, since a new stream
    /// would read another snapshot.
    pub(crate) fn open(&self, call: Encoded) -> Entries<Bytes> {
        let client = self.clone();
        let opened = async move {
            let (kind, idle) = (call.kind, client.timeouts().idle);
            let (first, rest) =
                client.retries().run(|| within(idle, kind, client.attempt_stream(&call))).await?;
            let rest = stream::try_unfold((rest, client), move |(mut rest, client)| async move {
                let message = within(idle, kind, rest.message()).await?;
                if message.is_none()
                    && let Ok(Some(trailers)) = rest.trailers().await
                {
                    client.collect_warnings(&trailers);
                }
                Ok::<_, Error>(message.map(|message| (message, (rest, client))))
            });
            Ok::<_, Error>(stream::iter(first.map(Ok)).chain(rest))
        };
        stream::once(opened).try_flatten().boxed()
    }

    async fn attempt_encoded(&self, call: &Encoded, timeout: Duration) -> Result<Bytes, Error> {
        let mut request = self.request(call.message.clone());
        request.set_timeout(timeout);
        let response = async {
            self.grpc().await?.unary(request, PathAndQuery::from_static(call.path), Unchanged).await
        };
        Ok(self.received(within(timeout, call.kind, response).await?))
    }

    async fn attempt_stream(&self, call: &Encoded) -> Result<(Option<Bytes>, Streaming<Bytes>), Status> {
        let (request, path) = (self.request(call.message.clone()), PathAndQuery::from_static(call.path));
        let mut messages = self.grpc().await?.server_streaming(request, path, Unchanged).await?.into_inner();
        Ok((messages.message().await?, messages))
    }

    async fn grpc(&self) -> Result<Grpc<Transport>, Status> {
        let mut grpc = Grpc::new(self.transport().clone()).max_decoding_message_size(MAX_MESSAGE_BYTES);
        grpc.ready()
            .await
            .map_err(|error| Status::unknown(format!("the connection is not ready: {error}")))?;
        Ok(grpc)
    }
}

/// Passes messages on as they are.
struct Unchanged;

impl Codec for Unchanged {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Unchanged {
    type Item = Bytes;
    type Error = Status;

    fn encode(&mut self, message: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&message);
        Ok(())
    }
}

impl Decoder for Unchanged {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}
