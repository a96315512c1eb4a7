//! Routing of calls to their methods.
//!
//! All methods pass the gRPC library with the same two types of message. Its generated servers would compile it once
//! for each method.

use std::collections::{BTreeSet, HashMap};
use std::convert::Infallible;
use std::fmt;
use std::future::ready;
use std::sync::Arc;
use std::task::{Context, Poll};

use braid_catalog::StreamSnapshot;
use braid_service::{Caller, Reply, Service};
use braid_types::{Code, Error};
use braid_wire::proto::{MAX_MESSAGE_BYTES, SNAPSHOT};
use braid_wire::{rpc, status_from_error};
use bytes::{Buf, Bytes};
use futures::future::BoxFuture;
use futures::{StreamExt, TryFutureExt, TryStreamExt, stream};
use prost::Message;
use tonic::body::Body;
use tonic::codec::{Codec, CompressionEncoding, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::server::Grpc;
use tonic::service::Routes;
use tonic::{Request, Status};

use super::authentication::{ANONYMOUS_MESSAGE_BYTES, LOGIN};
use super::render::{Answer, Answers, with_warning};

/// A method of the contract.
pub(super) struct Method {
    pub(super) path: &'static str,
    handler: Handler,
}

/// Handles a call. On the wire, one response is a stream of one message.
type Handler =
    Arc<dyn Fn(Arc<Service>, Request<Bytes>) -> BoxFuture<'static, Answer<Outgoing>> + Send + Sync>;
type Outgoing = Answers<Box<dyn Encode>>;

type Parse<M, R> = fn(Request<M>) -> Result<(Caller, R), Error>;
type Call<R, T> = for<'a> fn(&'a Service, &'a Caller, R) -> Reply<'a, T>;
type Render<T, A> = fn(&Caller, T) -> Answer<A>;

/// How many responses a method sends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Responses {
    One,
    /// The caller may choose the snapshot of the stream, and is told the one that it reads.
    Stream,
}

/// Defines a method with one response.
pub(super) fn unary<M: Message + Default + 'static, R: Send + 'static, T: 'static, A: Message + 'static>(
    method: rpc::Unary<M, A>,
    parse: Parse<M, R>,
    call: Call<R, T>,
    render: Render<T, A>,
) -> Method {
    Method::new(method.path, Responses::One, parse, call, render, |message| one(Box::new(message)))
}

/// Defines a method that streams its responses.
pub(super) fn streaming<
    M: Message + Default + 'static,
    R: Send + 'static,
    T: 'static,
    A: Message + 'static,
>(
    method: rpc::Streaming<M, A>,
    parse: Parse<M, R>,
    call: Call<R, T>,
    render: Render<T, Answers<A>>,
) -> Method {
    Method::new(method.path, Responses::Stream, parse, call, render, |all| {
        all.map_ok(|message| Box::new(message) as _).boxed()
    })
}

fn one(message: Box<dyn Encode>) -> Outgoing {
    stream::once(ready(Ok(message))).boxed()
}

impl Method {
    fn new<M: Message + Default + 'static, R: Send + 'static, T: 'static, A: 'static>(
        path: &'static str,
        responses: Responses,
        parse: Parse<M, R>,
        call: Call<R, T>,
        render: Render<T, A>,
        send: fn(A) -> Outgoing,
    ) -> Self {
        let handler = move |service: Arc<Service>, request| -> BoxFuture<'static, _> {
            Box::pin(async move {
                let chosen =
                    (responses == Responses::Stream).then(|| requested_snapshot(&request)).transpose()?;
                let (caller, request) = parse(decode(request)?).map_err(|error| status_from_error(&error))?;
                if let Some(chosen) = chosen {
                    caller.warnings.set_stream_snapshot(StreamSnapshot { chosen, used: None });
                }
                let response = call(&service, &caller, request).await;
                let mut response = render(&caller, response.map_err(|error| status_from_error(&error))?)?;
                if let Some(used) = caller.warnings.stream_snapshot().and_then(|stream| stream.used) {
                    response.metadata_mut().insert(SNAPSHOT, used.into());
                }
                Ok(with_warning(&caller, response.map(send)))
            })
        };
        Self { path, handler: Arc::new(handler) }
    }
}

