//! Keeps lakeFS's Spark GC job from running. It deletes in the bucket itself, and knows nothing of backups, legal holds,
//! tables or other installations.

use axum::routing::any;
use http::{HeaderMap, StatusCode};

use super::endpoints::Endpoints;
use super::error::ApiError;

/// The calls by which the job asks what to keep.
const PATHS: &[&str] = &[
    "/repositories/{repository}/gc/prepare_commits",
    "/repositories/{repository}/gc/prepare_commits/async",
    "/repositories/{repository}/gc/prepare_commits/status",
    "/repositories/{repository}/gc/prepare_uncommited",
];

pub(crate) fn routes() -> Endpoints {
    PATHS.iter().fold(Endpoints::new(), |all, path| all.undescribed(path, any(|| async { refuse() })))
}

/// Refuses the job by the name that it gives itself, such as `lakefs-metaclient/0.22.0/unified_gc`.
///
/// A run that only sweeps an earlier mark prepares nothing. But each run first asks for the repository, to learn where to delete.
pub(super) fn refuse_job(headers: &HeaderMap) -> Result<(), ApiError> {
    let client = headers.get("x-lakefs-client").and_then(|name| name.to_str().ok()).unwrap_or_default();
    let is_job =
        client.starts_with("lakefs-metaclient/") && client.rsplit(['/', '_', '-']).next() == Some("gc");
    if is_job { Err(refuse()) } else { Ok(()) }
}

/// The status must not be 404, which the job takes for a repository without rules, and goes on.
fn refuse() -> ApiError {
    let message = "lakeFS's garbage collection job cannot run on Braid: remove the job, and use `braid gc`, which applies the same rules";
    ApiError::new(StatusCode::NOT_IMPLEMENTED, message)
}
