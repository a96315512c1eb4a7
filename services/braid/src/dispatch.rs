//! Routing of requests on the HTTP port to their protocol.

mod body_memory;
mod download_memory;
mod proxy_config;
mod sender;

use std::convert::Infallible;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

use axum::Router;
use axum::body::{Body, HttpBody};
use axum::http::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, RETRY_AFTER};
use axum::http::{HeaderMap, Method, Request, Response, StatusCode, Uri};
use axum::response::IntoResponse;
use braid_gateway::{Gateway, S3Gateway, presigned_by, serves_path, signer, unavailable};
use braid_metadata::LoadSettings;
use braid_pages::Pages;
use braid_resources::memory_budget::{Exhausted, budget};
use braid_resources::shares::{Capacity, Slots};
use braid_s3_server::{NeverReplace, RelayEndpoint, S3Endpoint};
use braid_types::relay;
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::SetOnce;
use tower::Service;
use tracing::{Instrument, Span};

use self::body_memory::BodyMemory;
pub(crate) use self::proxy_config::ProxyConfig;
use crate::http::{HEALTH_PATH, READY_PATH};
use crate::{http_span, metrics};

const METRICS_PATH: &str = "/metrics";

/// A response, to be awaited.
type Answer<T = Response<Body>> = BoxFuture<'static, T>;

/// The service that handles a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Destination {
    /// One of the gateway's protocols that are chosen by path.
    Api,
    /// The gateway's S3 API.
    S3,
    /// The web pages.
    Pages,
    /// The local store's own endpoint.
    Store,
    /// The URLs that stand in for a bucket's presigned ones.
    Relay,
    /// The metrics of the process.
    Meters,
}

/// The local store's service, and the id of the only key that it accepts.
#[derive(Debug, Clone)]
pub(crate) struct ServedStore {
    pub(crate) endpoint: S3Endpoint,
    pub(crate) key_id: String,
}

/// Slot for the gateway, empty until its dependencies are available.
#[derive(Clone, Default)]
pub(crate) struct GatewaySlot(Arc<OnceLock<Protocols>>);

/// The protocols of a gateway.
#[derive(Clone)]
struct Protocols {
    routes: Router,
    s3: S3Gateway,
    pages: Pages,
    opened: Arc<SetOnce<()>>,
}

impl GatewaySlot {
    /// Takes requests for `gateway` and `pages` from now on. They wait until the slot is [opened](Self::open).
    pub(crate) fn fill(&self, gateway: &Gateway, pages: Pages) {
        let protocols =
            Protocols { routes: gateway.routes(), s3: gateway.s3(), pages, opened: Arc::default() };
        assert!(self.0.set(protocols).is_ok(), "a process has one gateway");
    }

    /// Serves the requests that have waited, and all later ones.
    pub(crate) fn open(&self) {
        let protocols = self.0.get().expect("the slot is filled first");
        protocols.opened.set(()).expect("a gateway is opened once");
    }

    /// Returns whether the request's host name is reserved for the gateway's S3 API.
    fn has_host(&self, headers: &HeaderMap) -> bool {
        self.0.get().is_some_and(|protocols| protocols.s3.has_host(headers))
    }
}

/// Routes each request to its service.
#[derive(Clone)]
pub(crate) struct Dispatch {
    checks: Router,
    store: Option<Arc<ServedStore>>,
    gateway: Option<GatewaySlot>,
    relay: Option<Arc<RelayEndpoint>>,
    proxy_config: Arc<ProxyConfig>,
    /// Whether it serves metrics and readiness.
    monitors: bool,
    /// A slot for each request to the gateway whose response has not begun.
    room: Slots,
}

impl Dispatch {
    /// Creates a router for these services. Requests for any other service get a 404.
    pub(crate) fn new(checks: Router, store: Option<ServedStore>, gateway: Option<GatewaySlot>) -> Self {
        Self {
            checks,
            store: store.map(Arc::new),
            gateway,
            relay: None,
            proxy_config: Arc::default(),
            monitors: true,
            room: Slots::new(Capacity::of_tasks(0)),
        }
        .limited(LoadSettings::default())
    }

    /// Sets the addresses at which the port is reached.
    pub(crate) fn behind(self, proxy_config: ProxyConfig) -> Self {
        Self { proxy_config: Arc::new(proxy_config), ..self }
    }

    /// Serves the URLs of a relay.
    pub(crate) fn with_relay(self, relay: Option<RelayEndpoint>) -> Self {
        Self { relay: relay.map(Arc::new), ..self }
    }

