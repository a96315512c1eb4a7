//! Load balancing over the nodes of a service: calls are spread over all nodes and avoid unreachable ones.
//!
//! A call without a response fails here and is retried by the caller, which alone knows whether that is safe.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use braid_types::{Code, Error, Random};
use braid_wire::status_from_error;
use http::header::{CONTENT_TYPE, TE};
use http::{HeaderValue, Request, Response};
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};
use tonic::Status;
use tonic::body::Body;
use tonic::transport::{self, Channel};
use tower::{Service, ServiceExt};

use crate::connecting::{connect_error, unreachable};
use crate::liveness::OpenSockets;
use crate::rotation::{HEAD_START, Rotation, Step};

/// gRPC's standard health check, which needs no credentials, and its empty request in a frame.
const PROBE_PATH: &str = "/grpc.health.v1.Health/Check";
const PROBE_BODY: &str = "\0\0\0\0\0";

/// One node of a service.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) endpoint: String,
    pub(crate) channel: Channel,
    pub(crate) sockets: OpenSockets,
    pub(crate) probe_timeout: Duration,
}

impl Node {
    /// Connects if need be, and succeeds on any response: what is wrong with one shows in the calls.
    async fn probe(&self) -> Result<(), Error> {
        let request = Request::post(PROBE_PATH)
            .header(CONTENT_TYPE, "application/grpc")
            .header(TE, "trailers")
            .body(Body::new(PROBE_BODY.to_owned()))
            .expect("the request is valid");
        match timeout(self.probe_timeout, self.channel.clone().oneshot(request)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(unreachable(&self.endpoint, &error)),
            Err(elapsed) => Err(unreachable(&self.endpoint, &elapsed)),
        }
    }
}

/// The nodes of a service. Clones share their health state.
#[derive(Debug, Clone)]
pub(crate) struct Nodes(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    nodes: Vec<Node>,
    rotation: Mutex<Rotation>,
    probe_ended: Notify,
    /// The runtime of the channels. That of a caller could end before its probe.
    runtime: Handle,
}

impl Nodes {
    /// Takes at least one node. `random` picks the first to use.
    pub(crate) fn new(nodes: Vec<Node>, random: &dyn Random) -> Self {
        let first = u16::from_le_bytes(random.bytes()).into();
        let rotation = Mutex::new(Rotation::new(nodes.len(), first));
        Self(Arc::new(Shared { nodes, rotation, probe_ended: Notify::new(), runtime: Handle::current() }))
    }

    async fn ask(self, request: Request<Body>) -> Result<Response<Body>, transport::Error> {
        let number = match self.choose().await {
            Ok(number) => number,
            Err(error) => return Ok(status_from_error(&error).into_http()),
        };
        let Node { endpoint, channel, .. } = &self.0.nodes[number];
        let error = match channel.clone().oneshot(request).await {
            Ok(answer) => return Ok(checked(answer, endpoint)),
            Err(error) => error,
        };
        tracing::debug!(endpoint, error = &error as &dyn std::error::Error, "a node cannot be reached");
        self.0.rotation.lock().doubt(number);
        match connect_error(endpoint, &error) {
            Some(error) => Ok(status_from_error(&error).into_http()),
            None => Err(error),
        }
    }

    /// Returns the node for a call. Waits only while no node is known to answer.
    async fn choose(&self) -> Result<usize, Error> {
        if self.0.nodes.len() == 1 {
            return Ok(0);
        }
        let began = Instant::now();
        self.doubt_disconnected();
        loop {
            let probe_ended = self.0.probe_ended.notified();
            let (step, probe) = self.0.rotation.lock().pick(began, Instant::now());
            if let Some(number) = probe {
                self.0.runtime.spawn(self.clone().probe(number));
            }
            match step {
                Step::Send(number) => return Ok(number),
                Step::Fail(error) => return Err(error),
                Step::Wait => _ = timeout(HEAD_START, probe_ended).await,
            }
        }
    }

    /// A connection can end without a call on it, and the next call would wait for a new one.
    fn doubt_disconnected(&self) {
        for (number, _) in self.0.nodes.iter().enumerate().filter(|(_, node)| node.sockets.is_empty()) {
            self.0.rotation.lock().doubt(number);
        }
    }

    async fn probe(self, number: usize) {
        let result = self.0.nodes[number].probe().await;
        if let Err(error) = &result {
            tracing::debug!("a probe failed: {error}");
        }
        self.0.rotation.lock().probed(number, result, Instant::now());
        self.0.probe_ended.notify_waiters();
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
