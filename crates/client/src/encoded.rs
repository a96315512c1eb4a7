//! Calls whose messages are encoded already.
//!
//! Nothing here is generic, and futures are boxed: otherwise every crate that uses the client would compile the gRPC stack once
//! for each method.

use braid_types::{Error, Reason};
use braid_wire::Call;
use braid_wire::proto::{MAX_MESSAGE_BYTES, SNAPSHOT};
use braid_wire::rpc::{Kind, Properties};
use bytes::{Buf, BufMut, Bytes};
use futures::future::BoxFuture;
use futures::{StreamExt, TryStreamExt, stream};
use http::uri::PathAndQuery;
use tonic::client::Grpc;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::{Status, Streaming};

use crate::call::{Entries, within};
use crate::client::Client;
use crate::continuation::Continuation;
use crate::credentials::Proof;
use crate::id_prefixes::BranchKey;
use crate::transport::Transport;

/// One call of a method.
pub(crate) struct Encoded {
    pub(crate) path: &'static str,
    pub(crate) message: Bytes,
    pub(crate) properties: Properties,
    /// The branch whose objects it changes, if its response may suggest a prefix for ids.
    pub(crate) branch: Option<BranchKey>,
}

impl Encoded {
    pub(crate) fn effect(&self) -> Call {
        self.properties.kind.effect()
    }
}

/// The responses of a streaming call.
pub(crate) struct OpenStream {
    /// The snapshot that it reads, if other nodes can read that too.
    pub(crate) snapshot: Option<u64>,
    /// A message that comes before the rest.
    pub(crate) unread: Option<Bytes>,
    rest: Streaming<Bytes>,
    kind: Call,
    /// What the stream was opened with.
    proof: Option<Proof>,
}

impl OpenStream {
    pub(crate) async fn next(&mut self, client: &Client) -> Result<Option<Bytes>, Error> {
        if self.unread.is_some() {
            return Ok(self.unread.take());
        }
        let message = within(client.timeouts().idle, self.kind, self.rest.message()).await;
        let message = message.map_err(|error| client.check_renewal(self.proof.as_ref(), error))?;
        if message.is_none()
            && let Ok(Some(trailers)) = self.rest.trailers().await
        {
            client.collect_warnings(&trailers);
        }
        Ok(message)
    }
}

impl Client {
    /// Sends a unary call, with retries if its kind allows them.
    pub(crate) fn send_encoded(&self, call: Encoded) -> BoxFuture<'_, Result<Bytes, Error>> {
        if call.properties.kind == Kind::WriteOnce {
            return self.send_encoded_once(call);
        }
        Box::pin(async move {
            let mut retries = self.retries();
            loop {
                match self.attempt_encoded(&call).await {
                    Ok(response) => return Ok(response),
                    // The server has waited for minutes, and the work goes on.
                    Err(error) if error.reason() == Some(Reason::CommitRunning) => retries = self.retries(),
                    Err(error) => retries.after(error).await?,
                }
            }
        })
    }

    /// Sends a unary call once.
    pub(crate) fn send_encoded_once(&self, call: Encoded) -> BoxFuture<'_, Result<Bytes, Error>> {
        Box::pin(async move { self.attempt_encoded(&call).await })
    }

    /// Opens a stream of messages. Retries until the first one arrives; after that an error ends the stream, unless it has a
    /// [`Continuation`].
    pub(crate) fn open(&self, call: Encoded) -> Entries<Bytes> {
        let client = self.clone();
        let opened = async move {
            let messages = client.retries().run(|| client.attempt_stream(&call, None)).await?;
            let start = (messages, Continuation::of(call), client);
            Ok::<_, Error>(stream::try_unfold(start, |(mut messages, mut continuation, client)| async move {
                let message = match &mut continuation {
                    Some(continuation) => continuation.next(&client, &mut messages).await?,
                    None => messages.next(&client).await?,
                };
                Ok::<_, Error>(message.map(|message| (message, (messages, continuation, client))))
            }))
        };
        stream::once(opened).try_flatten().boxed()
    }

    async fn attempt_encoded(&self, call: &Encoded) -> Result<Bytes, Error> {
        self.attempt_with_proof(|proof| self.send_unary(call, proof)).await
    }

    async fn send_unary(&self, call: &Encoded, proof: Option<Proof>) -> Result<Bytes, Error> {
        let mut request = self.request(call.message.clone(), proof);
        let timeout = self.timeouts().of(call.properties.time_limit);
        request.set_timeout(timeout);
        let response = async {
            self.grpc().await?.unary(request, PathAndQuery::from_static(call.path), Unchanged).await
        };
        let response = within(timeout, call.effect(), response).await?;
        if let Some(branch) = &call.branch {
            self.id_prefixes().note(branch, response.metadata());
        }
        Ok(self.received(response))
    }

    /// Opens a stream, at `snapshot` if there is one, and waits for its first message.
    pub(crate) fn attempt_stream(
        &self,
        call: &Encoded,
        snapshot: Option<u64>,
    ) -> BoxFuture<'_, Result<OpenStream, Error>> {
        let call = Encoded { message: call.message.clone(), branch: None, ..*call };
        Box::pin(
            async move { self.attempt_with_proof(|proof| self.open_stream(&call, snapshot, proof)).await },
        )
    }

    async fn open_stream(
        &self,
        call: &Encoded,
        snapshot: Option<u64>,
        proof: Option<Proof>,
    ) -> Result<OpenStream, Error> {
        let mut request = self.request(call.message.clone(), proof.clone());
        let (path, kind) = (PathAndQuery::from_static(call.path), call.effect());
        if let Some(snapshot) = snapshot {
            request.metadata_mut().insert(SNAPSHOT, snapshot.into());
        }
        let opened = async move {
            let response = self.grpc().await?.server_streaming(request, path, Unchanged).await?;
            let snapshot =
                response.metadata().get(SNAPSHOT).and_then(|value| value.to_str().ok()?.parse().ok());
            let mut rest = self.received(response);
            let unread = rest.message().await?;
            Ok::<_, Status>(OpenStream { snapshot, unread, rest, kind, proof })
        };
        within(self.timeouts().idle, kind, opened).await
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
