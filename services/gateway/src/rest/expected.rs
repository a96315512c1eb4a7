//! The state that a commit or a merge expects, which lakeFS's API does not have.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::{ReviewRequests, Service};
use braid_types::{BranchName, CommitId, RepositoryName};
use braid_wire::{ExpectedState, GetChangesDigest};
use serde::Serialize;
use utoipa::{IntoParams, ToSchema};
use utoipa_axum::routes;

use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::Reading;
use super::query::Query;
use super::route::Names;
use crate::bound_service::BoundService;

const HEAD: &str = "expected_head";
const SOURCE: &str = "expected_source";
const CHANGES: &str = "expected_changes";

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(digest))
}

/// What a commit expects.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct CommitQuery {
    /// The full id of the commit that the branch must be at.
    #[param(value_type = Option<String>, pattern = "^[0-9a-f]{64}$")]
    expected_head: Option<CommitId>,
    /// The digest that the branch's uncommitted changes must have.
    #[param(pattern = "^[0-9a-f]{64}$")]
    expected_changes: Option<String>,
}

/// What a merge, a revert or a cherry-pick expects.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct MergeQuery {
    /// The full id of the commit that the branch which changes must be at.
    #[param(value_type = Option<String>, pattern = "^[0-9a-f]{64}$")]
    expected_head: Option<CommitId>,
    /// The full id of the commit that the source must name.
    #[param(value_type = Option<String>, pattern = "^[0-9a-f]{64}$")]
    expected_source: Option<CommitId>,
}

impl CommitQuery {
    pub(crate) fn state(query: &Query) -> Result<ExpectedState, ApiError> {
        refuse(query, &[SOURCE], "a commit has no source")?;
        let asked = Self {
            expected_head: commit_id(query, HEAD)?,
            expected_changes: hash(query, CHANGES)?.map(str::to_owned),
        };
        Ok(ExpectedState::new(asked.expected_head, None::<CommitId>, asked.expected_changes))
    }
}

impl MergeQuery {
    pub(crate) fn state(query: &Query) -> Result<ExpectedState, ApiError> {
        refuse(query, &[CHANGES], "only a commit takes uncommitted changes")?;
        let asked =
            Self { expected_head: commit_id(query, HEAD)?, expected_source: commit_id(query, SOURCE)? };
        Ok(ExpectedState::new(asked.expected_head, asked.expected_source, None::<String>))
    }
}

/// Refuses a request that expects a state, for an operation that cannot check any.
pub(crate) fn refuse_any(query: &Query, reason: &str) -> Result<(), ApiError> {
    refuse(query, &[HEAD, SOURCE, CHANGES], reason)
}

/// Refuses the parameters `names`, and those that look like a mistyped expectation.
fn refuse(query: &Query, names: &[&str], reason: &str) -> Result<(), ApiError> {
    for name in query.names().filter(|name| name.starts_with("expected")) {
        if names.contains(&name) {
            return Err(ApiError::bad_request(format!("query parameter '{name}' cannot be used: {reason}")));
        }
        if ![HEAD, SOURCE, CHANGES].contains(&name) {
            return Err(ApiError::bad_request(format!(
                "query parameter '{name}' is not known: it must be '{HEAD}', '{SOURCE}' or '{CHANGES}'"
            )));
        }
    }
    Ok(())
}

/// Returns a parameter that is a SHA-256. An empty one is refused: it comes from a script whose variable is not set.
fn hash<'a>(query: &'a Query, name: &str) -> Result<Option<&'a str>, ApiError> {
    let is_hash =
        |text: &str| text.len() == 64 && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    match query.all(name)?[..] {
        [] => Ok(None),
        [text] if is_hash(text) => Ok(Some(text)),
        [text] => Err(ApiError::bad_request(format!(
            "query parameter '{name}' is '{text}'; it must be 64 lower-case hexadecimal digits"
        ))),
        _ => Err(ApiError::bad_request(format!("query parameter '{name}' is given more than once"))),
    }
}

fn commit_id(query: &Query, name: &str) -> Result<Option<CommitId>, ApiError> {
    Ok(hash(query, name)?.map(str::parse::<CommitId>).transpose()?)
}

#[derive(Serialize, ToSchema)]
struct ChangesDigest {
    /// The value for a commit's `expected_changes`.
    digest: String,
    /// The number of changed paths.
    count: u64,
}

/// Get a digest of the uncommitted changes that the caller may list.
#[utoipa::path(
    get, path = "/repositories/{repository}/branches/{branch}/diff/digest", operation_id = "getChangesDigest",
    responses((status = 200, body = ChangesDigest), Reading),
)]
async fn digest(
    Extension(service): Extension<BoundService>,
    Names((repository, branch)): Names<(RepositoryName, BranchName)>,
) -> Result<Json<ChangesDigest>, ApiError> {
    let found = service.call(Service::get_changes_digest, GetChangesDigest::new(repository, branch)).await?;
    let digest = found.digest.expect("without a limit there is always a digest");
    Ok(Json(ChangesDigest { digest, count: found.count }))
}
