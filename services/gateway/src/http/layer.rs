//! The [`Front`] as the layer of a route.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::HttpBody;
use axum::extract::{DefaultBodyLimit, MatchedPath, Request};
use axum::response::Response;
use braid_metadata::Warnings;
use futures::future::BoxFuture;
use tower::{Layer, Service};

use super::authentication::authenticate;
use super::{Access, BODY_BYTES, Front, OPEN_BODY_BYTES, operation_key};

#[derive(Clone)]
pub(crate) struct FrontLayer {
    pub(super) front: Arc<Front>,
    pub(super) access: Access,
}

/// A route behind the front. The router clones it for each request.
#[derive(Clone)]
pub(crate) struct Guarded<S> {
    layer: FrontLayer,
    route: Arc<S>,
}

impl<S> Layer<S> for FrontLayer {
    type Service = Guarded<S>;

    fn layer(&self, route: S) -> Guarded<S> {
        Guarded { layer: self.clone(), route: Arc::new(route) }
    }
}

impl<S> Service<Request> for Guarded<S>
where
    S: Service<Request, Response = Response, Error = Infallible, Future: Send>
        + Clone
        + Send
        + Sync
        + 'static,
{
    type Response = Response;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response, Infallible>>;

    /// The routes of a router are always ready.
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request) -> Self::Future {
        let Self { layer: FrontLayer { front, access }, route } = self.clone();
        let path = request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str);
        let key = operation_key(request.method(), path);
        if !request.body().is_end_stream() {
            let limit = if matches!(access, Access::Open) { OPEN_BODY_BYTES } else { BODY_BYTES };
            DefaultBodyLimit::max(limit).apply(&mut request);
        }
        Box::pin(async move {
            let front = &*front;
            let handle = |mut request: Request, warnings: Warnings| async move {
                if matches!(access, Access::Authenticated)
                    && let Err(error) = authenticate(&front.app, &mut request, &warnings).await
                {
                    return (front.render_error)(error);
                }
                // A sign-in that another site asks for would give the browser that site's session.
                if matches!(access, Access::Open) && crate::session::is_forged(&request) {
                    let message = "the request was sent by a page of another site";
                    return (front.render_error)(braid_types::Error::new(
                        braid_types::Code::PermissionDenied,
                        "origin",
                        message,
                    ));
                }
                let answer = S::clone(&route).call(request);
                let Ok(response) = answer.await;
                response
            };
            Ok(front.answer(&key, request, handle).await)
        })
    }
}
