//! Deletion of many objects in one request.
//!
//! `DeleteObjects` has the status 200 even if every key failed, so a key counts as deleted only if the response says so. Each
//! other key gets a request of its own, which retries a transient failure and names a lasting one. That also serves the stores
//! that lack the operation.

use std::collections::HashMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use md5::{Digest, Md5};
use quick_xml::escape::escape;
use tracing::Instrument;

use super::attempts::Backoff;
use super::bucket::S3Bucket;
use super::response::into_bytes;
use super::sender::operation_span;
use super::xml::Scanner;
use crate::port::delete_each;
use crate::presign::{Payload, Unsigned};
use crate::{MAX_DELETIONS, ObjectError, check_key};

/// The keys that a store has deleted, each with the ids of the versions that it names.
type Deleted = HashMap<String, Vec<String>>;

impl S3Bucket {
    /// Does the work of [`ObjectStore::delete_many`](crate::ObjectStore::delete_many).
    pub(super) async fn delete_in_batches(&self, keys: &[String]) -> Result<Vec<ObjectError>, ObjectError> {
        let mut refused = Vec::new();
        for batch in keys.chunks(MAX_DELETIONS) {
            let plain: Vec<_> =
                batch.iter().filter(|key| is_plain(key)).map(|key| (key.as_str(), None)).collect();
            let deleted = if plain.len() > 1 { self.delete_together(&plain).await? } else { Deleted::new() };
            let left: Vec<String> = batch.iter().filter(|key| !deleted.contains_key(*key)).cloned().collect();
            refused.extend(delete_each(self, &left).await?);
        }
        Ok(refused)
    }

    /// Deletes objects, or their versions with these ids. Returns what is gone, which is nothing if the store refuses the request.
    pub(super) async fn delete_together(
        &self,
        keys: &[(&str, Option<&str>)],
    ) -> Result<Deleted, ObjectError> {
        let payload = Payload::Signed(request_body(keys).into());
        let traffic = &self.route().await.traffic;
        let mut backoff = Backoff::new(self.timeouts.attempts, self.timeouts.first_pause, keys[0].0);
        loop {
            let error = match self.send_deletion(&payload).instrument(operation_span!("DeleteObjects")).await
            {
                Ok(deleted) => return Ok(deleted),
                Err(error) if !error.is_retryable() => return Ok(Deleted::new()),
                Err(error) => error.renamed(keys[0].0),
            };
            // The store may still be at work. After a successful retry, it could delete a key that was written again.
            let may_be_running = matches!(error, ObjectError::Timeout { .. });
            if may_be_running || !backoff.wait(&error, || traffic.retry()).await {
                return Err(error);
            }
        }
    }

    async fn send_deletion(&self, payload: &Payload) -> Result<Deleted, ObjectError> {
        // The request needs a checksum. Directory buckets refuse MD5, and older stores know no other.
        let (header, checksum) = if self.is_directory() {
            ("x-amz-checksum-crc32c", STANDARD.encode(crc32c::crc32c(payload.bytes()).to_be_bytes()))
        } else {
            ("content-md5", STANDARD.encode(Md5::digest(payload.bytes())))
        };
        let headers = vec![("content-type", "application/xml"), (header, checksum.as_str())];
        let request = Unsigned { method: "POST", key: "", parameters: vec![("delete", "")], headers };
        let mut response = self.route().await.sender.send(&self.bucket, &request, payload).await?;
        // Stores send the status early, so one whose response breaks off may still be at work too.
        let body =
            into_bytes("", &mut response).await.map_err(|_| ObjectError::Timeout { key: String::new() })?;
        Ok(str::from_utf8(&body).ok().and_then(deleted_keys).unwrap_or_default())
    }
}

/// Returns whether every store reads a key from XML unchanged. Parsers alter control characters, and some stores trim spaces
/// or resolve a key as a path, and would so delete another object.
pub(super) fn is_plain(key: &str) -> bool {
    check_key(key).is_ok()
        && key.trim() == key
        && !key.contains(is_altered_by_xml)
        && !key.split('/').any(|segment| matches!(segment, "" | "." | ".."))
}

pub(super) fn is_altered_by_xml(character: char) -> bool {
    character.is_control() || matches!(character, '\u{fffe}' | '\u{ffff}')
}

fn request_body(keys: &[(&str, Option<&str>)]) -> String {
    let mut body = String::from(r#"<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/">"#);
    for (key, version) in keys {
        body.extend(["<Object><Key>", &escape(*key), "</Key>"]);
        if let Some(version) = version {
            body.extend(["<VersionId>", &escape(*version), "</VersionId>"]);
        }
        body.push_str("</Object>");
    }
    body + "</Delete>"
}

/// Returns the keys that a response lists as deleted, or `None` if it is malformed.
fn deleted_keys(document: &str) -> Option<Deleted> {
    let (mut scanner, root) = Scanner::at_root(document)?;
    let mut keys = Deleted::new();
    while let Some(result) = scanner.next_child(root)? {
        let mut key = None;
        let mut version = None;
        while let Some(field) = scanner.next_child(result)? {
            match field.name() {
                "Key" => key = Some(scanner.text(field)?.into_owned()),
                // SeaweedFS names a deleted marker only by the second.
                "VersionId" | "DeleteMarkerVersionId" => version = Some(scanner.text(field)?.into_owned()),
                _ => scanner.skip(field)?,
            }
        }
        if let Some(key) = key.filter(|_| result.name() == "Deleted") {
            keys.entry(key).or_default().extend(version);
        }
    }
    Some(keys)
}
