//! Object operations: storage classes, tags, versions and racing writes, beyond what the store handles.

use braid_s3_server::protocol::copy_source;
use s3s::dto::{
    CopyObjectInput, CopyObjectOutput, CopySource, DeleteObjectInput, DeleteObjectOutput, DeleteObjectsInput,
    DeleteObjectsOutput, GetObjectInput, GetObjectOutput, HeadObjectInput, HeadObjectOutput, PutObjectInput,
    PutObjectOutput, StorageClass, Tag, TaggingDirective,
};
use s3s::{S3Request, S3Response, S3Result, s3_error};

use super::versions::version_of;
use super::{Operations, ask, tags};
use crate::bucket::BucketKind;
use crate::checks::CLASS;
use crate::quirks::Quirk;

impl Operations {
    pub(super) fn has_quirk(&self, bucket: &str, quirk: Quirk) -> bool {
        BucketKind::of(bucket) == BucketKind::Ordinary && self.settings.read().quirks.contains(&quirk)
    }

    pub(super) async fn stored(&self, bucket: &str, key: &str) -> S3Result<HeadObjectOutput> {
        let input =
            HeadObjectInput { bucket: bucket.to_owned(), key: key.to_owned(), ..HeadObjectInput::default() };
        Ok(self.inner.head_object(ask(input)).await?.output)
    }

    /// Gives a new object its tags. Returns the id of its version, if the bucket keeps versions.
    pub(super) async fn note_write(&self, bucket: &str, key: &str, tags: Vec<Tag>) -> Option<String> {
        self.tags.replace(bucket, key, tags);
        if !self.has_quirk(bucket, Quirk::KeepsVersions) {
            return None;
        }
        Some(self.versions.add(bucket, key, version_of(self.stored(bucket, key).await.ok()?)))
    }

    /// Returns the id of the delete marker, if the bucket keeps versions.
    fn note_deletion(&self, bucket: &str, key: &str) -> Option<String> {
        self.tags.replace(bucket, key, Vec::new());
        self.has_quirk(bucket, Quirk::KeepsVersions).then(|| self.versions.add(bucket, key, None))
    }

    pub(super) async fn get(
        &self,
        mut request: S3Request<GetObjectInput>,
    ) -> S3Result<S3Response<GetObjectOutput>> {
        let GetObjectInput { bucket, key, range, .. } = &mut request.input;
        if self.has_quirk(bucket, Quirk::ServesEmptyRanges)
            && self.stored(bucket, key).await?.content_length == Some(0)
        {
            *range = None;
        }
        let class = class(bucket);
        let tags = self.tags.of(bucket, key);
        let mut response = self.inner.get_object(request).await?;
        response.output.storage_class = class;
        tags::add_count(&mut response.headers, &tags);
        Ok(response)
    }

    pub(super) async fn head(
        &self,
        request: S3Request<HeadObjectInput>,
    ) -> S3Result<S3Response<HeadObjectOutput>> {
        let class = class(&request.input.bucket);
        let tags = self.tags.of(&request.input.bucket, &request.input.key);
        let mut response = self.inner.head_object(request).await?;
        response.output.storage_class = class;
        tags::add_count(&mut response.headers, &tags);
        Ok(response)
    }

    pub(super) async fn put(
        &self,
        mut request: S3Request<PutObjectInput>,
    ) -> S3Result<S3Response<PutObjectOutput>> {
        let bucket = &request.input.bucket.clone();
        let key = &request.input.key.clone();
        if self.has_quirk(bucket, Quirk::IgnoresConditions) {
            request.input.if_none_match = None;
            request.headers.remove("if-none-match");
        }
        let tags = tags::parse(request.input.tagging.as_deref())?;
        let is_conditional = request.input.if_match.is_some() || request.input.if_none_match.is_some();
        let _write = self.writes.begin(bucket, key, is_conditional)?;
        let mut response = self.inner.put_object(request).await?;
        response.output.version_id = self.note_write(bucket, key, tags).await;
        Ok(response)
    }

    pub(super) async fn copy(
        &self,
        mut request: S3Request<CopyObjectInput>,
    ) -> S3Result<S3Response<CopyObjectOutput>> {
        let bucket = &request.input.bucket.clone();
        let key = &request.input.key.clone();
        if self.has_quirk(bucket, Quirk::IgnoresCopyConditions) {
            request.input.copy_source_if_match = None;
        }
        if self.has_quirk(bucket, Quirk::IgnoresCopyDirectives) {
            request.input.metadata_directive = None;
            request.input.tagging_directive = None;
        }
        let tags = self.tags_of_copy(&request)?;
        let is_conditional =
            ["if-match", "if-none-match"].iter().any(|name| request.headers.contains_key(*name));
        let _write = self.writes.begin(bucket, key, is_conditional)?;
        let mut response = self.inner.copy_object(request).await?;
        response.output.version_id = self.note_write(bucket, key, tags).await;
        Ok(response)
    }

    fn tags_of_copy(&self, request: &S3Request<CopyObjectInput>) -> S3Result<Vec<Tag>> {
        let directive = request.input.tagging_directive.as_ref();
        let replaces =
            directive.is_some_and(|said| said.as_str().eq_ignore_ascii_case(TaggingDirective::REPLACE));
        match copy_source(&request.headers)? {
            CopySource::Bucket { bucket, key, .. } if !replaces => Ok(self.tags.of(&bucket, &key)),
            _ => tags::parse(request.input.tagging.as_deref()),
        }
    }

    pub(super) async fn delete(
        &self,
        request: S3Request<DeleteObjectInput>,
    ) -> S3Result<S3Response<DeleteObjectOutput>> {
        let DeleteObjectInput { bucket, key, if_match, .. } = &request.input.clone();
        let _write = self.writes.begin(bucket, key, if_match.is_some())?;
        let mut response = self.inner.delete_object(request).await?;
        response.output.version_id = self.note_deletion(bucket, key);
        response.output.delete_marker = response.output.version_id.is_some().then_some(true);
        Ok(response)
    }

    pub(super) async fn delete_many(
        &self,
        mut request: S3Request<DeleteObjectsInput>,
    ) -> S3Result<S3Response<DeleteObjectsOutput>> {
        let objects = &request.input.delete.objects;
        if objects.len() > 1000 {
            return Err(s3_error!(
                MalformedXML,
                "at most 1000 objects can be deleted at once, not {}",
                objects.len()
            ));
        }
        let is_directory = BucketKind::of(&request.input.bucket) == BucketKind::Directory;
        if is_directory && objects.iter().any(|object| object.key.trim().is_empty()) {
            return Err(s3_error!(InvalidRequest, "a key must not be only whitespace"));
        }
        let bucket = request.input.bucket.clone();
        let is_quiet = request.input.delete.quiet.take() == Some(true);
        let mut response = self.inner.delete_objects(request).await?;
        for deleted in response.output.deleted.iter_mut().flatten() {
            deleted.delete_marker_version_id =
                deleted.key.as_ref().and_then(|key| self.note_deletion(&bucket, key));
            deleted.delete_marker = deleted.delete_marker_version_id.is_some().then_some(true);
        }
        response.output.deleted.take_if(|_| is_quiet);
        Ok(response)
    }
}

fn class(bucket: &str) -> Option<StorageClass> {
    (BucketKind::of(bucket) == BucketKind::Directory).then(|| StorageClass::from_static(CLASS))
}
