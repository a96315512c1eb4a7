//! One page of a bucket's objects, versions or unfinished uploads, with only what identifies them.

use super::bucket::S3Bucket;
use super::decode_name;
use super::delete::is_altered_by_xml;
use super::xml::{Element, Scanner};
use crate::ObjectError;

/// The id of a version that was written without versioning.
const NULL_VERSION: &str = "null";

/// What a listing lists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HeldKind {
    Objects,
    /// Current and noncurrent versions, and delete markers.
    Versions,
    Uploads,
}

/// An object, a version, a delete marker or an unfinished upload.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct HeldItem {
    pub(super) key: String,
    /// The id of the version or of the upload.
    pub(super) id: Option<String>,
    pub(super) is_marker: bool,
    /// Whether it is its key's current version.
    pub(super) is_latest: bool,
}

/// Where a listing of versions or uploads goes on. Both are empty at its start.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Markers {
    key: String,
    id: String,
}

#[derive(Debug, Default)]
pub(super) struct HeldPage {
    pub(super) entries: Vec<HeldItem>,
    pub(super) is_truncated: bool,
    pub(super) next: Markers,
}

impl HeldItem {
    pub(super) fn null_version(key: &str) -> Self {
        Self { id: Some(NULL_VERSION.to_owned()), ..Self::object(key) }
    }

    /// Returns the current object of a key.
    pub(super) fn object(key: &str) -> Self {
        Self { key: key.to_owned(), ..Self::default() }
    }
}

impl S3Bucket {
    pub(super) async fn held_page(
        &self,
        kind: HeldKind,
        prefix: &str,
        limit: usize,
        markers: &Markers,
    ) -> Result<HeldPage, ObjectError> {
        let limit = limit.to_string();
        let mut parameters = vec![("prefix", prefix), ("key-marker", markers.key.as_str())];
        match kind {
            HeldKind::Versions => parameters.push(("version-id-marker", markers.id.as_str())),
            HeldKind::Uploads if !self.is_directory() => {
                parameters.push(("upload-id-marker", markers.id.as_str()));
            }
            HeldKind::Uploads | HeldKind::Objects => {}
        }
        parameters.retain(|(_, value)| !value.is_empty());
        parameters.extend(match kind {
            HeldKind::Objects => [("list-type", "2"), ("max-keys", limit.as_str())],
            HeldKind::Versions => [("versions", ""), ("max-keys", limit.as_str())],
            HeldKind::Uploads => [("uploads", ""), ("max-uploads", limit.as_str())],
        });
        // A key would be missed if a store only claimed to encode it, so other stores are asked only where XML needs it.
        let asks_encoding = self.is_aws || self.is_directory() || prefix.contains(is_altered_by_xml);
        parameters.extend(asks_encoding.then_some(("encoding-type", "url")));
        let document = self.read_document(prefix, &parameters).await?;
        parse(&document, kind).ok_or_else(|| ObjectError::Unknown {
            key: prefix.to_owned(),
            reason: "the listing is malformed".to_owned(),
        })
    }
}

/// Returns `None` unless the document is a whole page of this kind.
fn parse(document: &str, kind: HeldKind) -> Option<HeldPage> {
    let (mut scanner, root) = Scanner::at_root(document)?;
    let ending = match kind {
        HeldKind::Objects => "BucketResult",
        HeldKind::Versions => "VersionsResult",
        HeldKind::Uploads => "UploadsResult",
    };
    if !root.name().ends_with(ending) {
        return None;
    }
    let mut page = HeldPage::default();
    let mut is_encoded = false;
    while let Some(field) = scanner.next_child()? {
        match field.name() {
            "Contents" | "Version" | "DeleteMarker" | "Upload" => {
                page.entries.push(entry(&mut scanner, &field, kind)?);
            }
            "IsTruncated" => page.is_truncated = scanner.text(&field)?.parse().ok()?,
            "NextKeyMarker" => page.next.key = scanner.text(&field)?.into_owned(),
            "NextVersionIdMarker" | "NextUploadIdMarker" => page.next.id = scanner.text(&field)?.into_owned(),
            "EncodingType" => is_encoded = scanner.text(&field)? == "url",
            _ => scanner.skip(&field)?,
        }
    }
    if is_encoded {
        for key in page.entries.iter_mut().map(|held| &mut held.key).chain([&mut page.next.key]) {
            *key = decode_name(key)?;
        }
    }
    Some(page)
}

fn entry<'a>(scanner: &mut Scanner<'a>, element: &Element<'a>, kind: HeldKind) -> Option<HeldItem> {
    let mut held = HeldItem { is_marker: element.name() == "DeleteMarker", ..HeldItem::default() };
    let mut id = String::new();
    while let Some(field) = scanner.next_child()? {
        match field.name() {
            "Key" => held.key = scanner.text(&field)?.into_owned(),
            "VersionId" | "UploadId" => id = scanner.text(&field)?.into_owned(),
            "IsLatest" => held.is_latest = scanner.text(&field)? == "true",
            _ => scanner.skip(&field)?,
        }
    }
    held.id = match kind {
        HeldKind::Objects => None,
        HeldKind::Versions if id.is_empty() => Some(NULL_VERSION.to_owned()),
        HeldKind::Uploads if id.is_empty() => return None,
        HeldKind::Versions | HeldKind::Uploads => Some(id),
    };
    Some(held)
}
