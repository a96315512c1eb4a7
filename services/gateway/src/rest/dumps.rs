//! Dumps of references, and restoring them.

use axum::Json;
use axum::extract::{Extension, State};
use braid_metadata::{ExchangeRequests, Service};
use braid_types::{Code, Error, MetarangeId, RepositoryName, Time};
use braid_wire::{DumpEvent, DumpRefs, GetRepository, RefsManifest, RestoreEvent, RestoreRefs};
use futures::TryStreamExt;
use http::StatusCode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::App;
use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::{Reading, Writing, again};
use super::query::Query;
use super::route::Segments;
use super::tasks::{Task, TaskResult};
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new()
        .routes(routes!(dump_now))
        .routes(routes!(restore_now))
        .routes(routes!(dump, status))
        .routes(routes!(restore))
        .routes(again(
            "/repositories/{repository}/restore",
            &[("dumpStatus", "restoreStatus")],
            routes!(status),
        ))
}

/// The trees of a dump.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = RefsDump)]
struct Refs {
    commits_meta_range_id: String,
    tags_meta_range_id: String,
    branches_meta_range_id: String,
}

impl From<RefsManifest> for Refs {
    fn from(manifest: RefsManifest) -> Self {
        Self {
            commits_meta_range_id: manifest.commits_meta_range_id.to_hex(),
            tags_meta_range_id: manifest.tags_meta_range_id.to_hex(),
            branches_meta_range_id: manifest.branches_meta_range_id.to_hex(),
        }
    }
}

impl Refs {
    fn manifest(&self) -> Result<RefsManifest, ApiError> {
        let id = |text: &str| -> Result<MetarangeId, Error> { text.parse() };
        Ok(RefsManifest {
            commits_meta_range_id: id(&self.commits_meta_range_id)?,
            branches_meta_range_id: id(&self.branches_meta_range_id)?,
            tags_meta_range_id: id(&self.tags_meta_range_id)?,
        })
    }
}

/// Result of a task, encoded in its id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Done {
    at: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    refs: Option<Refs>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

impl TaskResult for Done {}

#[derive(Serialize, ToSchema)]
struct TaskStatus {
    id: String,
    done: bool,
    update_time: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    refs: Option<Refs>,
}

/// Dump the references beside the trees.
#[utoipa::path(
    put, path = "/repositories/{repository}/refs/dump", operation_id = "dumpRefs",
    responses((status = 201, body = Refs), Reading),
)]
async fn dump_now(
    Extension(service): Extension<BoundService>,
    Segments(repository): Segments<String>,
) -> Result<(StatusCode, Json<Refs>), ApiError> {
    let refs = dumped(&service, &RepositoryName::new(repository)?).await?;
    Ok((StatusCode::CREATED, Json(refs)))
}

/// Dump the references; responds when done.
#[utoipa::path(
    post, path = "/repositories/{repository}/dump", operation_id = "dumpSubmit",
    responses((status = 202, body = Task), Reading),
)]
async fn dump(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    Segments(repository): Segments<String>,
) -> Result<(StatusCode, Json<Task>), ApiError> {
    let repository = RepositoryName::new(repository)?;
    service.call(Service::get_repository, GetRepository { repository: repository.clone() }).await?;
    let ended = dumped(&service, &repository).await;
    submitted(&app, ended.map(Some))
}

async fn dumped(service: &BoundService, repository: &RepositoryName) -> Result<Refs, ApiError> {
    let mut events = service
        .stream(Service::dump_refs, DumpRefs { repository: repository.clone(), all_commits: false })
        .await?;
    while let Some(event) = events.try_next().await? {
        if let DumpEvent::Done(dumped) = event {
            return Ok(dumped.manifest.into());
        }
    }
    Err(ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "the dump ended without a result"))
}

