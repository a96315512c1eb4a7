//! Erased files of Iceberg tables, as their readers meet them. They have no entries, so they are known by their URIs.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_objects::ObjectMeta;
use braid_tables::iceberg::{self, Size, canonical_uri};
use braid_types::Result;
use braid_types::erasure::{DataRef, Tombstone};
use percent_encoding::percent_decode_str;

use crate::files::TableFiles;
use crate::named_files::unless_unreadable;

/// Maximum number of manifest lists and manifests in which the size of an erased file is sought.
const SEARCHED_FILES: usize = 200;

/// Returns the addresses that a URI may stand for: itself, and its decoded form if that differs. Writers do not agree on this.
pub fn list_uri_spellings(uri: &str) -> Vec<String> {
    let uri = canonical_uri(uri);
    let mut addresses = vec![uri.to_string(), percent_decode_str(&uri).decode_utf8_lossy().into_owned()];
    addresses.dedup();
    addresses
}

impl TableFiles {
    pub(super) fn tombstone(&self, namespace: &str, uri: &str) -> Option<Tombstone> {
        let erased = self.namespaces.erased();
        if erased.is_empty() {
            return None;
        }
        list_uri_spellings(uri)
            .iter()
            .find_map(|address| erased.find(DataRef { namespace, ..DataRef::at(address, 0, "") }))
    }

    pub(crate) fn refuse_erased_file(&self, namespace: &str, uri: &str) -> Result<()> {
        self.tombstone(namespace, uri).map_or(Ok(()), |tombstone| Err(tombstone.error(uri)))
    }

    /// Refuses a file of a registered table that was erased as an imported object.
    pub(super) fn refuse_erased_import(&self, namespace: &str, uri: &str, found: &ObjectMeta) -> Result<()> {
        let address = canonical_uri(uri);
        let data = DataRef { namespace, ..DataRef::at(&address, found.size, &found.etag) };
        self.namespaces.erased().check(data, uri)
    }

    /// Returns the size of an erased file, if a bounded search finds it in a snapshot of the metadata file `version`.
    #[boxed]
    pub(super) async fn erased_size(&self, namespace: &str, version: &str, uri: &str) -> Result<Option<u64>> {
        let key = format!("{version} {uri}");
        if let Some(size) = self.sizes.get(&key) {
            return Ok(Some(size.bytes));
        }
        let Some(table) = self.version(namespace, version).await? else { return Ok(None) };
        let mut lists: Vec<_> = table.manifest_lists().collect();
        let mut searched = HashSet::new();
        while searched.len() < SEARCHED_FILES
            && let Some(list) = lists.pop()
        {
            searched.insert(list.to_owned());
            for (manifest, _) in self.manifests_in(namespace, &table, list).await? {
                if searched.len() < SEARCHED_FILES
                    && table.owns(&manifest)
                    && searched.insert(manifest.clone())
                    && let Some(bytes) = self.size_in(namespace, &manifest, uri).await?
                {
                    self.sizes.insert(key, Size { files: 1, bytes });
                    return Ok(Some(bytes));
                }
            }
        }
        Ok(None)
    }

    #[boxed]
    async fn size_in(&self, namespace: &str, manifest: &str, uri: &str) -> Result<Option<u64>> {
        let files = self.read(namespace, manifest).await.and_then(|file| iceberg::manifest_entries(&file));
        let mut files = unless_unreadable(files)?.into_iter().flatten();
        Ok(files
            .find(|file| list_uri_spellings(&file.uri).iter().any(|address| address == uri))
            .map(|file| file.size))
    }
}
