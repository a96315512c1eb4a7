//! Responses to object listings, in both versions of the protocol.

use s3s::S3Response;
use s3s::dto::{CommonPrefix, ListObjectsInput, ListObjectsOutput, ListObjectsV2Input, ListObjectsV2Output};

use super::contents::{WithOwners, placeholder};
use super::{Contents, Names, max_keys, token};

/// A page of a listing, split into objects and common prefixes, with names encoded for the response.
#[derive(Debug, Default)]
pub struct ListingPage {
    /// Objects.
    pub contents: Contents,
    /// Common prefixes, in order.
    pub prefixes: Vec<CommonPrefix>,
    /// The last name, unencoded, if more follow.
    pub next: Option<String>,
}

impl ListingPage {
    /// Adds a common prefix.
    pub fn push_prefix(&mut self, prefix: String) {
        self.prefixes.push(CommonPrefix { prefix: Some(prefix) });
    }

    /// Builds a version 1 response. A truncated one always has a next marker, even where S3 omits it.
    #[must_use]
    pub fn into_v1(self, input: ListObjectsInput, names: Names) -> S3Response<ListObjectsOutput> {
        let page = ListObjectsOutput {
            name: Some(input.bucket),
            prefix: Some(names.write(input.prefix.unwrap_or_default())),
            marker: Some(names.write(input.marker.unwrap_or_default())),
            max_keys: Some(max_keys(input.max_keys)),
            is_truncated: Some(self.next.is_some()),
            next_marker: self.next.map(|next| names.write(next)),
            contents: Some(placeholder()),
            common_prefixes: Some(self.prefixes),
            delimiter: delimiter(input.delimiter, names),
            encoding_type: input.encoding_type,
            request_charged: None,
        };
        let mut response = response(page, self.contents);
        response.extensions.insert(WithOwners);
        response
    }

    /// Builds a version 2 response.
    #[must_use]
    pub fn into_v2(self, input: ListObjectsV2Input, names: Names) -> S3Response<ListObjectsV2Output> {
        let count = self.contents.objects.len() + self.prefixes.len();
        let page = ListObjectsV2Output {
            name: Some(input.bucket),
            prefix: Some(names.write(input.prefix.unwrap_or_default())),
            max_keys: Some(max_keys(input.max_keys)),
            key_count: Some(i32::try_from(count).expect("a page is small")),
            continuation_token: input.continuation_token,
            is_truncated: Some(self.next.is_some()),
            next_continuation_token: self.next.map(|next| token(&next)),
            contents: Some(placeholder()),
            common_prefixes: Some(self.prefixes),
            delimiter: delimiter(input.delimiter, names),
            encoding_type: input.encoding_type,
            start_after: input.start_after.map(|after| names.write(after)),
            request_charged: None,
        };
        let mut response = response(page, self.contents);
        if input.fetch_owner == Some(true) {
            response.extensions.insert(WithOwners);
        }
        response
    }
}

/// An empty delimiter is none.
fn delimiter(asked: Option<String>, names: Names) -> Option<String> {
    asked.filter(|delimiter| !delimiter.is_empty()).map(|delimiter| names.write(delimiter))
}

fn response<T>(page: T, contents: Contents) -> S3Response<T> {
    let mut response = S3Response::new(page);
    response.extensions.insert(contents);
    response
}
