//! The files of committed trees.

use axum::Json;
use axum::body::Body;
use axum::extract::Extension;
use axum::response::{IntoResponse, Response};
use braid_metadata::{ReadTreeFile, Service, TreeFile};
use braid_types::{Code, Error, RepositoryName};
use http::header::{CONTENT_LENGTH, CONTENT_TYPE, LOCATION};
use http::{HeaderName, StatusCode};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::{Data, Reading, again};
use super::query::Query;
use super::route::Segments;
use crate::bound_service::BoundService;
use crate::origin::Origin;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(file)).routes(routes!(location)).routes(again(
        "/repositories/{repository}/metadata/range/{id}",
        &[("getMetaRange", "getRange")],
        routes!(location),
    ))
}

#[derive(Serialize, ToSchema)]
#[schema(as = StorageURI)]
struct StorageUri {
    location: String,
}

/// Get the location of a tree's file, relative to the storage namespace.
#[utoipa::path(
    get, path = "/repositories/{repository}/metadata/meta_range/{id}", operation_id = "getMetaRange",
    responses((status = 200, body = StorageUri), Reading),
)]
async fn location(
    Extension(service): Extension<BoundService>,
    Segments((repository, id)): Segments<(String, String)>,
) -> Result<([(HeaderName, String); 1], Json<StorageUri>), ApiError> {
    let file = tree_file(&service, repository, &id).await?;
    file.check().await.map_err(|error| missing(&id, &error))?;
    let location = file.key;
    Ok(([(LOCATION, location.clone())], Json(StorageUri { location })))
}

/// Get a tree's file.
#[utoipa::path(
    get, path = "/repositories/{repository}/metadata/object/{type}/{id}",
    operation_id = "getMetadataObject",
    params(("presign" = Option<bool>, Query)),
    responses((status = 200, body = inline(Data), content_type = "application/octet-stream"), (status = 302), Reading),
)]
async fn file(
    Extension(service): Extension<BoundService>,
    origin: Origin,
    Segments((repository, kind, id)): Segments<(String, String, String)>,
    query: Query,
) -> Result<Response, ApiError> {
    if !["range", "meta_range"].contains(&kind.as_str()) {
        return Err(ApiError::bad_request(format!(
            "invalid type '{kind}': it must be 'range' or 'meta_range'"
        )));
    }
    let file = tree_file(&service, repository, &id).await?;
    if query.flag("presign")? {
        return Ok((StatusCode::FOUND, [(LOCATION, origin.presigned(file.presign().await?))]).into_response());
    }
    let reading = file.read().await.map_err(|error| missing(&id, &error))?;
    let headers = [
        (CONTENT_TYPE, "application/octet-stream".to_owned()),
        (CONTENT_LENGTH, reading.meta.size.to_string()),
    ];
    Ok((headers, Body::from_stream(reading.body)).into_response())
}

async fn tree_file(service: &BoundService, repository: String, id: &str) -> Result<TreeFile, ApiError> {
    let request = ReadTreeFile { repository: RepositoryName::new(repository)?, id: id.to_owned() };
    service.call(Service::read_tree_file, request).await.map_err(|error| missing(id, &error))
}

fn missing(id: &str, error: &Error) -> ApiError {
    match error.code() {
        Code::DataNotFound => ApiError::new(StatusCode::NOT_FOUND, format!("'{id}' not found")),
        _ => error.clone().into(),
    }
}
