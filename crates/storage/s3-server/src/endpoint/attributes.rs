//! Headers that are stored by a write and returned by a read.

use std::collections::{BTreeMap, HashMap};

use braid_objects::local::Attributes;
use http::{HeaderMap, HeaderName, HeaderValue};
use s3s::dto::{Checksum, ChecksumMode};

use crate::protocol::{checksum_headers, description};

/// Returns the object attributes that a write's headers declare.
pub(super) fn attributes(
    headers: &HeaderMap,
    content_type: Option<String>,
    metadata: Option<HashMap<String, String>>,
) -> Attributes {
    let kept = description(headers).map(|(name, value)| (name.to_ascii_lowercase(), value));
    let metadata: BTreeMap<String, String> = metadata.unwrap_or_default().into_iter().collect();
    Attributes { content_type, headers: kept.collect(), metadata, checksums: BTreeMap::new() }
}

/// Returns an object's checksums in their stored form.
pub(super) fn checksums(found: &Checksum) -> BTreeMap<String, String> {
    checksum_headers(found).map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// Returns the response headers of a read, other than those that the protocol library handles. The library
/// applies the overrides in `query`. Checksums go to a whole read that asks for them, which a presigned URL does in its query.
pub(super) fn kept_headers(
    attributes: &Attributes,
    query: Option<&str>,
    mode: Option<&ChecksumMode>,
    is_whole: bool,
) -> HeaderMap {
    let query = query.unwrap_or_default();
    let with_checksums = is_whole && (mode.is_some() || query.contains("x-amz-checksum-mode=ENABLED"));
    let replaced = |name: &str| query.contains(&format!("response-{name}="));
    let parse = |(name, value): (&String, &String)| {
        if replaced(name) {
            return None;
        }
        let name: HeaderName = name.parse().ok()?;
        Some((name, HeaderValue::from_str(value).ok()?))
    };
    // Earlier releases of `braid dev-s3` stored checksums among the headers.
    let is_wanted = |(name, _): &(&String, &String)| with_checksums || !name.starts_with("x-amz-checksum-");
    attributes.headers.iter().chain(&attributes.checksums).filter(is_wanted).filter_map(parse).collect()
}

/// Returns the user metadata for the response to a read.
pub(super) fn metadata(attributes: &Attributes) -> Option<HashMap<String, String>> {
    let metadata = &attributes.metadata;
    (!metadata.is_empty())
        .then(|| metadata.iter().map(|(name, value)| (name.clone(), value.clone())).collect())
}