    /// Bounds the requests to the gateway. Uploads spend most of their time outside of the service's own limit.
    pub(crate) fn limited(self, load: LoadSettings) -> Self {
        let affordable = budget().max_requests();
        Self { room: Slots::new(Capacity::of_tasks(affordable.min(4 * load.max_requests))), ..self }
    }

    /// Returns a router without metrics and readiness, and one with nothing else.
    pub(crate) fn split(self) -> (Self, Self) {
        let monitoring = Self::new(self.checks.clone(), None, None);
        (Self { monitors: false, ..self }, monitoring)
    }

    /// Begins to answer a request. Every request allocates and copies the future, so what is large in it is boxed.
    fn answer(&self, request: Request<Body>) -> Answer<Result<Response<Body>, Infallible>> {
        let key_id = self.store.as_ref().map(|store| store.key_id.as_str());
        let (uri, headers) = (request.uri(), request.headers());
        let by_host = || self.gateway.as_ref().is_some_and(|gateway| gateway.has_host(headers));
        let destination = destination(uri, headers, key_id, self.gateway.is_some(), by_host);
        let span = if destination == Destination::Meters { Span::none() } else { http_span::begin(&request) };
        let is_head = request.method() == Method::HEAD;
        let tenant = sender::sender(headers, presigned_by(uri));
        let slot = self.room.try_take(tenant, 1);
        let is_limited = matches!(
            destination,
            Destination::Api | Destination::S3 | Destination::Pages | Destination::Relay
        );
        let dispatch = self.clone();
        let answering = async move {
            if is_limited
                && slot.is_some()
                && let Some(closed) = dispatch.protocols().filter(|protocols| !protocols.opened.initialized())
            {
                Box::pin(closed.opened.wait()).await;
            }
            let mut response = match slot {
                None if is_limited => overloaded(destination, request.uri()),
                _ => dispatch.route_within_budget(destination, request).await,
            };
            drop(slot);
            if [StatusCode::SERVICE_UNAVAILABLE, StatusCode::TOO_MANY_REQUESTS].contains(&response.status()) {
                response.headers_mut().entry(RETRY_AFTER).or_insert(1.into());
            }
            http_span::finish(response.status());
            Ok(if is_head { without_body(response) } else { response })
        };
        Box::pin(tenant.scope(answering.instrument(span)))
    }

    /// Routes a request, or refuses it if its body or its download gets no memory.
    async fn route_within_budget(
        &self,
        destination: Destination,
        mut request: Request<Body>,
    ) -> Response<Body> {
        let (uri, is_get) = (request.uri().clone(), request.method() == Method::GET);
        let refuse = |refusal: Exhausted| slow_down(destination, &uri, &refusal.to_string());
        let memory = BodyMemory::attach(&budget().bodies, &mut request, destination).await;
        let refused = || memory.as_ref()?.refusal().map(refuse);
        if let Some(response) = refused() {
            return response;
        }
        let response = self.route(destination, request).await;
        // A protocol reports a body that was refused midway as the client's fault, which the client would not retry.
        let response = refused().unwrap_or(response);
        if !is_get {
            return response;
        }
        download_memory::attach(&budget().downloads, response, destination).await.unwrap_or_else(refuse)
    }

    fn route(&self, destination: Destination, request: Request<Body>) -> Answer {
        match destination {
            Destination::Api => self.api(request),
            Destination::S3 => self.s3(request),
            Destination::Pages => self.pages(request),
            Destination::Meters if self.monitors => Box::pin(what_is_counted()),
            Destination::Meters => at_once(StatusCode::NOT_FOUND),
            Destination::Store => self.store(request),
            Destination::Relay => match self.relay.clone() {
                Some(relay) => Box::pin(async move { relay.answer(request).await }),
                None => at_once(StatusCode::NOT_FOUND),
            },
        }
    }

    fn protocols(&self) -> Option<&Protocols> {
        self.gateway.as_ref()?.0.get()
    }

    fn api(&self, mut request: Request<Body>) -> Answer {
        self.proxy_config.add_origin(&mut request);
        match self.protocols() {
            Some(protocols) => Box::pin(protocols.routes.clone().call(request).map(answered)),
            None if self.gateway.is_none() => at_once(StatusCode::NOT_FOUND),
            None => at_once(unavailable(request.uri().path(), "the server is starting")),
        }
    }

    fn pages(&self, mut request: Request<Body>) -> Answer {
        self.proxy_config.add_origin(&mut request);
        match self.protocols().map(|protocols| protocols.pages.clone()) {
            Some(pages) => Box::pin(async move { pages.answer(request).await }),
            None => at_once(braid_pages::unavailable("the server is starting")),
        }
    }

