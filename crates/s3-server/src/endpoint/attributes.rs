//! Headers that are stored by a write and returned by a read.

use std::collections::{BTreeMap, HashMap};

use braid_objects::local::Attributes;
use http::{HeaderMap, HeaderName, HeaderValue};
use s3s::dto::Checksum;

use crate::protocol::{checksum_headers, description};

/// Returns the object attributes that a write's headers declare.
pub(super) fn attributes(
    headers: &HeaderMap,
    content_type: Option<String>,
    metadata: Option<HashMap<String, String>>,
) -> Attributes {
    let kept = description(headers).map(|(name, value)| (name.to_ascii_lowercase(), value));
    let metadata: BTreeMap<String, String> = metadata.unwrap_or_default().into_iter().collect();
    Attributes { content_type, headers: kept.collect(), metadata }
}

/// Returns an object's checksums in their stored form.
pub(super) fn checksums(found: &Checksum) -> impl Iterator<Item = (String, String)> {
    checksum_headers(found).map(|(name, value)| (name.to_owned(), value.to_owned()))
}

/// Returns the attributes of a copy, with the stored checksums of its source.
pub(super) fn with_checksums_of(mut copy: Attributes, source: &Attributes) -> Attributes {
    let checksums = source.headers.iter().filter(|(name, _)| name.starts_with("x-amz-checksum-"));
    copy.headers.extend(checksums.map(|(name, value)| (name.clone(), value.clone())));
    copy
}

/// Returns the response headers of a read, other than those that the protocol library handles. The library
/// applies the overrides in `query`.
pub(super) fn kept_headers(attributes: &Attributes, query: Option<&str>) -> HeaderMap {
    let replaced = |name: &str| query.unwrap_or_default().contains(&format!("response-{name}="));
    let parse = |(name, value): (&String, &String)| {
        if replaced(name) {
            return None;
        }
        let name: HeaderName = name.parse().ok()?;
        Some((name, HeaderValue::from_str(value).ok()?))
    };
    attributes.headers.iter().filter_map(parse).collect()
}

/// Returns the user metadata for the response to a read.
pub(super) fn metadata(attributes: &Attributes) -> Option<HashMap<String, String>> {
    let metadata = &attributes.metadata;
    (!metadata.is_empty())
        .then(|| metadata.iter().map(|(name, value)| (name.clone(), value.clone())).collect())
}
