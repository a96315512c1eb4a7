//! The HTTP front: what every request passes before the handler of its protocol.
//!
//! A protocol adds its prefixes, a router and its form of errors. The front counts a request, gives it an id,
//! authenticates it, and passes the service's warnings on.

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

use axum::Router;
use axum::body::HttpBody;
use axum::extract::{DefaultBodyLimit, FromRequestParts, MatchedPath, Request};
use axum::response::Response;
use braid_metadata::{HookChain, Warnings};
use braid_meters::Operations;
use braid_tls::Peer;
use braid_types::{Error, Random};
use futures::future::BoxFuture;
use http::header::{HeaderName, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS};
use http::request::Parts;
use http::{HeaderMap, HeaderValue, Method};
use tower::{Layer, Service};
use tracing::Span;

use crate::bound_service::BoundService;
use crate::scripts::ScriptUser;
use crate::session;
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
    /// Handlers find a [`BoundService`] in the request's extensions.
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
        let id = request_id(&self.request_ids, &request);
        let mut response = handle(request, warnings.clone()).await;
        add_common(response.headers_mut(), id);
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

// Authentication of callers.

/// Authenticates a request, and puts the service, bound to its caller, in its extensions.
pub(crate) async fn authenticate(
    app: &Shared,
    request: &mut Request,
    warnings: &Warnings,
) -> Result<(), Error> {
    let peer = request.extensions().get::<Peer>().cloned().unwrap_or_default();
    let (principal, hook_chain) = match request.extensions_mut().remove() {
        Some(ScriptUser(principal, chain)) => (principal, chain),
        None => {
            let (headers, token) = (request.headers(), session::token(request));
            (app.parts.service.authenticate(headers, token, &peer).await?, HookChain::default())
        }
    };
    let mut service = app.service_for(principal, warnings);
    service.caller.hook_chain = hook_chain;
    service.caller.read_cache_headers(request.headers());
    request.extensions_mut().insert(service);
    Ok(())
}

/// A caller of an open route.
pub(crate) struct Anonymous {
    pub(crate) service: BoundService,
}

impl FromRequestParts<App> for Anonymous {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        let (peer, service) =
            (parts.extensions.get::<Peer>().cloned().unwrap_or_default(), &app.parts.service);
        let principal = service.anonymous(service.client_address(&parts.headers, &peer));
        Ok(Self { service: app.service_for(principal, &Warnings::default()) })
    }
}

// Headers of every response.

const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// Ids for requests that bring none. They count on from a random number, which saves each a system call.
pub(crate) struct RequestIds {
    first: u128,
    given: AtomicU64,
}

impl RequestIds {
    pub(crate) fn new(random: &dyn Random) -> Self {
        Self { first: u128::from_be_bytes(random.bytes()), given: AtomicU64::new(0) }
    }

    fn next(&self) -> HeaderValue {
        let id = self.first.wrapping_add(self.given.fetch_add(1, Ordering::Relaxed).into());
        let mut digits = [0; 32];
        hex::encode_to_slice(id.to_be_bytes(), &mut digits).expect("a byte takes two digits");
        HeaderValue::from_bytes(&digits).expect("digits may stand in a header")
    }
}

/// Returns the caller's request id or a new one, and records it in the request's span.
pub(crate) fn request_id(ids: &RequestIds, request: &Request) -> HeaderValue {
    let id = request.headers().get(REQUEST_ID).cloned().unwrap_or_else(|| ids.next());
    name_span(request, &id);
    id
}

/// Sets the request id, and headers that keep browsers from misinterpreting the response.
pub(crate) fn add_common(headers: &mut HeaderMap, id: HeaderValue) {
    headers.insert(REQUEST_ID, id);
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN"));
}

/// Names the request's span after the endpoint, and records the request id in it.
fn name_span(request: &Request, id: &HeaderValue) {
    let route = request.extensions().get::<MatchedPath>().map(MatchedPath::as_str);
    if let Some(route) = route.filter(|_| braid_trace_context::is_success_reported()) {
        braid_trace_context::rename([request.method().as_str(), route].join(" "));
    }
    Span::current().record("http.route", route).record("http_request_id", id.to_str().ok());
}

// The `Front` as the layer of a route.

#[derive(Clone)]
pub(crate) struct FrontLayer {
    front: Arc<Front>,
    access: Access,
}

/// A route behind the front. The router clones it for each request.
#[derive(Clone)]
pub(crate) struct Guarded<S> {
    layer: FrontLayer,
    route: Arc<S>,
}

impl<S> Layer<S> for FrontLayer {
    type Service = Guarded<S>;

    fn layer(&self, route: S) -> Guarded<S> {
        Guarded { layer: self.clone(), route: Arc::new(route) }
    }
}

impl<S> Service<Request> for Guarded<S>
where
    S: Service<Request, Response = Response, Error = Infallible, Future: Send>
        + Clone
        + Send
        + Sync
        + 'static,
{
    type Response = Response;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response, Infallible>>;

    /// The routes of a router are always ready.
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request) -> Self::Future {
        let Self { layer: FrontLayer { front, access }, route } = self.clone();
        let path = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
        let key = operation_key(request.method(), path);
        if !request.body().is_end_stream() {
            let limit = if matches!(access, Access::Open) { OPEN_BODY_BYTES } else { BODY_BYTES };
            DefaultBodyLimit::max(limit).apply(&mut request);
        }
        Box::pin(async move {
            let front = &*front;
            let handle = |mut request: Request, warnings: Warnings| async move {
                if matches!(access, Access::Authenticated)
                    && let Err(error) = authenticate(&front.app, &mut request, &warnings).await
                {
                    return (front.render_error)(error);
                }
                // A sign-in that another site asks for would give the browser that site's session.
                if matches!(access, Access::Open) && session::is_forged(&request) {
                    let message = "the request was sent by a page of another site";
                    return (front.render_error)(Error::new(
                        braid_types::Code::PermissionDenied,
                        "origin",
                        message,
                    ));
                }
                let answer = S::clone(&route).call(request);
                let Ok(response) = answer.await;
                response
            };
            Ok(front.answer(&key, request, handle).await)
        })
    }
}
