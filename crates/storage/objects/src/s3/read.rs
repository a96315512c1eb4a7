//! Reads of objects: of their metadata, into memory, and as streams.

use aws_sdk_s3::config::http::HttpResponse;
use aws_smithy_types::DateTime;
use aws_smithy_types::date_time::Format;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::integrity::Crc;
use bytes::Bytes;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use tracing::Instrument;

use super::bucket::{S3Bucket, bare};
use super::response::{content_length, into_bytes, into_chunks};
use super::sender::{Sender, operation_span};
use crate::presign::{Payload, Unsigned};
use crate::{ByteRange, ObjectError, ObjectMeta, Reading};

impl S3Bucket {
    /// Sends a HEAD request, with retries.
    pub(super) async fn head_object(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        Ok(meta(key, &self.head_response(key).await?))
    }

    pub(super) async fn head_response(&self, key: &str) -> Result<HttpResponse, ObjectError> {
        let sender = &self.route().await.sender;
        let request = Unsigned { method: "HEAD", key, parameters: Vec::new(), headers: Vec::new() };
        let empty = Payload::empty();
        let head = sender.with_retries(key, || sender.send(&self.bucket, &request, &empty));
        head.instrument(operation_span!("HeadObject")).await
    }

    /// Reads an object or a range into memory. It is read again if the transfer breaks, or differs from the store's checksum.
    pub(super) async fn get_bytes(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let sender = &self.route().await.sender;
        let attempt = || async {
            let mut response = self.get_once(sender, key, range).await?;
            let content = into_bytes(key, &mut response).await?;
            if content.is_empty() && range.is_some() {
                return Err(ObjectError::InvalidRange { key: key.to_owned() });
            }
            let is_whole = range.is_none() || content.len() as u64 == object_size(&response);
            if is_whole && !has_checksum(&content, &response) {
                let reason = "the object's transfer does not match the store's checksum".to_owned();
                return Err(ObjectError::Unavailable { key: key.to_owned(), reason });
            }
            Ok(content)
        };
        sender.with_retries(key, attempt).instrument(operation_span!("GetObject")).await
    }

    /// Starts to read an object or a range. Only that start is retried.
    pub(super) async fn get_stream(
        &self,
        key: &str,
        range: Option<ByteRange>,
    ) -> Result<Reading, ObjectError> {
        let sender = &self.route().await.sender;
        let response = sender.with_retries(key, || self.get_once(sender, key, range));
        let response = response.instrument(operation_span!("GetObject")).await?;
        Ok(Reading {
            meta: meta(key, &response),
            has_opaque_etag: self.is_directory() || has_own_key(&response),
            crc: crc(&response).filter(|_| range.is_none()),
            body: into_chunks(key, response),
        })
    }

    async fn get_once(
        &self,
        sender: &Sender,
        key: &str,
        range: Option<ByteRange>,
    ) -> Result<HttpResponse, ObjectError> {
        let invalid = || ObjectError::InvalidRange { key: key.to_owned() };
        let range = range.map(|range| range.header().ok_or_else(invalid)).transpose()?;
        let mut headers = vec![("x-amz-checksum-mode", "ENABLED")];
        headers.extend(range.as_deref().map(|range| ("range", range)));
        let request = Unsigned { method: "GET", key, parameters: vec![("x-id", "GetObject")], headers };
        let response = sender.send(&self.bucket, &request, &Payload::empty()).await?;
        // MinIO answers a range of an empty object with no bytes.
        if range.is_some() && content_length(&response) == Some(0) {
            return Err(invalid());
        }
        Ok(response)
    }
}

fn meta(key: &str, response: &HttpResponse) -> ObjectMeta {
    let header = |name| response.headers().get(name);
    let modified = header("last-modified").and_then(|time| DateTime::from_str(time, Format::HttpDate).ok());
    ObjectMeta {
        key: key.to_owned(),
        size: object_size(response),
        etag: bare(header("etag")),
        write_tag: None,
        last_modified: modified.map_or(0, |time| time.secs()),
        content_type: header("content-type").map(str::to_owned),
    }
}

/// Returns the size of the whole object, also if the response has only a range.
fn object_size(response: &HttpResponse) -> u64 {
    let range = response.headers().get("content-range");
    let whole = range.and_then(|range| range.rsplit_once('/')?.1.parse().ok());
    whole.or_else(|| content_length(response)).unwrap_or_default()
}

/// Returns whether the object is encrypted with SSE-KMS or SSE-C.
fn has_own_key(response: &HttpResponse) -> bool {
    let header = |name| response.headers().get(name);
    header("x-amz-server-side-encryption").is_some_and(|algorithm| algorithm.starts_with("aws:kms"))
        || header("x-amz-server-side-encryption-customer-algorithm").is_some()
}

fn crc(response: &HttpResponse) -> Option<Crc> {
    Crc::of_response(|name| response.headers().get(name))
}

/// Returns whether a whole object has the checksum that its response names, if there is one.
fn has_checksum(content: &[u8], response: &HttpResponse) -> bool {
    if let Some(mut crc) = crc(response) {
        crc.update(content);
        return crc.is_right();
    }
    let hashes = [("x-amz-checksum-sha256", &SHA256), ("x-amz-checksum-sha1", &SHA1_FOR_LEGACY_USE_ONLY)];
    hashes.into_iter().all(|(name, algorithm)| {
        // A checksum of the parts' checksums ends in their number, so it is not Base64.
        let expected = response.headers().get(name).and_then(|value| STANDARD.decode(value).ok());
        expected.is_none_or(|expected| digest(algorithm, content).as_ref() == expected)
    })
}
