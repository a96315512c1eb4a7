//! A repository's own objects in its storage namespace, for counting and deletion.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::{DataStore, StoredObject};
use braid_gc::Address as UploadAddress;
use braid_objects::{MAX_PAGE, ObjectError, ObjectMeta, ObjectStore};
use braid_tree::FileId;
use braid_types::{Code, Deletions, Error, Result};

use crate::storage::namespaces::{DataLocation, MARKER, Namespace, Namespaces, resolve_upload_address};
use crate::storage::store_error::store_error;

/// The folder of trees in a namespace.
const TREES: &str = FileId::LAKEFS_FOLDER;

/// The folder of Braid-specific files.
const BRAID: &str = "_braid/";
/// The folder of data.
const DATA: &str = "data/";

#[boxed]
impl DataStore for Namespaces {
    async fn check_holder(&self, namespace: &str) -> Result<()> {
        let found = self.check_holder(&*self.open(namespace)?.store, namespace).await;
        found.or_else(|error| if error.code() == Code::DataNotFound { Ok(()) } else { Err(error) })
    }

    fn own_places(&self, namespace: &str) -> Result<Vec<String>> {
        let folders = folders(&*self.open(namespace)?);
        Ok(folders.iter().map(|folder| resolve_upload_address(namespace, &folder.address())).collect())
    }

    async fn own_objects(&self, namespace: &str, after: Option<&str>) -> Result<Vec<StoredObject>> {
        for folder in folders(&*self.open(namespace)?) {
            let address = folder.address();
            if after.is_some_and(|after| !after.starts_with(&address) && *after > *address) {
                continue;
            }
            let after = after.filter(|after| after.starts_with(&address));
            let found = folder.own_objects(after.map(|after| &after[folder.place.len()..])).await;
            let found = found.map_err(|error| store_error(&error, namespace))?;
            if !found.is_empty() {
                return Ok(found);
            }
        }
        Ok(Vec::new())
    }

    #[expect(clippy::disallowed_methods, reason = "the catalog calls this only with a permit")]
    async fn delete(&self, namespace: &str, keys: Vec<String>) -> Result<Deletions<Error>> {
        let opened = self.open(namespace)?;
        let mut all = Deletions::default();
        let is_copied = |key: &&String| key.starts_with(TREES) || key.starts_with(FileId::PAGES_FOLDER);
        let copied: Vec<String> = keys.iter().filter(is_copied).cloned().collect();
        if let Err(error) = opened.ranges.delete_copies(&copied).await {
            tracing::warn!(namespace, %error, "copies of deleted trees are left in the directory bucket");
            all.is_unsettled = error.may_have_happened();
        }
        let mut places = BTreeMap::new();
        for address in &keys {
            let DataLocation { store, key } = self.locate_upload(&opened, address)?;
            let place = address.strip_suffix(&key).unwrap_or(address);
            let (_, keys) = places.entry(place).or_insert_with(|| (store, Vec::new()));
            keys.push(key);
        }
        for (place, (store, keys)) in places {
            let deletions = store.delete_many(&keys).await.map_err(|error| store_error(&error, namespace))?;
            all.add(deletions.map(|error| store_error(&error, &[place, error.key()].concat())));
        }
        Ok(all)
    }

    #[expect(clippy::disallowed_methods, reason = "the catalog calls this only with a permit")]
    async fn release(&self, namespace: &str) -> Result<Deletions<Error>> {
        DataStore::check_holder(self, namespace).await?;
        DataStore::delete(self, namespace, vec![MARKER.to_owned()]).await
    }
}

/// A folder of a repository's own objects.
struct Folder {
    /// Its base location: empty for the storage namespace, else a full URI.
    place: String,
    store: Arc<dyn ObjectStore>,
    name: &'static str,
}

/// Returns all folders of a repository, in address order.
fn folders(namespace: &Namespace) -> Vec<Folder> {
    let inside = |name| Folder { place: String::new(), store: Arc::clone(&namespace.store), name };
    let elsewhere = namespace.data.as_ref().map(|data| Folder {
        place: data.uri.to_string(),
        store: Arc::clone(&data.store),
        name: DATA,
    });
    [inside(BRAID), inside(TREES), inside(DATA)].into_iter().chain(elsewhere).collect()
}

impl Folder {
    fn address(&self) -> String {
        format!("{}{}", self.place, self.name)
    }

    /// Returns the next own objects with keys after `after`; none if there are no more.
    async fn own_objects(&self, after: Option<&str>) -> Result<Vec<StoredObject>, ObjectError> {
        let mut after = after.map(str::to_owned);
        loop {
            let page = self.store.list(self.name, after.as_deref(), MAX_PAGE).await?;
            let own = page.items.into_iter().filter(|object| is_own(&object.key));
            let own: Vec<_> = own
                .map(|ObjectMeta { key, size, last_modified, .. }| StoredObject {
                    key: format!("{}{key}", self.place),
                    size,
                    written: last_modified,
                })
                .collect();
            if !own.is_empty() || page.next.is_none() {
                return Ok(own);
            }
            after = page.next;
        }
    }
}

/// Returns whether a key in one of the folders has a form that Braid or lakeFS generates. Other writers may
/// have added objects there. The records and receipts of erasures outlive their repository.
fn is_own(key: &str) -> bool {
    match key.starts_with(DATA) {
        true => UploadAddress::parse(key).is_some_and(|(place, _)| place.is_empty()),
        false => {
            ![MARKER, super::deletion_notice::KEY].contains(&key)
                && !key.starts_with(braid_catalog::Folder::Erasures.key())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_others_are_left_alone() {
        let id = "9m4e2mr0ui3e8a215n4g";
        for own in [format!("data/{id}/{id}"), "_lakefs/retention/gc/rules".into(), format!("_lakefs/{id}")] {
            assert!(is_own(&own), "{own}");
        }
        for other in [
            format!("data/{id}"),
            format!("data/{id}/{id}/x"),
            format!("data/2024/{id}"),
            format!("data/other/data/{id}/{id}"),
            format!("data/_lakefs/{id}"),
            MARKER.to_owned(),
            "_braid/erasures/01/receipt.json".to_owned(),
        ] {
            assert!(!is_own(&other), "{other}");
        }
    }
}
