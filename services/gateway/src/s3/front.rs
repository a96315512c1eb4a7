//! The service in front of the protocol library.

use std::convert::Infallible;
use std::task::{Context, Poll};

use axum::body::Body;
use braid_metadata::Warnings;
use braid_meters::Operations;
use braid_s3_server::protocol::Front;
use futures::future::BoxFuture;
use http::header::HOST;
use http::{HeaderMap, Request, Response};
use tower::Service;

use super::attributes::with_bare_etag;
use super::counting::{self, Found};
use super::host;

/// The gateway's S3 API. It responds to every request, if only with an S3 error.
#[derive(Debug, Clone)]
pub struct S3Gateway {
    inner: Front,
    domain: Option<String>,
    operations: Operations,
}

impl S3Gateway {
    pub(super) fn new(inner: Front, domain: Option<String>) -> Self {
        Self { inner, domain, operations: counting::operations() }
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
        let (inner, bucket) = (self.inner.clone(), self.bucket(request.headers()));
        let (operations, found) = (self.operations.clone(), Found::default());
        request.extensions_mut().insert(found.clone());
        let warnings = Warnings::default();
        request.extensions_mut().insert(warnings.clone());
        Box::pin(async move {
            let waiting = operations.begin(found.name());
            let mut response = inner.answer(bucket.as_deref(), request).await;
            if found.name() == "GetObjectAttributes" && response.status().is_success() {
                response = with_bare_etag(response).await;
            }
            warnings.pass_on(response.headers_mut());
            waiting.named(&operations, found.name()).answered().ended(response.status().as_u16());
            Ok(response)
        })
    }
}
