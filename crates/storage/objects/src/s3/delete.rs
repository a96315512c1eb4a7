//! Deletion of many objects in one request.
//!
//! `DeleteObjects` has the status 200 even if every key failed, so a key counts as deleted only if the response says so. Each
//! other key gets a request of its own, which retries a transient failure and names a lasting one. That also serves the stores
//! that lack the operation, and those that fail a whole request for one key.
//!
//! The SDK retries none of these requests, because it would not tell that an attempt without an answer may still arrive.

use std::collections::HashMap;

use aws_sdk_s3::config::retry::RetryConfig;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::Deletions;
use md5::{Digest, Md5};
use quick_xml::escape::escape;
use tracing::Instrument;

use super::attempts::Backoff;
use super::bucket::S3Bucket;
use super::request_error;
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
    pub(super) async fn delete_in_batches(
        &self,
        keys: &[String],
    ) -> Result<Deletions<ObjectError>, ObjectError> {
        let mut all = Deletions::default();
        for batch in keys.chunks(MAX_DELETIONS) {
            let plain: Vec<_> =
                batch.iter().filter(|key| is_plain(key)).map(|key| (key.as_str(), None)).collect();
            let deleted = match plain.len() {
                0 | 1 => Deleted::new(),
                _ => match self.delete_together(&plain, &mut all.is_unsettled).await {
                    Err(ObjectError::Unknown { .. }) => Deleted::new(),
                    deleted => deleted?,
                },
            };
            let left: Vec<String> = batch.iter().filter(|key| !deleted.contains_key(*key)).cloned().collect();
            all.add(delete_each(&left, |key| self.delete_alone(key)).await?);
        }
        Ok(all)
    }

    async fn delete_alone(&self, key: &str) -> Deletions<ObjectError> {
        let mut outcome = Deletions::default();
        let traffic = &self.route().await.traffic;
        let mut backoff = Backoff::new(self.timeouts.attempts, self.timeouts.first_pause, key);
        while let Err(error) = self.send_single_deletion(key).await {
            outcome.is_unsettled |= error.may_have_happened();
            // Further timeouts would use up the time that the caller has for all keys.
            if matches!(error, ObjectError::Timeout { .. }) || !backoff.wait(&error, || traffic.retry()).await
            {
                outcome.failed.push(error);
                break;
            }
        }
        outcome
    }

    async fn send_single_deletion(&self, key: &str) -> Result<(), ObjectError> {
        check_key(key)?;
        let once = aws_sdk_s3::Config::builder().retry_config(RetryConfig::disabled());
        let request = self.client().await.delete_object().bucket(&self.bucket).key(key);
        match request
            .customize()
            .config_override(once)
            .send()
            .await
            .map_err(|error| request_error(key, error))
        {
            Ok(_) | Err(ObjectError::NotFound { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Deletes objects, or their versions with these ids. Returns what is gone, which is nothing if the store refuses the request.
    pub(super) async fn delete_together(
        &self,
        keys: &[(&str, Option<&str>)],
        is_unsettled: &mut bool,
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
            *is_unsettled |= error.may_have_happened();
            if matches!(error, ObjectError::Timeout { .. }) || !backoff.wait(&error, || traffic.retry()).await
            {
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
    let (mut scanner, _) = Scanner::at_root(document)?;
    let mut keys = Deleted::new();
    while let Some(result) = scanner.next_child()? {
        let mut key = None;
        let mut version = None;
        while let Some(field) = scanner.next_child()? {
            match field.name() {
                "Key" => key = Some(scanner.text(&field)?.into_owned()),
                // SeaweedFS names a deleted marker only by the second.
                "VersionId" | "DeleteMarkerVersionId" => version = Some(scanner.text(&field)?.into_owned()),
                _ => scanner.skip(&field)?,
            }
        }
        if let Some(key) = key.filter(|_| result.name() == "Deleted") {
            keys.entry(key).or_default().extend(version);
        }
    }
    Some(keys)
}
