//! Object operations: checksums, storage classes and racing writes, beyond what the store handles.

use http::HeaderMap;
use s3s::dto::{
    CopyObjectInput, CopyObjectOutput, DeleteObjectInput, DeleteObjectOutput, DeleteObjectsInput,
    DeleteObjectsOutput, GetObjectInput, GetObjectOutput, GetObjectTaggingInput, GetObjectTaggingOutput,
    HeadObjectInput, HeadObjectOutput, PutObjectInput, PutObjectOutput, StorageClass,
};
use s3s::{S3Request, S3Response, S3Result, s3_error};

use super::{Operations, only_ordinary};
use crate::bucket::BucketKind;
use crate::checks::CLASS;

const CHECKSUM_MODE: &str = "x-amz-checksum-mode=ENABLED";

impl Operations {
    pub(super) async fn get(
        &self,
        request: S3Request<GetObjectInput>,
    ) -> S3Result<S3Response<GetObjectOutput>> {
        let GetObjectInput { bucket, checksum_mode, range, part_number, .. } = &request.input;
        // Presigned URLs pass it as a query parameter.
        let asks =
            checksum_mode.is_some() || request.uri.query().is_some_and(|query| query.contains(CHECKSUM_MODE));
        let wants_checksums = asks && range.is_none() && part_number.is_none();
        let class = class(bucket);
        let mut response = self.inner.get_object(request).await?;
        response.output.storage_class = class;
        keep_checksums_if(wants_checksums, &mut response.headers);
        Ok(response)
    }

    pub(super) async fn head(
        &self,
        request: S3Request<HeadObjectInput>,
    ) -> S3Result<S3Response<HeadObjectOutput>> {
        let HeadObjectInput { bucket, checksum_mode, range, part_number, .. } = &request.input;
        let wants_checksums = checksum_mode.is_some() && range.is_none() && part_number.is_none();
        let class = class(bucket);
        let mut response = self.inner.head_object(request).await?;
        response.output.storage_class = class;
        keep_checksums_if(wants_checksums, &mut response.headers);
        Ok(response)
    }

    pub(super) async fn tags(
        &self,
        request: S3Request<GetObjectTaggingInput>,
    ) -> S3Result<S3Response<GetObjectTaggingOutput>> {
        only_ordinary(&request.input.bucket, "object tags")?;
        self.inner.get_object_tagging(request).await
    }

    pub(super) async fn put(
        &self,
        request: S3Request<PutObjectInput>,
    ) -> S3Result<S3Response<PutObjectOutput>> {
        let PutObjectInput { bucket, key, if_match, if_none_match, .. } = &request.input;
        let _write = self.writes.begin(bucket, key, if_match.is_some() || if_none_match.is_some())?;
        self.inner.put_object(request).await
    }

    pub(super) async fn copy(
        &self,
        request: S3Request<CopyObjectInput>,
    ) -> S3Result<S3Response<CopyObjectOutput>> {
        let CopyObjectInput { bucket, key, .. } = &request.input;
        let is_conditional =
            ["if-match", "if-none-match"].iter().any(|name| request.headers.contains_key(*name));
        let _write = self.writes.begin(bucket, key, is_conditional)?;
        self.inner.copy_object(request).await
    }

    pub(super) async fn delete(
        &self,
        request: S3Request<DeleteObjectInput>,
    ) -> S3Result<S3Response<DeleteObjectOutput>> {
        let DeleteObjectInput { bucket, key, if_match, .. } = &request.input;
        let _write = self.writes.begin(bucket, key, if_match.is_some())?;
        self.inner.delete_object(request).await
    }

    pub(super) async fn delete_many(
        &self,
        request: S3Request<DeleteObjectsInput>,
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
        self.inner.delete_objects(request).await
    }
}

fn class(bucket: &str) -> Option<StorageClass> {
    (BucketKind::of(bucket) == BucketKind::Directory).then(|| StorageClass::from_static(CLASS))
}

/// Removes the checksum headers unless `wanted`. They are returned only on request, and only for the whole
/// object.
fn keep_checksums_if(wanted: bool, headers: &mut HeaderMap) {
    if !wanted {
        let names = headers.keys().filter(|name| name.as_str().starts_with("x-amz-checksum-"));
        for name in names.cloned().collect::<Vec<_>>() {
            headers.remove(name);
        }
    }
}
