//! Stores that count the bytes read from the files of trees.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_objects::{
    ByteRange, ObjectError, ObjectStore, Page, StorageUri, Stores, Transfers, UploadMeta, forward_store,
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
    forward_store!(inner: put, head, delete, erase, leftovers, keys_with_versions, retention, list);
    forward_store!(inner: delete_many, list_all, reach, probe, presign_get, presign_put);

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let body = self.inner.get(key, range).await?;
        if key.contains(FileId::LAKEFS_FOLDER) || key.contains(FileId::PAGES_FOLDER) {
            self.bytes.fetch_add(body.len() as u64, Ordering::Relaxed);
        }
        Ok(body)
    }
}
