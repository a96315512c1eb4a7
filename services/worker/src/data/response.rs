//! The responses of the data port.

use braid_cache::{Grant, InvalidGrant};
use braid_types::{Code, Error};
use braid_wire::remote_exception::{self, ACCESS_CONTROL, ILLEGAL_ARGUMENT, IO};
use bytes::Bytes;
use futures::{Stream, TryStreamExt, stream};
use http::header::{
    ACCEPT_RANGES, ALLOW, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_RANGE,
    CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, X_CONTENT_TYPE_OPTIONS,
};
use http::{HeaderName, HeaderValue, StatusCode};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, StreamBody};
use hyper::body::Frame;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::request::{Refusal, Wanted, entity_tag};

pub(super) type Response = http::Response<UnsyncBoxBody<Bytes, Error>>;

const IN_NAMES: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'-').remove(b'_');

/// Returns the response with an object's data. An error in `content` breaks the connection before the stated length.
pub(super) fn data(
    grant: &Grant,
    Wanted { span, is_partial, .. }: &Wanted,
    content: impl Stream<Item = Result<Bytes, Error>> + Send + 'static,
) -> Response {
    let status = if *is_partial { StatusCode::PARTIAL_CONTENT } else { StatusCode::OK };
    let mut response = with_body(status, span.end - span.start, content);
    let mut set = |name, value: &str| set_header(&mut response, name, value);
    set(CONTENT_TYPE, "application/octet-stream");
    set(CONTENT_TYPE, &grant.content_type);
    set(ETAG, &entity_tag(&grant.object));
    set(ACCEPT_RANGES, "bytes");
    set(CACHE_CONTROL, "private");
    set(CONTENT_SECURITY_POLICY, "default-src 'none'; sandbox");
    set(X_CONTENT_TYPE_OPTIONS, "nosniff");
    if *is_partial {
        set(CONTENT_RANGE, &format!("bytes {}-{}/{}", span.start, span.end - 1, grant.object.size));
    }
    if !grant.download_name.is_empty() {
        let name = utf8_percent_encode(&grant.download_name, IN_NAMES);
        set(CONTENT_DISPOSITION, &format!("attachment; filename*=UTF-8''{name}"));
    }
    response
}

/// Returns an error in the form of WebHDFS, on every path: Hadoop takes any other JSON for success.
pub(super) fn refused(refusal: &Refusal) -> Response {
    let (status, class, message) = explain(refusal);
    let body = Bytes::from(remote_exception::body(class, &message).to_string());
    let mut response = with_body(status, body.len() as u64, stream::iter([Ok(body)]));
    set_header(&mut response, CONTENT_TYPE, "application/json");
    match refusal {
        Refusal::Method => set_header(&mut response, ALLOW, "GET, HEAD"),
        Refusal::Range(size) => set_header(&mut response, CONTENT_RANGE, &format!("bytes */{size}")),
        _ => {}
    }
    response
}

fn explain(refusal: &Refusal) -> (StatusCode, &'static str, String) {
    match refusal {
        Refusal::Path => {
            let message = "this is the data port of a Braid worker: it serves only URLs that nodes give out";
            (StatusCode::NOT_FOUND, IO, message.to_owned())
        }
        Refusal::Method => (StatusCode::METHOD_NOT_ALLOWED, IO, "only GET and HEAD are served".to_owned()),
        Refusal::Grant(reason @ InvalidGrant::Forged) => {
            (StatusCode::FORBIDDEN, ACCESS_CONTROL, reason.to_string())
        }
        Refusal::Grant(reason) => (StatusCode::FORBIDDEN, IO, reason.to_string()),
        Refusal::Parameter(name) => {
            (StatusCode::BAD_REQUEST, ILLEGAL_ARGUMENT, format!("'{name}' must be a number of bytes"))
        }
        Refusal::Offset(size) => {
            (StatusCode::FORBIDDEN, IO, format!("the offset is beyond the file, which has {size} bytes"))
        }
        Refusal::Range(size) => {
            let message = format!("the range is outside the object, which has {size} bytes");
            (StatusCode::RANGE_NOT_SATISFIABLE, IO, message)
        }
        Refusal::Failed(error) => match error.code() {
            Code::DataNotFound => (StatusCode::GONE, IO, error.to_string()),
            Code::PreconditionFailed => (StatusCode::PRECONDITION_FAILED, IO, error.to_string()),
            _ if error.is_retryable() => (StatusCode::SERVICE_UNAVAILABLE, IO, error.to_string()),
            _ => (StatusCode::INTERNAL_SERVER_ERROR, IO, error.to_string()),
        },
    }
}

fn with_body(
    status: StatusCode,
    length: u64,
    content: impl Stream<Item = Result<Bytes, Error>> + Send + 'static,
) -> Response {
    let mut response = Response::new(StreamBody::new(content.map_ok(Frame::data)).boxed_unsync());
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_LENGTH, length.into());
    response
}

/// Sets a header, unless the text is empty or cannot be in one.
fn set_header(response: &mut Response, name: HeaderName, value: &str) {
    if let Some(value) = HeaderValue::from_str(value).ok().filter(|value| !value.is_empty()) {
        response.headers_mut().insert(name, value);
    }
}
