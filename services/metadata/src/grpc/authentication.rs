//! Authentication, once for every service except health, reflection and sign-in.

use std::convert::Infallible;
use std::mem;
use std::sync::Arc;
use std::task::{Context, Poll};

use braid_tls::Peer;
use braid_wire::status_from_error;
use futures::future::BoxFuture;
use http::{Request, Response};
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

/// Path prefix of the calls with which callers get credentials.
pub(super) const LOGIN: &str = "/braid.v1.LoginService/";

/// Largest request of a call that needs no key. With gzip, a request takes a thousand times the memory of the bytes sent.
pub(super) const ANONYMOUS_MESSAGE_BYTES: usize = 1 << 20;

/// Wraps the services in [`Authenticated`].
#[derive(Clone)]
pub(crate) struct AuthenticationLayer {
    service: Arc<braid_service::Service>,
}

impl AuthenticationLayer {
    pub(crate) fn new(service: Arc<braid_service::Service>) -> Self {
        Self { service }
    }
}

impl<S> Layer<S> for AuthenticationLayer {
    type Service = Authenticated<S>;

    fn layer(&self, inner: S) -> Authenticated<S> {
        Authenticated { inner, service: Arc::clone(&self.service) }
    }
}

/// Passes on calls with valid credentials, with a principal and a message size in their extensions.
#[derive(Clone)]
pub(crate) struct Authenticated<S> {
    inner: S,
    service: Arc<braid_service::Service>,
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
        let service = Arc::clone(&self.service);
        Box::pin(async move {
            let peer: Peer = request.extensions_mut().remove().unwrap_or_default();
            let principal = match request.uri().path().starts_with(LOGIN) {
                true => Ok(service.anonymous(service.client_address(request.headers(), &peer))),
                false => service.authenticate(request.headers(), None, &peer).await,
            };
            match principal {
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
