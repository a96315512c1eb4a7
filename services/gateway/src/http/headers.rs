//! Headers of every response.

use std::sync::atomic::{AtomicU64, Ordering};

use axum::extract::{MatchedPath, Request};
use braid_types::Random;
use http::header::{HeaderName, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS};
use http::{HeaderMap, HeaderValue};
use tracing::Span;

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
