//! The services for callers in the same process, without a connection.

use std::convert::Infallible;
use std::future::ready;
use std::task::{Context, Poll};

use braid_auth::Principal;
use braid_types::{Code, Error};
use braid_wire::status_from_error;
use futures::future::BoxFuture;
use http::{Request, Response};
use tonic::body::Body;
use tower::Service;

use super::router::Router;

/// The services of a [`Metadata`](crate::startup::Metadata). The caller authenticates the user and must put the
/// [`Principal`] in the request's extensions. Requests from the network have only the extensions that a
/// server in this process added.
#[derive(Debug, Clone)]
pub struct InProcess {
    router: Router,
}

impl InProcess {
    pub(super) fn new(router: Router) -> Self {
        Self { router }
    }
}

impl Service<Request<Body>> for InProcess {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.router.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        if request.extensions().get::<Principal>().is_none() {
            let message = "an in-process call has no principal";
            let error = Error::new(Code::Unauthenticated, "principal", message);
            return Box::pin(ready(Ok(status_from_error(&error).into_http())));
        }
        self.router.call(request)
    }
}
