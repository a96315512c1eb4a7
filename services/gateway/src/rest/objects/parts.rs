//! Multipart uploads that bypass the gateway.

use std::collections::BTreeMap;

use axum::Json;
use axum::body::Bytes;
use axum::extract::{Extension, State};
use braid_metadata::Service;
use braid_types::Code;
use braid_wire::{
    AbortMultipartUpload, CompleteMultipartUpload, CompletedPart, CreateMultipartUpload, GetMultipartUpload,
    PartTarget, PresignParts, UploadAddress,
};
use http::{HeaderMap, StatusCode};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::upload::if_absent;
use crate::bound_service::BoundService;
use crate::origin::Origin;
use crate::rest::App;
use crate::rest::body::{self, JsonBody};
use crate::rest::error::ApiError;
use crate::rest::names::{ObjectOn, PathQuery};
use crate::rest::openapi::Writing;
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::{ObjectStats, Shown};

/// Maximum number of parts in an upload.
const MAX_PARTS: u32 = 10_000;

/// Number of URLs requested at once.
const URLS_AT_ONCE: usize = 1000;

/// A started multipart upload.
#[derive(Serialize, ToSchema)]
#[schema(as = PresignMultipartUpload)]
pub(crate) struct Begun {
    upload_id: String,
    physical_address: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    presigned_urls: Vec<String>,
}

/// Start a multipart upload.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches/{branch}/staging/pmpu",
    operation_id = "createPresignMultipartUpload",
    params(PathQuery, ("parts" = Option<u32>, Query, maximum = 10000)),
    responses((status = 201, body = Begun), Writing),
)]
pub(crate) async fn create(
    State(app): State<App>,
    Extension(service): Extension<BoundService>,
    origin: Origin,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<(StatusCode, Json<Begun>), ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    if !app.parts.service.storage_abilities().takes_bare_parts {
        return Err(ApiError::bad_request(
            "presigned multipart uploads need headers on this server's storage, which this API cannot name: upload in one \
             request, or in parts through the S3 gateway",
        ));
    }
    let parts = query.text("parts")?.unwrap_or("0");
    let parts: u32 = parts.parse().ok().filter(|parts| *parts <= MAX_PARTS).ok_or_else(|| {
        let rule = format!("it must be a number from 0 to {MAX_PARTS}");
        ApiError::bad_request(format!("query parameter 'parts' is '{parts}'; {rule}"))
    })?;
    let request = CreateMultipartUpload {
        repository: on.repository.clone(),
        branch: on.branch.clone(),
        path: on.path.clone(),
        content_type: String::new(),
        metadata: BTreeMap::new(),
    };
    let begun = service.call(Service::create_multipart_upload, request).await?;
    let upload = address(on, begun.upload_id.clone());
    let presigned_urls = urls(&service, &origin, &upload, 1..=parts).await?;
    let (upload_id, physical_address) = (begun.upload_id, begun.physical_address);
    Ok((StatusCode::CREATED, Json(Begun { upload_id, physical_address, presigned_urls })))
}

/// Returns the address of an object's upload with this id.
pub(super) fn address(on: ObjectOn, upload_id: String) -> UploadAddress {
    UploadAddress { repository: on.repository, branch: on.branch, path: on.path, upload_id }
}

/// The address that a caller believes an upload to have.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = UploadPartFrom)]
pub(crate) struct Believed {
    #[serde(default)]
    physical_address: Option<String>,
}

impl Believed {
    /// Rejects a request that names one upload by its id and another by its address. An upload that is over is left for the
    /// request itself to report, unless the address is malformed too.
    pub(super) async fn check(&self, service: &BoundService, upload: &UploadAddress) -> Result<(), ApiError> {
        let Some(believed) = self.physical_address.as_deref() else { return Ok(()) };
        match service.call(Service::get_multipart_upload, GetMultipartUpload { upload: upload.clone() }).await
        {
            Ok(found) if !believed.is_empty() && found.physical_address != believed => {
                let (id, address) = (found.upload_id, found.physical_address);
                Err(ApiError::bad_request(format!(
                    "the upload '{id}' has the physical address '{address}', not '{believed}'"
                )))
            }
            Err(error) if error.code() != Code::UploadNotFound => Err(error.into()),
            Err(_) if !believed.contains("://") => Err(ApiError::bad_request(format!(
                "'{believed}' is not a physical address: send the one that was returned with the upload's id"
            ))),
            _ => Ok(()),
        }
    }
}

async fn urls(
    service: &BoundService,
    origin: &Origin,
    upload: &UploadAddress,
    numbers: impl IntoIterator<Item = u32>,
) -> Result<Vec<String>, ApiError> {
    let parts: Vec<_> = numbers.into_iter().map(|number| PartTarget { number, size: None }).collect();
    let mut urls = Vec::with_capacity(parts.len());
    for some in parts.chunks(URLS_AT_ONCE) {
        let signed = service
            .call(Service::presign_parts, PresignParts { upload: upload.clone(), parts: some.to_vec() })
            .await?;
        urls.extend(signed.into_iter().map(|part| origin.presigned(part.url)));
    }
    Ok(urls)
}

