//! The client's side of a connection to another process.

use std::error::Error;
use std::io;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::TryFutureExt;
use futures::future::MapErr;
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use tonic::Status;
use tonic::body::Body;
use tonic::transport::channel::ResponseFuture;
use tonic::transport::{self, Channel, Endpoint, Uri};
use tower::Service;

use crate::{DerivedTls, HandshakeError};

const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// The time for the handshake, which a busy process answers later than its kernel accepts the connection.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(2);

/// The time after a timeout in which no connection is tried. A channel connects for one waiting call after the other, so each
/// of them would wait for a timeout of its own.
const PAUSE: Duration = Duration::from_millis(100);

/// A channel to a process of the installation, which connects on first use. Cheap to clone.
///
/// Its calls carry the current trace context. They fail with `UNAUTHENTICATED` if the process has another key.
#[derive(Debug, Clone)]
pub struct PeerChannel(Channel);

impl PeerChannel {
    pub(crate) fn new(process: &'static str, endpoint: &Endpoint, tls: DerivedTls) -> Self {
        let connector = Arc::new(Connector { process, tls, timed_out: Mutex::default() });
        let connect = move |uri: Uri| Arc::clone(&connector).connect(uri).map_ok(TokioIo::new);
        Self(endpoint.connect_with_connector_lazy(tower::service_fn(connect)))
    }
}

impl Service<http::Request<Body>> for PeerChannel {
    type Response = http::Response<Body>;
    type Error = Status;
    type Future = MapErr<ResponseFuture, fn(transport::Error) -> Status>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Status>> {
        self.0.poll_ready(context).map_err(convert_error)
    }

    fn call(&mut self, mut request: http::Request<Body>) -> Self::Future {
        braid_trace_context::inject(request.headers_mut());
        self.0.call(request).map_err(convert_error as fn(transport::Error) -> Status)
    }
}

fn convert_error(error: transport::Error) -> Status {
    let mut causes = std::iter::successors(error.source(), |&cause| cause.source());
    match causes.find_map(|cause| cause.downcast_ref()) {
        Some(foreign @ NoConnection::Foreign(_)) => Status::unauthenticated(foreign.to_string()),
        _ => Status::from_error(Box::new(error)),
    }
}

#[derive(Debug, thiserror::Error)]
enum NoConnection {
    #[error("this {0} belongs to another installation: all processes need the same master key")]
    Foreign(&'static str),
    #[error("connecting timed out")]
    Timeout,
    #[error(transparent)]
    Socket(#[from] io::Error),
    #[error(transparent)]
    Handshake(HandshakeError),
}

struct Connector {
    /// The kind of process that is called, such as `worker`.
    process: &'static str,
    tls: DerivedTls,
    timed_out: Mutex<Option<Instant>>,
}

impl Connector {
    async fn connect(self: Arc<Self>, uri: Uri) -> Result<impl AsyncRead + AsyncWrite + Unpin, NoConnection> {
        if self.timed_out.lock().is_some_and(|time| time.elapsed() < PAUSE) {
            return Err(NoConnection::Timeout);
        }
        let address = uri.authority().map_or("", |authority| authority.as_str());
        let stream = self.wait_for(CONNECT_TIMEOUT, TcpStream::connect(address)).await??;
        stream.set_nodelay(true)?;
        self.wait_for(HANDSHAKE_TIMEOUT, self.tls.connect(stream)).await?.map_err(|error| match error {
            HandshakeError::OtherKey => NoConnection::Foreign(self.process),
            other => NoConnection::Handshake(other),
        })
    }

    async fn wait_for<T>(&self, limit: Duration, step: impl Future<Output = T>) -> Result<T, NoConnection> {
        timeout(limit, step).await.map_err(|_| {
            *self.timed_out.lock() = Some(Instant::now());
            NoConnection::Timeout
        })
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use futures::future::join_all;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use tonic::Code;
    use tower::{ServiceExt, service_fn};

    use super::*;
    use crate::peers::InstallationKey;

    async fn listen() -> (TcpListener, String) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        (listener, address)
    }

    fn open_channel(key: u8, address: &str) -> PeerChannel {
        InstallationKey::from([key; 32]).channel("worker", address).unwrap()
    }

    async fn call(channel: PeerChannel) -> Result<(), Status> {
        channel.oneshot(http::Request::post("/call").body(Body::empty()).unwrap()).await.map(drop)
    }

    #[tokio::test]
    async fn only_a_call_with_the_key_is_served_and_it_carries_no_secret() {
        let ((listener, address), key) = (listen().await, InstallationKey::from([1; 32]));
        let answer = service_fn(|request: http::Request<Body>| async move {
            assert!(!request.headers().contains_key("authorization"));
            Ok::<_, Infallible>(http::Response::new(Body::empty()))
        });
        tokio::spawn(key.server().serve_with_incoming(answer, key.incoming(listener)));
        call(open_channel(1, &address)).await.unwrap();

        let refused = call(open_channel(2, &address)).await.unwrap_err();
        assert_eq!(refused.code(), Code::Unauthenticated);
        assert!(refused.message().contains("this worker belongs to another installation"), "{refused}");
        let plain = Endpoint::from_shared(format!("http://{address}")).unwrap().connect_lazy();
        call(PeerChannel(plain)).await.unwrap_err();
    }

    #[tokio::test]
    async fn a_server_without_tls_is_named_as_such() {
        let (listener, address) = listen().await;
        tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").await.unwrap();
            stream.read_to_end(&mut Vec::new()).await
        });
        let failed = call(open_channel(1, &address)).await.unwrap_err();
        assert_eq!(failed.code(), Code::Unavailable);
        assert!(failed.message().contains("it does not use TLS"), "{failed}");
    }

    #[tokio::test(start_paused = true)]
    async fn the_calls_that_wait_for_a_frozen_process_share_one_timeout() {
        let ((_frozen, address), start) = (listen().await, Instant::now());
        let channel = open_channel(1, &address);
        for failed in join_all((0..20).map(|_| call(channel.clone()))).await {
            assert_eq!(failed.unwrap_err().code(), Code::Unavailable);
        }
        assert!(start.elapsed() <= 2 * HANDSHAKE_TIMEOUT, "{:?}", start.elapsed());
    }
}
