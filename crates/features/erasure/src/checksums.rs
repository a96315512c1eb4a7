//! The checksums by which entries can name one imported file.
//!
//! The id of such a file depends on the checksum of its entry. An import records the ETag, but a link records what its caller claims.
//! So a plan has the file once for each, and always with its ETag, by which later imports and links are recognized.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use braid_boxed::boxed;
use braid_objects::ByteRange;
use braid_packs::DataVersion;
use braid_service::extend::{convert_source_error, split_address};
use braid_types::integrity::{is_etag_of, looks_like_etag, looks_like_md5};
use braid_types::{Code, Error, Result};
use futures::{StreamExt, stream};

use crate::planning::Planner;
use crate::remnants::Remnant;
use crate::sharing::Sharing;

/// Number of files that are looked up concurrently.
const CONCURRENT_FILES: usize = 32;

/// The imported files whose ETags are unknown.
#[derive(Default)]
pub(super) struct UncheckedFiles {
    addresses: BTreeSet<String>,
    first_error: Option<Error>,
}

impl UncheckedFiles {
    pub(super) fn remnant(&self) -> Option<Remnant> {
        Some(Remnant::unknown_etags(self.addresses.len(), self.first_error.as_ref()?))
    }
}

/// Returns `false` if an ETag shows that the file with this checksum was replaced.
fn may_be_same_file(checksum: &str, etag: &str, is_etag_opaque: bool) -> bool {
    let is_etag_md5 = looks_like_md5(etag) && !is_etag_opaque;
    is_etag_of(etag, checksum) || !looks_like_etag(checksum) || (looks_like_md5(checksum) && !is_etag_md5)
}

#[boxed]
impl Planner<'_> {
    /// Returns the selected imported files with those of their checksums that `sharing` lacks. Notes the files that the bucket
    /// refuses to describe in `unchecked`.
    pub(super) async fn with_other_checksums(
        &self,
        selected: &[DataVersion],
        sharing: &Sharing,
        unchecked: &mut UncheckedFiles,
    ) -> Result<Vec<DataVersion>> {
        let mut lookups = Vec::new();
        for version in selected {
            if let Some(recorded) = sharing.imported_checksums.get(&(version.address.clone(), version.size)) {
                lookups.push(async move { (version, self.checksums_of(version, recorded).await) });
            }
        }
        let mut lookups = stream::iter(lookups).buffered(CONCURRENT_FILES);
        let mut others = BTreeSet::new();
        while let Some((version, checksums)) = lookups.next().await {
            let checksums = match checksums {
                // A file that is gone cannot be imported again.
                Err(error) if error.code() == Code::DataNotFound => continue,
                Err(error) if !error.is_retryable() => {
                    unchecked.addresses.insert(version.address.clone());
                    unchecked.first_error.get_or_insert(error);
                    continue;
                }
                checksums => checksums?,
            };
            others.extend(checksums.into_iter().map(|checksum| DataVersion { checksum, ..version.clone() }));
        }
        others.retain(|other| !sharing.data.contains_key(&other.data(&self.home.storage_namespace).id()));
        Ok(others.into_iter().collect())
    }

    /// Returns the file's ETag and the `recorded` checksums that fit it, unless `version` is an earlier file at its address.
    async fn checksums_of(&self, version: &DataVersion, recorded: &BTreeSet<String>) -> Result<Vec<String>> {
        self.progress.fetch_add(1, Ordering::Relaxed);
        let (bucket, key) = split_address(&version.address)?;
        let store = self.service.namespaces.bucket(bucket)?;
        let failed = |error| convert_source_error(&error, &version.address);
        let found = store.head(&key).await.map_err(failed)?;
        if found.size != version.size {
            return Ok(Vec::new());
        }
        // Only a read tells whether an ETag is opaque, and that rarely matters.
        let fits =
            |checksum: &str, is_opaque| may_be_same_file(checksum, found.etag_for(checksum), is_opaque);
        let is_in_doubt = recorded.iter().any(|checksum| !fits(checksum, false));
        let is_opaque = is_in_doubt
            && store.read(&key, Some(ByteRange::Span(0, 1))).await.map_err(failed)?.has_opaque_etag;
        if !fits(&version.checksum, is_opaque) {
            return Ok(Vec::new());
        }
        let fitting = recorded.iter().filter(|checksum| fits(checksum, is_opaque));
        Ok(fitting.chain([&found.etag]).chain(&found.write_tag).cloned().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_checksum_that_can_be_compared_with_the_etag_shows_a_replacement() {
        let md5 = &*"a".repeat(32);
        let other = &*"b".repeat(32);
        let multipart = &*format!("{other}-2");
        for (checksum, etag, is_opaque, expected) in [
            (md5, md5, false, true),
            (md5, other, false, false),
            (md5, other, true, true),
            (md5, multipart, false, true),
            ("claimed", md5, false, true),
            ("", md5, false, true),
            (&format!("{md5}-2"), multipart, true, false),
            (multipart, md5, false, false),
        ] {
            assert_eq!(
                may_be_same_file(checksum, etag, is_opaque),
                expected,
                "{checksum} {etag} {is_opaque}"
            );
        }
    }
}
