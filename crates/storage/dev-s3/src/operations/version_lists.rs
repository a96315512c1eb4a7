//! Listings of versions.

use std::collections::BTreeSet;

use braid_objects::local::{Listed, ListingQuery};
use braid_s3_server::protocol::{Names, page_limit, timestamp};
use s3s::dto::{DeleteMarkerEntry, ETag, ListObjectVersionsInput, ListObjectVersionsOutput, ObjectVersion};
use s3s::{S3Error, S3Request, S3Response, S3Result, s3_error};

use super::versions::{CONTENTS, NULL, Version};
use super::{Operations, only_ordinary};

/// A version in a listing.
struct Line {
    key: String,
    is_latest: bool,
    version: Version,
}

impl Operations {
    pub(super) async fn list_versions(
        &self,
        request: S3Request<ListObjectVersionsInput>,
    ) -> S3Result<S3Response<ListObjectVersionsOutput>> {
        let input = request.input;
        only_ordinary(&input.bucket, "versions")?;
        if input.delimiter.is_some() {
            return Err(s3_error!(NotImplemented, "versions are listed only without a delimiter"));
        }
        let names = Names::asked(input.encoding_type.as_ref())?;
        let (page, is_truncated) = self.page_of_versions(&input).await?;
        let last = page.last().filter(|_| is_truncated);
        let mut output = ListObjectVersionsOutput {
            name: Some(input.bucket.clone()),
            encoding_type: input.encoding_type,
            is_truncated: Some(is_truncated),
            next_key_marker: last.map(|last| names.write(last.key.clone())),
            next_version_id_marker: last.map(|last| last.version.id.clone()),
            ..ListObjectVersionsOutput::default()
        };
        for line in page {
            let object = match line.version.number {
                0 => self.store.object(&input.bucket, &line.key),
                number => self.store.object(CONTENTS, &number.to_string()),
            };
            let key = Some(names.write(line.key));
            let version_id = Some(line.version.id);
            let is_latest = Some(line.is_latest);
            let last_modified = Some(timestamp(line.version.modified));
            if line.version.is_marker {
                let marker = DeleteMarkerEntry { key, version_id, is_latest, last_modified, owner: None };
                output.delete_markers.get_or_insert_default().push(marker);
            } else if let Ok(object) = object {
                output.versions.get_or_insert_default().push(ObjectVersion {
                    key,
                    version_id,
                    is_latest,
                    last_modified,
                    size: object.size.try_into().ok(),
                    e_tag: Some(ETag::Strong(object.etag)),
                    ..ObjectVersion::default()
                });
            }
        }
        Ok(S3Response::new(output))
    }

    /// Returns the versions after the request's markers, by key and the newest first, and whether more follow.
    async fn page_of_versions(&self, input: &ListObjectVersionsInput) -> S3Result<(Vec<Line>, bool)> {
        let limit = page_limit(input.max_keys)?;
        let prefix = input.prefix.clone().unwrap_or_default();
        let after = input.key_marker.as_deref().unwrap_or_default();
        let mut page = Vec::new();
        if let Some(id) = input.version_id_marker.as_ref().filter(|_| after.starts_with(&prefix)) {
            page = self.lines(&input.bucket, after);
            let marked = page.iter().find(|line| line.version.id == *id).map(|line| line.version.number);
            let number = marked.or(id.parse().ok()).unwrap_or(0);
            page.retain(|line| line.version.number < number);
        }
        let mut keys = BTreeSet::from_iter(self.versions.keys(&input.bucket, &prefix, after, limit + 1));
        let query = ListingQuery { prefix, delimiter: None, after: input.key_marker.clone(), limit };
        let current = self.store.list(&input.bucket, query).await.map_err(S3Error::internal_error)?;
        keys.extend(current.items.into_iter().map(|(Listed::Object(key, _) | Listed::Prefix(key))| key));
        page.extend(keys.iter().flat_map(|key| self.lines(&input.bucket, key)).take(limit + 1));
        let is_truncated = page.len() > limit || current.next.is_some();
        page.truncate(limit);
        Ok((page, is_truncated))
    }

    /// Returns the versions of a key, the newest first. An object without a history gets the number 0.
    fn lines(&self, bucket: &str, key: &str) -> Vec<Line> {
        let mut history = self.versions.history(bucket, key);
        if history.is_empty()
            && let Ok(object) = self.store.object(bucket, key)
        {
            history.push(Version {
                id: NULL.to_owned(),
                number: 0,
                is_marker: false,
                modified: object.modified,
            });
        }
        let line =
            |(age, version): (usize, Version)| Line { key: key.to_owned(), is_latest: age == 0, version };
        history.into_iter().rev().enumerate().map(line).collect()
    }
}
