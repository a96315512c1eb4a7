//! Streaming and multipart transfers for S3.

use std::time::Duration;

use aws_sdk_s3::config::RequestChecksumCalculation;
use aws_sdk_s3::types::{
    CompletedMultipartUpload, CompletedPart, EncodingType, MetadataDirective, TaggingDirective,
};
use aws_smithy_types::DateTime;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_boxed::boxed;
use bytes::Bytes;
use futures::TryStreamExt;
use md5::{Digest, Md5};

use super::body::{carrying, streamed, working};
use super::bucket::{S3Bucket, bare, size, tagged};
use super::copy::{Inspected, copy_in_parts, inspect_source, unchanged_source};
use super::listing::check_advance;
use super::{decode_name, encode_name, gather, request_error};
use crate::{
    ByteRange, MAX_PAGE, ObjectError, Page, PartMeta, PartPage, PartPlace, Presigned, PutOptions, PutResult,
    Reading, Source, Transfers, Transport, UploadMeta, check_key,
};

/// Maximum size of one PUT in S3.
const MAX_IN_ONE_PUT: u64 = 5 << 30;

/// Content up to this size is buffered, so that a failed request can be retried. It is the part size of most S3 clients.
const BUFFERED: u64 = 8 << 20;

/// Maximum number of times an upload is aborted to remove all its parts.
const MAX_ABORTS: usize = 3;

impl S3Bucket {
    /// Writes content of known length in one request. No object is created unless all of it arrives.
    async fn put_streamed(
        &self,
        key: &str,
        source: Source,
        length: u64,
        options: PutOptions,
    ) -> Result<PutResult, ObjectError> {
        let (body, broken) = streamed(key, source, length);
        let request = self.put_request(key, body, options.content_type).await;
        let request = request.set_if_none_match(options.if_absent.then(|| "*".to_owned()));
        let request = request.content_length(signed(key, length)?);
        let put = request.customize().config_override(carrying(&self.timeouts)).send().await;
        let put = put.map_err(|error| broken.or(request_error(key, error)))?;
        self.written(key, put.e_tag()).await
    }

    /// Writes a part that is in memory.
    pub(super) async fn put_part_bytes(
        &self,
        part: PartPlace<'_>,
        bytes: Bytes,
    ) -> Result<PutResult, ObjectError> {
        let request =
            self.client().await.upload_part().bucket(&self.bucket).key(part.key).upload_id(part.upload);
        let mut request = request.part_number(part.number.into());
        let mut settings = aws_sdk_s3::Config::builder();
        // More stores know MD5 than the SDK's CRC, but a directory bucket refuses it.
        if self.checksums && !self.is_directory() {
            request = request.content_md5(STANDARD.encode(Md5::digest(&bytes)));
            settings = settings.request_checksum_calculation(RequestChecksumCalculation::WhenRequired);
        }
        let request = request.body(bytes.into()).customize().config_override(settings);
        let put = request.send().await.map_err(|error| request_error(part.key, error))?;
        tagged(part.key, put.e_tag())
    }

    fn copy_source(&self, from: &str) -> String {
        format!("{}/{}", self.bucket, encode_name(from).replace('*', "%2A"))
    }
}

#[boxed]
impl Transfers for S3Bucket {
    fn transport(&self) -> Transport {
        self.transport
    }

    async fn read(&self, key: &str, range: Option<ByteRange>) -> Result<Reading, ObjectError> {
        check_key(key)?;
        self.get_stream(key, range).await
    }

    async fn write(&self, key: &str, source: Source, options: PutOptions) -> Result<PutResult, ObjectError> {
        check_key(key)?;
        match source.length() {
            Some(length) if (BUFFERED + 1..=MAX_IN_ONE_PUT).contains(&length) => {
                self.put_streamed(key, source, length, options).await
            }
            _ => gather::write(self, key, source, options).await,
        }
    }

    async fn copy(&self, from: &str, key: &str, if_etag: Option<&str>) -> Result<PutResult, ObjectError> {
        check_key(key)?;
        let streamed = async || {
            self.write(key, unchanged_source(self, from, None, if_etag).await?, PutOptions::default()).await
        };
        let inspect = || inspect_source(self, from, if_etag);
        let source = if self.copies_like_aws() { None } else { Some(inspect().await?) };
        if source.as_ref().is_some_and(|source| source.has_properties) {
            return streamed().await;
        }
        let request = self.client().await.copy_object().bucket(&self.bucket).key(key);
        let (algorithm, kms_key) = self.encryption();
        let request = request.set_server_side_encryption(algorithm).set_ssekms_key_id(kms_key);
        let request = request
            .copy_source(self.copy_source(from))
            .set_copy_source_if_match(if_etag.map(quoted))
            .metadata_directive(MetadataDirective::Replace)
            // A directory bucket has no tags.
            .set_tagging_directive((!self.is_directory()).then_some(TaggingDirective::Replace))
            .customize();
        // A copy would inherit the annotations of its source, which takes two more permissions.
        let has_annotations = self.copies_like_aws() && !self.is_directory();
        let request = request.mutate_request(move |request| {
            if has_annotations {
                request.headers_mut().insert("x-amz-object-annotation-directive", "EXCLUDE");
            }
        });
        let copied = request.config_override(working(&self.timeouts)).send().await;
        let copied = match copied.map_err(|error| about_source(request_error(key, error), from)) {
            Err(ObjectError::InvalidRequest { rule, .. }) if is_too_large(&rule) => {
                let source = match source {
                    Some(source) => source,
                    None => inspect().await?,
                };
                return copy_in_parts(self, &source, key).await;
            }
            Err(ObjectError::Changed { .. }) => return streamed().await,
            copied => copied?,
        };
        self.written(key, copied.copy_object_result().and_then(|result| result.e_tag())).await
    }

