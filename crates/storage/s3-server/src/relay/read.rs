//! Downloads through the relay.

use axum::body::Body;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_objects::{ByteRange, ObjectError, ObjectStore, Reading, Served};
use braid_types::integrity::looks_like_md5;
use http::{HeaderMap, Response, StatusCode};
use s3s::S3Result;

use super::{build_response, mark_opaque, report_failure};
use crate::protocol::{ReadConditions, content_range, header_condition, http_date, printable, range_outside};

/// Streams the object, or the range that `asked` names.
pub(super) async fn serve(
    store: &dyn ObjectStore,
    key: &str,
    asked: &HeaderMap,
    content_type: Option<String>,
    disposition: Option<String>,
) -> S3Result<Response<Body>> {
    let conditions = parse_conditions(asked)?;
    // S3 too sends the whole object for a header that it cannot read.
    let range = asked.get("range").and_then(|range| ByteRange::from_header(range.to_str().ok()?));
    let reading = open(store, key, range).await?;
    let meta = &reading.meta;
    conditions.check(meta.store_etag(), meta.last_modified)?;
    let part = range.and_then(|range| range.within(meta.size));
    let mut headers = describe(&reading);
    let content_type = content_type.or_else(|| meta.content_type.clone());
    headers.extend(content_type.map(|value| ("content-type", value)));
    headers.extend(disposition.map(|value| ("content-disposition", value)));
    headers.extend(part.as_ref().map(|part| ("content-range", content_range(part, meta.size))));
    let length = part.as_ref().map_or(meta.size, |part| part.end - part.start);
    headers.push(("content-length", length.to_string()));
    let status = if part.is_some() { StatusCode::PARTIAL_CONTENT } else { StatusCode::OK };
    Ok(build_response(status, headers, Body::from_stream(reading.body)))
}

fn parse_conditions(headers: &HeaderMap) -> S3Result<ReadConditions> {
    let parse_date = |name: &str| {
        let date = httpdate::parse_http_date(headers.get(name)?.to_str().ok()?).ok()?;
        Some(date.into())
    };
    Ok(ReadConditions {
        if_match: header_condition(headers, "if-match")?,
        if_none_match: header_condition(headers, "if-none-match")?,
        if_modified_since: parse_date("if-modified-since"),
        if_unmodified_since: parse_date("if-unmodified-since"),
    })
}

/// Begins the read. The port refuses every range of an empty object, and does not say how large an object is.
async fn open(store: &dyn ObjectStore, key: &str, range: Option<ByteRange>) -> S3Result<Reading> {
    match (store.read(key, range).await, range) {
        (Err(ObjectError::InvalidRange { .. }), Some(range)) => {
            let size = store.head(key).await.map_err(report_failure)?.size;
            match range.served(size) {
                Served::Whole => store.read(key, None).await.map_err(report_failure),
                Served::Part(_) | Served::Unsatisfiable => Err(range_outside(key, size)),
            }
        }
        (reading, _) => reading.map_err(report_failure),
    }
}

/// Returns the headers by which clients verify the data, as the store itself would send them.
fn describe(Reading { meta, has_opaque_etag, crc, .. }: &Reading) -> Vec<(&'static str, String)> {
    let mut headers = vec![
        ("accept-ranges", "bytes".to_owned()),
        ("etag", format!("\"{}\"", printable(meta.store_etag()))),
        ("last-modified", http_date(meta.last_modified)),
    ];
    headers.extend(has_opaque_etag.then(mark_opaque));
    if let Some(crc) = crc {
        let (name, value) = crc.to_header();
        headers.push((name, value.to_owned()));
    }
    if meta.write_tag.is_some()
        && looks_like_md5(&meta.etag)
        && let Ok(md5) = hex::decode(&meta.etag)
    {
        headers.push(("x-ms-blob-content-md5", STANDARD.encode(md5)));
    }
    headers
}
