//! Load balancing over the nodes of a service: calls are spread over all nodes and avoid unreachable ones.
//!
//! A call without a response fails here and is retried by the caller, which alone knows whether that is safe.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use braid_types::{Code, Error, Random};
use braid_wire::status_from_error;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, Request, Response};
use parking_lot::Mutex;
use tokio::time::Instant;
use tonic::Status;
use tonic::body::Body;
use tonic::transport::{self, Channel};
use tower::{Service, ServiceExt};

use crate::connecting::connect_error;
use crate::rotation::Rotation;

/// One node of a service.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) endpoint: String,
    pub(crate) channel: Channel,
}

/// The nodes of a service. Clones share their health state.
#[derive(Debug, Clone)]
pub(crate) struct Nodes {
    nodes: Arc<[Node]>,
    rotation: Arc<Mutex<Rotation>>,
}

impl Nodes {
    /// Takes at least one node. `random` picks the first to use.
    pub(crate) fn new(nodes: Vec<Node>, random: &dyn Random) -> Self {
        let first = u16::from_le_bytes(random.bytes()).into();
        let rotation = Rotation::new(nodes.len(), first);
        Self { nodes: nodes.into(), rotation: Arc::new(Mutex::new(rotation)) }
    }

    async fn ask(self, request: Request<Body>) -> Result<Response<Body>, transport::Error> {
        let number = self.rotation.lock().pick(Instant::now());
        let Node { endpoint, channel } = &self.nodes[number];
        let answered = channel.clone().oneshot(request).await;
        match &answered {
            Ok(_) => self.rotation.lock().answered(number),
            Err(error) => {
                tracing::debug!(
                    endpoint,
                    error = error as &dyn std::error::Error,
                    "a node cannot be reached"
                );
                self.rotation.lock().lost(number, Instant::now());
            }
        }
        match answered {
            Ok(answer) => Ok(checked(answer, endpoint)),
            Err(error) => match connect_error(endpoint, &error) {
                Some(error) => Ok(status_from_error(&error).into_http()),
                None => Err(error),
            },
        }
    }
}

/// Returns the response, or an error if it is not gRPC. It then comes from a proxy whose server is down, in
/// which case the call is retried, or from the wrong port, most often a server's HTTP port.
fn checked(answer: Response<Body>, endpoint: &str) -> Response<Body> {
    let content_type = answer.headers().get(CONTENT_TYPE).map(HeaderValue::as_bytes).unwrap_or_default();
    if content_type.starts_with(b"application/grpc") {
        return answer;
    }
    let status = answer.status();
    if matches!(status.as_u16(), 408 | 429 | 500 | 502..=504) {
        // No error details: only the caller knows whether the call may have taken effect.
        return Status::unavailable(format!("{endpoint} answered HTTP {status}")).into_http();
    }
    let message = format!(
        "{endpoint} is not a gRPC port (it answered HTTP {status}): by default Braid serves gRPC on port 8001, HTTP on 8000"
    );
    status_from_error(&Error::new(Code::InvalidArgument, endpoint, message)).into_http()
}

impl Service<Request<Body>> for Nodes {
    type Response = Response<Body>;
    type Error = transport::Error;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Self::Error>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        Box::pin(self.clone().ask(request))
    }
}