    async fn start_upload(&self, key: &str, content_type: Option<String>) -> Result<String, ObjectError> {
        check_key(key)?;
        let request = self.client().await.create_multipart_upload().bucket(&self.bucket).key(key);
        let (algorithm, kms_key) = self.encryption();
        let request = request.set_server_side_encryption(algorithm).set_ssekms_key_id(kms_key);
        let started = request.set_content_type(content_type).send().await;
        let started = started.map_err(|error| request_error(key, error))?;
        let nameless = || ObjectError::Io { key: key.to_owned(), reason: "the upload has no id".to_owned() };
        started.upload_id().map(str::to_owned).ok_or_else(nameless)
    }

    async fn put_part(&self, part: PartPlace<'_>, source: Source) -> Result<PutResult, ObjectError> {
        part.check()?;
        let rule = "the length of a part must be known".to_owned();
        let unknown = || ObjectError::InvalidRequest { key: part.key.to_owned(), rule };
        let length = source.length().ok_or_else(unknown)?;
        if length == 0 {
            // The SDK would not read an empty body, and a source runs its checks when it is read to its end.
            source.into_chunks_for(part.key).try_collect::<Vec<_>>().await?;
            return self.put_part_bytes(part, Bytes::new()).await;
        }
        let (content, broken) = streamed(part.key, source, length);
        let request =
            self.client().await.upload_part().bucket(&self.bucket).key(part.key).upload_id(part.upload);
        let request = request.part_number(part.number.into()).body(content);
        let request = request.content_length(signed(part.key, length)?).customize();
        let put = request.config_override(carrying(&self.timeouts)).send().await;
        let put = put.map_err(|error| broken.or(request_error(part.key, error)))?;
        tagged(part.key, put.e_tag())
    }

    async fn copy_part(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        part.check()?;
        if range.is_none() && self.copies_like_aws() {
            return self.copy_part_if(part, from, None, if_etag).await;
        }
        // The request needs both ends of a range, within the object.
        let size = inspect_source(self, from, if_etag).await?.size;
        let invalid = || ObjectError::InvalidRange { key: from.to_owned() };
        let range =
            range.map(|range| range.within(size).map(ByteRange::from).ok_or_else(invalid)).transpose()?;
        self.copy_part_if(part, from, range, if_etag).await
    }

    async fn complete_upload_with(
        &self,
        key: &str,
        upload: &str,
        parts: &[(u16, String)],
        if_absent: bool,
    ) -> Result<PutResult, ObjectError> {
        let part = |(number, etag): &(u16, String)| {
            CompletedPart::builder().part_number(i32::from(*number)).e_tag(format!("\"{etag}\"")).build()
        };
        let parts = parts.iter().map(part).collect();
        let named = CompletedMultipartUpload::builder().set_parts(Some(parts)).build();
        let request = self.client().await.complete_multipart_upload().bucket(&self.bucket).key(key);
        let request = request.set_if_none_match(if_absent.then(|| "*".to_owned()));
        let request = request.upload_id(upload).multipart_upload(named).customize();
        let completed = request.config_override(working(&self.timeouts)).send().await;
        let completed = completed.map_err(|error| request_error(key, error))?;
        self.written(key, completed.e_tag()).await
    }

    /// Parts in flight may be stored after their upload was aborted. They would cost money and could not be
    /// found.
    async fn abort_upload(&self, key: &str, upload: &str) -> Result<(), ObjectError> {
        for _ in 0..MAX_ABORTS {
            let request = self.client().await.abort_multipart_upload().bucket(&self.bucket).key(key);
            match request.upload_id(upload).send().await.map_err(|error| request_error(key, error)) {
                Ok(_) => {}
                Err(ObjectError::NoSuchUpload { .. }) => return Ok(()),
                Err(error) => return Err(error),
            }
            match self.list_parts(key, upload, 0, 1).await {
                Ok(page) if !page.parts.is_empty() => {}
                _ => return Ok(()),
            }
        }
        Ok(())
    }

