//! Multipart uploads, which Azure does not have.
//!
//! A URL that may write a block may also replace its blob, and a block has no ETag. So each part is a blob of its own in
//! [`UPLOADS`], and the completion copies the parts into the object. An empty blob, the *marker*, shows that an upload is under way.
//!
//! | blob | name after the folder |
//! |---|---|
//! | marker | `HASH-UPLOAD`, with a hash of the object's key |
//! | part | `HASH-UPLOAD-NUMBER` |
//! | part from a URL | `HASH-UPLOAD-NUMBER-ID`, since no URL can replace a blob |

use std::collections::BTreeMap;

use braid_boxed::boxed;
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use md5::{Digest, Md5};

use super::assembly::Piece;
use super::blob::{UPLOADS, WRITER, check_name, header};
use super::container::{Container, unless_absent};
use super::write::Write;
use crate::{
    MAX_PAGE, ObjectError, ObjectMeta, Page, PartMeta, PartPage, PartPlace, PutResult, UploadMeta,
    decode_name, encode_name,
};

/// The metadata of a marker with the object's key.
const KEY: &str = "x-ms-meta-braidkey";
const DELETED_AT_ONCE: usize = 32;

/// Returns what the blobs of all uploads to a key begin with.
pub(super) fn uploads_of(key: &str) -> String {
    format!(
        "{UPLOADS}{}-",
        hex::encode(&ring::digest::digest(&ring::digest::SHA256, key.as_bytes()).as_ref()[..16])
    )
}

/// Returns the name of an upload's marker. An id of another form could name any blob.
fn marker(key: &str, upload: &str) -> Result<String, ObjectError> {
    check_name(key)?;
    let is_id = upload.len() == 32 && upload.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_id { Ok(uploads_of(key) + upload) } else { Err(no_upload(key)) }
}

/// Returns the name of a part that this process writes.
pub(super) fn part_blob(part: PartPlace<'_>) -> Result<String, ObjectError> {
    part.check()?;
    Ok(format!("{}-{:05}", marker(part.key, part.upload)?, part.number))
}

fn no_upload(key: &str) -> ObjectError {
    ObjectError::NoSuchUpload { key: key.to_owned() }
}

/// Returns the entity tag that S3 gives an object of these parts.
fn parts_tag(parts: &[&ObjectMeta]) -> String {
    let tags =
        parts.iter().map(|part| hex::decode(&part.etag).unwrap_or_else(|_| part.etag.clone().into_bytes()));
    format!("{}-{}", hex::encode(tags.fold(Md5::new(), Digest::chain_update).finalize()), parts.len())
}

/// Finds the parts that a completion names, each by its checksum or by the ETag that its URL answered with.
fn chosen<'p>(
    key: &str,
    stored: &'p BTreeMap<u16, Vec<ObjectMeta>>,
    parts: &[(u16, String)],
) -> Result<Vec<&'p ObjectMeta>, ObjectError> {
    let invalid = |rule: String| ObjectError::InvalidPart { key: key.to_owned(), rule };
    if parts.is_empty() || !parts.is_sorted_by(|one, next| one.0 < next.0) {
        return Err(invalid("there must be at least one part, and their numbers must ascend".to_owned()));
    }
    let found = parts.iter().map(|(number, tag)| {
        let tag = tag.trim_matches('"');
        let found = stored.get(number).into_iter().flatten().find(|part| part.etag_for(tag) == tag);
        found.ok_or_else(|| invalid(format!("there is no part {number} with the ETag '{tag}'")))
    });
    found.collect()
}

#[boxed]
impl Container {
    pub(super) async fn begin_upload(
        &self,
        key: &str,
        content_type: Option<String>,
    ) -> Result<String, ObjectError> {
        let upload = self.new_id();
        let marker = marker(key, &upload)?;
        let mut write = Write::of(&marker, content_type);
        write.metadata.push((KEY, encode_name(key)));
        self.put_blob(&write, Bytes::new()).await.map_err(|error| error.renamed(key))?;
        Ok(upload)
    }

    /// Returns the marker of an upload that is under way.
    pub(super) async fn open_upload(&self, key: &str, upload: &str) -> Result<ObjectMeta, ObjectError> {
        let found =
            unless_absent(self.head_blob(&marker(key, upload)?).await).map_err(|error| error.renamed(key))?;
        Ok(found.ok_or_else(|| no_upload(key))?.0)
    }

    /// Removes a part that was written while its upload ended.
    pub(super) async fn confirm_part(&self, part: PartPlace<'_>) -> Result<(), ObjectError> {
        let open = self.open_upload(part.key, part.upload).await;
        if matches!(open, Err(ObjectError::NoSuchUpload { .. })) {
            self.delete_blob(&part_blob(part)?).await.0?;
        }
        open.map(drop)
    }

