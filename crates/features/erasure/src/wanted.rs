//! What a search looks for, and the hashes by which [filters](crate::filters) know it.

use std::collections::BTreeSet;

use braid_packs::{DataVersion, PathSpan};
use braid_tree::{key_after, prefix_end};
use braid_types::inline;
use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

/// A version is wanted if any of these matches it.
#[derive(Debug, Clone, Default)]
pub(crate) struct WantedData {
    /// Whole paths.
    pub paths: BTreeSet<String>,
    /// Beginnings of paths.
    pub prefixes: Vec<String>,
    /// Like `prefixes`, but each ends in `/`, and there may be many.
    pub directories: BTreeSet<String>,
    /// Checksums of entries.
    pub checksums: BTreeSet<String>,
    /// Physical addresses, as full URIs.
    pub addresses: BTreeSet<String>,
}

impl WantedData {
    pub(super) fn matches(&self, version: &DataVersion) -> bool {
        self.paths.contains(&version.path)
            || self.checksums.contains(&version.checksum)
            || self.addresses.contains(&version.address)
            || self.prefixes.iter().any(|prefix| version.path.starts_with(prefix))
            || directories(&version.path).any(|directory| self.directories.contains(directory))
    }

    pub(super) fn spans(&self) -> Vec<PathSpan> {
        let span = |start: &String, end| PathSpan { start: Bytes::from(start.clone()), end };
        let paths = self.paths.iter().map(|path| span(path, Some(key_after(path.as_bytes()))));
        let prefixes = self.prefixes.iter().chain(&self.directories);
        paths.chain(prefixes.map(|prefix| span(prefix, prefix_end(prefix.as_bytes())))).collect()
    }

    /// Returns sorted hashes, of which each wanted version [has](hashes_of) at least one. Without paths, only the data counts.
    pub(super) fn hashes(&self, namespace: &str, with_paths: bool) -> Vec<u32> {
        let addresses = self.addresses.iter().map(|address| relative(address, namespace));
        let mut texts: Vec<&str> = self.checksums.iter().map(String::as_str).chain(addresses).collect();
        if with_paths {
            texts.extend(self.paths.iter().chain(&self.directories).map(String::as_str));
            texts.extend(self.prefixes.iter().filter_map(|prefix| directories(prefix).last()));
        }
        sorted_hashes(texts)
    }
}

/// Returns the sorted hashes of some versions.
pub(super) fn hashes_of(versions: &[DataVersion], namespace: &str, with_paths: bool) -> Vec<u32> {
    let mut texts = Vec::with_capacity(2 * versions.len());
    for version in versions {
        texts.push(version.checksum.as_str());
        if !version.address.starts_with(inline::PREFIX) {
            texts.push(relative(&version.address, namespace));
        }
        if with_paths {
            texts.push(&version.path);
            texts.extend(directories(&version.path));
        }
    }
    sorted_hashes(texts)
}

fn sorted_hashes(texts: Vec<&str>) -> Vec<u32> {
    let mut hashes: Vec<u32> = texts.into_iter().map(|text| xxh3_64(text.as_bytes()) as u32).collect();
    hashes.sort_unstable();
    hashes.dedup();
    hashes
}

/// Leaves out the namespace, so that its filters stay right if it is copied elsewhere.
fn relative<'a>(address: &'a str, namespace: &str) -> &'a str {
    address.strip_prefix(namespace).filter(|key| key.starts_with('/')).unwrap_or(address)
}

/// Returns the directories around a path, from the root down.
pub(super) fn directories(path: &str) -> impl Iterator<Item = &str> {
    std::iter::once("").chain(path.match_indices('/').map(|(slash, _)| &path[..=slash]))
}
