//! The names and properties of blobs.
//!
//! Azure's ETag proves no content, so it is the port's [write tag](ObjectMeta::write_tag). The port's entity tag is what S3 would give:
//! the MD5, or for an upload in parts a hash of its parts, which is kept in the blob's metadata.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::Time;
use braid_types::integrity::looks_like_etag;
use http::HeaderMap;

use super::error::malformed;
use crate::{ObjectError, ObjectMeta, check_key};

/// What the names of unfinished uploads and their parts begin with. They are no objects.
pub(super) const UPLOADS: &str = "_braid_uploads/";

/// The metadata with the entity tag of an upload in parts.
pub(super) const PARTS_TAG: &str = "x-ms-meta-braidparts";
/// The metadata with the id of the write or upload that made a blob.
pub(super) const WRITER: &str = "x-ms-meta-braidwriter";

/// Refuses a key that would name another blob than itself.
pub(crate) fn check_name(key: &str) -> Result<(), ObjectError> {
    check_key(key)?;
    let rule = if key.contains('\\') {
        "Azure would read a backslash as a slash"
    } else if key.split('/').any(|segment| segment.ends_with('.')) {
        "Azure would drop a dot at the end of a key or before a slash"
    } else if key.starts_with('/') || key.contains("//") {
        "a hierarchical namespace would drop a slash at the start of a key or after another"
    } else if key.starts_with(UPLOADS) {
        "Braid keeps unfinished uploads in that folder"
    } else {
        return Ok(());
    };
    Err(ObjectError::InvalidKey { key: key.to_owned(), rule: rule.to_owned() })
}

pub(super) fn header<'h>(headers: &'h HeaderMap, name: &str) -> Option<&'h str> {
    headers.get(name)?.to_str().ok()
}

pub(super) fn quoted(etag: &str) -> String {
    format!("\"{etag}\"")
}

/// What a response or a listing says of a blob.
#[derive(Default)]
pub(super) struct Properties<'a> {
    pub(super) size: Option<u64>,
    pub(super) etag: Option<&'a str>,
    pub(super) last_modified: Option<&'a str>,
    pub(super) content_type: Option<&'a str>,
    pub(super) blob_type: Option<&'a str>,
    /// In Base64.
    pub(super) md5: Option<&'a str>,
    pub(super) parts_tag: Option<&'a str>,
}

impl<'a> Properties<'a> {
    /// Reads the response to a HEAD, or to a GET of the blob or of a range.
    pub(super) fn of_response(headers: &'a HeaderMap, is_head: bool) -> Self {
        let get = |name| header(headers, name);
        let (range, parts_tag) = (get("content-range"), get(PARTS_TAG));
        let size = range.map_or(get("content-length"), |range| range.rsplit('/').next());
        // Azurite computes an MD5 for a GET of a small blob that has none.
        let is_stored = range.is_none() && (is_head || parts_tag.is_none());
        Self {
            size: size.and_then(|size| size.parse().ok()),
            etag: get("etag"),
            last_modified: get("last-modified"),
            content_type: get("content-type"),
            blob_type: get("x-ms-blob-type"),
            md5: get("x-ms-blob-content-md5").or(get("content-md5").filter(|_| is_stored)),
            parts_tag,
        }
    }

    pub(super) fn into_meta(self, key: &str) -> Result<ObjectMeta, ObjectError> {
        let modified = self.last_modified.and_then(Time::parse_http_date);
        let (Some(size), Some(etag), Some(modified)) = (self.size, self.etag, modified) else {
            return Err(malformed(key, "a blob lacks its size, ETag or time"));
        };
        let md5 = self.md5.and_then(|md5| STANDARD.decode(md5).ok()).filter(|md5| md5.len() == 16);
        // The holder of an upload URL can set metadata, but Azure computes the MD5 of what it sends, so that comes first.
        let checksum = md5.map(hex::encode).or_else(|| {
            self.parts_tag.filter(|tag| tag.contains('-') && looks_like_etag(tag)).map(str::to_owned)
        });
        let etag = etag.trim_matches('"').to_owned();
        // Other kinds of blobs keep their properties when their content changes.
        let (etag, write_tag) = match checksum.filter(|_| self.blob_type == Some("BlockBlob")) {
            Some(checksum) => (checksum, Some(etag)),
            None => (etag, None),
        };
        Ok(ObjectMeta {
            key: key.to_owned(),
            size,
            etag,
            write_tag,
            last_modified: modified.seconds,
            content_type: self.content_type.map(str::to_owned),
        })
    }
}
