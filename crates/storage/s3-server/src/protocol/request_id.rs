//! Request ids, which link a user's report to the log.

use axum::body::Body;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::Random;
use http::header::{CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, HeaderName};
use http::{HeaderValue, Response};
use http_body_util::BodyExt;

const REQUEST_ID: HeaderName = HeaderName::from_static("x-amz-request-id");
const HOST_ID: HeaderName = HeaderName::from_static("x-amz-id-2");

/// The two ids that S3 assigns to each request.
#[derive(Debug)]
pub(super) struct RequestId {
    id: String,
    host: String,
}

impl RequestId {
    pub(super) fn new(random: &dyn Random) -> Self {
        let bytes = random.bytes::<32>();
        let (id, host) = bytes.split_at(8);
        Self { id: hex::encode_upper(id), host: STANDARD.encode(host) }
    }

    /// Records the id in the request's span.
    pub(super) fn record(&self) {
        tracing::Span::current().record("http_request_id", &self.id);
    }

    /// Adds the ids to a response's headers and, for an error, to its body. `path` is the request's path.
    pub(super) async fn put_into(self, path: &str, response: Response<Body>) -> Response<Body> {
        let mut response =
            if response.status().is_success() { response } else { self.told(path, response).await };
        let header = |text: &str| HeaderValue::from_str(text).expect("the ids are ASCII");
        response.headers_mut().insert(REQUEST_ID, header(&self.id));
        response.headers_mut().insert(HOST_ID, header(&self.host));
        // A line for each refusal would add to an overload.
        if response.status() == http::StatusCode::SERVICE_UNAVAILABLE {
            tracing::debug!(request_id = self.id, path, "request refused");
        } else if response.status().is_server_error() {
            tracing::warn!(request_id = self.id, path, status = response.status().as_u16(), "request failed");
        }
        response
    }

    async fn told(&self, path: &str, response: Response<Body>) -> Response<Body> {
        if response.headers().get(CONTENT_TYPE).is_none_or(|value| value != "application/xml") {
            return response;
        }
        let (mut parts, body) = response.into_parts();
        // The library does not stream error bodies.
        let Ok(body) = body.collect().await else { return Response::from_parts(parts, Body::empty()) };
        let text = super::xml_text(&String::from_utf8_lossy(&body.to_bytes()));
        let path = path.replace('&', "&amp;").replace('<', "&lt;");
        let (id, host) = (&self.id, &self.host);
        let size =
            parts.headers.get(CONTENT_RANGE).and_then(|range| range.to_str().ok()?.strip_prefix("bytes */"));
        let size =
            size.map(|size| format!("<ActualObjectSize>{size}</ActualObjectSize>")).unwrap_or_default();
        let facts = format!(
            "{size}<Resource>{path}</Resource><RequestId>{id}</RequestId><HostId>{host}</HostId></Error>"
        );
        parts.headers.remove(CONTENT_LENGTH);
        Response::from_parts(parts, Body::from(text.replacen("</Error>", &facts, 1)))
    }
}

#[cfg(test)]
mod tests {
    use braid_types::SeededRandom;
    use http::StatusCode;

    use super::*;

    async fn answered(status: StatusCode, text: &'static str) -> (Response<()>, String) {
        let response = Response::builder().status(status).header(CONTENT_TYPE, "application/xml");
        let response = response.body(Body::from(text)).unwrap();
        let response = RequestId::new(&SeededRandom::new(1)).put_into("/b/a&b", response).await;
        let (parts, body) = response.into_parts();
        let text = String::from_utf8(body.collect().await.unwrap().to_bytes().to_vec()).unwrap();
        (Response::from_parts(parts, ()), text)
    }

    #[tokio::test]
    async fn each_answer_has_ids_and_an_error_names_them_in_its_text() {
        let (response, text) = answered(StatusCode::NOT_FOUND, "<Error><Code>NoSuchKey</Code></Error>").await;
        let header = |name: &HeaderName| response.headers()[name].to_str().unwrap();
        let (id, host) = (header(&REQUEST_ID), header(&HOST_ID));
        assert_eq!(id.len(), 16);
        let facts =
            format!("<Resource>/b/a&amp;b</Resource><RequestId>{id}</RequestId><HostId>{host}</HostId>");
        assert_eq!(text, format!("<Error><Code>NoSuchKey</Code>{facts}</Error>"));
        let (response, text) = answered(StatusCode::OK, "<Error></Error>").await;
        assert!(response.headers().contains_key(&REQUEST_ID));
        assert_eq!(text, "<Error></Error>", "an answer that is none is left as it is");
    }
}
