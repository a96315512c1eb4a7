//! Responses to object listings, in both versions of the protocol.

use s3s::dto::{
    CommonPrefix, ListObjectsInput, ListObjectsOutput, ListObjectsV2Input, ListObjectsV2Output, Object,
    ObjectStorageClass,
};

use super::{Names, etag, max_keys, timestamp, token};

/// A page of a listing, split into objects and common prefixes, with names encoded for the response.
#[derive(Debug, Default)]
pub struct Lines {
    /// Objects, in order.
    pub contents: Vec<Object>,
    /// Common prefixes, in order.
    pub prefixes: Vec<CommonPrefix>,
    /// The last name, unencoded, if more follow.
    pub next: Option<String>,
}

/// Builds the listing entry of an object.
#[must_use]
pub fn listed_object(key: String, size: i64, tag: &str, modified: i64) -> Object {
    Object {
        key: Some(key),
        size: Some(size),
        e_tag: Some(etag(tag)),
        last_modified: Some(timestamp(modified)),
        storage_class: Some(ObjectStorageClass::from_static(ObjectStorageClass::STANDARD)),
        ..Object::default()
    }
}

impl Lines {
    /// Adds a common prefix.
    pub fn push_prefix(&mut self, prefix: String) {
        self.prefixes.push(CommonPrefix { prefix: Some(prefix) });
    }

    /// Builds a version 1 response. A truncated one always has a next marker, even where S3 omits it.
    #[must_use]
    pub fn into_v1(self, input: ListObjectsInput, names: Names) -> ListObjectsOutput {
        ListObjectsOutput {
            name: Some(input.bucket),
            prefix: Some(names.write(input.prefix.unwrap_or_default())),
            marker: Some(names.write(input.marker.unwrap_or_default())),
            max_keys: Some(max_keys(input.max_keys)),
            is_truncated: Some(self.next.is_some()),
            next_marker: self.next.map(|next| names.write(next)),
            contents: Some(self.contents),
            common_prefixes: Some(self.prefixes),
            delimiter: input.delimiter.map(|delimiter| names.write(delimiter)),
            encoding_type: input.encoding_type,
            request_charged: None,
        }
    }

    /// Builds a version 2 response.
    #[must_use]
    pub fn into_v2(self, input: ListObjectsV2Input, names: Names) -> ListObjectsV2Output {
        let count = self.contents.len() + self.prefixes.len();
        ListObjectsV2Output {
            name: Some(input.bucket),
            prefix: Some(names.write(input.prefix.unwrap_or_default())),
            max_keys: Some(max_keys(input.max_keys)),
            key_count: Some(i32::try_from(count).expect("a page is small")),
            continuation_token: input.continuation_token,
            is_truncated: Some(self.next.is_some()),
            next_continuation_token: self.next.map(|next| token(&next)),
            contents: Some(self.contents),
            common_prefixes: Some(self.prefixes),
            delimiter: input.delimiter.map(|delimiter| names.write(delimiter)),
            encoding_type: input.encoding_type,
            start_after: input.start_after.map(|after| names.write(after)),
            request_charged: None,
        }
    }
}