fn requested_snapshot(request: &Request<Bytes>) -> Result<Option<u64>, Status> {
    let Some(value) = request.metadata().get(SNAPSHOT) else { return Ok(None) };
    value.to_str().ok().and_then(|text| text.parse().ok()).map(Some).ok_or_else(|| {
        let message = format!("the header {SNAPSHOT} must have the value that an earlier stream sent");
        status_from_error(&Error::new(Code::InvalidArgument, SNAPSHOT, message))
    })
}

fn decode<M: Message + Default>(request: Request<Bytes>) -> Result<Request<M>, Status> {
    let (metadata, extensions, message) = request.into_parts();
    // gRPC prescribes this status for a message that cannot be parsed.
    let message = M::decode(message).map_err(|error| Status::internal(error.to_string()))?;
    Ok(Request::from_parts(metadata, extensions, message))
}

/// Passes each call to its method.
#[derive(Clone)]
pub(super) struct Router {
    service: Arc<Service>,
    methods: Arc<HashMap<&'static str, Handler>>,
    /// They get all other calls, and refuse the unknown ones.
    others: Routes,
}

impl Router {
    pub(super) fn new(service: Arc<Service>, methods: impl Iterator<Item = Method>, others: Routes) -> Self {
        let methods = Arc::new(methods.map(|method| (method.path, method.handler)).collect());
        Self { service, methods, others: others.prepare() }
    }

    /// Returns the names of the methods' services.
    pub(super) fn services(&self) -> BTreeSet<&'static str> {
        self.methods.keys().filter_map(|path| path.split('/').nth(1)).collect()
    }
}

impl fmt::Debug for Router {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Router").finish_non_exhaustive()
    }
}

impl tower::Service<http::Request<Body>> for Router {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let Some(handler) = self.methods.get(request.uri().path()).cloned() else {
            return Box::pin(self.others.call(request).map_ok(with_final_size_error));
        };
        let service = Arc::clone(&self.service);
        let method = tower::service_fn(move |request| handler(Arc::clone(&service), request));
        let limit =
            if request.uri().path().starts_with(LOGIN) { ANONYMOUS_MESSAGE_BYTES } else { MAX_MESSAGE_BYTES };
        let mut grpc = Grpc::new(AnyMessage)
            .accept_compressed(CompressionEncoding::Gzip)
            .apply_max_message_size_config(Some(limit), Some(MAX_MESSAGE_BYTES));
        Box::pin(async move { Ok(with_final_size_error(grpc.server_streaming(method, request).await)) })
    }
}

/// Gives a request that is too large once decompressed the status of any other that is too large. The library's own status for it,
/// `RESOURCE_EXHAUSTED`, would be retried. Braid's errors with that status have details.
fn with_final_size_error(response: http::Response<Body>) -> http::Response<Body> {
    match Status::from_header_map(response.headers()) {
        Some(status) if status.code() == tonic::Code::ResourceExhausted && status.details().is_empty() => {
            Status::out_of_range(status.message()).into_http()
        }
        _ => response,
    }
}

/// A message of any type.
trait Encode: Send {
    fn encode_to(&self, buffer: &mut EncodeBuf<'_>);
}

impl<M: Message> Encode for M {
    fn encode_to(&self, buffer: &mut EncodeBuf<'_>) {
        self.encode(buffer).expect("a growing buffer has room");
    }
}

/// Leaves requests encoded, and encodes any response.
struct AnyMessage;

impl Codec for AnyMessage {
    type Encode = Box<dyn Encode>;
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

impl Encoder for AnyMessage {
    type Item = Box<dyn Encode>;
    type Error = Status;

    fn encode(&mut self, message: Self::Item, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        message.encode_to(buffer);
        Ok(())
    }
}

impl Decoder for AnyMessage {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}
