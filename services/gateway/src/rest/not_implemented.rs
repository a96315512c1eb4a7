//! Unimplemented parts of lakeFS's API. They fail explicitly, because an empty response would look like a
//! result.

use axum::routing::any;

use super::endpoints::Endpoints;
use super::error::ApiError;

/// Paths that return `501 Not Implemented` for every method.
const PATHS: &[&str] = &[
    "/auth/external/principal/login",
    "/sts/login",
    "/auth/groups/{group}/acl",
    "/auth/users/{user}/external/principals",
    "/auth/users/{user}/external/principals/ls",
    "/auth/external/principals",
    "/repositories/{repository}/refs/{ref}/symlink",
    "/repositories/{repository}/commits",
];

pub(crate) fn routes() -> Endpoints {
    PATHS.iter().fold(Endpoints::new(), |all, path| all.undescribed(path, any(answer)))
}

async fn answer() -> ApiError {
    ApiError::not_implemented()
}
