//! Server-side metrics of gRPC calls.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use http::{HeaderMap, Request, Response};
use http_body::{Body, Frame, SizeHint};
use tower::{Layer, Service};

use crate::code::UNKNOWN;
use crate::operations::Operations;
use crate::request::Answering;

/// The field with a call's status: in the trailers, or in the headers if the response has no body.
const STATUS: &str = "grpc-status";

/// A layer that wraps a server's services in [`CountedCalls`].
#[derive(Debug, Clone)]
pub struct GrpcCalls(Operations);

impl GrpcCalls {
    /// Counts calls of `methods`, each a path such as `/braid.v1.ObjectService/StatObject`, under their short names.
    pub fn new(api: &'static str, methods: impl IntoIterator<Item = String>) -> Self {
        let named = methods.into_iter().map(|path| {
            let name = path.rsplit('/').next().unwrap_or_default().to_owned();
            (path, name)
        });
        Self(Operations::new(api, named))
    }
}

impl<S> Layer<S> for GrpcCalls {
    type Service = CountedCalls<S>;

    fn layer(&self, inner: S) -> CountedCalls<S> {
        CountedCalls { inner, operations: self.0.clone() }
    }
}

/// Services whose calls are counted.
#[derive(Debug, Clone)]
pub struct CountedCalls<S> {
    inner: S,
    operations: Operations,
}

impl<S, A, B> Service<Request<A>> for CountedCalls<S>
where
    S: Service<Request<A>, Response = Response<B>>,
    S::Future: Send + 'static,
    S::Error: 'static,
    B: 'static,
{
    type Response = Response<CountedBody<B>>;
    type Error = S::Error;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, S::Error>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<A>) -> Self::Future {
        let waiting = self.operations.begin(request.uri().path());
        let answer = self.inner.call(request);
        Box::pin(async move {
            let response = answer.await?;
            let mut call = Some(waiting.answered());
            if let Some(code) = code_before(&response) {
                end(&mut call, code);
            }
            Ok(response.map(|inner| CountedBody { inner, call }))
        })
    }
}

/// A response body. The call is counted as finished when the body ends.
#[derive(Debug)]
pub struct CountedBody<B> {
    inner: B,
    /// Present until the call's status is known.
    call: Option<Answering>,
}

impl<B: Body + Unpin> Body for CountedBody<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let frame = ready!(Pin::new(&mut self.inner).poll_frame(context));
        match &frame {
            Some(Ok(frame)) => {
                if let Some(trailers) = frame.trailers_ref() {
                    end(&mut self.call, code_in(trailers).unwrap_or(UNKNOWN));
                }
            }
            Some(Err(_)) | None => end(&mut self.call, UNKNOWN),
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}

fn end(call: &mut Option<Answering>, code: u16) {
    if let Some(call) = call.take() {
        call.ended(code);
    }
}

/// Returns the code of a call whose response has only headers. A response that is not gRPC has only an HTTP
/// status.
fn code_before<B>(response: &Response<B>) -> Option<u16> {
    let is_refused = !response.status().is_success();
    code_in(response.headers()).or_else(|| is_refused.then(|| response.status().as_u16()))
}

fn code_in(headers: &HeaderMap) -> Option<u16> {
    headers.get(STATUS)?.to_str().ok()?.parse().ok()
}
