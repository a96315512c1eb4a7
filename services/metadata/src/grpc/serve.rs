//! The gRPC server around the handlers, from startup to shutdown.

use std::future::Future;
use std::pin::pin;
use std::time::Duration;

use braid_meters::GrpcCalls;
use braid_service::extend::Shutdown;
use braid_types::flow_control::{CALLS_PER_CONNECTION, CONNECTION_WINDOW, STREAM_WINDOW};
use braid_wire::proto::{MAX_HEADER_BYTES, public_descriptors};
use futures::future::BoxFuture;
use tokio::net::TcpListener;
use tonic::codec::CompressionEncoding::Gzip;
use tonic::service::Routes;
use tonic::transport::{self, Server};
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;
use tower::layer::util::{Identity, Stack};

use super::authentication::{ANONYMOUS_MESSAGE_BYTES, AuthenticationLayer};
use super::handlers::methods;
use super::in_process::InProcess;
use super::router::Router;
use crate::background;
use crate::startup::Metadata;

/// Interval and timeout of keepalive probes on idle connections, so that work for vanished clients stops.
const PROBE_INTERVAL: Duration = Duration::from_secs(30);
const PROBE_TIMEOUT: Duration = Duration::from_secs(20);

/// Timeout for sending the responses of interrupted calls.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// Middleware in front of the services. Calls are counted before authentication.
type Layers = Stack<AuthenticationLayer, Stack<GrpcCalls, Identity>>;

/// Completes when the server is to shut down.
type Signal<'a> = BoxFuture<'a, ()>;

/// An error that ended serving.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The server failed.
    #[error("the gRPC server failed: {0}")]
    Transport(#[from] transport::Error),
    /// The reflection service cannot be built.
    #[error("the contract cannot be described: {0}")]
    Reflection(#[from] tonic_reflection::server::Error),
}

impl Metadata {
    /// Serves on `listener` until `shutdown` completes; also runs the background tasks of a node.
    ///
    /// Shutdown is graceful: the port closes, the health service reports it, streams end with `unavailable`,
    /// and other calls have [`Settings::drain`](braid_service::Settings::drain) to finish. Remaining calls are then
    /// interrupted; a transaction that is already committing continues in the store.
    pub fn serve<'a>(
        self,
        listener: TcpListener,
        shutdown: impl Future<Output = ()> + Send + 'a,
    ) -> BoxFuture<'a, Result<(), ServeError>> {
        self.serve_boxed(listener, Box::pin(shutdown))
    }

    fn serve_boxed(
        self,
        listener: TcpListener,
        shutdown: Signal<'_>,
    ) -> BoxFuture<'_, Result<(), ServeError>> {
        Box::pin(self.serve_until(listener, shutdown))
    }

    async fn serve_until(self, listener: TcpListener, shutdown: Signal<'_>) -> Result<(), ServeError> {
        let calls = self.service.shutdown.clone();
        // Stop all work when this future ends or is dropped.
        let _on_any_end = calls.draining.clone().drop_guard();
        let (health, router) = self.router().await?;
        let server = self.server();
        let background = background::start(&self.service, &calls.draining);
        let incoming = braid_tls::incoming(listener, self.service.settings.tls.clone());
        let begin_draining = async {
            shutdown.await;
            tracing::info!("shutting down");
            health.set_service_status("", ServingStatus::NotServing).await;
            calls.draining.cancel();
        };
        let serving = server.serve_with_incoming_shutdown(router, incoming, begin_draining);
        let ended = drained(serving, &calls, self.service.settings.drain).await;
        calls.draining.cancel();
        background.ended().await;
        self.service.flush().await;
        ended
    }

    /// Returns the gRPC services without a server or authentication, for tests and benchmarks.
    pub fn in_process(&self) -> InProcess {
        InProcess::new(Router::new(self.service(), methods(), Routes::default()))
    }

    /// Runs the background tasks of a node until `shutdown` completes, then ends calls as [`Metadata::serve`]
    /// does. For a process that only calls its [`Metadata::service`].
    pub async fn run_background_tasks(self, shutdown: impl Future<Output = ()> + Send) {
        let calls = self.service.shutdown.clone();
        let _on_any_end = calls.draining.clone().drop_guard();
        let background = background::start(&self.service, &calls.draining);
        shutdown.await;
        calls.draining.cancel();
        background.ended().await;
        self.service.flush().await;
    }

    fn server(&self) -> Server<Layers> {
        let server = Server::builder()
            // Only to tell HTTP clients that they have the wrong port.
            .accept_http1(true)
            .http2_keepalive_interval(Some(PROBE_INTERVAL))
            .http2_keepalive_timeout(Some(PROBE_TIMEOUT))
            .http2_max_header_list_size(MAX_HEADER_BYTES)
            .initial_stream_window_size(STREAM_WINDOW)
            .initial_connection_window_size(CONNECTION_WINDOW)
            .max_concurrent_streams(CALLS_PER_CONNECTION);
        let counted = server.layer(GrpcCalls::new("grpc", braid_wire::methods()));
        counted.layer(AuthenticationLayer::new(self.service()))
    }

    async fn router(&self) -> Result<(HealthReporter, Router), ServeError> {
        let (health, health_service) = tonic_health::server::health_reporter();
        let descriptors = public_descriptors();
        let reflection = || {
            tonic_reflection::server::Builder::configure()
                .register_encoded_file_descriptor_set(&descriptors)
                .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        };
        let limit = ANONYMOUS_MESSAGE_BYTES;
        let others = Routes::new(health_service.accept_compressed(Gzip).max_decoding_message_size(limit))
            .add_service(reflection().build_v1()?.accept_compressed(Gzip).max_decoding_message_size(limit))
            // Python's library knows only the older version.
            .add_service(
                reflection().build_v1alpha()?.accept_compressed(Gzip).max_decoding_message_size(limit),
            );
        let router = Router::new(self.service(), methods(), others);
        for name in router.services() {
            health.set_service_status(name, ServingStatus::Serving).await;
        }
        Ok((health, router))
    }
}

/// Waits for `serving` to end, at most `drain` after draining began.
async fn drained(
    serving: impl Future<Output = Result<(), transport::Error>>,
    calls: &Shutdown,
    drain: Duration,
) -> Result<(), ServeError> {
    let mut serving = pin!(serving);
    let too_long = async {
        calls.draining.cancelled().await;
        tokio::time::sleep(drain).await;
    };
    tokio::select! {
        ended = &mut serving => return Ok(ended?),
        () = too_long => tracing::warn!("interrupting calls that did not finish in time"),
    }
    calls.halted.cancel();
    match tokio::time::timeout(FLUSH_TIMEOUT, serving).await {
        Ok(ended) => Ok(ended?),
        Err(_) => Ok(()),
    }
}
