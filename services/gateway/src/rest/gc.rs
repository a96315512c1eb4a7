//! The lists of roots that lakeFS's Spark job asks for.

use axum::Json;
use axum::extract::{Extension, State};
use braid_metadata::Service;
use braid_types::RepositoryName;
use braid_wire::{ExportGcRoots, GcExport, GetRepository};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::App;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::{Reading, Writing};
use super::query::Query;
use super::route::Names;
use super::tasks::{Task, TaskResult};
use crate::bound_service::BoundService;
use crate::origin::Origin;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new()
        .routes(routes!(commits))
        .routes(routes!(commits_task))
        .routes(routes!(status))
        .routes(routes!(uncommitted))
}

#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = GarbageCollectionPrepareResponse)]
struct Commits {
    run_id: String,
    gc_commits_location: String,
    gc_addresses_location: String,
    gc_commits_presigned_url: String,
}

#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = PrepareGarbageCollectionCommitsStatus)]
struct Status {
    task_id: String,
    completed: bool,
    update_time: String,
    result: Commits,
}

impl TaskResult for Status {}

#[derive(Serialize, ToSchema)]
#[schema(as = PrepareGCUncommittedResponse)]
struct Uncommitted {
    run_id: String,
    gc_uncommitted_location: String,
}

async fn export_commits(
    service: &BoundService,
    origin: &Origin,
    repository: RepositoryName,
) -> Result<Commits, ApiError> {
    let GcExport { run_id, location, url } =
        service.call(Service::export_gc_roots, ExportGcRoots { repository, uncommitted: false }).await?;
    let (folder, _) = location.rsplit_once("commits/").unwrap_or_default();
    Ok(Commits {
        run_id,
        gc_addresses_location: format!("{folder}addresses/"),
        gc_commits_location: location,
        gc_commits_presigned_url: origin.presigned(url),
    })
}

/// Write a list of the retained commits.
#[utoipa::path(
    post, path = "/repositories/{repository}/gc/prepare_commits", operation_id = "prepareGarbageCollectionCommits",
    responses((status = 201, body = Commits), Writing),
)]
async fn commits(
    Extension(service): Extension<BoundService>,
    origin: Origin,
    Names(repository): Names<RepositoryName>,
) -> Result<(StatusCode, Json<Commits>), ApiError> {
    Ok((StatusCode::CREATED, Json(export_commits(&service, &origin, repository).await?)))
}

/// Write a list of the retained commits; responds when done.
#[utoipa::path(
    post, path = "/repositories/{repository}/gc/prepare_commits/async",
    operation_id = "prepareGarbageCollectionCommitsAsync", responses((status = 202, body = Task), Writing),
)]
async fn commits_task(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    origin: Origin,
    Names(repository): Names<RepositoryName>,
) -> Result<(StatusCode, Json<Task>), ApiError> {
    let result = export_commits(&service, &origin, repository).await?;
    let done = Status {
        task_id: String::new(),
        completed: true,
        update_time: app.parts.clock.now().whole_seconds().to_string(),
        result,
    };
    Ok((StatusCode::ACCEPTED, Json(Task { id: done.id() })))
}

/// Get the location of the list of retained commits.
#[utoipa::path(
    get, path = "/repositories/{repository}/gc/prepare_commits/status",
    operation_id = "prepareGarbageCollectionCommitsStatus",
    params(("id" = String, Query, description = "The task's id.")), responses((status = 200, body = Status), Reading),
)]
async fn status(
    Extension(service): Extension<BoundService>,
    Names(repository): Names<RepositoryName>,
    query: Query,
) -> Result<Json<Status>, ApiError> {
    service.call(Service::get_repository, GetRepository { repository }).await?;
    let id = query.required("id")?;
    Ok(Json(Status { task_id: id.to_owned(), ..Status::parse(id)? }))
}

/// Write a list of all uncommitted objects.
#[utoipa::path(
    post, path = "/repositories/{repository}/gc/prepare_uncommited", operation_id = "prepareGarbageCollectionUncommitted",
    responses((status = 201, body = Uncommitted), Writing),
)]
async fn uncommitted(
    Extension(service): Extension<BoundService>,
    Names(repository): Names<RepositoryName>,
) -> Result<(StatusCode, Json<Uncommitted>), ApiError> {
    let export =
        service.call(Service::export_gc_roots, ExportGcRoots { repository, uncommitted: true }).await?;
    let gc_uncommitted_location = export.location.trim_end_matches(&export.run_id).to_owned();
    Ok((StatusCode::CREATED, Json(Uncommitted { run_id: export.run_id, gc_uncommitted_location })))
}
