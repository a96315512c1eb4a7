//! Finds the files that an Iceberg table names and the store lacks. Caches are bypassed, and an erased file is not lost.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_catalog::Folder;
use braid_objects::ObjectError;
use braid_service::extend::{DataLocation, resolve_upload_address};
use braid_tables::Kind;
use braid_tables::iceberg::{self, Metadata};
use braid_types::Result;
use futures::future::try_join_all;
use percent_encoding::percent_decode_str;

use crate::files::TableFiles;
use crate::named_files::unless_unreadable;

/// Number of files that are looked up concurrently.
const LOOKUPS_AT_ONCE: usize = 64;
/// Number of files of a kind that are remembered as checked. Successive versions share most of theirs.
const REMEMBERED: usize = 500_000;

/// The URIs that were checked last.
#[derive(Default)]
struct Seen(HashSet<String>);

impl Seen {
    /// Returns whether the file must be checked.
    fn insert(&mut self, uri: &str) -> bool {
        if self.0.len() >= REMEMBERED {
            self.0.clear();
        }
        self.0.insert(uri.to_owned())
    }
}

/// A search through the tables of one repository.
#[derive(Default)]
pub struct LostFiles {
    /// Files that name others. They are kept apart, so that many data files do not displace them.
    followed: Seen,
    data: Seen,
    /// The number of files that were checked, without metadata files.
    pub checked: u64,
}

/// Returns what is wrong with a lost file of the table at `path`.
pub fn describe_lost_file(path: &str) -> String {
    format!("this file of table '{path}' is missing or damaged")
}

impl LostFiles {
    /// Follows all snapshots in the metadata file `key`. Returns the URIs of missing or damaged files that it had not met before.
    #[boxed]
    pub async fn search(
        &mut self,
        files: &TableFiles,
        namespace: &str,
        kind: Kind,
        key: &str,
    ) -> Result<Vec<String>> {
        let uri = resolve_upload_address(namespace, key);
        if !self.followed.insert(&uri) {
            return Ok(Vec::new());
        }
        let metadata = files.fetch(namespace, key).await.and_then(|file| Metadata::parse(kind, &file));
        let Some(metadata) = unless_unreadable(metadata)? else { return Ok(vec![uri]) };
        let Some(table) = metadata.table() else { return Ok(Vec::new()) };
        // The server can reach more than the table's writers may, so it follows no URI to another place.
        let folders = resolve_upload_address(namespace, Folder::Tables.key());
        let is_within = |uri: &str| table.owns(uri) || uri.starts_with(&folders);
        let mut walk = Walk { search: self, files, namespace, is_within: &is_within, lost: Vec::new() };
        let statistics = table.statistics_files().map(str::to_owned).collect();
        walk.look_up(statistics).await?;
        let lists: Vec<_> = table.manifest_lists().collect();
        for list in lists {
            for manifest in walk.follow(list, iceberg::manifests).await? {
                let data = walk.follow(&manifest, iceberg::data_files).await?;
                walk.look_up(data).await?;
            }
        }
        Ok(walk.lost)
    }
}

/// Returns the URIs in a file.
type Parse = fn(&[u8]) -> Result<Vec<String>>;

/// The search through one table.
struct Walk<'a> {
    search: &'a mut LostFiles,
    files: &'a TableFiles,
    namespace: &'a str,
    is_within: &'a (dyn Fn(&str) -> bool + Sync),
    lost: Vec<String>,
}

impl Walk<'_> {
    async fn follow(&mut self, uri: &str, parse: Parse) -> Result<Vec<String>> {
        if !(self.is_within)(uri) || !self.search.followed.insert(uri) {
            return Ok(Vec::new());
        }
        self.search.checked += 1;
        let named =
            unless_unreadable(self.files.fetch(self.namespace, uri).await.and_then(|file| parse(&file)))?;
        self.lost.extend(named.is_none().then(|| uri.to_owned()));
        Ok(named.unwrap_or_default())
    }

    async fn look_up(&mut self, mut uris: Vec<String>) -> Result<()> {
        uris.retain(|uri| {
            (self.is_within)(uri)
                && self.files.tombstone(self.namespace, uri).is_none()
                && self.search.data.insert(uri)
        });
        self.search.checked += uris.len() as u64;
        for uris in uris.chunks(LOOKUPS_AT_ONCE) {
            let lookups: Vec<_> = uris.iter().map(|uri| exists(self.files, self.namespace, uri)).collect();
            let found = try_join_all(lookups).await?;
            self.lost
                .extend(uris.iter().zip(found).filter(|(_, exists)| !exists).map(|(uri, _)| uri.clone()));
        }
        Ok(())
    }
}

/// Writers differ in whether a URI is percent-encoded.
#[boxed]
async fn exists(files: &TableFiles, namespace: &str, uri: &str) -> Result<bool> {
    let DataLocation { store, key } = files.locate(namespace, uri)?;
    let decoded = percent_decode_str(&key).decode_utf8_lossy().into_owned();
    for key in [key, decoded] {
        match store.head(&key).await {
            Ok(_) => return Ok(true),
            Err(ObjectError::NotFound { .. } | ObjectError::Damaged { .. }) => {}
            Err(error) => return Err(error.about(uri)),
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_so_many_files_are_remembered() {
        let mut seen = Seen::default();
        assert!((0..=REMEMBERED).all(|number| seen.insert(&number.to_string())));
        assert!(!seen.insert(&REMEMBERED.to_string()));
        assert_eq!(seen.0.len(), 1);
    }
}
