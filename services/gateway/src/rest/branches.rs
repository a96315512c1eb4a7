//! Branches.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::Service;
use braid_types::{BranchName, ObjectPath, PathPrefix, RefExpression, RepositoryName};
use braid_wire::{
    CreateBranch, DeleteBranch, GetBranch, HardResetBranch, ListBranches, ResetBranch, ResetScope,
};
use http::StatusCode;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::{Reading, Writing};
use super::query::{PageQuery, Query};
use super::route::Names;
use super::view::{Listed, RefList, RefView};
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new()
        .routes(routes!(list, create))
        .routes(routes!(one, delete, reset))
        .routes(routes!(hard_reset))
}

/// List branches by name.
#[utoipa::path(
    get, path = "/repositories/{repository}/branches", operation_id = "listBranches",
    params(PageQuery, ("show_hidden" = Option<bool>, Query)),
    responses((status = 200, body = RefList), Reading),
)]
async fn list(
    Extension(service): Extension<BoundService>,
    Names(repository): Names<RepositoryName>,
    query: Query,
) -> Result<Json<RefList>, ApiError> {
    let PageQuery { prefix, after, amount } = query.page()?;
    let request = ListBranches {
        repository,
        prefix,
        page_size: Some(amount),
        page_token: None,
        after,
        include_hidden: query.flag("show_hidden")?,
    };
    let page = service.call(Service::list_branches, request).await?;
    let branches = page.items.into_iter().map(RefView::from).collect();
    Ok(Json(Listed::new(branches, page.next_page_token.is_some(), |branch: &RefView| branch.id.clone())))
}

#[derive(Deserialize, ToSchema)]
struct BranchCreation {
    name: String,
    source: String,
    #[serde(default)]
    hidden: bool,
}

/// Create a branch; returns its commit id.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches", operation_id = "createBranch",
    request_body = BranchCreation, responses((status = 201, body = String), Writing, (status = 409)),
)]
async fn create(
    Extension(service): Extension<BoundService>,
    Names(repository): Names<RepositoryName>,
    JsonBody(asked): JsonBody<BranchCreation>,
) -> Result<(StatusCode, String), ApiError> {
    let request = CreateBranch {
        repository,
        name: BranchName::new(asked.name)?,
        source: RefExpression::parse(&asked.source)?,
        hidden: asked.hidden,
    };
    let made = service.call(Service::create_branch, request).await?;
    Ok((StatusCode::CREATED, made.commit_id.to_hex()))
}

/// Get a branch.
#[utoipa::path(
    get, path = "/repositories/{repository}/branches/{branch}", operation_id = "getBranch",
    responses((status = 200, body = RefView), Reading),
)]
async fn one(
    Extension(service): Extension<BoundService>,
    Names((repository, branch)): Names<(RepositoryName, BranchName)>,
) -> Result<Json<RefView>, ApiError> {
    Ok(Json(service.call(Service::get_branch, GetBranch { repository, branch }).await?.into()))
}

/// Delete a branch.
#[utoipa::path(
    delete, path = "/repositories/{repository}/branches/{branch}", operation_id = "deleteBranch",
    params(("force" = Option<bool>, Query)), responses((status = 204), Writing),
)]
async fn delete(
    Extension(service): Extension<BoundService>,
    Names((repository, branch)): Names<(RepositoryName, BranchName)>,
) -> Result<StatusCode, ApiError> {
    let request = DeleteBranch { repository, branch, if_commit_id: None, if_changes_digest: None };
    service.call(Service::delete_branch, request).await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Deserialize, ToSchema)]
struct ResetCreation {
    #[serde(rename = "type")]
    kind: ResetKind,
    #[serde(default)]
    path: String,
}

/// Scope of a reset: everything, one object, or a prefix.
#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum ResetKind {
    Reset,
    Object,
    CommonPrefix,
}

/// Drop uncommitted changes.
#[utoipa::path(
    put, path = "/repositories/{repository}/branches/{branch}", operation_id = "resetBranch",
    request_body = ResetCreation, responses((status = 204), Writing),
)]
async fn reset(
    Extension(service): Extension<BoundService>,
    Names((repository, branch)): Names<(RepositoryName, BranchName)>,
    JsonBody(asked): JsonBody<ResetCreation>,
) -> Result<StatusCode, ApiError> {
    let scope = match asked.kind {
        ResetKind::Reset => ResetScope::All,
        ResetKind::Object => ResetScope::Path(ObjectPath::existing(asked.path)?),
        ResetKind::CommonPrefix => ResetScope::Prefix(PathPrefix::new(asked.path)?),
    };
    let request = ResetBranch { repository, branch, scope, if_changes_digest: None };
    service.call(Service::reset_branch, request).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Move a branch to a commit.
#[utoipa::path(
    put, path = "/repositories/{repository}/branches/{branch}/hard_reset", operation_id = "hardResetBranch",
    params(("ref" = String, Query), ("force" = Option<bool>, Query)), responses((status = 204), Writing),
)]
async fn hard_reset(
    Extension(service): Extension<BoundService>,
    Names((repository, branch)): Names<(RepositoryName, BranchName)>,
    query: Query,
) -> Result<StatusCode, ApiError> {
    super::expected::refuse_any(&query, "a reset expects a state only in a commit set")?;
    let to = RefExpression::parse(query.required("ref")?)?;
    service.call(Service::hard_reset_branch, HardResetBranch { repository, branch, reference: to }).await?;
    Ok(StatusCode::NO_CONTENT)
}
