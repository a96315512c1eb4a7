//! The data that the page of an object embeds: pictures and PDFs. Each has a type from a fixed list, and is in a sandbox.

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use braid_metadata::{ObjectData, Service, TablesRequests};
use braid_preview::Kind;
use braid_s3_server::protocol::forbid_scripts;
use braid_types::Result;
use braid_wire::StatObject;
use futures::TryStreamExt;
use http::header::{CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_TYPE, ETAG, IF_NONE_MATCH};
use http::{HeaderName, StatusCode};

use super::preview::{self, PICTURE_BYTES};
use crate::fields::invalid;
use crate::format::slot;
use crate::problem::{sentence, status};
use crate::visit::{Answer, Visit};

/// An object that the user may read, and whose data was not erased.
struct Embedded {
    data: ObjectData,
    /// They make the browser ask again each time, so that its copy does not outlast a permission or an erasure.
    headers: [(HeaderName, String); 2],
    /// Whether the browser has this version.
    is_known: bool,
}

impl Embedded {
    async fn open(visit: &Visit) -> Result<Self> {
        let data = preview::open(visit, &visit.query.parsed("ref")?, visit.query.get("path")).await?;
        data.refuse_erased()?;
        let entry = &data.object.entry;
        let tag = format!("\"{}\"", slot(&[entry.address.as_str(), &entry.checksum].concat()));
        let is_known = visit.headers.get(IF_NONE_MATCH).is_some_and(|known| *known == tag);
        Ok(Self { data, headers: [(ETAG, tag), (CACHE_CONTROL, "private, no-cache".to_owned())], is_known })
    }
}

fn sandboxed(response: impl IntoResponse) -> Response {
    let mut response = response.into_response();
    forbid_scripts(response.headers_mut());
    response
}

/// Streams a picture.
pub(crate) async fn picture(visit: &Visit) -> Answer {
    let Embedded { data, headers, is_known } = Embedded::open(visit).await?;
    let (size, Kind::Picture(content_type)) = (data.object.entry.size, preview::kind(&data)) else {
        return Err(invalid("the object is not a picture"));
    };
    if size > PICTURE_BYTES {
        return Err(preview::too_large("pictures", PICTURE_BYTES));
    }
    if is_known {
        return Ok(sandboxed((StatusCode::NOT_MODIFIED, headers)));
    }
    let path = data.object.path.to_string();
    let chunks = data.read(None).await.map_err(|error| error.about(&path))?;
    let body = Body::from_stream(chunks.map_err(move |error| error.about(&path)));
    Ok(sandboxed((headers, [(CONTENT_TYPE, content_type)], [(CONTENT_LENGTH, size)], body)))
}

/// Sends a copy of a PDF that has only its pages. A failure is plain text, because no page may be shown in a frame.
pub(crate) async fn pdf(visit: &Visit) -> Answer {
    Ok(copy_of_pdf(visit).await.unwrap_or_else(|error| sandboxed((status(&error), sentence(&error)))))
}

async fn copy_of_pdf(visit: &Visit) -> Answer {
    let Embedded { data, headers, is_known } = Embedded::open(visit).await?;
    if is_known {
        return Ok(sandboxed((StatusCode::NOT_MODIFIED, headers)));
    }
    let (repository, reference) = (visit.repository().clone(), visit.query.parsed("ref")?);
    let copy =
        visit.call(Service::read_pdf, StatObject { repository, reference, path: data.object.path }).await?;
    // Whoever saves it from the viewer must not take it for the object.
    let about =
        [(CONTENT_TYPE, "application/pdf"), (CONTENT_DISPOSITION, "inline; filename=\"preview.pdf\"")];
    Ok(sandboxed((headers, about, copy)))
}
