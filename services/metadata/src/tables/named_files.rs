//! Whether a table names a file, which tells a lost file from one that was never written.
//!
//! Writers ask for each file before they create it, so the search is bounded. It covers the files that the metadata names, the
//! manifests of the current snapshot, and the files in the first of those manifests.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::StoredData;
use braid_memory_cache::{AsyncCache, CacheBuilder};
use braid_tables::iceberg::{self, TableMetadata};
use braid_types::{Error, Result};
use futures::future::try_join_all;
use md5::{Digest, Md5};

use super::files::TableFiles;
use crate::storage::namespaces::Location;

/// The most manifests that are searched, and their total size.
const SEARCHED_MANIFESTS: usize = 100;
const SEARCHED_BYTES: u64 = 16 << 20;
/// Number of manifests that are read concurrently.
const READ_AT_ONCE: usize = 16;

/// The sorted digests of the files in each manifest, by its URI. Manifests never change.
pub(super) struct ManifestDigests(AsyncCache<String, Arc<[u64]>, Error>);

impl ManifestDigests {
    pub(super) fn new(bytes: u64) -> Self {
        let weight = |uri: &String, digests: &Arc<[u64]>| uri.len() + 8 * digests.len() + 128;
        Self(CacheBuilder::new(bytes).weigher(weight).lru().build_async())
    }
}

/// Writers differ in the scheme of a URI.
fn without_scheme(uri: &str) -> &str {
    uri.split_once("://").map_or(uri, |(_, rest)| rest)
}

fn digest(uri: &str) -> u64 {
    u64::from_be_bytes(Md5::digest(without_scheme(uri))[..8].try_into().expect("an MD5 has 16 bytes"))
}

/// Returns the manifests that are searched, with their sizes. Writers put the newest first.
fn searched(manifests: &[(String, Option<u64>)]) -> Vec<(&str, u64)> {
    let mut left = SEARCHED_BYTES;
    let fitting = manifests.iter().filter_map(|(uri, size)| {
        let size = (*size)?;
        left = left.checked_sub(size)?;
        Some((uri.as_str(), size))
    });
    fitting.take(SEARCHED_MANIFESTS).collect()
}

/// A file that is itself lost or damaged names nothing. After an outage of the store, the answer is not known.
pub(super) fn unless_unreadable<T>(read: Result<T>) -> Result<Option<T>> {
    match read {
        Err(error) if error.is_retryable() => Err(error),
        read => Ok(read.ok()),
    }
}

impl TableFiles {
    /// Returns whether the search finds `uri` among the files of a table.
    #[boxed]
    pub(super) async fn names(&self, namespace: &str, table: &TableMetadata, uri: &str) -> Result<bool> {
        let is_it = |named: &str| without_scheme(named) == without_scheme(uri);
        if table.manifest_lists().any(is_it) || table.statistics_files().any(is_it) {
            return Ok(true);
        }
        let Some(list) = table.current_manifest_list() else { return Ok(false) };
        let manifests = self.read(namespace, list).await.and_then(|list| iceberg::sized_manifests(&list));
        let manifests = unless_unreadable(manifests)?.unwrap_or_default();
        if manifests.iter().any(|(manifest, _)| is_it(manifest)) {
            return Ok(true);
        }
        let (searched, wanted) = (searched(&manifests), digest(uri));
        for group in searched.chunks(READ_AT_ONCE) {
            let reads: Vec<_> =
                group.iter().map(|(manifest, size)| self.digests(namespace, manifest, *size)).collect();
            let found = try_join_all(reads).await?;
            if found.iter().flatten().any(|digests| digests.binary_search(&wanted).is_ok()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the digests of a manifest's files. One that is larger than `size` has none.
    #[boxed]
    async fn digests(&self, namespace: &str, manifest: &str, size: u64) -> Result<Option<Arc<[u64]>>> {
        let load = async {
            let Location { store, key } = self.locate(namespace, manifest)?;
            let file =
                StoredData::read_file(store, &key, size).await.map_err(|error| error.about(manifest))?;
            let uris = file.map(|file| iceberg::data_files(&file)).transpose()?.unwrap_or_default();
            let mut digests: Vec<u64> = uris.iter().map(|uri| digest(uri)).collect();
            digests.sort_unstable();
            Ok::<Arc<[u64]>, Error>(digests.into())
        };
        unless_unreadable(self.manifests.0.try_get_with(manifest, load).await)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_is_bounded_by_number_and_size() {
        let sizes = |sizes: &[Option<u64>]| {
            let manifests: Vec<_> = sizes.iter().map(|size| (String::new(), *size)).collect();
            searched(&manifests).iter().map(|(_, size)| *size).collect::<Vec<_>>()
        };
        assert_eq!(sizes(&[Some(1); 2 * SEARCHED_MANIFESTS]).len(), SEARCHED_MANIFESTS);
        assert_eq!(sizes(&[Some(1), None, Some(SEARCHED_BYTES), Some(2)]), [1, 2]);
    }
}
