//! The gateway and its protocols.

use std::sync::Arc;

use axum::response::{IntoResponse, Response};
use axum::{Json, Router};
use braid_types::{Code, Error};
use http::StatusCode;

use crate::http::Protocol;
use crate::s3::{self, S3Gateway};
use crate::shared::{Parts, Settings, Shared};
use crate::{iceberg, rest, webhdfs};

/// The protocols that are chosen by the path of a request. S3 is chosen by its signature or its host. The last one answers
/// what no route takes.
const PROTOCOLS: [Protocol; 3] = [webhdfs::PROTOCOL, iceberg::PROTOCOL, rest::PROTOCOL];

/// Returns whether one of the gateway's [routes](Gateway::routes) is responsible for `path`.
pub fn serves_path(path: &str) -> bool {
    PROTOCOLS.iter().any(|protocol| protocol.serves(path))
}

/// Returns the operations of those routes, such as `GET /api/v1/repositories/{repository}`.
pub fn operations() -> Vec<String> {
    PROTOCOLS.iter().flat_map(|protocol| (protocol.operations)()).collect()
}

/// Returns the response for a request to `path` that cannot be served now, in the form of its protocol.
pub fn unavailable(path: &str, message: &str) -> Response {
    if webhdfs::PROTOCOL.serves(path) {
        return webhdfs::render_error(Error::new(Code::Unavailable, "", message));
    }
    if iceberg::PROTOCOL.serves(path) {
        return iceberg::render_error(Error::new(Code::Unavailable, "", message));
    }
    (StatusCode::SERVICE_UNAVAILABLE, Json(serde_json::json!({ "message": message }))).into_response()
}

/// The gateway. Gateways with the same dependencies are interchangeable.
#[derive(Clone)]
pub struct Gateway {
    shared: Arc<Shared>,
}

impl Gateway {
    /// Creates a gateway.
    pub fn new(parts: Parts, settings: Settings) -> Self {
        Self { shared: Arc::new(Shared { parts, settings }) }
    }

    /// Returns the routes of all protocols but S3.
    pub fn routes(&self) -> Router {
        self.routes_of(&PROTOCOLS)
    }

    pub(crate) fn routes_of(&self, protocols: &[Protocol]) -> Router {
        let routers = protocols.iter().map(|protocol| (protocol.router)(&self.shared));
        routers.reduce(Router::merge).unwrap_or_default().with_state(Arc::clone(&self.shared))
    }

    /// Returns the S3 API, whose buckets are repositories.
    pub fn s3(&self) -> S3Gateway {
        s3::api(&self.shared)
    }
}
