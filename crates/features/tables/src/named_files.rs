//! The files that a version of a table names, as a set of digests.
//!
//! Versions and manifests never change. A process builds a set once, and the next version costs only the manifests that are new.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_cache::StoredData;
use braid_resources::memory_cache::{AsyncCache, CacheBuilder};
use braid_service::extend::DataLocation;
use braid_tables::iceberg::{self, Metadata, TableMetadata, canonical_uri};
use braid_tables::{FILE_BYTES, Kind};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use crate::files::TableFiles;

/// The most manifests in [`FileSubset::Recent`], and their total size.
const SEARCHED_MANIFESTS: usize = 100;
const SEARCHED_BYTES: u64 = 16 << 20;
/// The most files in a set.
const MAX_FILES: usize = 10_000_000;
/// The most manifests that one version of a table may name.
pub const MAX_MANIFESTS: usize = 500_000;
/// Number of files that are read concurrently.
pub const READ_AT_ONCE: usize = 16;
/// A set is built again after this time, because a manifest that was lost may have been restored.
const SET_LIFETIME: Duration = Duration::from_secs(600);

/// A part of a version's files. Each has the metadata file, the statistics and all manifest lists.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FileSubset {
    /// The manifests of the current snapshot, and the files in the first of them. Its cost is bounded.
    Recent,
    /// The files of the current snapshot.
    Current,
    /// The manifests of all snapshots, and earlier metadata files.
    WithoutData,
    /// All files.
    All,
}

/// Sorted digests of URIs.
type Digests = Arc<[u64]>;

/// The files in one scope of a version.
pub struct FileSet<'a> {
    caches: &'a NameCaches,
    digests: Digests,
}

pub(super) struct NameCaches {
    /// Its key is secret, so nobody can choose a name that has the digest of another.
    hasher: RandomState,
    /// By URI.
    manifests: AsyncCache<String, Digests, Error>,
    /// By the URI of the metadata file.
    versions: AsyncCache<(String, FileSubset), Digests, Error>,
}

impl NameCaches {
    pub(super) fn new(bytes: u64) -> Self {
        let weight = |uri: &String, digests: &Digests| uri.len() + 8 * digests.len() + 128;
        // A set that did not fit would be built for each request.
        let capped = move |(uri, _): &(String, FileSubset), digests: &Digests| {
            weight(uri, digests).min(bytes as usize / 8)
        };
        Self {
            hasher: RandomState::new(),
            manifests: CacheBuilder::new(bytes / 2).weigher(weight).lru().build_async(),
            versions: CacheBuilder::new(bytes / 2)
                .weigher(capped)
                .lru()
                .time_to_live(SET_LIFETIME)
                .build_async(),
        }
    }

    fn digest(&self, uri: &str) -> u64 {
        self.hasher.hash_one(canonical_uri(uri))
    }

    /// Returns a set if it is in memory.
    pub(super) async fn known(&self, version: &str, scope: FileSubset) -> Option<FileSet<'_>> {
        Some(FileSet { caches: self, digests: self.versions.get(&(version.to_owned(), scope)).await? })
    }
}

impl FileSet<'_> {
    /// Returns whether the set has the file with this URI.
    pub fn contains(&self, uri: &str) -> bool {
        self.digests.binary_search(&self.caches.digest(uri)).is_ok()
    }
}

pub(super) fn too_many_files(version: &str) -> Error {
    let message = format!(
        "'{version}' names more than {MAX_FILES} files or {MAX_MANIFESTS} manifests: compact the table and expire its snapshots"
    );
    Error::new(Code::LimitExceeded, version, message)
}

