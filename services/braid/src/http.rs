//! The HTTP port: its listener, and health and readiness checks.

mod continuing;

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::serve::ListenerExt;
use axum::{Json, Router, ServiceExt};
use braid_objects::{InternalKey, LocalStore};
use braid_s3_server::s3_endpoint;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::dispatch::{Dispatch, ServedStore};
use crate::readiness::Readiness;
use crate::storage::LOCAL_BUCKET;
use continuing::{Connections, Continuing, Interim};

pub(crate) const HEALTH_PATH: &str = "/healthz";
pub(crate) const READY_PATH: &str = "/readyz";

/// Binds a listener to `address`.
pub(crate) async fn bind(address: SocketAddr, what: &str) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.map_err(|error| {
        let hint = match error.kind() {
            ErrorKind::AddrInUse => "another program, or another `braid`, uses this port",
            ErrorKind::AddrNotAvailable => "this machine does not have this address",
            _ => return anyhow::Error::new(error).context(format!("cannot listen for {what} on {address}")),
        };
        let option = what.to_lowercase();
        anyhow::anyhow!("cannot listen for {what} on {address}: {hint}; choose another with --{option}")
    })
}

/// Serves `/healthz`: the process is running.
pub(crate) fn health() -> Router {
    Router::new().route(HEALTH_PATH, get(|| async { "ok\n" }))
}

/// Serves `/readyz`: whether the process's dependencies are available, and which are missing.
pub(crate) fn ready(readiness: Arc<Readiness>) -> Router {
    let answer = move || {
        let readiness = Arc::clone(&readiness);
        async move { say(&readiness).await }
    };
    Router::new().route(READY_PATH, get(answer))
}

async fn say(readiness: &Readiness) -> Response {
    let report = readiness.report().await;
    let status = if report.ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, Json(report)).into_response()
}

/// Wraps the local store as a service.
pub(crate) fn served(store: Arc<LocalStore>, key: &InternalKey) -> ServedStore {
    let endpoint = s3_endpoint(store, key, [LOCAL_BUCKET.to_owned()]);
    ServedStore { endpoint, key_id: key.access_key_id.clone() }
}

/// Serves until `stop`, then waits for transfers in flight.
pub(crate) async fn serve(
    listener: TcpListener,
    dispatch: Dispatch,
    stop: CancellationToken,
) -> std::io::Result<()> {
    // The connection still works if the option cannot be set.
    let listener = listener.tap_io(|connection| drop(connection.set_nodelay(true)));
    let service = Continuing(dispatch).into_make_service_with_connect_info::<Interim>();
    axum::serve(Connections(listener), service).with_graceful_shutdown(stop.cancelled_owned()).await
}
