//! Reading an object's data.

use axum::body::Body;
use axum::extract::{Extension, Request};
use axum::response::{IntoResponse, Response};
use braid_metadata::{ObjectData, Service};
use braid_objects::Served;
use braid_s3_server::protocol::{forbid_scripts, http_date, printable};
use braid_types::ObjectPath;
use braid_wire::{GetDownloadUrl, Object, StatObject};
use http::header::{
    ACCEPT_RANGES, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, ETAG,
    IF_NONE_MATCH, LAST_MODIFIED, LOCATION,
};
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};

use super::range::{Asked, asked};
use crate::bound_service::BoundService;
use crate::origin::Origin;
use crate::rest::error::ApiError;
use crate::rest::names::{ObjectAt, PathQuery};
use crate::rest::openapi::{Data, Reading};
use crate::rest::query::Query;
use crate::rest::route::Segments;
use crate::rest::view::content_type;

/// Get an object's data.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{ref}/objects", operation_id = "getObject",
    params(PathQuery, ("presign" = Option<bool>, Query),
        ("Range" = Option<String>, Header, nullable = false),
        ("If-None-Match" = Option<String>, Header, nullable = false)),
    responses((status = 200, body = inline(Data), content_type = "*/*"),
        (status = 206, body = inline(Data), content_type = "*/*"),
        (status = 302), (status = 304), Reading, (status = 410), (status = 416),),
)]
pub(crate) async fn read(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    request: Request,
) -> Result<Response, ApiError> {
    let (parts, _) = request.into_parts();
    let at = ObjectAt::new(segments, &query)?;
    if query.flag("presign")? {
        let download = service
            .call(
                Service::get_download_url,
                GetDownloadUrl {
                    repository: at.repository.clone(),
                    reference: at.reference.clone(),
                    path: at.path.clone(),
                    with_origin: false,
                },
            )
            .await?;
        if is_known(&download.object, &parts.headers) {
            return Ok((StatusCode::NOT_MODIFIED, [(ETAG, etag(&download.object))]).into_response());
        }
        return Ok((StatusCode::FOUND, [(LOCATION, Origin::of_parts(&parts).presigned(download.url))])
            .into_response());
    }
    let data = service
        .ignoring_generations()
        .call(
            Service::read_object,
            StatObject { repository: at.repository, reference: at.reference, path: at.path },
        )
        .await?;
    data.refuse_erased()?;
    let answer = Answer::to(&data.object, &parts.headers);
    if answer.status == StatusCode::RANGE_NOT_SATISFIABLE {
        let refusal = ApiError::new(answer.status, "the requested range is outside the object");
        return Ok((answer.headers(), refusal).into_response());
    }
    let body = match answer.part {
        Some(_) if answer.has_body() => answer.body(&data).await?,
        _ => Body::empty(),
    };
    Ok((answer.status, answer.headers(), body).into_response())
}

/// Get an object's headers without reading its data.
#[utoipa::path(
    head, path = "/repositories/{repository}/refs/{ref}/objects", operation_id = "headObject",
    params(PathQuery, ("Range" = Option<String>, Header, nullable = false)),
    responses((status = 200), (status = 206), (status = 304), Reading, (status = 410), (status = 416)),
)]
pub(crate) async fn head(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
    headers: HeaderMap,
) -> Result<Response, StatusCode> {
    let refused = |error: ApiError| error.status();
    let at = ObjectAt::new(segments, &query).map_err(refused)?;
    let object = service
        .ignoring_generations()
        .call(
            Service::stat_object,
            StatObject { repository: at.repository, reference: at.reference, path: at.path },
        )
        .await;
    let object = object.map_err(|error| refused(error.into()))?;
    let answer = Answer::to(&object, &headers);
    Ok((answer.status, answer.headers()).into_response())
}

/// The response for an object.
struct Answer<'a> {
    object: &'a Object,
    status: StatusCode,
    /// Byte range of the body; `None` if the object is not modified or the range is unsatisfiable.
    part: Option<std::ops::Range<u64>>,
}

