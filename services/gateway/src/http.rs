//! The HTTP front: what every request passes before the handler of its protocol.
//!
//! A protocol adds its prefixes, a router and its form of errors. The front counts a request, gives it an id,
//! authenticates it, and passes the service's warnings on.

mod authentication;
mod headers;
mod layer;

use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::response::Response;
use braid_metadata::Warnings;
use braid_meters::Operations;
use braid_types::Error;
use http::Method;

pub(crate) use self::authentication::Anonymous;
use self::headers::RequestIds;
use self::layer::FrontLayer;
use crate::shared::Shared;

/// Maximum body size of a request other than an upload, in bytes.
pub(crate) const BODY_BYTES: usize = 16 << 20;
/// The same on a route without authentication, so that strangers cannot hold the memory for uploads.
pub(crate) const OPEN_BODY_BYTES: usize = 64 << 10;

/// Shared state of the handlers.
pub(crate) type App = Arc<Shared>;

/// A protocol on the HTTP port.
pub(crate) struct Protocol {
    /// The paths below which it answers every request.
    pub(crate) prefixes: &'static [&'static str],
    /// Builds its routes, each behind a [`Front`].
    pub(crate) router: fn(&App) -> Router<App>,
    /// Lists its operations, each as a method, a space and a path with `{parameters}`.
    pub(crate) operations: fn() -> Vec<String>,
}

/// The middleware of one protocol.
pub(crate) struct Front {
    app: App,
    operations: Operations,
    request_ids: RequestIds,
    render_error: fn(Error) -> Response,
}

/// The callers of a route.
#[derive(Clone, Copy)]
pub(crate) enum Access {
    Open,
    /// Handlers find a [`BoundService`](crate::bound_service::BoundService) in the request's extensions.
    Authenticated,
}

impl Protocol {
    pub(crate) fn serves(&self, path: &str) -> bool {
        self.prefixes.iter().any(|prefix| is_below(path, prefix))
    }
}

/// Returns whether `path` is `prefix` or a path in it.
pub(crate) fn is_below(path: &str, prefix: &str) -> bool {
    path.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

impl Front {
    /// Creates the middleware. `operations` are keyed by [`operation_key`].
    pub(crate) fn new(app: &App, operations: Operations, render_error: fn(Error) -> Response) -> Arc<Self> {
        let request_ids = RequestIds::new(&*app.parts.random);
        Arc::new(Self { app: Arc::clone(app), operations, request_ids, render_error })
    }

    /// Counts a request under `key`, gives it an id, and passes on the warnings of `handle`.
    pub(crate) async fn answer<F: Future<Output = Response>>(
        &self,
        key: &str,
        request: Request,
        handle: impl FnOnce(Request, Warnings) -> F,
    ) -> Response {
        let (waiting, warnings) = (self.operations.begin(key), Warnings::default());
        let id = headers::request_id(&self.request_ids, &request);
        let mut response = handle(request, warnings.clone()).await;
        headers::add_common(response.headers_mut(), id);
        warnings.pass_on(response.headers_mut());
        waiting.answered().ended(response.status().as_u16());
        response
    }

    /// Puts the middleware in front of the routes of `router`.
    pub(crate) fn guard(self: &Arc<Self>, router: Router<App>, access: Access) -> Router<App> {
        router.layer(self.layer(access))
    }

    /// Returns the middleware as a layer. Use no other, because each layer clones all inner layers per request.
    pub(crate) fn layer(self: &Arc<Self>, access: Access) -> FrontLayer {
        FrontLayer { front: Arc::clone(self), access }
    }
}

/// Returns the key under which the requests of a route are counted.
pub(crate) fn operation_key(method: &Method, route: &str) -> String {
    [method.as_str(), route].join(" ")
}
