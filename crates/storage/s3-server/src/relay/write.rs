//! Uploads of objects and parts through the relay.

use std::io;
use std::sync::Arc;

use axum::body::Body;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_objects::{ObjectError, ObjectStore, PartPlace, PutOptions, Source};
use braid_types::integrity::looks_like_md5;
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt};
use http::{HeaderMap, Request, Response, StatusCode};
use md5::{Digest, Md5};
use parking_lot::Mutex;
use s3s::{S3Result, s3_error as refuse};

use super::{build_response, mark_opaque, report_failure};
use crate::protocol::printable;

/// What S3 takes in one request. A URL without a length would otherwise have no limit on other stores.
const MAX_BYTES: u64 = 5 << 30;

/// What an upload writes.
pub(super) enum Target<'a> {
    /// An object that must not exist yet.
    Object {
        key: &'a str,
        content_type: Option<String>,
    },
    Part(PartPlace<'a>),
}

/// Writes the request's body, which must have `granted_length` if there is one.
pub(super) async fn serve(
    store: &dyn ObjectStore,
    target: Target<'_>,
    granted_length: Option<u64>,
    request: Request<Body>,
) -> S3Result<Response<Body>> {
    let (parts, body) = request.into_parts();
    let headers = &parts.headers;
    refuse_unsigned(headers)?;
    let length = check_length(headers, granted_length)?;
    let received =
        Arc::new(Mutex::new(Received { left: length, md5: Md5::new(), claimed: parse_md5(headers)? }));
    // An empty body has no chunk at which it would be checked.
    received.lock().check()?;
    let counting = Arc::clone(&received);
    let chunks =
        body.into_data_stream().map_err(io::Error::other).map(move |chunk| counting.lock().pass(chunk?));
    let source = Source::new(chunks, Some(length));
    let written = match target {
        Target::Object { key, content_type } => {
            let sent_type = || Some(headers.get("content-type")?.to_str().ok()?.to_owned());
            let options =
                PutOptions { content_type: content_type.or_else(sent_type), ..PutOptions::if_absent() };
            store.write(key, source, options).await
        }
        Target::Part(part) => store.put_part(part, source).await,
    };
    let received = received.lock();
    if let Err(ObjectError::BrokenOff { .. }) = written {
        received.check()?;
    }
    let etag = written.map_err(report_failure)?.etag;
    let mut headers = vec![("etag", format!("\"{}\"", printable(&etag)))];
    let is_opaque = looks_like_md5(&etag) && !etag.eq_ignore_ascii_case(&hex::encode(received.digest()));
    headers.extend(is_opaque.then(mark_opaque));
    Ok(build_response(StatusCode::OK, headers, Body::empty()))
}

/// Refuses the headers that S3 takes only if they are signed. They ask for what would not be done, such as tags or another encoding.
fn refuse_unsigned(headers: &HeaderMap) -> S3Result<()> {
    match headers.keys().find(|name| name.as_str().starts_with("x-amz-")) {
        Some(name) => Err(refuse!(AccessDenied, "the URL does not allow the header \"{name}\"")),
        None => Ok(()),
    }
}

/// Returns the length of the body, if the URL allows it.
fn check_length(headers: &HeaderMap, granted: Option<u64>) -> S3Result<u64> {
    let length = headers.get("content-length").and_then(|length| length.to_str().ok()?.parse::<u64>().ok());
    match (length, granted) {
        (None, _) => Err(refuse!(MissingContentLength, "an upload needs the header \"Content-Length\"")),
        (Some(length), Some(granted)) if length != granted => {
            Err(refuse!(AccessDenied, "the URL is for {granted} bytes, not {length}"))
        }
        (Some(length), _) if length > MAX_BYTES => {
            Err(refuse!(EntityTooLarge, "one request takes at most {MAX_BYTES} bytes: upload in parts"))
        }
        (Some(length), _) => Ok(length),
    }
}

fn parse_md5(headers: &HeaderMap) -> S3Result<Option<[u8; 16]>> {
    let Some(value) = headers.get("content-md5") else { return Ok(None) };
    let md5 = STANDARD.decode(value).ok().and_then(|bytes| bytes.try_into().ok());
    md5.map(Some).ok_or_else(|| refuse!(InvalidDigest, "the header \"Content-MD5\" is not an MD5 in Base64"))
}

/// What has come of a body so far.
struct Received {
    left: u64,
    md5: Md5,
    /// The MD5 that the client has named.
    claimed: Option<[u8; 16]>,
}

impl Received {
    /// Holds back the last chunk of a damaged body: a store that has all bytes makes the object.
    fn pass(&mut self, chunk: Bytes) -> io::Result<Bytes> {
        self.md5.update(&chunk);
        self.left = self.left.saturating_sub(chunk.len() as u64);
        self.check().map_err(io::Error::other)?;
        Ok(chunk)
    }

    /// Fails if the body is complete, and is not what the client has named.
    fn check(&self) -> S3Result<()> {
        if self.left == 0 && self.claimed.is_some_and(|claimed| claimed != self.digest()) {
            return Err(refuse!(BadDigest, "the data does not have the MD5 that the request names"));
        }
        Ok(())
    }

    fn digest(&self) -> [u8; 16] {
        self.md5.clone().finalize().into()
    }
}
