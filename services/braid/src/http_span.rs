//! The span of an HTTP request, with the attributes that OpenTelemetry's conventions name.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use tracing::field::Empty;
use tracing::{Span, info_span};

/// Begins the span of a request, in the caller's trace. The handler records the request id and a more
/// specific name.
pub(crate) fn begin(request: &Request<Body>) -> Span {
    let span = info_span!(
        "http",
        otel.name = request.method().as_str(),
        otel.kind = "server",
        otel.status_code = Empty,
        http.request.method = request.method().as_str(),
        http.route = Empty,
        url.path = request.uri().path(),
        http.response.status_code = Empty,
        http_request_id = Empty,
        trace_id = Empty,
    );
    braid_trace_context::extract(&span, request.headers());
    span
}

/// Records the response status in the current span, which only traces and debug logs show.
pub(crate) fn finish(status: StatusCode) {
    if !braid_trace_context::is_success_reported() {
        return;
    }
    let span = Span::current();
    span.record("http.response.status_code", status.as_u16());
    tracing::debug!("answered");
    if status.is_server_error() {
        span.record("otel.status_code", "ERROR");
    }
}
