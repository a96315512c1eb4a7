//! Imports of objects that are already in a bucket. An import that changes something always becomes a commit here.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{Extension, State};
use braid_metadata::{ExchangeRequests, Service};
use braid_types::{BranchName, ImportId, RefExpression, RepositoryName};
use braid_wire::{
    CancelImport, GetCommit, GetImport, Import, ImportCommit, ImportSource, ImportSourceKind, ImportStatus,
    StartImport,
};
use http::StatusCode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::App;
use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::{ApiError, Message};
use super::names::branch_on;
use super::openapi::{Reading, Writing};
use super::query::Query;
use super::route::Segments;
use super::view::CommitView;
use crate::bound_service::BoundService;

/// Default commit message.
const MESSAGE: &str = "Import objects";

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(status, start, cancel))
}

#[derive(Deserialize, ToSchema)]
struct ImportCreation {
    paths: Vec<Place>,
    #[serde(default)]
    commit: Option<Commit>,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = ImportLocation)]
struct Place {
    #[serde(rename = "type")]
    kind: Kind,
    /// A URI.
    path: String,
    /// A directory, whose content is replaced, or the path of one object.
    destination: String,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = ImportLocationType)]
#[serde(rename_all = "snake_case")]
enum Kind {
    CommonPrefix,
    Object,
}

#[derive(Default, Deserialize, ToSchema)]
#[schema(as = ImportCommitCreation)]
struct Commit {
    #[serde(default)]
    message: String,
    #[serde(default)]
    metadata: Option<BTreeMap<String, String>>,
    /// Whether a common prefix without objects may empty its destination; without this it fails the import. With
    /// this, a commit is also made if nothing changes; without it, the status then has the head of the branch.
    #[serde(default)]
    allow_empty: bool,
    /// It is refused, because the commit has the time at which the import ends.
    date: Option<i64>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = ImportCreationResponse)]
struct Started {
    id: String,
}

/// Import objects that are already in a bucket into a branch, in the background.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches/{branch}/import", operation_id = "importStart",
    request_body = ImportCreation,
    responses((status = 202, description = "It has begun", body = Started), Writing),
)]
async fn start(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    JsonBody(asked): JsonBody<ImportCreation>,
) -> Result<(StatusCode, Json<Started>), ApiError> {
    let (repository, branch) = branch_on(segments)?;
    // lakeFS then makes an empty commit, and there is no destination that could be emptied.
    let has_no_paths = asked.paths.is_empty();
    let sources = asked.paths.into_iter().map(|place| place.source(&app.settings)).collect();
    let commit = asked.commit.unwrap_or_default();
    if commit.date.is_some() {
        return Err(ApiError::bad_request(
            "the commit of an import has the time at which the import ends: leave out the field 'date'",
        ));
    }
    let allow_empty = commit.allow_empty || has_no_paths;
    let message = if commit.message.is_empty() { MESSAGE.to_owned() } else { commit.message };
    let commit = Some(ImportCommit { message, metadata: commit.metadata.unwrap_or_default() });
    let import = StartImport { repository, branch, sources, commit, allow_empty };
    let started = service.call(Service::start_prefix_import, import).await?;
    Ok((StatusCode::ACCEPTED, Json(Started { id: started.id.to_hex() })))
}

impl Place {
    /// Converts to an import source. A destination directory may lack its trailing slash.
    fn source(self, settings: &crate::shared::Settings) -> ImportSource {
        let Self { kind, path, mut destination } = self;
        let uri = settings.address(&path);
        let kind = match kind {
            Kind::Object => ImportSourceKind::Object,
            Kind::CommonPrefix => {
                if !destination.is_empty() && !destination.ends_with('/') {
                    destination.push('/');
                }
                ImportSourceKind::Prefix
            }
        };
        ImportSource { kind, uri, destination }
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = ImportStatus)]
struct Status {
    completed: bool,
    #[schema(format = DateTime)]
    update_time: String,
    ingested_objects: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    metarange_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    commit: Option<CommitView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<Message>,
}

/// Get the progress of an import.
#[utoipa::path(
    get, path = "/repositories/{repository}/branches/{branch}/import", operation_id = "importStatus",
    params(("id" = String, Query)), responses((status = 200, body = Status), Reading),
)]
async fn status(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<Json<Status>, ApiError> {
    let (repository, import) = find(&service, segments, &query).await?;
    let commit = match import.commit_id {
        None => None,
        Some(id) => {
            let reference = RefExpression::parse(&id.to_hex())?;
            Some(service.call(Service::get_commit, GetCommit { repository, reference }).await?.into())
        }
    };
    let error = match import.status {
        ImportStatus::Running | ImportStatus::Finished => None,
        ImportStatus::Cancelled => Some("Canceled".to_owned()),
        ImportStatus::Failed => Some(import.error_message.unwrap_or_default()),
    };
    Ok(Json(Status {
        completed: import.status == ImportStatus::Finished,
        update_time: import.updated_at.to_string(),
        ingested_objects: import.objects,
        metarange_id: import.metarange_id.map(|id| id.to_hex()),
        commit,
        error: error.map(|message| Message { message }),
    }))
}

/// Cancel an import before it changes anything.
#[utoipa::path(
    delete, path = "/repositories/{repository}/branches/{branch}/import", operation_id = "importCancel",
    params(("id" = String, Query)), responses((status = 204), Reading, (status = 409)),
)]
async fn cancel(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<StatusCode, ApiError> {
    let (repository, import) = find(&service, segments, &query).await?;
    service.call(Service::cancel_import, CancelImport { repository, id: import.id }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Finds the branch's import that the query names.
async fn find(
    service: &BoundService,
    segments: (String, String),
    query: &Query,
) -> Result<(RepositoryName, Import), ApiError> {
    let (repository, branch) = branch_on(segments)?;
    let text = query.required("id")?;
    let id: ImportId = text.parse().map_err(|_| not_found(text, &branch))?;
    let found = service.call(Service::get_import, GetImport { repository: repository.clone(), id }).await?;
    if found.branch != branch {
        return Err(not_found(text, &branch));
    }
    Ok((repository, found))
}

fn not_found(id: &str, branch: &BranchName) -> ApiError {
    ApiError::new(StatusCode::NOT_FOUND, format!("import not found: branch '{branch}' has no import '{id}'"))
}
