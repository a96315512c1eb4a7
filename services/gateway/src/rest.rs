//! lakeFS's REST API.
//!
//! A request passes through [`caller`], which authenticates it, and then a handler, which calls the services
//! and converts their results into the responses that lakeFS's clients expect. lakeFS's API description
//! defines those; where its server deviates, so does this one.

mod body;
mod branches;
mod caller;
mod commits;
mod config;
mod counting;
mod diffs;
mod dumps;
mod error;
mod events;
mod gc;
mod headers;
mod imports;
mod merges;
mod names;
mod not_implemented;
mod objects;
mod openapi;
mod pulls;
mod query;
mod repositories;
mod route;
mod samples;
mod search;
mod settings;
mod setup;
mod statistics;
mod tags;
mod tasks;
mod trees;
mod users;
mod view;

use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::handler::Handler;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use braid_client::Warnings;
use braid_meters::Operations;
use http::StatusCode;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::gateway::Shared;
use error::ApiError;
use headers::RequestIds;

/// Maximum body size of a request other than an upload, in bytes.
const BODY_BYTES: usize = 16 << 20;

/// Shared state of the handlers.
type App = Arc<Shared>;

/// Returns the router of the whole API.
pub(crate) fn router(shared: &App) -> Router {
    let (open, described_open) = open().split_for_parts();
    let (closed, described_closed) = closed().split_for_parts();
    let mut description = openapi::description(described_open, described_closed);
    let operations = counting::operations(&mut description);
    let (app, request_ids) = (Arc::clone(shared), RequestIds::new(&*shared.parts.random));
    let front = Arc::new(Front { app, operations, request_ids });
    let layer = |access| from_fn_with_state((Arc::clone(&front), access), around);
    let api = open.layer(layer(Access::Open)).merge(closed.layer(layer(Access::Authenticated)));
    let api = api
        .fallback(no_endpoint.layer(layer(Access::Open)))
        .method_not_allowed_fallback(no_method.layer(layer(Access::Open)));
    Router::new()
        .route("/_health", get(|| async { "alive!" }))
        .merge(openapi::routes(&description))
        .layer(layer(Access::Open))
        .nest("/api/v1", api)
        .with_state(Arc::clone(shared))
}

/// The state of the middleware.
struct Front {
    app: App,
    operations: Operations,
    request_ids: RequestIds,
}

/// The callers of a route.
#[derive(Clone, Copy)]
enum Access {
    Open,
    Authenticated,
}

/// The only middleware of a route, because each layer clones all inner layers per request.
async fn around(
    State((front, access)): State<(Arc<Front>, Access)>,
    mut request: Request,
    next: Next,
) -> Response {
    let waiting = front.operations.begin(&counting::key_of(&request));
    let id = headers::request_id(&front.request_ids, &request);
    DefaultBodyLimit::max(BODY_BYTES).apply(&mut request);
    let warnings = Warnings::default();
    let admitted = match access {
        Access::Open => Ok(request),
        Access::Authenticated => caller::authenticate(&front.app, request, &warnings).await,
    };
    let mut response = match admitted {
        Ok(request) => next.run(request).await,
        Err(error) => error.into_response(),
    };
    headers::add_common(response.headers_mut(), id);
    warnings.pass_on(response.headers_mut());
    waiting.answered().ended(response.status().as_u16());
    response
}

/// Returns the routes that need no authentication.
fn open() -> OpenApiRouter<App> {
    setup::routes().routes(routes!(health))
}

/// Check that the server responds.
#[utoipa::path(get, path = "/healthcheck", operation_id = "healthCheck", responses((status = 204)))]
async fn health() -> StatusCode {
    StatusCode::NO_CONTENT
}

/// Returns the routes that need authentication.
fn closed() -> OpenApiRouter<App> {
    let described = CLOSED.iter().fold(OpenApiRouter::new(), |all, routes| all.merge(routes()));
    described.merge(not_implemented::routes().into())
}

/// The authenticated routes of each module.
const CLOSED: &[fn() -> OpenApiRouter<App>] = &[
    config::routes,
    users::routes,
    settings::routes,
    dumps::routes,
    gc::routes,
    trees::routes,
    statistics::routes,
    repositories::routes,
    branches::routes,
    tags::routes,
    commits::routes,
    imports::routes,
    diffs::routes,
    merges::routes,
    pulls::routes,
    objects::routes,
    search::routes,
    events::routes,
];

async fn no_endpoint() -> ApiError {
    ApiError::new(StatusCode::NOT_FOUND, "invalid API endpoint")
}

async fn no_method() -> ApiError {
    ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "method not allowed")
}
