//! Headers of every response.

use axum::extract::{MatchedPath, Request};
use axum::middleware::Next;
use axum::response::Response;
use http::HeaderValue;
use http::header::{HeaderName, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS};
use tracing::Span;

use super::App;

const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// Sets the request id, using the caller's if there is one, and headers that keep browsers from
/// misinterpreting the response.
pub(crate) async fn common(app: &App, request: Request, next: Next) -> Response {
    let id = request.headers().get(REQUEST_ID).cloned().unwrap_or_else(|| fresh_id(app));
    name_span(&request, &id);
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(REQUEST_ID, id);
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN"));
    response
}

/// Names the request's span after the endpoint, and records the request id in it.
fn name_span(request: &Request, id: &HeaderValue) {
    let span = Span::current();
    if let Some(endpoint) = request.extensions().get::<MatchedPath>()
        && !span.is_disabled()
    {
        braid_trace_context::rename([request.method().as_str(), endpoint.as_str()].join(" "));
        span.record("http.route", endpoint.as_str());
    }
    if let Ok(id) = id.to_str() {
        span.record("http_request_id", id);
    }
}

fn fresh_id(app: &App) -> HeaderValue {
    let id = hex::encode(app.parts.random.bytes::<16>());
    HeaderValue::from_str(&id).expect("digits may stand in a header")
}
