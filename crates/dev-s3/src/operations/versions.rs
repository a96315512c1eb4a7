//! The versions and delete markers that writes leave in a versioned bucket. They are kept in memory, without their content.

use std::collections::BTreeMap;

use braid_s3_server::protocol::{Names, page_limit};
use parking_lot::Mutex;
use s3s::dto::{
    DeleteMarkerEntry, HeadObjectOutput, ListObjectVersionsInput, ListObjectVersionsOutput, ObjectVersion,
};
use s3s::{S3Request, S3Response, S3Result, s3_error};

use super::{Operations, only_ordinary};
use crate::quirks::Quirk;

/// The history of each key, by bucket and key, with the oldest version first. A version's id is its position from 1.
#[derive(Default)]
pub(super) struct Versions(Mutex<BTreeMap<(String, String), Vec<Version>>>);

/// An object as it was written, or `None` for a delete marker.
pub(super) type Version = Option<ObjectVersion>;

/// A version in a listing.
struct Listed {
    key: String,
    id: usize,
    is_latest: bool,
    version: Version,
}

pub(super) fn version_of(object: HeadObjectOutput) -> Version {
    let HeadObjectOutput { e_tag, last_modified, content_length: size, .. } = object;
    Some(ObjectVersion { e_tag, last_modified, size, ..ObjectVersion::default() })
}

impl Versions {
    /// Returns the id of the new version.
    pub(super) fn add(&self, bucket: &str, key: &str, version: Version) -> String {
        let mut all = self.0.lock();
        let history = all.entry((bucket.to_owned(), key.to_owned())).or_default();
        history.push(version);
        history.len().to_string()
    }

    /// Forgets those of a bucket that is deleted.
    pub(super) fn forget(&self, bucket: &str) {
        self.0.lock().retain(|(owner, _), _| owner != bucket);
    }

    /// Returns up to `limit` versions after the request's markers, by key and the newest first.
    fn after_markers(&self, input: &ListObjectVersionsInput, limit: usize) -> Vec<Listed> {
        let prefix = input.prefix.clone().unwrap_or_default();
        let after_key = input.key_marker.as_deref().unwrap_or_default();
        let after_id = input.version_id_marker.as_deref().and_then(|id| id.parse().ok()).unwrap_or(0);
        let all = self.0.lock();
        let histories = all
            .range((input.bucket.clone(), prefix.as_str().max(after_key).to_owned())..)
            .take_while(|((bucket, key), _)| *bucket == input.bucket && key.starts_with(&prefix));
        let listed = histories.flat_map(|((_, key), history)| {
            (1..=history.len()).rev().map(move |id| Listed {
                key: key.clone(),
                id,
                is_latest: id == history.len(),
                version: history[id - 1].clone(),
            })
        });
        listed.filter(|listed| listed.key != after_key || listed.id < after_id).take(limit).collect()
    }
}

impl Operations {
    pub(super) async fn list_versions(
        &self,
        request: S3Request<ListObjectVersionsInput>,
    ) -> S3Result<S3Response<ListObjectVersionsOutput>> {
        let input = request.input;
        only_ordinary(&input.bucket, "versions")?;
        if !self.has_quirk(&input.bucket, Quirk::KeepsVersions) || input.delimiter.is_some() {
            return Err(s3_error!(
                NotImplemented,
                "versions are listed only with keeps-versions, and without a delimiter"
            ));
        }
        let names = Names::asked(input.encoding_type.as_ref())?;
        let limit = page_limit(input.max_keys)?;
        let mut page = self.versions.after_markers(&input, limit + 1);
        let is_truncated = page.len() > limit;
        page.truncate(limit);
        let last = page.last().filter(|_| is_truncated);
        let mut output = ListObjectVersionsOutput {
            name: Some(input.bucket),
            encoding_type: input.encoding_type,
            is_truncated: Some(is_truncated),
            next_key_marker: last.map(|last| names.write(last.key.clone())),
            next_version_id_marker: last.map(|last| last.id.to_string()),
            ..ListObjectVersionsOutput::default()
        };
        for listed in page {
            let key = Some(names.write(listed.key));
            let version_id = Some(listed.id.to_string());
            let is_latest = Some(listed.is_latest);
            match listed.version {
                Some(version) => {
                    output.versions.get_or_insert_default().push(ObjectVersion {
                        key,
                        version_id,
                        is_latest,
                        ..version
                    });
                }
                None => {
                    let marker =
                        DeleteMarkerEntry { key, version_id, is_latest, ..DeleteMarkerEntry::default() };
                    output.delete_markers.get_or_insert_default().push(marker);
                }
            }
        }
        Ok(S3Response::new(output))
    }
}
