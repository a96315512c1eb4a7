//! Object operations: storage classes, tags, versions and racing writes, beyond what the store handles.

use braid_s3_server::protocol::copy_source;
use s3s::dto::{
    CopyObjectInput, CopyObjectOutput, CopySource, DeleteObjectInput, DeleteObjectOutput, DeleteObjectsInput,
    DeleteObjectsOutput, DeletedObject, GetObjectInput, GetObjectOutput, HeadObjectInput, HeadObjectOutput,
    PutObjectInput, PutObjectOutput, StorageClass, Tag, TaggingDirective,
};
use s3s::{S3Error, S3Request, S3Response, S3Result, s3_error};

use super::versions::{CONTENTS, NULL};
use super::{Operations, ask, only_ordinary, tags};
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

    /// Returns whether versioning is enabled or suspended. Taking the quirk away suspends it.
    pub(super) fn is_versioned(&self, bucket: &str) -> bool {
        self.has_quirk(bucket, Quirk::KeepsVersions) || self.versions.knows(bucket)
    }

    pub(super) async fn before_change(&self, bucket: &str, key: &str) -> S3Result<()> {
        if !self.is_versioned(bucket) {
            return Ok(());
        }
        self.versions.adopt(bucket, key).await.map_err(S3Error::internal_error)
    }

    /// Sets the tags of a key that was written or deleted. Returns the id of its version or marker, in a versioned bucket.
    pub(super) async fn note_write(
        &self,
        bucket: &str,
        key: &str,
        tags: Vec<Tag>,
    ) -> S3Result<Option<String>> {
        self.tags.replace(bucket, key, tags);
        if !self.is_versioned(bucket) {
            return Ok(None);
        }
        let is_enabled = self.has_quirk(bucket, Quirk::KeepsVersions);
        self.versions.add(bucket, key, is_enabled).await.map(Some).map_err(S3Error::internal_error)
    }

    /// Points a read of a version to where its content is.
    fn locate(&self, bucket: &mut String, key: &mut String, id: Option<&str>) -> S3Result<()> {
        let Some(id) = id else { return Ok(()) };
        let history = self.versions.history(bucket, key);
        if history.is_empty() && id == NULL {
            return Ok(());
        }
        only_ordinary(bucket, "versions")?;
        let version =
            history.iter().find(|version| version.id == id).ok_or_else(|| s3_error!(NoSuchVersion))?;
        if version.is_marker {
            return Err(s3_error!(MethodNotAllowed, "a delete marker cannot be read"));
        }
        *bucket = CONTENTS.to_owned();
        *key = version.number.to_string();
        Ok(())
    }

    async fn delete_version(
        &self,
        bucket: &str,
        key: &str,
        id: &str,
        is_conditional: bool,
    ) -> S3Result<DeletedObject> {
        if is_conditional {
            return Err(s3_error!(NotImplemented, "the deletion of a version takes no condition"));
        }
        if id != NULL {
            only_ordinary(bucket, "versions")?;
        }
        let was_marker = self.versions.remove(bucket, key, id).await.map_err(S3Error::internal_error)?;
        Ok(DeletedObject {
            key: Some(key.to_owned()),
            version_id: Some(id.to_owned()),
            delete_marker: was_marker.then_some(true),
            delete_marker_version_id: was_marker.then(|| id.to_owned()),
        })
    }

    pub(super) async fn get(
        &self,
        mut request: S3Request<GetObjectInput>,
    ) -> S3Result<S3Response<GetObjectOutput>> {
        let GetObjectInput { bucket, key, range, version_id, .. } = &mut request.input;
        let version_id = version_id.take();
        self.locate(bucket, key, version_id.as_deref())?;
        if self.has_quirk(bucket, Quirk::ServesEmptyRanges)
            && self.stored(bucket, key).await?.content_length == Some(0)
        {
            *range = None;
        }
        let class = class(bucket);
        let tags = self.tags.of(bucket, key);
        let mut response = self.inner.get_object(request).await?;
        response.output.version_id = version_id;
        response.output.storage_class = class;
        tags::add_count(&mut response.headers, &tags);
        Ok(response)
    }

    pub(super) async fn head(
        &self,
        mut request: S3Request<HeadObjectInput>,
    ) -> S3Result<S3Response<HeadObjectOutput>> {
        let version_id = request.input.version_id.take();
        self.locate(&mut request.input.bucket, &mut request.input.key, version_id.as_deref())?;
        let class = class(&request.input.bucket);
        let tags = self.tags.of(&request.input.bucket, &request.input.key);
        let mut response = self.inner.head_object(request).await?;
        response.output.version_id = version_id;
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
        self.before_change(bucket, key).await?;
        let mut response = self.inner.put_object(request).await?;
        response.output.version_id = self.note_write(bucket, key, tags).await?;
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
        self.before_change(bucket, key).await?;
        let mut response = self.inner.copy_object(request).await?;
        response.output.version_id = self.note_write(bucket, key, tags).await?;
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
        let DeleteObjectInput { bucket, key, if_match, version_id, .. } = &request.input.clone();
        let _write = self.writes.begin(bucket, key, if_match.is_some())?;
        if let Some(id) = version_id {
            let DeletedObject { version_id, delete_marker, .. } =
                self.delete_version(bucket, key, id, if_match.is_some()).await?;
            self.store.settled().await;
            return Ok(S3Response::new(DeleteObjectOutput {
                version_id,
                delete_marker,
                request_charged: None,
            }));
        }
        self.before_change(bucket, key).await?;
        let mut response = self.inner.delete_object(request).await?;
        response.output.version_id = self.note_write(bucket, key, Vec::new()).await?;
        self.store.settled().await;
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
        let mut versions = Vec::new();
        for object in &request.input.delete.objects {
            match &object.version_id {
                Some(id) => versions
                    .push(self.delete_version(&bucket, &object.key, id, object.e_tag.is_some()).await?),
                None => self.before_change(&bucket, &object.key).await?,
            }
        }
        request.input.delete.objects.retain(|object| object.version_id.is_none());
        let mut response = self.inner.delete_objects(request).await?;
        let all_deleted = response.output.deleted.get_or_insert_default();
        for deleted in &mut *all_deleted {
            let key = deleted.key.as_deref().unwrap_or_default();
            deleted.delete_marker_version_id = self.note_write(&bucket, key, Vec::new()).await?;
            deleted.delete_marker = deleted.delete_marker_version_id.is_some().then_some(true);
        }
        all_deleted.extend(versions);
        self.store.settled().await;
        response.output.deleted.take_if(|_| is_quiet);
        Ok(response)
    }
}

fn class(bucket: &str) -> Option<StorageClass> {
    (BucketKind::of(bucket) == BucketKind::Directory).then(|| StorageClass::from_static(CLASS))
}
