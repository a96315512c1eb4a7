//! The part of a store under a key prefix, seen as a store.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::Deletions;
use bytes::Bytes;
use futures::TryStreamExt;

use crate::port::check_key;
use crate::{
    Abilities, Behaviour, BucketRetention, ByteRange, ByteStream, Leftover, ObjectError, ObjectMeta,
    ObjectStore, Page, PartPage, PartPlace, PresignGetOptions, PresignPutOptions, Presigned, PutOptions,
    PutResult, Reading, Source, Transfers, Transport, UploadMeta,
};

/// Prepends a prefix to every key and strips it from every result. The prefix counts towards the wrapped
/// store's key length limit.
#[derive(Debug, Clone)]
pub struct Prefixed {
    inner: Arc<dyn ObjectStore>,
    prefix: String,
}

impl Prefixed {
    /// Creates a view of the objects of `inner` whose keys start with `prefix`.
    #[must_use]
    pub fn new(inner: Arc<dyn ObjectStore>, prefix: impl Into<String>) -> Self {
        Self { inner, prefix: prefix.into() }
    }

    fn full(&self, key: &str) -> Result<String, ObjectError> {
        check_key(key)?;
        Ok(format!("{}{key}", self.prefix))
    }

    /// Strips the prefix from a key of the wrapped store.
    fn without(&self, mut name: String) -> String {
        name.drain(..self.prefix.len());
        name
    }

    /// Replaces the key in an error with the caller's key for the destination or the source.
    fn renamed_either(&self, error: ObjectError, from: &str, key: &str) -> ObjectError {
        let named = if error.key() == format!("{}{from}", self.prefix) { from } else { key };
        error.renamed(named)
    }

    fn all_full(&self, keys: &[String]) -> Result<Vec<String>, ObjectError> {
        keys.iter().map(|key| self.full(key)).collect()
    }

    fn bare_error(&self, error: ObjectError) -> ObjectError {
        let key = error.key().strip_prefix(&self.prefix).unwrap_or(error.key()).to_owned();
        error.renamed(&key)
    }

    fn bare_leftovers(
        &self,
        found: Result<Vec<Leftover>, ObjectError>,
    ) -> Result<Vec<Leftover>, ObjectError> {
        let found = found.map_err(|error| self.bare_error(error))?;
        Ok(found.into_iter().map(|left| Leftover { key: self.without(left.key), ..left }).collect())
    }

    fn bare(&self, meta: ObjectMeta) -> ObjectMeta {
        ObjectMeta { key: self.without(meta.key), ..meta }
    }
}

#[boxed]
impl ObjectStore for Prefixed {
    async fn put(&self, key: &str, body: Bytes, options: PutOptions) -> Result<PutResult, ObjectError> {
        self.inner.put(&self.full(key)?, body, options).await.map_err(|error| error.renamed(key))
    }

    async fn get(&self, key: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        self.inner.get(&self.full(key)?, range).await.map_err(|error| error.renamed(key))
    }

    async fn head(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        let meta = self.inner.head(&self.full(key)?).await.map_err(|error| error.renamed(key))?;
        Ok(self.bare(meta))
    }

    async fn delete(&self, key: &str) -> Result<(), ObjectError> {
        self.inner.delete(&self.full(key)?).await.map_err(|error| error.renamed(key))
    }

    async fn delete_many(&self, keys: &[String]) -> Result<Deletions<ObjectError>, ObjectError> {
        let full = self.all_full(keys)?;
        let bare = |error| self.bare_error(error);
        Ok(self.inner.delete_many(&full).await.map_err(bare)?.map(bare))
    }

    async fn erase(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.bare_leftovers(self.inner.erase(&self.all_full(keys)?).await)
    }

    async fn leftovers(&self, keys: &[String]) -> Result<Vec<Leftover>, ObjectError> {
        self.bare_leftovers(self.inner.leftovers(&self.all_full(keys)?).await)
    }

    async fn keys_with_versions(&self, prefix: &str) -> Result<Vec<String>, ObjectError> {
        let keys = self.inner.keys_with_versions(&format!("{}{prefix}", self.prefix)).await;
        Ok(keys.map_err(|error| error.renamed(prefix))?.into_iter().map(|key| self.without(key)).collect())
    }

    async fn retention(&self) -> Result<BucketRetention, ObjectError> {
        self.inner.retention().await
    }