    async fn list_parts(
        &self,
        key: &str,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<PartPage, ObjectError> {
        let limit = i32::try_from(limit.clamp(1, MAX_PAGE)).expect("a page is small");
        let request = self.client().await.list_parts().bucket(&self.bucket).key(key).upload_id(upload);
        let request = request.part_number_marker(after.to_string()).max_parts(limit);
        let page = request.send().await.map_err(|error| match request_error(key, error) {
            // Ceph says so of an upload that has ended.
            ObjectError::NotFound { key } => ObjectError::NoSuchUpload { key },
            other => other,
        })?;
        let part = |part: &aws_sdk_s3::types::Part| PartMeta {
            number: part.part_number().and_then(|number| u16::try_from(number).ok()).unwrap_or_default(),
            size: size(part.size()),
            etag: bare(part.e_tag()),
            last_modified: part.last_modified().map_or(0, DateTime::secs),
        };
        let more = page.is_truncated().unwrap_or(false);
        let parts: Vec<PartMeta> = page.parts().iter().map(part).filter(|part| part.number > after).collect();
        check_advance(key, Some(after), more.then(|| parts.last().map_or(after, |last| last.number)))?;
        Ok(PartPage { parts, more })
    }

    async fn list_uploads(&self, prefix: &str, after: Option<&str>) -> Result<Page<UploadMeta>, ObjectError> {
        let request = self.client().await.list_multipart_uploads().bucket(&self.bucket).prefix(prefix);
        let request = request.encoding_type(EncodingType::Url).set_key_marker(after.map(str::to_owned));
        let page = request.send().await.map_err(|error| request_error(prefix, error))?;
        let upload = |upload: &aws_sdk_s3::types::MultipartUpload| {
            Some(UploadMeta {
                key: decode_name(upload.key()?)?,
                upload: upload.upload_id()?.to_owned(),
                started: upload.initiated().map_or(0, DateTime::secs),
            })
        };
        let mut items: Vec<UploadMeta> = page.uploads().iter().filter_map(upload).collect();
        let more = page.is_truncated().unwrap_or(false);
        let last = match self.is_directory() {
            true => page.next_key_marker().and_then(decode_name),
            false => items.last().map(|last| last.key.clone()),
        };
        let next = last.filter(|_| more);
        if !self.is_directory() {
            check_advance(prefix, after, next.as_deref())?;
        }
        items.sort_by(|one, other| one.key.cmp(&other.key));
        Ok(Page { items, next })
    }

    async fn presign_part(
        &self,
        part: PartPlace<'_>,
        ttl: Duration,
        length: Option<u64>,
    ) -> Result<Presigned, ObjectError> {
        self.presigner().await.part(&self.bucket, part, ttl, length).await
    }
}

impl S3Bucket {
    /// Copies a range of `source` into a part, provided that the source is unchanged since it was inspected.
    pub(super) async fn copy_span(
        &self,
        part: PartPlace<'_>,
        source: &Inspected<'_>,
        range: ByteRange,
    ) -> Result<PutResult, ObjectError> {
        self.copy_part_if(part, source.key, Some(range), Some(&source.etag)).await
    }

    async fn copy_part_if(
        &self,
        part: PartPlace<'_>,
        from: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<PutResult, ObjectError> {
        let request = self.client().await.upload_part_copy().bucket(&self.bucket).key(part.key);
        let request = request.upload_id(part.upload).part_number(part.number.into());
        let request = request.copy_source(self.copy_source(from));
        let request = request.set_copy_source_range(range.and_then(ByteRange::header));
        let request = request.set_copy_source_if_match(if_etag.map(quoted)).customize();
        let copied = request.config_override(working(&self.timeouts)).send().await;
        match copied.map_err(|error| about_source(request_error(part.key, error), from)) {
            Err(ObjectError::Changed { .. }) => {
                self.put_part(part, unchanged_source(self, from, range, if_etag).await?).await
            }
            copied => tagged(part.key, copied?.copy_part_result().and_then(|result| result.e_tag())),
        }
    }

    /// Returns whether a copy is known to honour its conditions and directives. Ceph ignores the first, and SeaweedFS the second.
    fn copies_like_aws(&self) -> bool {
        self.is_aws || self.is_directory()
    }
}

fn quoted(etag: &str) -> String {
    format!("\"{etag}\"")
}

/// Returns whether S3 rejected a copy as too large for one request. The limit is 5 GiB.
fn is_too_large(rule: &str) -> bool {
    rule.contains("larger than the maximum allowable size")
}

/// Attributes a "not found" error or a failed condition to the source of the copy.
fn about_source(error: ObjectError, from: &str) -> ObjectError {
    match error {
        ObjectError::NotFound { .. } => ObjectError::NotFound { key: from.to_owned() },
        ObjectError::AlreadyExists { .. } => ObjectError::Changed { key: from.to_owned(), found: None },
        other => other,
    }
}

fn signed(key: &str, length: u64) -> Result<i64, ObjectError> {
    let rule = || format!("an object has at most {} bytes", i64::MAX);
    i64::try_from(length).map_err(|_| ObjectError::InvalidRequest { key: key.to_owned(), rule: rule() })
}
