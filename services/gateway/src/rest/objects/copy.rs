//! Copying objects. A copy shares the data that its repository owns. Imported data is copied, so that the copy outlives it.

use axum::Json;
use axum::extract::Extension;
use braid_metadata::{BeginUpload, CopyData, ObjectData, Service, Staging};
use braid_types::{Code, Error, ObjectPath, RefExpression};
use braid_wire::{CopyObject, Object, ObjectMetadata, StatObject, UploadTarget};
use http::StatusCode;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::bound_service::BoundService;
use crate::rest::body::JsonBody;
use crate::rest::error::ApiError;
use crate::rest::names::branch_on;
use crate::rest::openapi::Writing;
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::{ObjectStats, Shown};

#[derive(Deserialize, ToSchema)]
pub(crate) struct ObjectCopyCreation {
    src_path: String,
    src_ref: Option<String>,
    /// Whether the copy of an imported object refers to the same file.
    shallow: Option<bool>,
}

/// Copy an object.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches/{branch}/objects/copy", operation_id = "copyObject",
    params(("dest_path" = String, Query, min_length = 1)), request_body = ObjectCopyCreation,
    responses((status = 201, body = ObjectStats), Writing),
)]
pub(crate) async fn copy(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    JsonBody(asked): JsonBody<ObjectCopyCreation>,
) -> Result<(StatusCode, Json<ObjectStats>), ApiError> {
    let (repository, branch) = branch_on(segments)?;
    let source = asked.src_ref.filter(|reference| !reference.is_empty());
    let request = CopyObject {
        repository,
        reference: RefExpression::parse(source.as_deref().unwrap_or(branch.as_str()))?,
        source: ObjectPath::existing(asked.src_path)?,
        path: ObjectPath::new(query.required("dest_path")?)?,
        branch,
        metadata: None,
        if_absent: false,
        if_etag: None,
        if_generation: None,
    };
    let object = match asked.shallow {
        Some(true) => service.call(Service::copy_object, request).await?,
        _ => copy_for_good(&service, request).await?,
    };
    Ok((StatusCode::CREATED, Json(ObjectStats::of(object, Shown { metadata: true }))))
}

async fn copy_for_good(service: &BoundService, request: CopyObject) -> Result<Object, Error> {
    let (repository, reference) = (request.repository.clone(), request.reference.clone());
    let source = StatObject { repository, reference, path: request.source.clone() };
    let source = service.call(Service::read_object, source).await?;
    source.refuse_erased()?;
    if source.is_owned() {
        match share_data(service, request.clone(), &source).await {
            // The source was replaced. The version that was found can still be read.
            Err(error) if error.code() == Code::PreconditionFailed => {}
            shared => return shared,
        }
    }
    copy_data(service, request, &source).await
}

async fn share_data(
    service: &BoundService,
    request: CopyObject,
    source: &ObjectData,
) -> Result<Object, Error> {
    let Object { entry, generation, .. } = source.object.clone();
    let copy = CopyObject { metadata: Some(ObjectMetadata { entries: entry.metadata }), ..request };
    let (content_type, checksums) = (entry.content_type, source.checksums.clone());
    service.call(Service::copy_data, CopyData { copy, generation, content_type, checksums }).await
}

async fn copy_data(
    service: &BoundService,
    request: CopyObject,
    source: &ObjectData,
) -> Result<Object, Error> {
    let (CopyObject { repository, branch, path, .. }, entry) = (request, source.object.entry.clone());
    let target = UploadTarget { path, content_type: entry.content_type, size: Some(entry.size) };
    let mut upload = service.call(Service::begin_upload, BeginUpload { repository, branch, target }).await?;
    upload.copy(&service.service, source).await.map_err(|error| error.about(source.object.path.as_str()))?;
    let staging =
        Staging { metadata: entry.metadata, checksums: source.checksums.clone(), ..Staging::default() };
    service.finish_upload(upload, staging).await
}
