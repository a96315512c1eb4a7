//! Erasing keys, so that no file in the store's folder has their content.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_boxed::boxed;
use futures::future::join_all;

use super::bucket::object_error;
use super::change::{Change, Condition};
use super::error::{LocalError, disk_error};
use super::index::Snapshot;
use super::store::{LocalStore, place};
use super::upload::on_disk;
use crate::{Leftover, ObjectError, check_key};

/// What the index has for a key.
struct IndexedKey {
    key: String,
    has_object: bool,
    uploads: Vec<String>,
}

impl LocalStore {
    /// Removes the objects and uploads of these keys, and what earlier deletions and replacements have left of them.
    pub(super) async fn erase(&self, bucket: &str, keys: &[String]) -> Result<(), ObjectError> {
        let mut changes = Vec::new();
        for IndexedKey { key, uploads, .. } in self.held(bucket, keys).await? {
            for upload in uploads {
                changes.push(self.change(Change::AbortUpload { place: place(bucket, &key), upload }));
            }
            changes
                .push(self.change(Change::Delete { place: place(bucket, &key), condition: Condition::None }));
        }
        for answer in join_all(changes).await {
            match answer {
                Ok(_) | Err(LocalError::NoSuchUpload { .. }) => {}
                Err(error) => return Err(object_error(error)),
            }
        }
        self.purge(bucket, keys).await
    }

    /// Makes sure that no file has content that these keys had before their deletion. This may rewrite the index.
    #[boxed]
    pub async fn purge(&self, bucket: &str, keys: &[String]) -> Result<(), ObjectError> {
        let Some(first) = keys.first() else { return Ok(()) };
        self.pins.evict(bucket, keys);
        self.pins.flush().await.map_err(|error| disk_error(first, &error))?;
        let index = Arc::clone(&self.index);
        let scrub = move || match index.scrub() {
            Err(redb::Error::Io(error)) => Err(error),
            scrubbed => scrubbed.map_err(std::io::Error::other),
        };
        on_disk(first, scrub).await
    }

    pub(super) async fn leftovers(
        &self,
        bucket: &str,
        keys: &[String],
    ) -> Result<Vec<Leftover>, ObjectError> {
        let held = self.held(bucket, keys).await?;
        Ok(held
            .iter()
            .filter_map(|held| Leftover::found(&held.key, held.has_object, !held.uploads.is_empty()))
            .collect())
    }

    async fn held(&self, bucket: &str, keys: &[String]) -> Result<Vec<IndexedKey>, ObjectError> {
        keys.iter().map(String::as_str).try_for_each(check_key)?;
        let subject = keys.first().map_or("", String::as_str);
        let bucket = bucket.to_owned();
        let keys: BTreeSet<String> = keys.iter().cloned().collect();
        self.look(subject, move |snapshot| keys.iter().map(|key| held(snapshot, &bucket, key)).collect())
            .await
    }
}

fn held(snapshot: &Snapshot, bucket: &str, key: &str) -> Result<IndexedKey, redb::Error> {
    let mut uploads = Vec::new();
    for row in snapshot.uploads.range((bucket, key, "")..)? {
        let (at, _) = row?;
        let (its_bucket, its_key, upload) = at.value();
        if its_bucket != bucket || its_key != key {
            break;
        }
        uploads.push(upload.to_owned());
    }
    Ok(IndexedKey { key: key.to_owned(), has_object: snapshot.object(bucket, key)?.is_some(), uploads })
}
