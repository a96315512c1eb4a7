//! Listing blobs.
//!
//! Azure's markers are opaque, so a page after a key asks for `startFrom`, which includes that key. Azurite ignores it, and is
//! paged up to the key. Neither always lists in byte order, and a page keeps their order, so that its reader can notice.

use std::cmp::Ordering;

use braid_boxed::boxed;
use http::Method;
use percent_encoding::percent_decode_str;
use serde::Deserialize;

use super::account::Request;
use super::blob::{Properties, UPLOADS};
use super::container::Container;
use super::error::{malformed, parse_xml};
use crate::s3::check_advance;
use crate::{MAX_PAGE, ObjectError, ObjectMeta, Page};

/// The most blobs in one response.
const MAX_RESULTS: usize = 5000;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Listing {
    blobs: Blobs,
    #[serde(default)]
    next_marker: String,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Blobs {
    blob: Vec<Blob>,
}

/// A blob, or a version or snapshot of one.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct Blob {
    name: Name,
    pub(super) snapshot: String,
    pub(super) version_id: String,
    pub(super) is_current_version: bool,
    pub(super) deleted: bool,
    properties: Listed,
    metadata: Metadata,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Name {
    /// Set if the name has a character that XML cannot hold.
    #[serde(rename = "@Encoded")]
    is_encoded: bool,
    #[serde(rename = "$text")]
    text: String,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Listed {
    #[serde(rename = "Content-Length")]
    size: Option<u64>,
    etag: Option<String>,
    #[serde(rename = "Last-Modified")]
    last_modified: Option<String>,
    #[serde(rename = "Content-Type")]
    content_type: Option<String>,
    #[serde(rename = "Content-MD5")]
    md5: Option<String>,
    blob_type: Option<String>,
    /// Only a hierarchical namespace has it.
    resource_type: Option<String>,
    remaining_retention_days: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Metadata {
    hdi_isfolder: Option<String>,
    braidparts: Option<String>,
    braidkey: Option<String>,
}

impl Blob {
    pub(super) fn name(&self) -> &str {
        &self.name.text
    }

    pub(super) fn upload_key(&self) -> Option<&str> {
        self.metadata.braidkey.as_deref()
    }

    pub(super) fn remaining_days(&self) -> Option<&str> {
        self.properties.remaining_retention_days.as_deref()
    }

    /// Returns whether it is neither a directory nor part of an unfinished upload.
    pub(super) fn is_object(&self) -> bool {
        let is_directory = self.properties.resource_type.as_deref() == Some("directory")
            || (self.metadata.hdi_isfolder.as_deref() == Some("true") && self.properties.size == Some(0));
        !is_directory && !self.name().starts_with(UPLOADS)
    }

    /// Returns whether it is this file of a hierarchical namespace, below which nothing can be.
    fn is_file_named(&self, name: &str) -> bool {
        self.name() == name && self.properties.resource_type.as_deref() == Some("file")
    }

    pub(super) fn meta(&self) -> Result<ObjectMeta, ObjectError> {
        let listed = &self.properties;
        let properties = Properties {
            size: listed.size,
            etag: listed.etag.as_deref(),
            last_modified: listed.last_modified.as_deref(),
            content_type: listed.content_type.as_deref().filter(|kind| !kind.is_empty()),
            blob_type: listed.blob_type.as_deref(),
            md5: listed.md5.as_deref(),
            parts_tag: self.metadata.braidparts.as_deref(),
        };
        properties.into_meta(self.name())
    }

    /// Returns whether it follows `after` in any order that its store may have, and so may not have been listed yet. Azurite
    /// sorts by UTF-16, and a hierarchical namespace puts the slash before all else.
    fn may_follow(&self, after: &str) -> bool {
        let (name, is_hierarchical) = (self.name(), self.properties.resource_type.is_some());
        name > after
            || name.encode_utf16().cmp(after.encode_utf16()) == Ordering::Greater
            || (is_hierarchical && name.split('/').cmp(after.split('/')) == Ordering::Greater)
    }
}

#[boxed]
impl Container {
    pub(super) async fn page_after(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        let (limit, after) = (limit.clamp(1, MAX_PAGE), after.filter(|after| *after >= prefix));
        if after.is_some_and(|after| !after.starts_with(prefix)) {
            return Ok(Page { items: Vec::new(), next: None });
        }
        // A position need not be a valid name, but its start is.
        let start = after
            .and_then(|after| after.split(|c: char| c.is_control() || c == char::MAX || c == '\\').next());
        let mut request = self.listing(prefix, "metadata", limit + 1);
        if let Some(start) = start.filter(|start| start.len() > prefix.len()) {
            request = request.query("startFrom", start);
        }
        let mut marker = String::new();
        loop {
            let listed = self.next_page(prefix, &request, &mut marker).await;
            let blobs = self.excuse_refusal_below_file(prefix, listed).await?;
            let wanted = blobs
                .iter()
                .filter(|blob| blob.is_object() && after.is_none_or(|after| blob.may_follow(after)));
            let mut items = wanted.take(limit + 1).map(Blob::meta).collect::<Result<Vec<_>, _>>()?;
            let has_more = items.len() > limit || !marker.is_empty();
            items.truncate(limit);
            // A page can be empty, and yet not the last.
            if !items.is_empty() || !has_more {
                let next = items.last().filter(|_| has_more).map(|last| last.key.clone());
                check_advance(prefix, after, next.as_deref())?;
                return Ok(Page { items, next });
            }
            request = self.listing(prefix, "metadata", MAX_RESULTS).query("marker", &marker);
        }
    }

    /// Returns all that has this prefix, with the kinds and details that `include` names.
    pub(super) async fn all_blobs(&self, prefix: &str, include: &str) -> Result<Vec<Blob>, ObjectError> {
        let (mut request, mut marker) = (self.listing(prefix, include, MAX_RESULTS), String::new());
        let mut all = Vec::new();
        loop {
            all.append(&mut self.next_page(prefix, &request, &mut marker).await?);
            if marker.is_empty() {
                return Ok(all);
            }
            request = self.listing(prefix, include, MAX_RESULTS).query("marker", &marker);
        }
    }

    /// A hierarchical namespace refuses a prefix such as `1.jpg/` if `1.jpg` is a file. The code of that error is not documented, and a
    /// listing that is wrongly empty could lose data. So it counts as empty only if the file is found.
    pub(super) async fn excuse_refusal_below_file(
        &self,
        prefix: &str,
        listed: Result<Vec<Blob>, ObjectError>,
    ) -> Result<Vec<Blob>, ObjectError> {
        if !listed.as_ref().is_err_and(is_refusal) {
            return listed;
        }
        for (end, _) in prefix.rmatch_indices('/') {
            let name = &prefix[..end];
            match self.next_page(name, &self.listing(name, "", 1), &mut String::new()).await {
                Ok(blobs) if blobs.iter().any(|blob| blob.is_file_named(name)) => return Ok(Vec::new()),
                Ok(_) => break,
                // The file may be further up.
                Err(error) if is_refusal(&error) => {}
                Err(error) => return Err(error),
            }
        }
        listed
    }

    /// Reads a page, and replaces `marker` by that of the next, which is empty after the last.
    async fn next_page(
        &self,
        prefix: &str,
        request: &Request<'_>,
        marker: &mut String,
    ) -> Result<Vec<Blob>, ObjectError> {
        let Listing { blobs, next_marker } = parse_xml(prefix, &self.account.call(request).await?.body)?;
        if !next_marker.is_empty() && next_marker == *marker {
            return Err(malformed(prefix, "a listing does not advance from page to page"));
        }
        *marker = next_marker;
        let mut blobs = blobs.blob;
        for name in blobs.iter_mut().map(|blob| &mut blob.name).filter(|name| name.is_encoded) {
            name.text = percent_decode_str(&name.text).decode_utf8_lossy().into_owned();
        }
        blobs.retain(|blob| blob.name().starts_with(prefix));
        Ok(blobs)
    }
}

impl Container {
    fn listing<'a>(&self, prefix: &'a str, include: &str, most: usize) -> Request<'a> {
        let request =
            Request::new(Method::GET, &self.name, prefix).query("restype", "container").query("comp", "list");
        let given =
            [("prefix", prefix), ("include", include)].into_iter().filter(|(_, value)| !value.is_empty());
        given.fold(request.query("maxresults", most.to_string()), |request, (name, value)| {
            request.query(name, value)
        })
    }
}

/// Returns whether the service has refused what was asked, as opposed to who asked or when.
fn is_refusal(error: &ObjectError) -> bool {
    matches!(error, ObjectError::InvalidRequest { .. } | ObjectError::NotFound { .. })
}
