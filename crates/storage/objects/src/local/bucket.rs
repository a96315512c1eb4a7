//! A bucket of the local store as an [`ObjectStore`].

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::Deletions;
use bytes::Bytes;

use super::change::Condition;
use super::error::LocalError;
use super::listing::{Listed, ListingQuery};
use super::record::{Attributes, ListedObject, StoredObject};
use super::store::LocalStore;
use super::upload::GATHER_BYTES;
use crate::port::{ABSENT_KEY, delete_singly, list_pages};
use crate::presign::Presigner;
use crate::{
    Behaviour, BucketRetention, Buckets, ByteRange, InternalKey, Leftover, ObjectError, ObjectMeta,
    ObjectStore, Page, PresignGetOptions, PresignPutOptions, Presigned, PutOptions, PutResult,
};

/// The buckets of the local store. They exist implicitly.
#[derive(Debug)]
pub struct LocalBuckets {
    store: Arc<LocalStore>,
    presigner: Presigner,
}

impl LocalBuckets {
    /// Opens buckets of `store`. Presigned URLs begin with `public_url`, where the store's S3 endpoint
    /// is served, and are signed with `key`.
    #[must_use]
    pub fn new(store: Arc<LocalStore>, public_url: &str, key: &InternalKey) -> Self {
        let presigner = Presigner::local(public_url, key, Arc::clone(store.clock()));
        Self { store, presigner }
    }
}

impl Buckets for LocalBuckets {
    fn bucket(&self, name: &str) -> Arc<dyn ObjectStore> {
        let (store, presigner) = (Arc::clone(&self.store), self.presigner.clone());
        Arc::new(LocalBucket { store, bucket: name.to_owned(), presigner })
    }

    fn holds(&self, name: &str) -> Result<bool, ObjectError> {
        self.store.has_bucket(name)
    }
}

#[derive(Debug)]
pub(super) struct LocalBucket {
    pub(super) store: Arc<LocalStore>,
    pub(super) bucket: String,
    pub(super) presigner: Presigner,
}

#[boxed]
impl ObjectStore for LocalBucket {
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        let mut upload = self.store.upload(key)?;
        upload.write(body).await?;
        let written = upload.finish().await?;
        let condition = if options.if_absent { Condition::Absent } else { Condition::None };
        let attributes = Attributes { content_type: options.content_type, ..Attributes::default() };
        let put = self.store.put(&self.bucket, key, written, attributes, condition);
        Ok(PutResult { etag: put.await.map_err(object_error)? })
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let content = self.store.content(&self.bucket, key)?;
        let range = content.resolve(range)?;
        content.read(range).await
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        let object = self.store.object(&self.bucket, key)?;
        Ok(meta(key.to_owned(), object))
    }

    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        self.store.delete(&self.bucket, key, Condition::None).await.map_err(object_error)
    }

    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError> {
        delete_singly(self, keys).await
    }

    /// Also checks that the disk has space, with an upload that reaches it and is never finished.
    async fn reach(&self) -> Result<(), ObjectError> {
        match self.store.object(&self.bucket, ABSENT_KEY) {
            Ok(_) | Err(ObjectError::NotFound { .. }) => {}
            Err(error) => return Err(error),
        }
        let mut probe = self.store.upload(ABSENT_KEY)?;
        probe.write(vec![0; GATHER_BYTES].into()).await
    }

    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.store.erase(&self.bucket, keys).await?;
        self.leftovers(keys).await
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.store.leftovers(&self.bucket, keys).await
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        Ok(self.list_all(prefix).await?.into_iter().map(|object| object.key).collect())
    }

    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        Ok(BucketRetention::NONE)
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        let (prefix, after) = (prefix.to_owned(), after.map(str::to_owned));
        let query = ListingQuery { prefix, delimiter: None, after, limit };
        let page = self.store.list(&self.bucket, query).await?;
        let object = |line| match line {
            Listed::Object(key, ListedObject { size, etag, modified, content_type }) => {
                ObjectMeta { key, size, etag, write_tag: None, last_modified: modified, content_type }
            }
            Listed::Prefix(_) => unreachable!("nothing is folded without a delimiter"),
        };
        Ok(Page { items: page.items.into_iter().map(object).collect(), next: page.next })
    }

    async fn list_all(&self, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
        list_pages(self, prefix).await
    }

    async fn probe(&self, _: &str) -> Result<Behaviour, ObjectError> {
        Ok(Behaviour::default())
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.presigner.get(&self.bucket, key, ttl, options).await
    }

    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        self.presigner.put(&self.bucket, key, ttl, options).await
    }
}

pub(super) fn meta(key: String, object: StoredObject) -> ObjectMeta {
    ObjectMeta {
        key,
        size: object.size,
        etag: object.etag,
        write_tag: None,
        last_modified: object.modified,
        content_type: object.attributes.content_type,
    }
}

pub(super) fn object_error(error: LocalError) -> ObjectError {
    match error {
        LocalError::Object(error) => error,
        LocalError::NoSuchUpload { key, .. } => ObjectError::NoSuchUpload { key },
        LocalError::InvalidPart { key, number } => {
            let rule = format!("part {number} was not uploaded, or has another etag");
            ObjectError::InvalidPart { key, rule }
        }
        LocalError::PartOrder { key } => {
            ObjectError::InvalidPart { key, rule: "they are not in ascending order".to_owned() }
        }
    }
}
