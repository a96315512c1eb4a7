//! Merges, reverts and cherry-picks.

use std::collections::BTreeMap;

use axum::Json;
use axum::body::Bytes;
use axum::extract::Extension;
use axum::response::{IntoResponse, Response};
use braid_metadata::{ReviewRequests, Service};
use braid_types::{BranchName, Code, Error, RefExpression, RepositoryName};
use braid_wire::{CherryPick, FindMergeBase, HeadChange, Merge, MergeStrategy, Publish, Revert};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::schema::{Object, ObjectBuilder, Type};
use utoipa_axum::routes;

use super::body::{self, JsonBody};
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::expected::MergeQuery;
use super::names::branch_on;
use super::openapi::{Reading, Writing};
use super::query::Query;
use super::route::Segments;
use super::view::{CommitView, MergeResult};
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(base, merge)).routes(routes!(revert)).routes(routes!(cherry_pick))
}

#[derive(Deserialize, Default, ToSchema)]
#[schema(as = Merge)]
struct Merging {
    message: Option<String>,
    metadata: Option<BTreeMap<String, String>>,
    #[schema(schema_with = strategies)]
    strategy: Option<String>,
    #[serde(default)]
    allow_empty: bool,
    /// The same as `allow_empty`.
    #[serde(default)]
    force: bool,
    #[serde(default)]
    squash_merge: bool,
}

/// Merge a ref into a branch.
#[utoipa::path(
    post, path = "/repositories/{repository}/refs/{source}/merge/{destination}",
    operation_id = "mergeIntoBranch",
    params(MergeQuery), request_body = Option<Merging>,
    responses(
        (status = 200, body = MergeResult), Writing,
        (status = 409, description = "Paths conflict", body = MergeResult), (status = 412),
    ),
)]
async fn merge(
    Extension(service): Extension<BoundService>,
    Segments((repository, source, destination)): Segments<(String, String, String)>,
    query: Query,
    body: Bytes,
) -> Result<Response, ApiError> {
    let asked: Merging = body::optional(&body)?;
    let request = Merge {
        repository: RepositoryName::new(repository)?,
        source: RefExpression::parse(&source)?,
        destination: BranchName::new(destination)?,
        strategy: strategy(asked.strategy.as_deref().unwrap_or_default())?,
        message: asked.message.filter(|message| !message.is_empty()),
        metadata: asked.metadata.unwrap_or_default(),
        squash: asked.squash_merge,
        allow_empty: asked.allow_empty || asked.force,
        choices: Vec::new(),
    };
    let change = HeadChange::Merge(request);
    match service.call(Service::publish, Publish::new(change, MergeQuery::state(&query)?)).await {
        Ok(commit) => Ok(Json(MergeResult { reference: commit.id.to_hex(), message: None }).into_response()),
        Err(error) => refused(error),
    }
}

/// Maps a failed merge to a response. A conflict has the body of a merge result.
fn refused(error: Error) -> Result<Response, ApiError> {
    if error.code() == Code::MergeConflict {
        let message = format!(
            "{error}. The diff of the two refs lists all conflicts. Resolve them with a strategy, or path by path with `braid merge --take`"
        );
        let result = MergeResult { reference: String::new(), message: Some(message) };
        return Ok((StatusCode::CONFLICT, Json(result)).into_response());
    }
    Err(error.into())
}

fn strategies() -> Object {
    ObjectBuilder::new().schema_type(Type::String).enum_values(Some(["", "source-wins", "dest-wins"])).build()
}

fn strategy(name: &str) -> Result<MergeStrategy, ApiError> {
    match name {
        "" => Ok(MergeStrategy::Refuse),
        "source-wins" => Ok(MergeStrategy::SourceWins),
        "dest-wins" => Ok(MergeStrategy::DestinationWins),
        other => Err(ApiError::bad_request(format!(
            "strategy '{other}' is not known: it must be 'source-wins' or 'dest-wins'"
        ))),
    }
}

#[derive(Serialize, ToSchema)]
struct FindMergeBaseResult {
    source_commit_id: String,
    destination_commit_id: String,
    base_commit_id: String,
}