/// Restore references from a dump.
#[utoipa::path(
    put, path = "/repositories/{repository}/refs/restore", operation_id = "restoreRefs",
    request_body = Refs, responses((status = 200), Writing, (status = 409)),
)]
async fn restore_now(
    Extension(service): Extension<BoundService>,
    Segments(repository): Segments<String>,
    JsonBody(refs): JsonBody<Refs>,
) -> Result<StatusCode, ApiError> {
    restored(&service, RepositoryName::new(repository)?, refs.manifest()?).await?;
    Ok(StatusCode::OK)
}

/// Restore references; responds when done.
#[utoipa::path(
    post, path = "/repositories/{repository}/restore", operation_id = "restoreSubmit",
    request_body = Refs, responses((status = 202, body = Task), Writing),
)]
async fn restore(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    Segments(repository): Segments<String>,
    JsonBody(refs): JsonBody<Refs>,
) -> Result<(StatusCode, Json<Task>), ApiError> {
    let (repository, manifest) = (RepositoryName::new(repository)?, refs.manifest()?);
    service.call(Service::get_repository, GetRepository { repository: repository.clone() }).await?;
    let ended = restored(&service, repository, manifest).await;
    submitted(&app, ended.map(|()| None))
}

async fn restored(
    service: &BoundService,
    repository: RepositoryName,
    manifest: RefsManifest,
) -> Result<(), ApiError> {
    let request = RestoreRefs {
        repository,
        manifest: Some(manifest),
        storage_namespace: None,
        default_branch: None,
        take_over: false,
    };
    // The caller has named the trees, so one that is missing is no fault of the server.
    let blame = |error: Error| match error.code() {
        Code::Corrupt => ApiError::bad_request(format!("the dump cannot be read: {}", error.message())),
        _ => error.into(),
    };
    let mut events = service.stream(Service::restore_refs, request).await.map_err(blame)?;
    while let Some(event) = events.try_next().await.map_err(blame)? {
        if let RestoreEvent::Done(_) = event {
            return Ok(());
        }
    }
    Err(ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "the restore ended without a result"))
}

fn submitted(app: &App, ended: Result<Option<Refs>, ApiError>) -> Result<(StatusCode, Json<Task>), ApiError> {
    let at = app.parts.clock.now().seconds;
    let done = match ended {
        Ok(refs) => Done { at, refs, error: None },
        Err(error) if error.status() == StatusCode::UNAUTHORIZED => return Err(error),
        Err(error) => Done { at, refs: None, error: Some(error.message().to_owned()) },
    };
    Ok((StatusCode::ACCEPTED, Json(Task { id: done.id() })))
}

/// Get the result of a dump or a restore.
#[utoipa::path(
    get, path = "/repositories/{repository}/dump", operation_id = "dumpStatus",
    params(("task_id" = String, Query, min_length = 1)),
    responses((status = 200, body = TaskStatus), Reading),
)]
async fn status(
    Extension(service): Extension<BoundService>,
    Segments(repository): Segments<String>,
    query: Query,
) -> Result<Json<TaskStatus>, ApiError> {
    service
        .call(Service::get_repository, GetRepository { repository: RepositoryName::new(repository)? })
        .await?;
    let id = query.required("task_id")?;
    let done = Done::parse(id)?;
    Ok(Json(TaskStatus {
        id: id.to_owned(),
        done: true,
        update_time: Time::from_seconds(done.at).to_string(),
        error: done.error,
        refs: done.refs,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_of_a_task_tells_what_came_of_it() {
        let id = || "ab".repeat(32);
        let refs =
            Refs { commits_meta_range_id: id(), tags_meta_range_id: id(), branches_meta_range_id: id() };
        assert_eq!(Refs::from(refs.manifest().unwrap()), refs);
        let done = Done { at: 7, refs: Some(refs), error: None };
        assert_eq!(Done::parse(&done.id()).unwrap(), done);
        for wrong in ["", "x", "e30", "{}"] {
            assert_eq!(Done::parse(wrong).unwrap_err().status(), 404, "{wrong}");
        }
    }
}
