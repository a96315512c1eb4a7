//! The versions and delete markers that writes leave in a versioned bucket.
//!
//! Histories are in memory, and the content of each version is copied to an internal bucket. An object without a history is
//! the version `null`.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_objects::local::{Condition, LocalError};
use braid_objects::{LocalStore, ObjectError};
use futures::TryStreamExt;
use parking_lot::Mutex;

/// The internal bucket, in which a version's key is its number. Not a valid bucket name.
pub(crate) const CONTENTS: &str = "_versions";

/// The id of a version that was written while versioning was not enabled.
pub(super) const NULL: &str = "null";

/// A version or a delete marker.
#[derive(Debug, Clone)]
pub(super) struct Version {
    pub(super) id: String,
    /// Later versions have higher numbers.
    pub(super) number: u64,
    pub(super) is_marker: bool,
    /// Seconds since 1970.
    pub(super) modified: i64,
}

/// The versions of each key, with the oldest first.
type Histories = BTreeMap<String, Vec<Version>>;

pub(super) struct Versions {
    store: Arc<LocalStore>,
    buckets: Mutex<BTreeMap<String, Histories>>,
    /// The number of the latest version. It is locked while a history changes.
    latest: tokio::sync::Mutex<u64>,
}

impl Versions {
    pub(super) fn new(store: Arc<LocalStore>) -> Self {
        Self { store, buckets: Mutex::default(), latest: tokio::sync::Mutex::default() }
    }

    /// Returns whether the bucket has ever had a version.
    pub(super) fn knows(&self, bucket: &str) -> bool {
        self.buckets.lock().contains_key(bucket)
    }

    /// Forgets a bucket that is deleted.
    pub(super) fn forget(&self, bucket: &str) {
        self.buckets.lock().remove(bucket);
    }

    pub(super) fn history(&self, bucket: &str, key: &str) -> Vec<Version> {
        self.buckets.lock().get(bucket).and_then(|histories| histories.get(key)).cloned().unwrap_or_default()
    }

    /// Returns the first `limit` keys with a history that have the prefix and come after `after`.
    pub(super) fn keys(&self, bucket: &str, prefix: &str, after: &str, limit: usize) -> Vec<String> {
        let buckets = self.buckets.lock();
        let Some(histories) = buckets.get(bucket) else { return Vec::new() };
        let keys = histories.range(prefix.max(after).to_owned()..).map(|(key, _)| key);
        keys.take_while(|key| key.starts_with(prefix))
            .filter(|key| *key != after)
            .take(limit)
            .cloned()
            .collect()
    }

    /// Keeps an object from before versioning, which is about to be replaced or deleted.
    pub(super) async fn adopt(&self, bucket: &str, key: &str) -> Result<(), LocalError> {
        if self.history(bucket, key).is_empty() && self.store.object(bucket, key).is_ok() {
            self.add(bucket, key, false).await?;
        }
        Ok(())
    }

    /// Adds the key's object to its history, or a delete marker if it has none, and returns the id. Unless versioning
    /// `is_enabled`, this replaces the version `null`.
    pub(super) async fn add(&self, bucket: &str, key: &str, is_enabled: bool) -> Result<String, LocalError> {
        let mut latest = self.latest.lock().await;
        *latest += 1;
        let number = *latest;
        let id = if is_enabled { number.to_string() } else { NULL.to_owned() };
        let is_marker = match self.copy((bucket, key), (CONTENTS, &number.to_string())).await {
            Err(LocalError::Object(ObjectError::NotFound { .. })) => true,
            copied => copied.map(|()| false)?,
        };
        let modified = self.store.object(bucket, key).map_or(self.store.now(), |object| object.modified);
        let mut history = self.history(bucket, key);
        self.take(&mut history, &id).await?;
        history.push(Version { id: id.clone(), number, is_marker, modified });
        self.set_history(bucket, key, history);
        Ok(id)
    }

    /// Deletes a version for good, if it exists. The one before the latest becomes current. Returns whether it was a marker.
    pub(super) async fn remove(&self, bucket: &str, key: &str, id: &str) -> Result<bool, LocalError> {
        let _latest = self.latest.lock().await;
        let mut history = self.history(bucket, key);
        let was_current = history.last().map_or(NULL, |last| last.id.as_str()) == id;
        let removed = self.take(&mut history, id).await?;
        if was_current {
            match history.last().filter(|last| !last.is_marker) {
                Some(last) => self.copy((CONTENTS, &last.number.to_string()), (bucket, key)).await?,
                None => self.store.delete(bucket, key, Condition::None).await?,
            }
        }
        let Some(removed) = removed else { return Ok(false) };
        self.set_history(bucket, key, history);
        Ok(removed.is_marker)
    }

    /// Takes a version out of a history, and deletes its content.
    async fn take(&self, history: &mut Vec<Version>, id: &str) -> Result<Option<Version>, LocalError> {
        let Some(at) = history.iter().position(|version| version.id == id) else { return Ok(None) };
        self.store.delete(CONTENTS, &history[at].number.to_string(), Condition::None).await?;
        Ok(Some(history.remove(at)))
    }

    fn set_history(&self, bucket: &str, key: &str, history: Vec<Version>) {
        let mut buckets = self.buckets.lock();
        let histories = buckets.entry(bucket.to_owned()).or_default();
        if history.is_empty() {
            histories.remove(key);
        } else {
            histories.insert(key.to_owned(), history);
        }
    }

    /// Copies an object with its entity tag. Each place is a bucket and a key.
    async fn copy(&self, source: (&str, &str), target: (&str, &str)) -> Result<(), LocalError> {
        let content = self.store.content(source.0, source.1)?;
        let object = content.object().clone();
        let mut upload = self.store.upload(target.1)?;
        let mut chunks = Box::pin(content.stream(0..object.size));
        while let Some(chunk) = chunks.try_next().await? {
            upload.write(chunk).await?;
        }
        let mut written = upload.finish().await?;
        written.tag = Some(object.etag);
        self.store.put(target.0, target.1, written, object.attributes, Condition::None).await.map(drop)
    }
}
