//! Transport of calls: over a connection, or directly to an in-process service.

use http::{Request, Response};
use tonic::body::Body;
use tonic::codegen::StdError;
use tower::util::BoxCloneSyncService;
use tower::{Service, ServiceExt};

/// Any service that handles gRPC requests.
pub(crate) type Transport = BoxCloneSyncService<Request<Body>, Response<Body>, TransportError>;

/// The transport's error for a call that got no response.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(crate) struct TransportError(StdError);

/// Erases the type of `service`.
pub(crate) fn transport<S>(service: S) -> Transport
where
    S: Service<Request<Body>, Response = Response<Body>> + Clone + Send + Sync + 'static,
    S::Error: Into<StdError>,
    S::Future: Send,
{
    BoxCloneSyncService::new(service.map_err(|error: S::Error| TransportError(error.into())))
}
