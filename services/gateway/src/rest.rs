//! lakeFS's REST API.
//!
//! A request passes through the [front](crate::http), and then a handler, which calls the service
//! and converts its results into the responses that lakeFS's clients expect. lakeFS's API description
//! defines those; where its server deviates, so does this one.

mod actions;
mod body;
mod branches;
mod commits;
mod config;
mod counting;
mod diffs;
mod dumps;
mod endpoints;
mod error;
mod events;
mod expected;
mod gc;
mod groups;
mod imports;
mod login;
mod merges;
mod names;
mod not_implemented;
mod objects;
mod openapi;
mod policies;
mod pulls;
mod query;
mod repositories;
mod route;
mod search;
mod settings;
mod setup;
mod statistics;
mod statuses;
mod tags;
mod tasks;
mod trees;
mod users;
mod view;

use axum::Router;
use axum::handler::Handler;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use http::{StatusCode, Uri};
use utoipa_axum::routes;

use crate::http::{Access, App, Front, Protocol, is_below};
use endpoints::Endpoints;
use error::ApiError;

/// Base path of the described operations.
const ROOT: &str = "/api/v1";

/// Everything under [`ROOT`], and related paths that lakeFS's clients use.
pub(crate) const PROTOCOL: Protocol =
    Protocol { prefixes: &[ROOT, "/_health", "/openapi.json"], router, operations };

fn operations() -> Vec<String> {
    let mut all: Vec<_> = PROTOCOL.prefixes[1..].iter().map(|path| format!("GET {path}")).collect();
    for (path, item) in &mut open().merge(closed()).split_for_parts().1.paths.paths {
        all.extend(openapi::operations(item).map(|(method, _)| format!("{method} {ROOT}{path}")));
    }
    all
}

fn router(app: &App) -> Router<App> {
    let (open, described_open) = open().split_for_parts();
    let (closed, described_closed) = closed().split_for_parts();
    let mut description = openapi::description(described_open, described_closed);
    let front = Front::new(app, counting::operations(&mut description), |error| {
        ApiError::from(error).into_response()
    });
    let api = front.guard(open, Access::Open).merge(front.guard(closed, Access::Authenticated));
    let api = api.method_not_allowed_fallback(no_method.layer(front.layer(Access::Open)));
    let beside =
        Router::new().route("/_health", get(|| async { "alive!" })).merge(openapi::routes(&description));
    front.guard(beside, Access::Open).merge(api).fallback(no_endpoint.layer(front.layer(Access::Open)))
}

/// Returns the routes that need no authentication.
fn open() -> Endpoints {
    setup::routes().merge(login::routes()).routes(routes!(health))
}

/// Check that the server responds.
#[utoipa::path(get, path = "/healthcheck", operation_id = "healthCheck", responses((status = 204)))]
async fn health() -> StatusCode {
    StatusCode::NO_CONTENT
}

/// Returns the routes that need authentication.
fn closed() -> Endpoints {
    let described = CLOSED.iter().fold(Endpoints::new(), |all, routes| all.merge(routes()));
    described.merge(not_implemented::routes()).merge(gc::routes())
}

/// The authenticated routes of each module.
const CLOSED: &[fn() -> Endpoints] = &[
    config::routes,
    users::routes,
    groups::routes,
    policies::routes,
    settings::routes,
    dumps::routes,
    trees::routes,
    statistics::routes,
    repositories::routes,
    branches::routes,
    tags::routes,
    commits::routes,
    imports::routes,
    diffs::routes,
    expected::routes,
    merges::routes,
    pulls::routes,
    objects::routes,
    search::routes,
    events::routes,
    actions::routes,
    statuses::routes,
];

async fn no_endpoint(uri: Uri) -> Response {
    match is_below(uri.path(), ROOT) {
        true => ApiError::new(StatusCode::NOT_FOUND, "invalid API endpoint").into_response(),
        false => StatusCode::NOT_FOUND.into_response(),
    }
}

async fn no_method() -> ApiError {
    ApiError::new(StatusCode::METHOD_NOT_ALLOWED, "method not allowed")
}
