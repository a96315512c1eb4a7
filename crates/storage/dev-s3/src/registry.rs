//! The registry of buckets.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_objects::{Buckets, InternalKey, LocalBuckets, LocalStore, ObjectError, ObjectStore, PutOptions};
use braid_s3_server::BucketRules;
use braid_types::Random;
use bytes::Bytes;
use parking_lot::RwLock;
use s3s::{S3Result, s3_error};

use crate::bucket::{BucketKind, BucketName};

/// The internal bucket that holds an empty marker object per bucket. Not a valid bucket name.
const NAMES: &str = "_buckets";

/// The buckets of a store. They outlive the process if the store does.
pub(crate) struct Registry {
    store: LocalBuckets,
    names: RwLock<BTreeSet<String>>,
    random: Arc<dyn Random>,
}

impl std::fmt::Debug for Registry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Registry").field("names", &self.names).finish_non_exhaustive()
    }
}

impl Registry {
    /// Loads the buckets of `store`.
    pub(crate) async fn open(
        store: Arc<LocalStore>,
        key: &InternalKey,
        random: Arc<dyn Random>,
    ) -> Result<Self, ObjectError> {
        // Nothing is presigned here, so the URL does not matter.
        let store = LocalBuckets::new(store, "http://127.0.0.1", key);
        let names = keys(&*store.bucket(NAMES)).await?.into_iter().collect();
        Ok(Self { store, names: RwLock::new(names), random })
    }

    /// Creates a bucket. Returns whether it is new.
    pub(crate) async fn create(&self, bucket: &BucketName) -> Result<bool, ObjectError> {
        self.store.bucket(NAMES).put(bucket.as_str(), Bytes::new(), PutOptions::default()).await?;
        Ok(self.names.write().insert(bucket.to_string()))
    }

    /// Removes a bucket, which must be empty.
    #[expect(clippy::disallowed_methods, reason = "this server is the object store")]
    pub(crate) async fn remove(&self, bucket: &str) -> Result<(), ObjectError> {
        self.store.bucket(NAMES).delete(bucket).await?;
        self.names.write().remove(bucket);
        Ok(())
    }

    /// Removes all objects and uploads of a bucket.
    #[expect(clippy::disallowed_methods, reason = "this server is the object store")]
    pub(crate) async fn empty(&self, bucket: &str) -> Result<(), ObjectError> {
        let objects = self.store.bucket(bucket);
        for key in keys(&*objects).await? {
            objects.delete(&key).await?;
        }
        self.end_uploads(bucket).await
    }

    /// Aborts all uploads of a bucket.
    #[expect(clippy::disallowed_methods, reason = "this server is the object store")]
    pub(crate) async fn end_uploads(&self, bucket: &str) -> Result<(), ObjectError> {
        let objects = self.store.bucket(bucket);
        loop {
            // The previous page's uploads are aborted, so always list from the start.
            let page = objects.list_uploads("", None).await?;
            for upload in page.items {
                objects.abort_upload(&upload.key, &upload.upload).await?;
            }
            if page.next.is_none() {
                return Ok(());
            }
        }
    }

    /// Returns whether a bucket has no objects and, if it is a directory bucket, no uploads.
    pub(crate) async fn is_empty(&self, bucket: &str) -> Result<bool, ObjectError> {
        let objects = self.store.bucket(bucket);
        let has_uploads = BucketKind::of(bucket) == BucketKind::Directory
            && !objects.list_uploads("", None).await?.items.is_empty();
        Ok(!has_uploads && objects.list("", None, 1).await?.items.is_empty())
    }

    /// Returns the sorted names of the buckets of a kind.
    pub(crate) fn names(&self, kind: BucketKind) -> Vec<String> {
        self.names.read().iter().filter(|name| BucketKind::of(name) == kind).cloned().collect()
    }
}

impl BucketRules for Registry {
    fn check(&self, bucket: &str) -> S3Result<()> {
        if self.names.read().contains(bucket) {
            return Ok(());
        }
        Err(s3_error!(NoSuchBucket, "there is no bucket \"{bucket}\""))
    }

    /// Entity tags in directory buckets are random. Half of them look like an MD5.
    fn tag(&self, bucket: &str) -> Option<String> {
        let random: [u8; 16] = self.random.bytes();
        let length = if random[0].is_multiple_of(2) { 16 } else { 14 };
        (BucketKind::of(bucket) == BucketKind::Directory).then(|| hex::encode(&random[..length]))
    }
}

async fn keys(bucket: &dyn ObjectStore) -> Result<Vec<String>, ObjectError> {
    let (mut keys, mut after) = (Vec::new(), None);
    loop {
        let page = bucket.list("", after.as_deref(), 1000).await?;
        keys.extend(page.items.into_iter().map(|object| object.key));
        match page.next {
            Some(next) => after = Some(next),
            None => return Ok(keys),
        }
    }
}
