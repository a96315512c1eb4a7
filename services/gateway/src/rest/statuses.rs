//! Statuses of commits, which CI systems report. lakeFS has none.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::{ReviewRequests, Service};
use braid_types::{RefExpression, RepositoryName};
use braid_wire::{self as wire, ListStatuses, ReportStatus};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::{Reading, Writing};
use super::route::Segments;
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(list, report))
}

#[derive(Deserialize, ToSchema)]
struct StatusReport {
    /// What was tested.
    name: String,
    /// `pending`, `success` or `failure`.
    state: String,
    /// Details, such as a link.
    #[serde(default)]
    description: String,
}

#[derive(Serialize, ToSchema)]
struct CommitStatus {
    name: String,
    state: String,
    description: String,
    user: String,
    /// In Unix seconds.
    report_date: i64,
}

#[derive(Serialize, ToSchema)]
struct CommitStatuses {
    commit_id: String,
    results: Vec<CommitStatus>,
}

impl From<wire::Statuses> for CommitStatuses {
    fn from(all: wire::Statuses) -> Self {
        let status = |wire::CommitStatus { name, state, description, user, reported_at, .. }| CommitStatus {
            name,
            state,
            description,
            user,
            report_date: reported_at.seconds,
        };
        Self { commit_id: all.commit_id.to_hex(), results: all.statuses.into_iter().map(status).collect() }
    }
}

/// List the statuses of a commit.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{ref}/statuses", operation_id = "listCommitStatuses",
    responses((status = 200, body = CommitStatuses), Reading),
)]
async fn list(
    Extension(service): Extension<BoundService>,
    Segments((repository, reference)): Segments<(String, String)>,
) -> Result<Json<CommitStatuses>, ApiError> {
    let request = ListStatuses::new(RepositoryName::new(repository)?, RefExpression::parse(&reference)?);
    Ok(Json(service.call(Service::list_statuses, request).await?.into()))
}

/// Set the caller's status of one name on a commit.
#[utoipa::path(
    post, path = "/repositories/{repository}/refs/{ref}/statuses", operation_id = "reportCommitStatus",
    request_body = StatusReport, responses((status = 200, body = CommitStatuses), Writing),
)]
async fn report(
    Extension(service): Extension<BoundService>,
    Segments((repository, reference)): Segments<(String, String)>,
    JsonBody(report): JsonBody<StatusReport>,
) -> Result<Json<CommitStatuses>, ApiError> {
    let mut request = ReportStatus::new(
        RepositoryName::new(repository)?,
        RefExpression::parse(&reference)?,
        report.name,
        report.state,
    );
    request.description = report.description;
    Ok(Json(service.call(Service::report_status, request).await?.into()))
}
