//! Stores that count the bytes read from the files of trees.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_objects::{
    BucketRetention, ByteRange, Leftover, ObjectError, ObjectMeta, ObjectStore, Page, PresignGetOptions,
    PresignPutOptions, Presigned, PutOptions, PutResult, StorageUri, Stores, Transfers, UploadMeta,
};
use braid_tree::FileId;
use bytes::Bytes;

/// A wrapper of all stores, or of one of them. It passes on what queries and plans need, but no transfers of data.
#[derive(Debug)]
pub(crate) struct TreeReads<S: ?Sized> {
    pub(crate) inner: Arc<S>,
    pub(crate) bytes: Arc<AtomicU64>,
}

impl Stores for TreeReads<dyn Stores> {
    fn open(&self, namespace: &StorageUri) -> Result<Arc<dyn ObjectStore>, ObjectError> {
        Ok(Arc::new(TreeReads { inner: self.inner.open(namespace)?, bytes: Arc::clone(&self.bytes) }))
    }
}

#[boxed]
impl Transfers for TreeReads<dyn ObjectStore> {
    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        self.inner.list_uploads(prefix, after).await
    }
}

#[boxed]
impl ObjectStore for TreeReads<dyn ObjectStore> {
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        self.inner.put(key, body, options).await
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let body = self.inner.get(key, range).await?;
        if key.contains(FileId::LAKEFS_FOLDER) || key.contains(FileId::PAGES_FOLDER) {
            self.bytes.fetch_add(body.len() as u64, Ordering::Relaxed);
        }
        Ok(body)
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        self.inner.head(key).await
    }

    #[expect(clippy::disallowed_methods, reason = "it passes the call on")]
    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        self.inner.delete(key).await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        self.inner.list(prefix, after, limit).await
    }

    #[expect(clippy::disallowed_methods, reason = "it passes the call on")]
    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.inner.erase(keys).await
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.inner.leftovers(keys).await
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        self.inner.keys_with_versions(prefix).await
    }

    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        self.inner.retention().await
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.inner.presign_get(key, ttl, options).await
    }

    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        self.inner.presign_put(key, ttl, options).await
    }
}
