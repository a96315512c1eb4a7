//! Request metrics by OpenAPI operation.

use axum::extract::{MatchedPath, Request};
use braid_meters::Operations;
use http::Method;
use utoipa::openapi::OpenApi;

use super::openapi;

/// Base path of the described operations.
const ROOT: &str = "/api/v1";

/// Returns the operations of a description, by method and path.
pub(crate) fn operations(description: &mut OpenApi) -> Operations {
    let mut named = Vec::new();
    for (path, item) in &mut description.paths.paths {
        for (method, operation) in openapi::operations(item) {
            let name = operation.operation_id.clone().expect("each operation has an id");
            named.push((key(&method, &format!("{ROOT}{path}")), name));
        }
    }
    Operations::new("rest", named)
}

/// Returns the key of a request's operation.
pub(crate) fn key_of(request: &Request) -> String {
    key(request.method(), request.extensions().get::<MatchedPath>().map_or("", MatchedPath::as_str))
}

fn key(method: &Method, path: &str) -> String {
    [method.as_str(), path].join(" ")
}
