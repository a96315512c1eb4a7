//! Serves the URLs of a [`Relay`], by passing each request on to its bucket.
//!
//! Clients take such a URL for a presigned one, so the statuses, errors and headers are those of S3. As behind a presigned URL,
//! the reader verifies the data: the response has all that the store says about it.

mod read;
#[cfg(test)]
mod tests;
mod write;

use std::sync::Arc;

use axum::body::Body;
use braid_boxed::boxed;
use braid_objects::{ObjectError, PartPlace, Relay, RelayGrant, RelayRequest, StorageUri, Stores};
use http::{HeaderValue, Method, Request, Response, StatusCode};
use s3s::{S3Error, S3Result, s3_error as refuse};

use self::write::Target;
use crate::endpoint::{preflight, s3_error, with_cors};
use crate::protocol::{forbid_scripts, refused};

/// The endpoint at [`braid_types::relay::PATH`].
#[derive(Debug)]
pub struct RelayEndpoint {
    relay: Arc<Relay>,
    stores: Arc<dyn Stores>,
}

impl RelayEndpoint {
    /// Serves the grants that `relay` accepts from `stores`.
    pub fn new(relay: Arc<Relay>, stores: Arc<dyn Stores>) -> Self {
        Self { relay, stores }
    }

    /// Answers a request. Its URL is its only credential.
    #[boxed]
    pub async fn answer(&self, request: Request<Body>) -> Response<Body> {
        if request.method() == Method::OPTIONS {
            return with_cors(preflight(request.headers()));
        }
        let mut response = self.carry_out(request).await.unwrap_or_else(refused);
        // The data has the origin of the web UI.
        forbid_scripts(response.headers_mut());
        with_cors(response)
    }

    async fn carry_out(&self, request: Request<Body>) -> S3Result<Response<Body>> {
        let grant = self.relay.verify(request.uri().query().unwrap_or_default());
        let RelayGrant { bucket, key, request: granted, .. } =
            grant.map_err(|why| refuse!(AccessDenied, "{why}"))?;
        let method = granted.method();
        if request.method() != method {
            return Err(refuse!(AccessDenied, "the URL is only for {method}"));
        }
        let bucket: StorageUri = bucket.parse().map_err(|error| refuse!(NoSuchBucket, "{error}"))?;
        let store = self.stores.open(&bucket).map_err(report_failure)?;
        match granted {
            RelayRequest::Read { content_type, disposition } => {
                let (parts, _) = request.into_parts();
                read::serve(&*store, &key, &parts.headers, content_type, disposition).await
            }
            RelayRequest::Create { content_type, length } => {
                write::serve(&*store, Target::Object { key: &key, content_type }, length, request).await
            }
            RelayRequest::Part { upload, number, length } => {
                let part = PartPlace { key: &key, upload: &upload, number };
                write::serve(&*store, Target::Part(part), length, request).await
            }
        }
    }
}

/// Converts an error of the store, and logs it if it is one for the operator.
fn report_failure(error: ObjectError) -> S3Error {
    if error.is_failure() {
        tracing::warn!(%error, "a transfer through the gateway failed");
    }
    s3_error(error)
}

/// Builds a response. Whoever links an object may give it any media type, so a value that no header can have is left out.
fn build_response(status: StatusCode, headers: Vec<(&'static str, String)>, body: Body) -> Response<Body> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    for (name, value) in headers {
        if let Ok(value) = HeaderValue::try_from(value) {
            response.headers_mut().insert(name, value);
        }
    }
    response
}

/// Returns the header by which clients know that an ETag is no MD5, although it may look like one.
fn mark_opaque() -> (&'static str, String) {
    ("x-amz-server-side-encryption", "aws:kms".to_owned())
}