    async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        let full = format!("{}{prefix}", self.prefix);
        let after = after.map(|after| format!("{}{after}", self.prefix));
        let page = self.inner.list(&full, after.as_deref(), limit).await;
        let page = page.map_err(|error| error.renamed(prefix))?;
        Ok(Page {
            items: page.items.into_iter().map(|meta| self.bare(meta)).collect(),
            next: page.next.map(|next| self.without(next)),
        })
    }

    async fn list_all(&self, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
        let objects = self.inner.list_all(&format!("{}{prefix}", self.prefix)).await;
        Ok(objects.map_err(|error| error.renamed(prefix))?.into_iter().map(|meta| self.bare(meta)).collect())
    }

    async fn reach(&self) -> Result<(), ObjectError> {
        self.inner.reach().await
    }

    async fn probe(&self, prefix: &str) -> Result<Behaviour, ObjectError> {
        let found = self.inner.probe(&format!("{}{prefix}", self.prefix)).await;
        found.map_err(|error| error.renamed(prefix))
    }

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        self.inner.presign_get(&self.full(key)?, ttl, options).await.map_err(|error| error.renamed(key))
    }

    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        self.inner.presign_put(&self.full(key)?, ttl, options).await.map_err(|error| error.renamed(key))
    }
}

#[boxed]
impl Transfers for Prefixed {
    fn abilities(&self) -> Abilities {
        self.inner.abilities()
    }

    fn transport(&self) -> Transport {
        self.inner.transport()
    }

    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        let reading = self.inner.read(&self.full(key)?, range).await.map_err(|error| error.renamed(key))?;
        let named = key.to_owned();
        let body = ByteStream::new(reading.body.map_err(move |error| error.renamed(&named)));
        Ok(Reading { meta: self.bare(reading.meta), body, ..reading })
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        let written = self.inner.write(&self.full(key)?, source, options).await;
        written.map_err(|error| error.renamed(key))
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        let copied = self.inner.copy(&self.full(from)?, &self.full(key)?, if_etag).await;
        copied.map_err(|error| self.renamed_either(error, from, key))
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        let started = self.inner.start_upload(&self.full(key)?, content_type).await;
        started.map_err(|error| error.renamed(key))
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        let put = self.inner.put_part(part.at(&self.full(part.key)?), source).await;
        put.map_err(|error| error.renamed(part.key))
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        let copied =
            self.inner.copy_part(part.at(&self.full(part.key)?), &self.full(from)?, range, if_etag).await;
        copied.map_err(|error| self.renamed_either(error, from, part.key))
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        let completed = self.inner.complete_upload_with(&self.full(key)?, upload, parts, if_absent).await;
        completed.map_err(|error| error.renamed(key))
    }

    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        self.inner.abort_upload(&self.full(key)?, upload).await.map_err(|error| error.renamed(key))
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        let listed = self.inner.list_parts(&self.full(key)?, upload, after, limit).await;
        listed.map_err(|error| error.renamed(key))
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        let full = format!("{}{prefix}", self.prefix);
        let after = after.map(|after| format!("{}{after}", self.prefix));
        let page = self.inner.list_uploads(&full, after.as_deref()).await;
        let page = page.map_err(|error| error.renamed(prefix))?;
        let bare = |upload: UploadMeta| UploadMeta { key: self.without(upload.key), ..upload };
        Ok(Page {
            items: page.items.into_iter().map(bare).collect(),
            next: page.next.map(|next| self.without(next)),
        })
    }

    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        let signed = self.inner.presign_part(part.at(&self.full(part.key)?), ttl, length).await;
        signed.map_err(|error| error.renamed(part.key))
    }
}

#[cfg(test)]
mod tests {
    use super::{Arc, Bytes, ObjectStore, PutOptions};
    use crate::MemoryStore;
    use crate::testing::{Fixture, clock, conformance, conformance_transfers, open_as_server};

    async fn under_a_prefix() -> Fixture {
        let memory: Arc<dyn ObjectStore> = Arc::new(MemoryStore::new(clock()));
        for key in ["p", "p0", "o/x", "q"] {
            memory.put(key, Bytes::new(), PutOptions::default()).await.unwrap();
        }
        Fixture { store: open_as_server(&memory, "p"), _keep: Box::new(()) }
    }

    conformance!(under_a_prefix);
    conformance_transfers!(under_a_prefix);
}