impl<'a> Answer<'a> {
    /// Chooses the response from the request's headers.
    fn to(object: &'a Object, headers: &HeaderMap) -> Self {
        let size = object.entry.size;
        if is_known(object, headers) {
            return Self { object, status: StatusCode::NOT_MODIFIED, part: None };
        }
        let served = match asked(headers) {
            Asked::All => Served::Whole,
            Asked::Part(range) => range.served(size),
            Asked::Unanswerable => Served::Unsatisfiable,
        };
        let (status, part) = match served {
            Served::Whole => (StatusCode::OK, Some(0..size)),
            Served::Part(part) => (StatusCode::PARTIAL_CONTENT, Some(part)),
            Served::Unsatisfiable => (StatusCode::RANGE_NOT_SATISFIABLE, None),
        };
        Self { object, status, part }
    }

    fn has_body(&self) -> bool {
        self.part.as_ref().is_some_and(|part| !part.is_empty())
    }

    async fn body(&self, data: &ObjectData) -> Result<Body, ApiError> {
        let part = self.part.clone().filter(|_| self.status == StatusCode::PARTIAL_CONTENT);
        let body = data.read(part).await;
        Ok(Body::from_stream(body.map_err(|error| error.about(self.object.path.as_str()))?))
    }

    fn headers(&self) -> HeaderMap {
        let entry = &self.object.entry;
        let mut headers = HeaderMap::new();
        let mut set = |name: HeaderName, value: Option<HeaderValue>| {
            if let Some(value) = value {
                headers.insert(name, value);
            }
        };
        let text = |value: String| HeaderValue::from_str(&value).ok();
        let kind = text(content_type(entry.content_type.clone()));
        set(ETAG, Some(etag(self.object)));
        set(LAST_MODIFIED, text(http_date(entry.mtime.seconds)));
        set(ACCEPT_RANGES, Some(HeaderValue::from_static("bytes")));
        set(CACHE_CONTROL, Some(HeaderValue::from_static("no-store, must-revalidate, no-cache, max-age=0")));
        match &self.part {
            Some(part) => {
                set(CONTENT_TYPE, kind);
                set(CONTENT_LENGTH, Some((part.end - part.start).into()));
                let way = if is_shown(&entry.content_type) { "inline" } else { "attachment" };
                set(CONTENT_DISPOSITION, text(format!("{way}; {}", file_name(&self.object.path))));
                if self.status == StatusCode::PARTIAL_CONTENT {
                    let range = format!("bytes {}-{}/{}", part.start, part.end - 1, entry.size);
                    set(CONTENT_RANGE, text(range));
                }
            }
            None if self.status == StatusCode::RANGE_NOT_SATISFIABLE => {
                set(CONTENT_RANGE, text(format!("bytes */{}", entry.size)));
            }
            None => {}
        }
        forbid_scripts(&mut headers);
        headers
    }
}

/// Returns whether the caller already has this object.
fn is_known(object: &Object, headers: &HeaderMap) -> bool {
    headers.get(IF_NONE_MATCH).is_some_and(|tag| *tag == etag(object))
}

/// A checksum with control characters, which a header cannot hold, is percent-encoded.
fn etag(object: &Object) -> HeaderValue {
    let quoted = format!("\"{}\"", object.entry.checksum);
    let encoded = |_| HeaderValue::from_str(&printable(&quoted));
    HeaderValue::from_str(&quoted).or_else(encoded).expect("encoded text is printable")
}

/// Returns whether a browser may display this content type inline. Types that can hold a script are excluded,
/// since it would run with the rights of the logged-in user.
fn is_shown(content_type: &str) -> bool {
    let kind = content_type.split(';').next().unwrap_or_default().trim();
    let plain = ["text/plain", "text/markdown", "text/csv", "application/json", "application/pdf"];
    let media = ["image/", "audio/", "video/"].iter().any(|family| kind.starts_with(family));
    plain.contains(&kind) || (media && kind != "image/svg+xml")
}

/// Names the file that a browser saves the object as.
fn file_name(path: &ObjectPath) -> String {
    let name = path.as_str().rsplit('/').find(|part| !part.is_empty()).unwrap_or("object");
    format!("filename*=UTF-8''{}", utf8_percent_encode(name, NON_ALPHANUMERIC))
}
