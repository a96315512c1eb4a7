//! Authentication: `Authorization: Basic` with access key id and secret, checked once for every service
//! except health and reflection.

use std::convert::Infallible;
use std::mem;
use std::sync::Arc;
use std::task::{Context, Poll};

use braid_auth::{Keys, Principal, basic_credentials};
use braid_types::{Code, Error};
use braid_wire::status_from_error;
use futures::future::BoxFuture;
use http::header::AUTHORIZATION;
use http::{HeaderMap, Request, Response};
use tonic::body::Body;
use tower::{Layer, Service};

use super::parse::message_size;
use super::wrong_port;

/// Path prefixes of the calls that need no key. They tell nothing about the data.
const OPEN: [&str; 3] = [
    "/grpc.health.v1.Health/",
    "/grpc.reflection.v1.ServerReflection/",
    "/grpc.reflection.v1alpha.ServerReflection/",
];

/// Wraps the services in [`Authenticated`].
#[derive(Clone)]
pub(crate) struct AuthenticationLayer {
    keys: Arc<Keys>,
}

impl AuthenticationLayer {
    pub(crate) fn new(keys: Arc<Keys>) -> Self {
        Self { keys }
    }
}

impl<S> Layer<S> for AuthenticationLayer {
    type Service = Authenticated<S>;

    fn layer(&self, inner: S) -> Authenticated<S> {
        Authenticated { inner, keys: Arc::clone(&self.keys) }
    }
}

/// Passes on calls with a valid access key, with a [`Principal`] and a message size in their extensions.
#[derive(Clone)]
pub(crate) struct Authenticated<S> {
    inner: S,
    keys: Arc<Keys>,
}

impl<S> Service<Request<Body>> for Authenticated<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible> + Clone + Send + 'static,
    S::Future: Send,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        if !wrong_port::is_grpc(request.headers()) {
            return Box::pin(std::future::ready(Ok(wrong_port::answer())));
        }
        // Call the instance that was polled ready, not its clone.
        let clone = self.inner.clone();
        let mut inner = mem::replace(&mut self.inner, clone);
        if OPEN.iter().any(|open| request.uri().path().starts_with(open)) {
            return Box::pin(inner.call(request));
        }
        let keys = Arc::clone(&self.keys);
        Box::pin(async move {
            match authenticate(&keys, request.headers()).await {
                Ok(principal) => {
                    let size = message_size(request.headers());
                    request.extensions_mut().insert(principal);
                    request.extensions_mut().insert(size);
                    inner.call(request).await
                }
                Err(error) => Ok(status_from_error(&error).into_http()),
            }
        })
    }
}

async fn authenticate(keys: &Keys, headers: &HeaderMap) -> Result<Principal, Error> {
    let (id, secret) = credentials(headers)?;
    Ok(keys.authenticate(&id, &secret).await?)
}

fn credentials(headers: &HeaderMap) -> Result<(String, String), Error> {
    let refused = |message: &str| Error::new(Code::Unauthenticated, "authorization", message);
    let header = headers.get(AUTHORIZATION).ok_or_else(|| refused("the call has no access key"))?;
    let pair = header.to_str().ok().and_then(basic_credentials);
    pair.ok_or_else(|| {
        refused("the 'authorization' header is not 'Basic' with an access key id and a secret")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(value: &str) -> Result<(String, String), Error> {
        let mut headers = HeaderMap::new();
        headers.insert(AUTHORIZATION, value.parse().unwrap());
        credentials(&headers)
    }

    #[test]
    fn anything_else_is_refused_without_being_repeated() {
        assert_eq!(credentials(&HeaderMap::new()).unwrap_err().code(), Code::Unauthenticated);
        for wrong in ["Basic", "Basic %", "Bearer secret"] {
            let error = with(wrong).unwrap_err();
            assert_eq!(error.code(), Code::Unauthenticated);
            assert!(!error.to_string().contains("%") && !error.to_string().contains("Bearer"), "{error}");
        }
    }
}