/// Find a best common ancestor.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{source}/merge/{destination}",
    operation_id = "findMergeBase",
    responses((status = 200, body = FindMergeBaseResult), Reading),
)]
async fn base(
    Extension(service): Extension<BoundService>,
    Segments((repository, source, destination)): Segments<(String, String, String)>,
) -> Result<Json<FindMergeBaseResult>, ApiError> {
    let repository = RepositoryName::new(repository)?;
    let (source, destination) = (RefExpression::parse(&source)?, RefExpression::parse(&destination)?);
    let found = service
        .call(Service::find_merge_base, FindMergeBase { repository, left: source, right: destination })
        .await?;
    Ok(Json(FindMergeBaseResult {
        source_commit_id: found.left_commit_id.to_hex(),
        destination_commit_id: found.right_commit_id.to_hex(),
        base_commit_id: found.base_commit_id.to_hex(),
    }))
}

#[derive(Deserialize, Default, ToSchema)]
#[schema(as = CommitOverrides)]
struct Overrides {
    message: Option<String>,
    metadata: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize, ToSchema)]
struct CherryPickCreation {
    #[serde(rename = "ref")]
    reference: String,
    #[serde(default)]
    parent_number: Option<i64>,
    #[serde(default)]
    commit_overrides: Option<Overrides>,
}

#[derive(Deserialize, ToSchema)]
struct RevertCreation {
    #[serde(flatten)]
    picked: CherryPickCreation,
    #[serde(default)]
    allow_empty: bool,
}

impl CherryPickCreation {
    /// Returns the parent to compare with; 0 means none.
    fn parent(&self) -> Result<Option<u32>, ApiError> {
        let number = self.parent_number.unwrap_or_default();
        let out_of_range =
            || ApiError::bad_request(format!("parent number {number} is out of range: parents count from 1"));
        Ok(Some(u32::try_from(number).map_err(|_| out_of_range())?).filter(|number| *number > 0))
    }
}

/// Revert a commit.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches/{branch}/revert", operation_id = "revertBranch",
    params(MergeQuery), request_body = RevertCreation,
    responses((status = 204), Writing, (status = 409), (status = 412)),
)]
async fn revert(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    JsonBody(RevertCreation { picked: asked, allow_empty }): JsonBody<RevertCreation>,
) -> Result<StatusCode, ApiError> {
    let (repository, branch) = branch_on(segments)?;
    let parent_number = asked.parent()?;
    let overrides = asked.commit_overrides.unwrap_or_default();
    let message = overrides.message.filter(|message| !message.is_empty());
    let request = Revert {
        repository,
        branch,
        parent_number,
        reference: RefExpression::parse(&asked.reference)?,
        allow_empty,
        message: message.or_else(|| Some(format!("Revert {}", asked.reference))),
        metadata: overrides.metadata.unwrap_or_default(),
        strategy: MergeStrategy::Refuse,
        choices: Vec::new(),
    };
    let change = HeadChange::Revert(request);
    service.call(Service::publish, Publish::new(change, MergeQuery::state(&query)?)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Cherry-pick a commit.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches/{branch}/cherry-pick", operation_id = "cherryPick",
    params(MergeQuery), request_body = CherryPickCreation,
    responses((status = 201, body = CommitView), Writing, (status = 409), (status = 412)),
)]
async fn cherry_pick(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    JsonBody(asked): JsonBody<CherryPickCreation>,
) -> Result<(StatusCode, Json<CommitView>), ApiError> {
    let (repository, branch) = branch_on(segments)?;
    let parent_number = asked.parent()?;
    let overrides = asked.commit_overrides.unwrap_or_default();
    let request = CherryPick {
        repository,
        branch,
        parent_number,
        reference: RefExpression::parse(&asked.reference)?,
        message: overrides.message.filter(|message| !message.is_empty()),
        metadata: overrides.metadata.unwrap_or_default(),
        strategy: MergeStrategy::Refuse,
        choices: Vec::new(),
        // In lakeFS, a job may pick a commit whose changes the branch already has.
        allow_empty: true,
    };
    let change = HeadChange::CherryPick(request);
    let picked = service
        .call(Service::publish, Publish::new(change, MergeQuery::state(&query)?))
        .await
        .map_err(|error| match error.code() {
            Code::ParentRequired => ApiError::bad_request(error.message()),
            _ => error.into(),
        })?;
    Ok((StatusCode::CREATED, Json(picked.into())))
}