#[derive(Serialize, ToSchema)]
pub(crate) struct PartUrl {
    presigned_url: String,
}

/// Get a URL for uploading a part.
#[utoipa::path(
    put, path = "/repositories/{repository}/branches/{branch}/staging/pmpu/{upload}/parts/{part}",
    operation_id = "uploadPart",
    params(PathQuery), request_body = Option<Believed>, responses((status = 200, body = PartUrl), Writing),
)]
pub(crate) async fn presign(
    Extension(service): Extension<BoundService>,
    origin: Origin,
    Segments((repository, branch, upload, part)): Segments<(String, String, String, String)>,
    query: Query,
    body: Bytes,
) -> Result<Json<PartUrl>, ApiError> {
    let on = ObjectOn::new((repository, branch), &query)?;
    let (upload, number) = (address(on, upload), part_number(&part)?);
    body::optional::<Believed>(&body)?.check(&service, &upload).await?;
    let mut urls = urls(&service, &origin, &upload, [number.into()]).await?;
    Ok(Json(PartUrl { presigned_url: urls.remove(0) }))
}

/// Parses a part number from a path segment.
pub(super) fn part_number(segment: &str) -> Result<u16, ApiError> {
    let number = segment.parse().ok().filter(|number| (1..=MAX_PARTS).contains(&u32::from(*number)));
    number.ok_or_else(|| {
        ApiError::bad_request(format!("invalid part number '{segment}': it must be 1 to {MAX_PARTS}"))
    })
}

#[derive(Deserialize, ToSchema)]
#[schema(as = CompletePresignMultipartUpload)]
pub(crate) struct Completion {
    parts: Vec<PartTag>,
    #[serde(default)]
    user_metadata: Option<BTreeMap<String, String>>,
    #[serde(default)]
    content_type: Option<String>,
    #[serde(flatten)]
    believed: Believed,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = UploadPart)]
struct PartTag {
    part_number: u32,
    etag: String,
}

/// Complete a multipart upload.
#[utoipa::path(
    put, path = "/repositories/{repository}/branches/{branch}/staging/pmpu/{upload}",
    operation_id = "completePresignMultipartUpload",
    params(PathQuery, ("If-None-Match" = Option<String>, Header, nullable = false, pattern = r"^\*$")),
    request_body = Completion,
    responses((status = 200, body = ObjectStats), Writing, (status = 409), (status = 412), (status = 501)),
)]
pub(crate) async fn complete(
    Extension(service): Extension<BoundService>,
    Segments((repository, branch, upload)): Segments<(String, String, String)>,
    query: Query,
    headers: HeaderMap,
    JsonBody(asked): JsonBody<Completion>,
) -> Result<Json<ObjectStats>, ApiError> {
    let on = ObjectOn::new((repository, branch), &query)?;
    let tagged = |part: PartTag| CompletedPart {
        number: part.part_number,
        etag: part.etag.trim().trim_matches('"').to_owned(),
    };
    let if_absent = if_absent(&headers)?;
    let request = CompleteMultipartUpload {
        upload: address(on, upload),
        parts: asked.parts.into_iter().map(tagged).collect(),
        content_type: asked.content_type.filter(|kind| !kind.is_empty()),
        metadata: asked.user_metadata.unwrap_or_default(),
        if_absent,
        if_etag: None,
        if_generation: None,
    };
    asked.believed.check(&service, &request.upload).await?;
    let completed = service.call(Service::complete_multipart_upload, request).await;
    let object = completed.map_err(|error| ApiError::of_write(error, if_absent))?;
    Ok(Json(ObjectStats::of(object, Shown { metadata: true })))
}

/// Abort a multipart upload.
#[utoipa::path(
    delete, path = "/repositories/{repository}/branches/{branch}/staging/pmpu/{upload}",
    operation_id = "abortPresignMultipartUpload",
    params(PathQuery), request_body = Option<Believed>, responses((status = 204), Writing),
)]
pub(crate) async fn abort(
    Extension(service): Extension<BoundService>,
    Segments((repository, branch, upload)): Segments<(String, String, String)>,
    query: Query,
    body: Bytes,
) -> Result<StatusCode, ApiError> {
    let upload = address(ObjectOn::new((repository, branch), &query)?, upload);
    body::optional::<Believed>(&body)?.check(&service, &upload).await?;
    service.call(Service::abort_multipart_upload, AbortMultipartUpload { upload }).await?;
    Ok(StatusCode::NO_CONTENT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn as_many_parts_are_taken_as_are_said_to_be() {
        let operation = <__path_create as utoipa::Path>::operation();
        let described = serde_json::to_value(operation.parameters).unwrap();
        let parts = described.as_array().unwrap().iter().find(|one| one["name"] == "parts").unwrap();
        assert_eq!(parts["schema"]["maximum"], MAX_PARTS);
    }
}
