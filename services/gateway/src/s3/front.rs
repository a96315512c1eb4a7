//! The service in front of the protocol library.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::Body;
use axum::body::to_bytes;
use braid_metadata::{TABLE_KEY_PREFIX, Warnings};
use braid_meters::Operations;
use braid_s3_server::protocol::Front;
use braid_s3_server::protocol::refused;
use braid_tls::Peer;
use braid_types::{Code, Error};
use futures::future::BoxFuture;
use http::StatusCode;
use http::header::HOST;
use http::{HeaderMap, Request, Response};
use tower::Service;

use super::attributes::with_bare_etag;
use super::counting::{self, OperationSlot};
use super::error::s3_error;
use super::host;
use super::signer::signer;
use crate::shared::Shared;

/// The gateway's S3 API. It responds to every request, if only with an S3 error.
#[derive(Clone)]
pub struct S3Gateway {
    shared: Arc<Shared>,
    inner: Front,
    /// For the keys of Iceberg tables.
    of_tables: Front,
    domain: Option<String>,
    operations: Operations,
}

impl S3Gateway {
    pub(super) fn new(inner: Front, of_tables: Front, domain: Option<String>, shared: Arc<Shared>) -> Self {
        Self { shared, inner, of_tables, domain, operations: counting::operations() }
    }

    /// Returns whether the request's host name is reserved for the S3 API.
    #[must_use]
    pub fn has_host(&self, headers: &HeaderMap) -> bool {
        let host = headers.get(HOST).and_then(|host| host.to_str().ok());
        self.domain.as_deref().zip(host).is_some_and(|(domain, host)| host::is_of(domain, host))
    }

    /// Returns the bucket that a request's host names.
    fn bucket(&self, headers: &HeaderMap) -> Option<String> {
        let host = headers.get(HOST).and_then(|host| host.to_str().ok());
        self.domain.as_deref().zip(host).and_then(|(domain, host)| host::bucket(domain, host))
    }
}

impl Service<Request<Body>> for S3Gateway {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let (operations, found) = (self.operations.clone(), OperationSlot::default());
        request.extensions_mut().insert(found.clone());
        let warnings = Warnings::default();
        request.extensions_mut().insert(warnings.clone());
        let (shared, peer): (_, Peer) =
            (Arc::clone(&self.shared), request.extensions_mut().remove().unwrap_or_default());
        let address = shared.parts.service.client_address(request.headers(), &peer);
        address.and_then(|address| request.extensions_mut().insert(address));
        let key_id = signer(request.uri(), request.headers()).unwrap_or_default().to_owned();
        let (inner, bucket) = match key_id.starts_with(TABLE_KEY_PREFIX) {
            true => (self.of_tables.clone(), None),
            false => (self.inner.clone(), self.bucket(request.headers())),
        };
        Box::pin(async move {
            let waiting = operations.begin(found.name());
            let mut response = match shared.parts.keys.check_attempts(&key_id, address) {
                Ok(()) => inner.answer(bucket.as_deref(), request).await,
                Err(error) => refused(s3_error(&error)),
            };
            if response.status() == StatusCode::FORBIDDEN && found.name().is_empty() {
                response = Box::pin(noted(&shared, response, &key_id, address)).await;
            }
            if found.name() == "GetObjectAttributes" && response.status().is_success() {
                response = with_bare_etag(response).await;
            }
            warnings.pass_on(response.headers_mut());
            waiting.named(&operations, found.name()).answered().ended(response.status().as_u16());
            Ok(response)
        })
    }
}

/// Records a request whose signature was refused. One that may be a guess of a secret counts as a failed attempt.
async fn noted(
    shared: &Shared,
    response: Response<Body>,
    key_id: &str,
    address: Option<IpAddr>,
) -> Response<Body> {
    let (parts, body) = response.into_parts();
    let body = to_bytes(body, usize::MAX).await.unwrap_or_default();
    let text = String::from_utf8_lossy(&body);
    let code =
        text.split_once("<Code>").and_then(|(_, rest)| rest.split_once('<')).map_or("", |(code, _)| code);
    if matches!(code, "SignatureDoesNotMatch" | "InvalidAccessKeyId") {
        shared.parts.keys.note_failure(key_id, address);
    }
    let error =
        Error::new(Code::Unauthenticated, "signature", format!("the S3 signature is refused: {code}"));
    shared.parts.service.audit_failed_sign_in(key_id, address, &error);
    Response::from_parts(parts, body.into())
}
