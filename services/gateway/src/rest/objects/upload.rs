//! Writing an object through the gateway.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::Json;
use axum::extract::{Extension, Request, State};
use braid_client::{DirectUpload, Link, Upload, UploadTarget};
use braid_objects::Source;
use braid_types::ObjectPath;
use bytes::Bytes;
use futures::TryStreamExt;
use http::header::{IF_MATCH, IF_NONE_MATCH};
use http::{HeaderMap, StatusCode};

use super::incoming::{Form, Incoming};
use crate::fresh::Fresh;
use crate::rest::App;
use crate::rest::caller::Caller;
use crate::rest::error::ApiError;
use crate::rest::names::{ObjectOn, PathQuery};
use crate::rest::openapi::{Data, Writing};
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::{ObjectStats, Shown};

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
    State(app): State<App>,
    Extension(caller): Extension<Caller>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    request: Request,
) -> Result<(StatusCode, Json<ObjectStats>), ApiError> {
    let on = ObjectOn::new(segments, &query)?;
    let if_absent = if_absent(request.headers())?;
    refuse_storage_class(query.text("storageClass")?)?;
    let metadata = user_metadata(request.headers())?;
    let client = caller.client.with_extension(DirectUpload);
    let incoming = Incoming::of(request).await?.measured().await;
    let target = UploadTarget { size: incoming.length, ..target(on.path.clone()) };
    let mut fresh = Fresh::create(&*app.parts.stores, &client, &on.repository, &on.branch, target).await?;
    let stored_type = Some(incoming.content_type.clone()).filter(|kind| !kind.is_empty());
    let size = Arc::new(AtomicU64::new(0));
    let counted = Arc::clone(&size);
    let body = incoming.body.inspect_ok(move |chunk| {
        counted.fetch_add(chunk.len() as u64, Ordering::Relaxed);
    });
    let checksum = fresh
        .write(Source::new(body, incoming.length), stored_type)
        .await
        .map_err(|error| error.about(on.path.as_str()))?;
    let link = Link {
        checksum,
        size: size.load(Ordering::Relaxed),
        content_type: incoming.content_type,
        metadata,
        if_absent,
        ..unconditional(fresh.upload.clone())
    };
    let object = fresh.link(&client, &on.repository, &on.branch, link, Bytes::new()).await?;
    Ok((StatusCode::CREATED, Json(ObjectStats::of(object, Shown { metadata: true }))))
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

/// Returns an unconditional link for an upload whose content is not known yet.
pub(crate) fn unconditional(upload: Upload) -> Link {
    Link {
        path: upload.path,
        intent: upload.intent,
        checksum: String::new(),
        size: 0,
        content_type: String::new(),
        metadata: BTreeMap::new(),
        if_absent: false,
        if_etag: None,
        if_generation: None,
    }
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