    fn s3(&self, mut request: Request<Body>) -> Answer {
        forget_other_credentials(&mut request);
        let Some(protocols) = self.protocols() else { return at_once(StatusCode::SERVICE_UNAVAILABLE) };
        if !protocols.s3.has_host(request.headers()) {
            self.proxy_config.restore_public_host(&mut request);
        }
        Box::pin(protocols.s3.clone().call(request).map(answered))
    }

    fn store(&self, mut request: Request<Body>) -> Answer {
        let Some(store) = &self.store else { return at_once(StatusCode::NOT_FOUND) };
        forget_other_credentials(&mut request);
        // Only the gateway's own service presigns URLs for the store beside it, each for a new object.
        if self.gateway.is_some() && presigned_by(request.uri()).is_some() {
            self.proxy_config.restore_store_host(&mut request);
            request.extensions_mut().insert(NeverReplace);
        }
        Box::pin(store.endpoint.clone().call(request).map(answered))
    }
}

impl Service<Request<Body>> for Dispatch {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        if !self.monitors && request.uri().path() == READY_PATH {
            return Box::pin(std::future::ready(Ok(StatusCode::NOT_FOUND.into_response())));
        }
        if [HEALTH_PATH, READY_PATH].contains(&request.uri().path()) {
            return Box::pin(self.checks.call(request));
        }
        self.answer(request)
    }
}

/// Returns all operations of the HTTP port but those of S3, each as a method, a space and a path with `{parameters}`.
pub fn http_operations() -> Vec<String> {
    let own = [HEALTH_PATH, READY_PATH, METRICS_PATH].map(|path| format!("GET {path}"));
    let relayed = ["GET", "PUT"].map(|method| format!("{method} {}", relay::PATH));
    [own.to_vec(), relayed.to_vec(), braid_gateway::operations(), braid_pages::operations()].concat()
}

fn overloaded(destination: Destination, uri: &Uri) -> Response<Body> {
    ::metrics::counter!("braid_requests_shed_total", "api" => "http", "reason" => "queue_full").increment(1);
    slow_down(destination, uri, "the server is overloaded: try again later")
}

/// Returns the response by which a protocol asks its clients to try again later.
fn slow_down(destination: Destination, uri: &Uri, message: &str) -> Response<Body> {
    match destination {
        Destination::Api => return unavailable(uri.path(), message),
        Destination::Pages => return braid_pages::unavailable(message),
        _ => {}
    }
    let error = format!("<Error><Code>SlowDown</Code><Message>{message}</Message></Error>");
    (StatusCode::SERVICE_UNAVAILABLE, [(CONTENT_TYPE, "application/xml")], error).into_response()
}

/// Drops the body of a response to HEAD, which HTTP/2 would send.
fn without_body(response: Response<Body>) -> Response<Body> {
    let (mut parts, body) = response.into_parts();
    if let Some(length) = body.size_hint().exact() {
        parts.headers.entry(CONTENT_LENGTH).or_insert(length.into());
    }
    Response::from_parts(parts, Body::empty())
}

fn at_once(response: impl IntoResponse) -> Answer {
    Box::pin(std::future::ready(response.into_response()))
}

fn answered(result: Result<Response<Body>, Infallible>) -> Response<Body> {
    let Ok(response) = result;
    response
}

/// Routes by signature before path, because a bucket may have the same name as an API path. With a gateway,
/// only requests signed with the local store's key go to that store; any other signer is a user.
fn destination(
    uri: &Uri,
    headers: &HeaderMap,
    store_key: Option<&str>,
    has_gateway: bool,
    by_host: impl FnOnce() -> bool,
) -> Destination {
    match signer(uri, headers) {
        _ if uri.path() == relay::PATH => Destination::Relay,
        Some(signer) if store_key == Some(signer) || !has_gateway => Destination::Store,
        Some(_) => Destination::S3,
        None if by_host() => Destination::S3,
        None if serves_path(uri.path()) => Destination::Api,
        None if has_gateway && braid_pages::serves(uri, headers) => Destination::Pages,
        None if uri.path() == METRICS_PATH => Destination::Meters,
        None => Destination::Store,
    }
}