    /// Returns all that was written for each number, the newest last.
    async fn stored_parts(
        &self,
        key: &str,
        marker: &str,
    ) -> Result<BTreeMap<u16, Vec<ObjectMeta>>, ObjectError> {
        let (prefix, mut parts) = (format!("{marker}-"), BTreeMap::<_, Vec<_>>::new());
        for blob in self.all_blobs(&prefix, "").await.map_err(|error| error.renamed(key))? {
            let number = blob
                .name()
                .strip_prefix(&prefix)
                .and_then(|rest| rest.split('-').next()?.parse::<u16>().ok());
            let Some(number) = number else { continue };
            parts.entry(number).or_default().push(blob.meta()?);
        }
        parts.values_mut().for_each(|written| written.sort_by_key(|part| part.last_modified));
        Ok(parts)
    }

    pub(super) async fn parts_after(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        let marker = self.open_upload(key, upload).await?;
        let stored = self.stored_parts(key, &marker.key).await?;
        let mut later =
            stored.into_iter().filter(|(number, _)| *number > after).filter_map(|(number, mut written)| {
                let ObjectMeta { size, etag, last_modified, .. } = written.pop()?;
                Some(PartMeta { number, size, etag, last_modified })
            });
        let parts = later.by_ref().take(limit.clamp(1, MAX_PAGE)).collect();
        Ok(PartPage { parts, more: later.next().is_some() })
    }

    /// Of any number of completions, only one writes the object: each replaces only what it saw before it began.
    pub(super) async fn finish_upload(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        check_name(key)?;
        let before = self.object_before(key, upload).await?;
        let marker = self.open_upload(key, upload).await?;
        if if_absent && before.is_some() {
            return Err(ObjectError::AlreadyExists { key: key.to_owned() });
        }
        let assembled = async {
            let stored = self.stored_parts(key, &marker.key).await?;
            let parts = chosen(key, &stored, parts)?;
            // The upload's id is followed by that of this completion.
            let mut write = Write::of(key, marker.content_type.clone())
                .replacing(before, upload.to_owned() + &self.new_id());
            write.parts_tag = Some(parts_tag(&parts));
            let pieces = parts.iter().map(|part| Piece::of(part, 0..part.size)).collect();
            self.assemble(&write, pieces).await
        };
        let error = match assembled.await {
            Ok(written) => {
                if let Err(error) = self.remove_upload(key, upload).await {
                    tracing::warn!(key, %error, "parts of a completed upload are left in the object store");
                }
                return Ok(written);
            }
            Err(error) if error.is_retryable() => return Err(error.renamed(key)),
            Err(error) => error,
        };
        // Another call may have ended the upload, and taken the parts away.
        self.object_before(key, upload).await?;
        self.open_upload(key, upload).await?;
        let key = key.to_owned();
        Err(match error {
            ObjectError::AlreadyExists { .. } if if_absent => error,
            ObjectError::AlreadyExists { .. }
            | ObjectError::Changed { .. }
            | ObjectError::NotFound { .. } => ObjectError::WriteConflict {
                key,
                reason: "the object or a part was written during the completion".to_owned(),
            },
            other => other.renamed(&key),
        })
    }

    /// Returns the write tag of the object at `key`. If this upload has made it, removes the rest of the upload, and fails.
    async fn object_before(&self, key: &str, upload: &str) -> Result<Option<String>, ObjectError> {
        let Some((meta, headers)) = unless_absent(self.head_blob(key).await)? else { return Ok(None) };
        if header(&headers, WRITER).is_some_and(|writer| writer.starts_with(upload)) {
            self.remove_upload(key, upload).await?;
            return Err(no_upload(key));
        }
        Ok(Some(meta.store_etag().to_owned()))
    }

    /// Deletes the marker, so that no part is added, and then the parts.
    pub(super) async fn remove_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        let marker = match marker(key, upload) {
            Err(ObjectError::NoSuchUpload { .. }) => return Ok(()),
            marker => marker?,
        };
        let removed = async {
            self.delete_blob(&marker).await.0?;
            let parts = self.all_blobs(&marker, "uncommittedblobs").await?;
            let deletions: Vec<_> = parts.iter().map(|part| self.delete_blob(part.name())).collect();
            stream::iter(deletions)
                .buffer_unordered(DELETED_AT_ONCE)
                .map(|(deleted, _)| deleted)
                .try_collect()
                .await
        };
        removed.await.map_err(|error: ObjectError| error.renamed(key))
    }

    /// Reads all markers and parts of the container, since their names are in no order of keys.
    pub(super) async fn uploads_after(
        &self,
        prefix: &str,
        after: Option<&str>,
    ) -> Result<Page<UploadMeta>, ObjectError> {
        let mut uploads = Vec::new();
        for blob in self.all_blobs(UPLOADS, "metadata").await.map_err(|error| error.renamed(prefix))? {
            let Some(key) = blob.upload_key().and_then(decode_name) else { continue };
            let Some(upload) = blob.name().strip_prefix(&uploads_of(&key)) else { continue };
            if key.starts_with(prefix) && Some(key.as_str()) > after {
                uploads.push(UploadMeta {
                    upload: upload.to_owned(),
                    started: blob.meta()?.last_modified,
                    key,
                });
            }
        }
        uploads.sort_by(|one, other| (&one.key, &one.upload).cmp(&(&other.key, &other.upload)));
        Ok(Page::of(uploads.into_iter(), MAX_PAGE, |upload| &upload.key))
    }
}
