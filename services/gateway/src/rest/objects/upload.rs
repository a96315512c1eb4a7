//! Writing an object through the gateway.

use std::collections::BTreeMap;

use axum::extract::{Extension, Request};
use axum::response::Response;
use braid_metadata::{BeginUpload, Service, Staging};
use braid_objects::Source;
use braid_types::ObjectPath;
use braid_wire::UploadTarget;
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
    refuse_storage_class(query.text("storageClass")?)?;
    let metadata = user_metadata(request.headers())?;
    let Incoming { content_type, length, body, .. } = Incoming::of(request).await?.measured().await;
    let target = UploadTarget { path: on.path.clone(), content_type, size: length };
    let mut upload = service
        .call(Service::begin_upload, BeginUpload { repository: on.repository, branch: on.branch, target })
        .await?;
    upload.write(Source::new(body, length)).await.map_err(|error| error.about(on.path.as_str()))?;
    let finished = service.finish_upload(upload, Staging { metadata, if_absent, ..Staging::default() }).await;
    let object = finished.map_err(|error| ApiError::of_write(error, if_absent))?;
    Ok((StatusCode::CREATED, object_stats(&object, Shown { metadata: true })))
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
