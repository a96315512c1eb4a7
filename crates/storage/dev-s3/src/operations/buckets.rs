//! Bucket operations. Buckets are created and deleted by requests, as on AWS.

use s3s::dto::{
    Bucket, BucketVersioningStatus, CreateBucketInput, CreateBucketOutput, DeleteBucketInput,
    DeleteBucketOutput, GetBucketLocationInput, GetBucketLocationOutput, GetBucketVersioningInput,
    GetBucketVersioningOutput, ListBucketsInput, ListBucketsOutput, ListDirectoryBucketsInput,
    ListDirectoryBucketsOutput,
};
use s3s::{S3Error, S3Request, S3Response, S3Result, s3_error};

use super::{Operations, only_ordinary};
use crate::bucket::{BucketKind, BucketName, InvalidBucketName};
use crate::quirks::Quirk;

impl Operations {
    pub(super) async fn new_bucket(
        &self,
        request: S3Request<CreateBucketInput>,
    ) -> S3Result<S3Response<CreateBucketOutput>> {
        let name: BucketName = request.input.bucket.parse().map_err(|invalid: InvalidBucketName| {
            S3Error::with_message(s3s::S3ErrorCode::InvalidBucketName, invalid.to_string())
        })?;
        if !self.buckets.create(&name).await.map_err(S3Error::internal_error)? {
            return Err(s3_error!(BucketAlreadyOwnedByYou, "bucket \"{name}\" already exists"));
        }
        Ok(S3Response::new(CreateBucketOutput { location: Some(format!("/{name}")), bucket_arn: None }))
    }

    pub(super) async fn remove_bucket(
        &self,
        request: S3Request<DeleteBucketInput>,
    ) -> S3Result<S3Response<DeleteBucketOutput>> {
        let bucket = request.input.bucket;
        let has_versions = !self.versions.keys(&bucket, "", "", 1).is_empty();
        if has_versions || !self.buckets.is_empty(&bucket).await.map_err(S3Error::internal_error)? {
            return Err(s3_error!(BucketNotEmpty, "bucket \"{bucket}\" is not empty"));
        }
        self.buckets.end_uploads(&bucket).await.map_err(S3Error::internal_error)?;
        self.buckets.remove(&bucket).await.map_err(S3Error::internal_error)?;
        self.versions.forget(&bucket);
        self.replication.write().remove(&bucket);
        Ok(S3Response::new(DeleteBucketOutput::default()))
    }

    pub(super) async fn ordinary_buckets(
        &self,
        request: S3Request<ListBucketsInput>,
    ) -> S3Result<S3Response<ListBucketsOutput>> {
        let prefix = request.input.prefix.unwrap_or_default();
        let mut names = self.buckets.names(BucketKind::Ordinary);
        names.retain(|name| name.starts_with(&prefix));
        let buckets = Some(names.into_iter().map(listed).collect());
        Ok(S3Response::new(ListBucketsOutput { buckets, ..ListBucketsOutput::default() }))
    }

    pub(super) async fn directory_buckets(
        &self,
        _: S3Request<ListDirectoryBucketsInput>,
    ) -> S3Result<S3Response<ListDirectoryBucketsOutput>> {
        let buckets = self.buckets.names(BucketKind::Directory).into_iter().map(listed).collect();
        Ok(S3Response::new(ListDirectoryBucketsOutput { buckets: Some(buckets), continuation_token: None }))
    }

    pub(super) async fn location(
        &self,
        request: S3Request<GetBucketLocationInput>,
    ) -> S3Result<S3Response<GetBucketLocationOutput>> {
        only_ordinary(&request.input.bucket, "GetBucketLocation")?;
        self.inner.get_bucket_location(request).await
    }

    pub(super) async fn versioning(
        &self,
        request: S3Request<GetBucketVersioningInput>,
    ) -> S3Result<S3Response<GetBucketVersioningOutput>> {
        only_ordinary(&request.input.bucket, "versions")?;
        let keeps_versions = self.has_quirk(&request.input.bucket, Quirk::KeepsVersions);
        let name =
            if keeps_versions { BucketVersioningStatus::ENABLED } else { BucketVersioningStatus::SUSPENDED };
        let status =
            self.is_versioned(&request.input.bucket).then(|| BucketVersioningStatus::from_static(name));
        Ok(S3Response::new(GetBucketVersioningOutput { status, ..GetBucketVersioningOutput::default() }))
    }
}

fn listed(name: String) -> Bucket {
    Bucket {
        name: Some(name),
        creation_date: Some(braid_s3_server::protocol::timestamp(0)),
        ..Bucket::default()
    }
}
