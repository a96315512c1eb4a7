//! The HTTP port: its listener, and health and readiness checks.

mod continuing;

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router, ServiceExt};
use braid_kv::KvError;
use braid_objects::{InternalKey, LocalStore};
use braid_s3_server::s3_endpoint;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::config::HttpConfig;
use crate::dispatch::{Dispatch, ServedStore};
use crate::readiness::Readiness;
use crate::server::reachable;
use braid_tls::ServerTls;
use continuing::{Accepted, Connections, Continuing};
use futures::future::OptionFuture;

pub(crate) const HEALTH_PATH: &str = "/healthz";
pub(crate) const READY_PATH: &str = "/readyz";

/// Binds a listener to `address`.
pub(crate) async fn bind(address: SocketAddr, what: &str) -> anyhow::Result<TcpListener> {
    bind_as(address, what, &what.to_lowercase()).await
}

/// The same, for a port whose option has another name.
pub(crate) async fn bind_as(address: SocketAddr, what: &str, option: &str) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.map_err(|error| {
        let hint = match error.kind() {
            ErrorKind::AddrInUse => "another program, or another `braid`, uses this port",
            ErrorKind::AddrNotAvailable => "this machine does not have this address",
            _ => return anyhow::Error::new(error).context(format!("cannot listen for {what} on {address}")),
        };
        anyhow::anyhow!("cannot listen for {what} on {address}: {hint}; choose another with --{option}")
    })
}

/// Serves `/healthz`: the process is running.
pub(crate) fn health() -> Router {
    Router::new().route(HEALTH_PATH, get(|| async { "ok\n" }))
}

/// Serves `/healthz` for a process with a key-value store. It fails if only a restart can make that store accept writes again.
pub(crate) fn health_of(readiness: Arc<Readiness>) -> Router {
    let answer = move || {
        std::future::ready(match readiness.kv_writable() {
            Some(Err(halted @ KvError::Halted { .. })) => {
                (StatusCode::SERVICE_UNAVAILABLE, format!("{halted}; restart the server\n"))
            }
            _ => (StatusCode::OK, "ok\n".to_owned()),
        })
    };
    Router::new().route(HEALTH_PATH, get(answer))
}

/// Serves `/readyz`: whether the process should get requests, and which dependencies have a problem.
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
    let endpoint = s3_endpoint(store, key, [braid_objects::LOCAL_BUCKET.to_owned()]);
    ServedStore { endpoint, key_id: key.access_key_id.clone() }
}

/// The HTTP port, and the monitoring port if there is one.
pub(crate) struct Ports {
    main: TcpListener,
    monitoring: Option<TcpListener>,
    tls: Option<ServerTls>,
    pub(crate) addresses: Addresses,
}

/// Where the HTTP ports listen.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Addresses {
    pub(crate) main: SocketAddr,
    monitoring: Option<SocketAddr>,
    scheme: &'static str,
}

impl Addresses {
    /// Returns the URL of the HTTP port for a client on this machine.
    pub(crate) fn url(&self) -> String {
        format!("{}://{}", self.scheme, reachable(self.main))
    }

    /// Prints the line of the monitoring port in a server's greeting, if there is one.
    pub(crate) fn print_monitoring(&self) {
        if let Some(address) = self.monitoring {
            println!("  monitoring  {}://{}", self.scheme, reachable(address));
        }
    }
}

impl Ports {
    pub(crate) async fn bind(address: SocketAddr, config: &HttpConfig) -> anyhow::Result<Self> {
        let main = bind(address, "HTTP").await?;
        let monitoring = OptionFuture::from(config.monitoring.map(|address| bind(address, "monitoring")))
            .await
            .transpose()?;
        let addresses = Addresses {
            main: main.local_addr()?,
            monitoring: monitoring.as_ref().map(TcpListener::local_addr).transpose()?,
            scheme: if config.tls.is_some() { "https" } else { "http" },
        };
        Ok(Self { main, monitoring, tls: config.tls.clone(), addresses })
    }

    /// Serves until `stop`, then waits for transfers in flight.
    pub(crate) async fn serve(self, dispatch: Dispatch, stop: CancellationToken) -> std::io::Result<()> {
        let serve = |listener, dispatch| {
            let service = Continuing(dispatch).into_make_service_with_connect_info::<Accepted>();
            let serving = axum::serve(Connections(listener, self.tls.clone()), service);
            serving.with_graceful_shutdown(stop.clone().cancelled_owned()).into_future()
        };
        let Some(monitoring) = self.monitoring else { return serve(self.main, dispatch).await };
        let (for_users, for_monitoring) = dispatch.split();
        tokio::try_join!(serve(self.main, for_users), serve(monitoring, for_monitoring)).map(drop)
    }
}
