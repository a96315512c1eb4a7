//! The response to REST and S3 clients that call the gRPC port by mistake.

use http::header::CONTENT_TYPE;
use http::{HeaderMap, HeaderValue, Response, StatusCode};
use tonic::body::Body;

/// The message, in the REST API's error format.
const MESSAGE: &str =
    r#"{"message": "this is the gRPC port; the REST and S3 APIs are on the HTTP port, 8000 by default"}"#;

/// Returns whether a request is a gRPC call.
pub(crate) fn is_grpc(headers: &HeaderMap) -> bool {
    let content_type = headers.get(CONTENT_TYPE).map(HeaderValue::as_bytes).unwrap_or_default();
    content_type.starts_with(b"application/grpc")
}

/// Returns the response to a request that is not a gRPC call.
pub(crate) fn answer() -> Response<Body> {
    let mut response = Response::new(Body::new(MESSAGE.to_owned()));
    *response.status_mut() = StatusCode::MISDIRECTED_REQUEST;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}