/// Returns the metrics in Prometheus's text format.
async fn what_is_counted() -> Response<Body> {
    let Some(page) = metrics::page().await else { return StatusCode::NOT_FOUND.into_response() };
    ([(CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], page).into_response()
}

/// Removes other credentials from a presigned request. Clients redirected to a presigned URL on the same host
/// resend their API credentials, which would count as a second signature.
fn forget_other_credentials(request: &mut Request<Body>) {
    if presigned_by(request.uri()).is_some() {
        request.headers_mut().remove(AUTHORIZATION);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to(uri: &str, authorization: Option<&str>) -> Destination {
        let mut headers = HeaderMap::new();
        if let Some(value) = authorization {
            headers.insert(AUTHORIZATION, value.parse().unwrap());
        }
        destination(&uri.parse().unwrap(), &headers, Some("BRDI1"), true, || false)
    }

    #[tokio::test]
    async fn a_response_to_head_has_the_length_of_its_body_but_not_the_body() {
        let mut starting = Dispatch::new(Router::new(), None, Some(GatewaySlot::default()));
        let mut ask = |method| {
            starting.call(Request::builder().method(method).uri("/api/v1").body(Body::empty()).unwrap())
        };
        let (get, head) = (answered(ask(Method::GET).await), answered(ask(Method::HEAD).await));
        let length = get.body().size_hint().exact().filter(|length| *length > 0).unwrap();
        assert_eq!(head.headers()[CONTENT_LENGTH], length.to_string());
        assert_eq!(head.body().size_hint().exact(), Some(0));
    }

    #[test]
    fn the_signature_decides_before_the_path() {
        let store = "AWS4-HMAC-SHA256 Credential=BRDI1/20260101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0";
        for (uri, authorization, expected) in [
            ("/api/v1/user", None, Destination::Api),
            ("/api/v1/user", Some("Basic YTpi"), Destination::Api),
            ("/api/v1", None, Destination::Api),
            ("/_health", None, Destination::Api),
            ("/api/v10", None, Destination::Store),
            ("/braid.local/api", None, Destination::Store),
            ("/api/v1/object", Some(store), Destination::Store),
            ("/api/v1/object?X-Amz-Credential=BRDI1%2F20260101", None, Destination::Store),
            ("/braid.local/x?X-Amz-Credential=BRDI1/2026", Some("Basic YTpi"), Destination::Store),
            (
                "/lake/main/x",
                Some("AWS4-HMAC-SHA256 Credential=BRDA1/2026/r/s3/aws4_request"),
                Destination::S3,
            ),
            ("/api/v1/user", Some("AWS BRDA1:c2ln"), Destination::S3),
            ("/lake/main/x?X-Amz-Credential=BRDA1/2026", None, Destination::S3),
            ("/ui/r/lake/", None, Destination::Pages),
            ("/", None, Destination::Store),
            ("/metrics", None, Destination::Meters),
            ("/metrics", Some("AWS BRDA1:c2ln"), Destination::S3),
            ("/metrics/x", None, Destination::Store),
        ] {
            assert_eq!(to(uri, authorization), expected, "{uri} {authorization:?}");
        }
    }

    #[test]
    fn a_host_decides_where_nobody_signed_and_without_a_gateway_all_is_the_store_s() {
        let uri: Uri = "/api/v1/user".parse().unwrap();
        let by = |has_gateway, by_host, headers: &HeaderMap| {
            destination(&uri, headers, Some("BRDI1"), has_gateway, || by_host)
        };
        assert_eq!(by(true, true, &HeaderMap::new()), Destination::S3);
        let signed = HeaderMap::from_iter([(AUTHORIZATION, "AWS K:c2ln".parse().unwrap())]);
        assert_eq!(by(false, false, &signed), Destination::Store);
    }

    #[test]
    fn signers_are_read_from_both_signatures_in_both_places() {
        let read = |uri: &str, value: &'static str| {
            let headers = HeaderMap::from_iter([(AUTHORIZATION, value.parse().unwrap())]);
            signer(&uri.parse().unwrap(), &headers).map(str::to_owned)
        };
        assert_eq!(read("/", "AWS4-HMAC-SHA256 Credential=K4/2026/r/s3/aws4_request").as_deref(), Some("K4"));
        assert_eq!(read("/", "AWS K2:c2ln").as_deref(), Some("K2"));
        assert_eq!(read("/?AWSAccessKeyId=Q2&Signature=x", "Basic a").as_deref(), Some("Q2"));
        assert_eq!(read("/?x=1", "Basic a"), None);
    }

    #[test]
    fn a_presigned_request_loses_what_the_api_was_shown() {
        let asked = |uri: &str| {
            let mut request =
                Request::builder().uri(uri).header(AUTHORIZATION, "Basic a").body(Body::empty()).unwrap();
            forget_other_credentials(&mut request);
            request.headers().contains_key(AUTHORIZATION)
        };
        assert!(!asked("/b.c/x?X-Amz-Credential=K/1"));
        assert!(asked("/b.c/x"));
    }
}