/// Sorts digests, and removes those that are repeated. The stable sort is fast on the sorted runs of manifests.
fn compact(digests: &mut Vec<u64>, version: &str) -> Result<()> {
    digests.sort();
    digests.dedup();
    if digests.len() > MAX_FILES { Err(too_many_files(version)) } else { Ok(()) }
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

#[boxed]
impl TableFiles {
    /// Returns the files that the metadata file `version` names.
    pub async fn named<'a>(
        &'a self,
        namespace: &str,
        version: &str,
        scope: FileSubset,
    ) -> Result<FileSet<'a>> {
        let load = async {
            let mut digests = vec![self.names.digest(version)];
            if let Some(table) = self.version(namespace, version).await? {
                self.add_files_of((namespace, version), &table, scope, &mut digests).await?;
            }
            compact(&mut digests, version)?;
            Ok::<Digests, Error>(digests.into())
        };
        let digests = self.names.versions.try_get_with(&(version.to_owned(), scope), load).await?;
        Ok(FileSet { caches: &self.names, digests })
    }

    /// Reads a metadata file without its entry. `None` if it is lost or damaged.
    pub async fn version(&self, namespace: &str, uri: &str) -> Result<Option<Box<TableMetadata>>> {
        let file = self.read_without_caching(namespace, uri, FILE_BYTES).await;
        Ok(match unless_unreadable(file.and_then(|file| Metadata::parse(Kind::Table, &file)))? {
            Some(Metadata::Table(table)) => Some(table),
            _ => None,
        })
    }

    async fn add_files_of(
        &self,
        at: (&str, &str),
        table: &TableMetadata,
        scope: FileSubset,
        digests: &mut Vec<u64>,
    ) -> Result<()> {
        let ((namespace, version), digest) = (at, |uri: &str| self.names.digest(uri));
        digests.extend(table.manifest_lists().chain(table.statistics_files()).map(digest));
        let lists: Vec<_> = match scope {
            FileSubset::Recent | FileSubset::Current => table.current_manifest_list().into_iter().collect(),
            FileSubset::WithoutData | FileSubset::All => {
                digests.extend(table.previous_metadata_files().map(digest));
                table.manifest_lists().collect()
            }
        };
        let (mut manifests, mut seen) = (Vec::new(), BTreeSet::new());
        for lists in lists.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = lists.iter().map(|list| self.manifests_in(namespace, table, list)).collect();
            let listed = try_join_all(reads).await?;
            manifests.extend(listed.into_iter().flatten().filter(|(uri, _)| seen.insert(digest(uri))));
            if manifests.len() > MAX_MANIFESTS {
                return Err(too_many_files(version));
            }
        }
        digests.extend(seen);
        manifests.retain(|(uri, _)| table.owns(uri));
        let manifests = match scope {
            FileSubset::Recent => searched(&manifests),
            FileSubset::Current | FileSubset::All => {
                manifests.iter().map(|(uri, _)| (uri.as_str(), FILE_BYTES)).collect()
            }
            FileSubset::WithoutData => Vec::new(),
        };
        for group in manifests.chunks(READ_AT_ONCE) {
            let reads: Vec<_> = group.iter().map(|(uri, size)| self.digests(namespace, uri, *size)).collect();
            for found in try_join_all(reads).await?.into_iter().flatten() {
                digests.extend_from_slice(&found);
            }
            if digests.len() > 2 * MAX_FILES {
                compact(digests, version)?;
            }
        }
        Ok(())
    }

    /// Returns the manifests in a list, with their sizes. There are none if the list is unreadable, or not the table's.
    pub(super) async fn manifests_in(
        &self,
        namespace: &str,
        table: &TableMetadata,
        list: &str,
    ) -> Result<Vec<(String, Option<u64>)>> {
        if !table.owns(list) {
            return Ok(Vec::new());
        }
        let manifests = self.read(namespace, list).await.and_then(|list| iceberg::sized_manifests(&list));
        Ok(unless_unreadable(manifests)?.unwrap_or_default())
    }

    /// Returns the digests of a manifest's files, unless that takes a read of more than `size` bytes.
    async fn digests(&self, namespace: &str, manifest: &str, size: u64) -> Result<Option<Digests>> {
        let load = async {
            let uris = iceberg::data_files(&self.read_without_caching(namespace, manifest, size).await?)?;
            let mut digests: Vec<u64> = uris.iter().map(|uri| self.names.digest(uri)).collect();
            digests.sort_unstable();
            Ok::<Digests, Error>(digests.into())
        };
        unless_unreadable(self.names.manifests.try_get_with(manifest, load).await)
    }

    async fn read_without_caching(&self, namespace: &str, uri: &str, size: u64) -> Result<Bytes> {
        self.refuse_erased_file(namespace, uri)?;
        if let Some(file) = self.cached.get(uri) {
            return Ok(file);
        }
        let DataLocation { store, key } = self.locate(namespace, uri)?;
        let file = StoredData::read_file(store, &key, size).await.map_err(|error| error.about(uri))?;
        file.ok_or_else(|| {
            Error::new(Code::LimitExceeded, uri, format!("'{uri}' has more than {size} bytes"))
        })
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
