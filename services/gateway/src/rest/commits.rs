//! Committing, and history.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Extension;
use braid_metadata::{ReviewRequests, Service};
use braid_types::{CommitId, ObjectPath, PathPrefix, RefExpression, RepositoryName, Time};
use braid_wire::{CommitBranch, CommitTree, GetCommit, HeadChange, Log, Publish};
use futures::{StreamExt, TryStreamExt};
use http::StatusCode;
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::expected::{CommitQuery, refuse_any};
use super::names::{branch_on, ref_at};
use super::openapi::{Reading, Writing};
use super::query::Query;
use super::route::Segments;
use super::view::{CommitList, CommitView, Listed};
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(commit)).routes(routes!(one)).routes(routes!(log))
}

#[derive(Deserialize, ToSchema)]
struct CommitCreation {
    message: String,
    #[serde(default)]
    metadata: Option<BTreeMap<String, String>>,
    date: Option<i64>,
    #[serde(default)]
    allow_empty: bool,
}

/// Commit a branch's changes.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches/{branch}/commits", operation_id = "commit",
    params(("source_metarange" = Option<String>, Query), CommitQuery), request_body = CommitCreation,
    responses((status = 201, body = CommitView), Writing, (status = 409), (status = 412)),
)]
async fn commit(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    JsonBody(asked): JsonBody<CommitCreation>,
) -> Result<(StatusCode, Json<CommitView>), ApiError> {
    let (repository, branch) = branch_on(segments)?;
    let (message, date) = (asked.message, asked.date.map(Time::from_seconds));
    let (metadata, allow_empty) = (asked.metadata.unwrap_or_default(), asked.allow_empty);
    let made = match query.parsed("source_metarange")? {
        Some(metarange_id) => {
            refuse_any(&query, "a commit of 'source_metarange' cannot expect a state")?;
            let request = CommitTree { repository, branch, metarange_id, message, metadata, date };
            service.call(Service::commit_tree, request).await?
        }
        None => {
            let request = CommitBranch { repository, branch, message, metadata, allow_empty, date };
            let request = Publish::new(HeadChange::Commit(request), CommitQuery::state(&query)?);
            service.call(Service::publish, request).await?
        }
    };
    Ok((StatusCode::CREATED, Json(made.into())))
}

/// Get the commit that a ref names.
#[utoipa::path(
    get, path = "/repositories/{repository}/commits/{commit}", operation_id = "getCommit",
    responses((status = 200, body = CommitView), Reading),
)]
async fn one(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
) -> Result<Json<CommitView>, ApiError> {
    let (repository, reference) = ref_at(segments)?;
    Ok(Json(service.call(Service::get_commit, GetCommit { repository, reference }).await?.into()))
}

/// List commits, newest first.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{ref}/commits", operation_id = "logCommits",
    params(
        ("after" = Option<String>, Query), ("amount" = Option<i32>, Query, minimum = -1, maximum = 1000),
        ("objects" = Option<Vec<String>>, Query), ("prefixes" = Option<Vec<String>>, Query),
        ("limit" = Option<bool>, Query), ("first_parent" = Option<bool>, Query),
        ("since" = Option<String>, Query, format = DateTime), ("stop_at" = Option<String>, Query),
    ),
    responses((status = 200, body = CommitList), Reading),
)]
async fn log(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<Json<CommitList>, ApiError> {
    let (repository, reference) = ref_at(segments)?;
    let amount = query.amount()?;
    let request = Log {
        after: after(&service, &repository, &query).await?,
        repository,
        reference,
        limit: Some(amount + 1),
        first_parent: query.flag("first_parent")?,
        since: query.text("since")?.map(time).transpose()?,
        stop_at: query.text("stop_at")?.map(str::parse).transpose()?,
        paths: query.all("objects")?.into_iter().map(ObjectPath::existing).collect::<Result<_, _>>()?,
        prefixes: query.all("prefixes")?.into_iter().map(PathPrefix::new).collect::<Result<_, _>>()?,
    };
    // Clients that set `limit` want only the first page, but keep reading while more are reported.
    let first_only = query.flag("limit")?;
    let found: Vec<_> =
        service.stream(Service::log, request).await?.take(amount as usize + 1).try_collect().await?;
    let more = found.len() > amount as usize && !first_only;
    let shown = found.into_iter().take(amount as usize).map(CommitView::from).collect();
    Ok(Json(Listed::new(shown, more, |commit: &CommitView| commit.id.clone())))
}

fn time(text: &str) -> Result<Time, ApiError> {
    let malformed = || {
        ApiError::bad_request(format!(
            "query parameter 'since' is '{text}'; it must be a time such as 2025-12-31T23:59:59Z"
        ))
    };
    Time::parse_rfc3339(text).ok_or_else(malformed)
}

/// Resolves the commit that the page begins after: the last id of the previous page, or any other ref.
async fn after(
    service: &BoundService,
    repository: &RepositoryName,
    query: &Query,
) -> Result<Option<CommitId>, ApiError> {
    let Some(text) = query.text("after")? else { return Ok(None) };
    if let Ok(id) = text.parse() {
        return Ok(Some(id));
    }
    Ok(Some(
        service
            .call(
                Service::get_commit,
                GetCommit { repository: repository.clone(), reference: RefExpression::parse(text)? },
            )
            .await?
            .id,
    ))
}
