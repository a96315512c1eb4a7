//! A bucket that gives a relay's URLs in place of its own.

use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;

use super::{Relay, RelayRequest};
use crate::presign::disposition;
use crate::{
    Abilities, ByteRange, ObjectError, ObjectStore, Page, PartPage, PartPlace, PresignGetOptions,
    PresignPutOptions, Presigned, PutOptions, PutResult, Reading, Source, Transfers, Transport, UploadMeta,
    forward_store,
};

/// It never asks the bucket for a URL, so no route can hand one out.
#[derive(Debug)]
pub(crate) struct Relayed {
    inner: Arc<dyn ObjectStore>,
    root: String,
    relay: Arc<Relay>,
}

impl Relayed {
    /// Wraps the whole bucket at `root`.
    pub(crate) fn new(inner: Arc<dyn ObjectStore>, root: &str, relay: Arc<Relay>) -> Self {
        Self { inner, root: root.to_owned(), relay }
    }
}

#[boxed]
#[expect(
    clippy::allow_attributes,
    reason = "the macro cannot know which of its methods break the rules on deleting"
)]
impl ObjectStore for Relayed {
    forward_store!(inner: put, get, head, delete, delete_many, erase, leftovers, keys_with_versions, retention);
    forward_store!(inner: list, list_all, reach, probe);

    async fn presign_get(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignGetOptions,
    ) -> Result<Presigned, ObjectError> {
        let disposition = options.download_name.as_deref().map(disposition);
        self.relay.sign(
            &self.root,
            key,
            ttl,
            RelayRequest::Read { content_type: options.content_type, disposition },
        )
    }

    /// The gateway sets the condition itself, so the URL needs no header to be write-once.
    async fn presign_put(
        &self,
        key: &str,
        ttl: Duration,
        options: PresignPutOptions,
    ) -> Result<Presigned, ObjectError> {
        let PresignPutOptions { content_type, content_length: length, if_absent: _ } = options;
        self.relay.sign(&self.root, key, ttl, RelayRequest::Create { content_type, length })
    }
}

#[boxed]
impl Transfers for Relayed {
    fn transport(&self) -> Transport {
        self.inner.transport()
    }

    fn abilities(&self) -> Abilities {
        Abilities {
            signs_urls: false,
            urls_only_create: true,
            takes_bare_parts: true,
            ..self.inner.abilities()
        }
    }

    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        self.inner.read(key, range).await
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        self.inner.write(key, source, options).await
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        self.inner.copy(from, key, if_etag).await
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        self.inner.start_upload(key, content_type).await
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        self.inner.put_part(part, source).await
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        self.inner.copy_part(part, from, range, if_etag).await
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        self.inner.complete_upload_with(key, upload, parts, if_absent).await
    }

    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        self.inner.abort_upload(key, upload).await
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        self.inner.list_parts(key, upload, after, limit).await
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        self.inner.list_uploads(prefix, after).await
    }

    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        part.check()?;
        let request = RelayRequest::Part { upload: part.upload.to_owned(), number: part.number, length };
        self.relay.sign(&self.root, part.key, ttl, request)
    }
}
