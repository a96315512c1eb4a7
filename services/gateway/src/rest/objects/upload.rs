//! Writing an object through the gateway.

use std::collections::BTreeMap;

use axum::extract::{Extension, Request};
use axum::response::Response;
use braid_metadata::{BeginUpload, PendingUpload, Service, Staging};
use braid_objects::Source;
use braid_types::{Code, Error, ObjectPath, RefExpression};
use braid_wire::{Object, StatObject, UploadTarget};
use http::header::{IF_MATCH, IF_NONE_MATCH};
use http::{HeaderMap, StatusCode};

use super::incoming::{Form, Incoming};
use crate::bound_service::BoundService;
use crate::rest::error::ApiError;
use crate::rest::names::{ObjectOn, PathQuery};
use crate::rest::openapi::{Data, Writing};
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::{ObjectStats, Shown, object_stats};

/// Prefix of headers that become user metadata.
const METADATA_HEADER: &str = "x-lakefs-meta-";

/// Prefix of headers that become lakeFS's internal metadata, and the prefix of those keys.
const INTERNAL_HEADER: &str = "x-lakefs-internal-";
const INTERNAL_KEY: &str = "::lakefs::";

/// Braid's own header, with the checksum of the only object that an upload may replace, or `none`.
const REPLACES_HEADER: &str = "braid-replaces";

/// Store an object: its data is the body, or the field `content` of a form.
#[utoipa::path(
    post, path = "/repositories/{repository}/branches/{branch}/objects", operation_id = "uploadObject",
    params(PathQuery, ("storageClass" = Option<String>, Query), ("If-None-Match" = Option<String>, Header, nullable = false, pattern = r"^\*$")),
    request_body(content((inline(Data) = "application/octet-stream"), (inline(Form) = "multipart/form-data"))),
    responses((status = 201, body = ObjectStats), Writing, (status = 412), (status = 501)),
)]
pub(crate) async fn upload(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    request: Request,
) -> Result<(StatusCode, Response), ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    let if_absent = if_absent(request.headers())?;
    let replaces = parse_replaces(request.headers())?;
    refuse_storage_class(query.text("storageClass")?)?;
    let metadata = user_metadata(request.headers())?;
    let Incoming { content_type, length, body, .. } = Incoming::of(request).await?.measured().await;
    let target = UploadTarget { path: on.path.clone(), content_type, size: length };
    let place = StatObject {
        repository: on.repository.clone(),
        reference: RefExpression::parse(on.branch.as_str())?,
        path: on.path.clone(),
    };
    let mut upload = service
        .call(Service::begin_upload, BeginUpload { repository: on.repository, branch: on.branch, target })
        .await?;
    upload.write(Source::new(body, length)).await.map_err(|error| error.about(on.path.as_str()))?;
    let staging = Staging { metadata, if_absent, ..Staging::default() };
    let finished = match replaces {
        Some(replaces) => finish_in_place_of(&service, upload, staging, replaces, place).await,
        None => service.finish_upload(upload, staging).await,
    };
    let object = finished.map_err(|error| ApiError::of_write(error, if_absent))?;
    Ok((StatusCode::CREATED, object_stats(&object, Shown { metadata: true })))
}

fn parse_replaces(headers: &HeaderMap) -> Result<Option<String>, ApiError> {
    let Some(value) = headers.get(REPLACES_HEADER) else { return Ok(None) };
    match value.to_str() {
        Ok(checksum) if !checksum.is_empty() && !headers.contains_key(IF_NONE_MATCH) => {
            Ok(Some(checksum.to_owned()))
        }
        _ => Err(ApiError::bad_request("Braid-Replaces takes a checksum or 'none', and no If-None-Match")),
    }
}

/// Stages an upload on the condition of [`REPLACES_HEADER`]. If the path already has the same data, that object is the result, so
/// a client can repeat an upload whose answer it has lost.
async fn finish_in_place_of(
    service: &BoundService,
    upload: PendingUpload,
    staging: Staging,
    replaces: String,
    place: StatObject,
) -> Result<Object, Error> {
    let (checksum, if_absent) = (upload.checksum().to_owned(), replaces == "none");
    let staging = Staging { if_absent, if_etag: (!if_absent).then_some(replaces), ..staging };
    match service.finish_upload(upload, staging).await {
        Err(error) if error.code() == Code::PreconditionFailed => {
            let found = service.call(Service::stat_object, place).await.ok();
            found.filter(|found| found.entry.checksum == checksum).ok_or(error)
        }
        finished => finished,
    }
}

/// Rejects any storage class but `STANDARD`: every object has its bucket's default.
fn refuse_storage_class(asked: Option<&str>) -> Result<(), ApiError> {
    match asked {
        None | Some("STANDARD") => Ok(()),
        Some(class) => {
            let message =
                format!("storage class '{class}' cannot be chosen: objects use their bucket's class");
            Err(ApiError::new(StatusCode::NOT_IMPLEMENTED, message))
        }
    }
}

/// Returns the upload target for `path`. The content type is set only when it is linked.
pub(crate) fn target(path: ObjectPath) -> UploadTarget {
    UploadTarget { path, content_type: String::new(), size: None }
}

/// Returns whether the path must be absent, the only condition that this API supports.
pub(crate) fn if_absent(headers: &HeaderMap) -> Result<bool, ApiError> {
    if headers.contains_key(IF_MATCH) {
        return Err(ApiError::not_implemented());
    }
    match headers.get(IF_NONE_MATCH) {
        None => Ok(false),
        Some(value) if value == "*" => Ok(true),
        Some(_) => Err(ApiError::not_implemented()),
    }
}

fn user_metadata(headers: &HeaderMap) -> Result<BTreeMap<String, String>, ApiError> {
    let mut metadata = BTreeMap::new();
    for (name, value) in headers {
        let name = name.as_str();
        let key = match (name.strip_prefix(METADATA_HEADER), name.strip_prefix(INTERNAL_HEADER)) {
            (Some(key), _) => key.to_owned(),
            (None, Some(key)) => format!("{INTERNAL_KEY}{key}"),
            (None, None) => continue,
        };
        let text = std::str::from_utf8(value.as_bytes());
        let text = text.map_err(|_| ApiError::bad_request(format!("header '{name}' is not UTF-8")))?;
        metadata.insert(key, text.to_owned());
    }
    Ok(metadata)
}
