//! Object metadata.

use axum::Json;
use axum::extract::{Extension, Request};
use axum::response::{IntoResponse, Response};
use braid_metadata::Service;
use braid_wire::{CreateUpload, GetDownloadUrl, StatObject};
use http::StatusCode;
use serde::Serialize;
use utoipa::ToSchema;

use crate::bound_service::BoundService;
use crate::origin::Origin;
use crate::rest::error::ApiError;
use crate::rest::names::{ObjectAt, ObjectOn, PathQuery};
use crate::rest::openapi::{Reading, Writing};
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::{ObjectStats, Shown, object_stats};

/// Get an object's metadata.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{ref}/objects/stat", operation_id = "statObject",
    params(PathQuery, ("presign" = Option<bool>, Query), ("user_metadata" = Option<bool>, Query)),
    responses((status = 200, body = ObjectStats), Reading, (status = 410)),
)]
pub(crate) async fn stat(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    request: Request,
) -> Result<Response, ApiError> {
    let ObjectAt { repository, reference, path } = ObjectAt::new(segments, &query)?;
    let shown = Shown { metadata: query.flag_or("user_metadata", true)? };
    let service = service.ignoring_generations();
    if !query.flag("presign")? {
        let object = service.call(Service::stat_object, StatObject { repository, reference, path }).await?;
        return Ok(object_stats(&object, shown));
    }
    let download = service
        .call(Service::get_download_url, GetDownloadUrl { repository, reference, path, with_origin: false })
        .await?;
    let url = Origin::of(&request).presigned(download.url);
    Ok(Json(ObjectStats::of(download.object, shown).presigned(url, download.expires_at)).into_response())
}

#[derive(Serialize, ToSchema)]
pub(crate) struct UnderlyingObjectProperties {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    storage_class: Option<&'static str>,
}

/// Get an object's storage properties; storage classes are not known.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{ref}/objects/underlyingProperties",
    operation_id = "getUnderlyingProperties",
    params(PathQuery), responses((status = 200, body = UnderlyingObjectProperties), Reading),
)]
pub(crate) async fn properties(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<Json<UnderlyingObjectProperties>, ApiError> {
    let at = ObjectAt::new(segments, &query)?;
    service
        .call(
            Service::stat_object,
            StatObject { repository: at.repository, reference: at.reference, path: at.path },
        )
        .await?;
    Ok(Json(UnderlyingObjectProperties { storage_class: None }))
}

/// Check whether an object may be stored.
#[utoipa::path(
    get, path = "/repositories/{repository}/branches/{branch}/objects/stage_allowed",
    operation_id = "uploadObjectPreflight",
    params(PathQuery), responses((status = 204), Writing),
)]
pub(crate) async fn stage_allowed(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<StatusCode, ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    let target = super::upload::target(on.path);
    service
        .call(
            Service::create_upload,
            CreateUpload { repository: on.repository, branch: on.branch, target, without_headers: false },
        )
        .await?;
    Ok(StatusCode::NO_CONTENT)
}
