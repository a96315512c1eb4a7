//! Streaming and multipart transfers for the local store.

use std::time::Duration;

use braid_boxed::boxed;
use futures::{Stream, StreamExt};

use super::bucket::{LocalBucket, meta, object_error};
use super::change::Condition;
use super::multipart::{PartInfo, UploadInfo};
use super::record::Attributes;
use super::upload::{Upload, Written};
use crate::transfers::check_source;
use crate::{
    ByteRange, ByteStream, MAX_PAGE, ObjectError, Page, PartMeta, PartPage, PartPlace, Presigned, PutOptions,
    PutResult, Reading, Source, Transfers, Transport, UploadMeta,
};

impl LocalBucket {
    /// Writes a source's content to the disk. Leaves nothing behind on failure or cancellation.
    async fn receive(&self, upload: Upload, key: &str, source: Source) -> Result<Written, ObjectError> {
        self.written(upload, source.into_chunks_for(key)).await
    }

    async fn written(
        &self,
        mut upload: Upload,
        chunks: impl Stream<Item = Result<bytes::Bytes, ObjectError>> + Send,
    ) -> Result<Written, ObjectError> {
        let mut chunks = std::pin::pin!(chunks);
        while let Some(chunk) = chunks.next().await {
            upload.write(chunk?).await?;
        }
        upload.finish().await
    }

    async fn name(
        &self,
        key: &str,
        written: Written,
        attributes: Attributes,
        condition: Condition,
    ) -> Result<PutResult, ObjectError> {
        let put = self.store.put(&self.bucket, key, written, attributes, condition);
        Ok(PutResult { etag: put.await.map_err(object_error)? })
    }

    async fn name_part(&self, part: PartPlace<'_>, written: Written) -> Result<PutResult, ObjectError> {
        let put = self.store.put_part(&self.bucket, part.key, part.upload, part.number, written);
        Ok(PutResult { etag: put.await.map_err(object_error)? })
    }
}

#[boxed]
impl Transfers for LocalBucket {
    fn transport(&self) -> Transport {
        Transport::Local
    }

    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        let content = self.store.content(&self.bucket, key)?;
        let range = content.resolve(range)?;
        let meta = meta(key.to_owned(), content.object().clone());
        Ok(Reading { meta, body: ByteStream::new(content.stream(range)), has_opaque_etag: false, crc: None })
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        let written = self.receive(self.store.upload(key)?, key, source).await?;
        let condition = if options.if_absent { Condition::Absent } else { Condition::None };
        let attributes = Attributes { content_type: options.content_type, ..Attributes::default() };
        self.name(key, written, attributes, condition).await
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        let content = self.store.content(&self.bucket, from)?;
        check_source(from, &content.object().etag, if_etag)?;
        let (all, attributes) = (content.resolve(None)?, content.object().attributes.clone());
        let written = self.written(self.store.upload(key)?, content.stream(all)).await?;
        self.name(key, written, attributes, Condition::None).await
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        let attributes = Attributes { content_type, ..Attributes::default() };
        self.store.start_upload(&self.bucket, key, attributes).await.map_err(object_error)
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        part.check()?;
        let written = self.receive(self.store.upload_part(part.key)?, part.key, source).await?;
        self.name_part(part, written).await
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        part.check()?;
        let content = self.store.content(&self.bucket, from)?;
        check_source(from, &content.object().etag, if_etag)?;
        let range = content.resolve(range)?;
        let written = self.written(self.store.upload_part(part.key)?, content.stream(range)).await?;
        self.name_part(part, written).await
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        let parts = parts.to_vec();
        let condition = if if_absent { Condition::Absent } else { Condition::None };
        let complete = self.store.complete_upload(&self.bucket, key, upload, parts, condition, None);
        Ok(PutResult { etag: complete.await.map_err(object_error)? })
    }

    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        match self.store.abort_upload(&self.bucket, key, upload).await.map_err(object_error) {
            Err(ObjectError::NoSuchUpload { .. }) => Ok(()),
            ended => ended,
        }
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        let limit = limit.clamp(1, MAX_PAGE);
        let parts = self.store.parts(&self.bucket, key, upload, after, limit + 1);
        let mut parts = parts.await.map_err(object_error)?;
        let more = parts.len() > limit;
        parts.truncate(limit);
        Ok(PartPage { parts: parts.into_iter().map(part_meta).collect(), more })
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        // Appending NUL to the key skips all uploads to it.
        let after = after.map(|key| (format!("{key}\0"), String::new()));
        let found = self.store.uploads(&self.bucket, prefix, after, MAX_PAGE + 1).await?;
        Ok(Page::of(found.into_iter().map(upload_meta), MAX_PAGE, |upload| &upload.key))
    }

    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        self.presigner.part(&self.bucket, part, ttl, length).await
    }
}

fn part_meta(part: PartInfo) -> PartMeta {
    PartMeta { number: part.number, size: part.size, etag: part.etag, last_modified: part.modified }
}

fn upload_meta(upload: UploadInfo) -> UploadMeta {
    UploadMeta { key: upload.key, upload: upload.upload, started: upload.started }
}
