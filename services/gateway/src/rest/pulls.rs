//! Pull requests.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::{ReviewRequests, Service};
use braid_types::{BranchName, PullId, RepositoryName};
use braid_wire::{
    CreatePullRequest, GetPullRequest, HeadChange, ListPullRequests, MergePullRequest, MergeStrategy,
    Publish, PullRequestFilter, PullRequestStatus, UpdatePullRequest,
};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::expected::MergeQuery;
use super::openapi::{Reading, Writing};
use super::query::{PageQuery, Query};
use super::route::Names;
use super::view::{Listed, MergeResult, PullList, PullView};
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(list, create)).routes(routes!(one, update)).routes(routes!(merge))
}

/// List pull requests, newest first.
#[utoipa::path(
    get, path = "/repositories/{repository}/pulls", operation_id = "listPullRequests",
    params(PageQuery, ("status" = inline(Option<Shown>), Query)),
    responses((status = 200, body = PullList), Reading),
)]
async fn list(
    Extension(service): Extension<BoundService>,
    Names(repository): Names<RepositoryName>,
    query: Query,
) -> Result<Json<PullList>, ApiError> {
    let PageQuery { prefix, after, amount } = query.page()?;
    let filter = query.word::<Shown>("status")?.unwrap_or_default().into();
    let request =
        ListPullRequests { repository, filter, prefix, after, page_size: Some(amount), page_token: None };
    let page = service.call(Service::list_pull_requests, request).await?;
    let pulls = page.items.into_iter().map(PullView::from).collect();
    Ok(Json(Listed::new(pulls, page.next_page_token.is_some(), |pull: &PullView| pull.id.clone())))
}

/// Status filter for pull requests.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum Shown {
    Open,
    Closed,
    #[default]
    All,
}

impl From<Shown> for PullRequestFilter {
    fn from(shown: Shown) -> Self {
        match shown {
            Shown::Open => Self::Open,
            Shown::Closed => Self::Closed,
            Shown::All => Self::All,
        }
    }
}

#[derive(Deserialize, ToSchema)]
struct PullRequestCreation {
    title: String,
    #[serde(default)]
    description: Option<String>,
    source_branch: String,
    destination_branch: String,
}

#[derive(Serialize, ToSchema)]
struct PullRequestCreationResponse {
    id: String,
    /// Counts from 1 in each repository, and is accepted in place of the id. lakeFS has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    number: Option<u32>,
}

/// Propose that a branch be merged into another.
#[utoipa::path(
    post, path = "/repositories/{repository}/pulls", operation_id = "createPullRequest",
    request_body = PullRequestCreation,
    responses((status = 201, body = PullRequestCreationResponse), Writing),
)]
async fn create(
    Extension(service): Extension<BoundService>,
    Names(repository): Names<RepositoryName>,
    JsonBody(asked): JsonBody<PullRequestCreation>,
) -> Result<(StatusCode, Json<PullRequestCreationResponse>), ApiError> {
    let request = CreatePullRequest {
        repository,
        title: asked.title,
        description: asked.description.unwrap_or_default(),
        source: BranchName::new(asked.source_branch)?,
        destination: BranchName::new(asked.destination_branch)?,
    };
    let made = service.call(Service::create_pull_request, request).await?;
    Ok((
        StatusCode::CREATED,
        Json(PullRequestCreationResponse { id: made.id.to_string(), number: made.number }),
    ))
}

/// Get a pull request.
#[utoipa::path(
    get, path = "/repositories/{repository}/pulls/{pull_request}", operation_id = "getPullRequest",
    responses((status = 200, body = PullView), Reading),
)]
async fn one(
    Extension(service): Extension<BoundService>,
    Names((repository, id)): Names<(RepositoryName, PullId)>,
) -> Result<Json<PullView>, ApiError> {
    Ok(Json(service.call(Service::get_pull_request, GetPullRequest { repository, id }).await?.into()))
}

#[derive(Deserialize, ToSchema)]
#[schema(as = PullRequestBasic)]
struct Update {
    title: Option<String>,
    description: Option<String>,
    status: Option<NewStatus>,
}

/// The statuses that a pull request may be set to.
#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum NewStatus {
    Open,
    Closed,
}

impl From<NewStatus> for PullRequestStatus {
    fn from(status: NewStatus) -> Self {
        match status {
            NewStatus::Open => Self::Open,
            NewStatus::Closed => Self::Closed,
        }
    }
}

/// Update, close or reopen a pull request.
#[utoipa::path(
    patch, path = "/repositories/{repository}/pulls/{pull_request}", operation_id = "updatePullRequest",
    request_body = Update, responses((status = 204), Writing),
)]
async fn update(
    Extension(service): Extension<BoundService>,
    Names((repository, id)): Names<(RepositoryName, PullId)>,
    JsonBody(asked): JsonBody<Update>,
) -> Result<StatusCode, ApiError> {
    let status = asked.status.map(Into::into);
    let request =
        UpdatePullRequest { repository, id, title: asked.title, description: asked.description, status };
    service.call(Service::update_pull_request, request).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Merge a pull request.
///
/// A conflict is returned as an error, unlike in a merge of refs.
#[utoipa::path(
    put, path = "/repositories/{repository}/pulls/{pull_request}/merge", operation_id = "mergePullRequest",
    params(MergeQuery), responses((status = 200, body = MergeResult), Writing, (status = 409), (status = 412)),
)]
async fn merge(
    Extension(service): Extension<BoundService>,
    Names((repository, id)): Names<(RepositoryName, PullId)>,
    query: Query,
) -> Result<Json<MergeResult>, ApiError> {
    let request = MergePullRequest {
        repository,
        id,
        strategy: MergeStrategy::Refuse,
        message: None,
        metadata: [].into(),
        squash: false,
        choices: Vec::new(),
    };
    let change = HeadChange::MergePullRequest(request);
    let made = service.call(Service::publish, Publish::new(change, MergeQuery::state(&query)?)).await?;
    Ok(Json(MergeResult { reference: made.id.to_hex(), message: None }))
}
