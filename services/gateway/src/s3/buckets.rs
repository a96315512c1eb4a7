//! Buckets: the repositories.

use braid_metadata::Service;
use braid_s3_server::protocol::{from_token, page_limit, timestamp, token};
use braid_types::{Code, RepositoryName};
use braid_wire::GetRepository;
use futures::{StreamExt, TryStreamExt};
use s3s::dto::{
    Bucket, CreateBucketInput, CreateBucketOutput, GetBucketLocationInput, GetBucketLocationOutput,
    GetBucketVersioningInput, GetBucketVersioningOutput, HeadBucketInput, HeadBucketOutput, ListBucketsInput,
    ListBucketsOutput,
};
use s3s::{S3Request, S3Response, S3Result, s3_error as refuse};

use super::LakeS3;
use super::address::repository;
use super::error::s3_error;

/// The region reported for buckets. Requests may be signed for any region.
const REGION: &str = "us-east-1";

impl LakeS3 {
    pub(super) async fn all_buckets(
        &self,
        request: S3Request<ListBucketsInput>,
    ) -> S3Result<S3Response<ListBucketsOutput>> {
        let service = self.service(&request);
        let ListBucketsInput { prefix, max_buckets, continuation_token, bucket_region } = request.input;
        let limit = page_limit(max_buckets)?;
        let after = continuation_token.as_deref().map(from_token).transpose()?.unwrap_or_default();
        let later = service.repositories(prefix.as_deref().unwrap_or_default());
        let is_here = bucket_region.is_none_or(|region| region == REGION);
        let later =
            later.try_filter(|found| std::future::ready(is_here && found.name.as_str() > after.as_str()));
        // Only callers that ask for pagination fetch further pages.
        let most = if max_buckets.is_some() { limit + 1 } else { usize::MAX };
        let found = later.take(most).try_collect::<Vec<_>>().await;
        let mut found = found.map_err(|error| s3_error(&error))?;
        let more = max_buckets.is_some() && found.len() > limit;
        if more {
            found.truncate(limit);
        }
        let next = found.last().filter(|_| more).map(|last| token(last.name.as_str()));
        let bucket = |found: braid_wire::Repository| Bucket {
            bucket_arn: None,
            name: Some(found.name.to_string()),
            creation_date: Some(timestamp(found.created_at.seconds)),
            bucket_region: Some(REGION.to_owned()),
        };
        Ok(S3Response::new(ListBucketsOutput {
            buckets: Some(found.into_iter().map(bucket).collect()),
            continuation_token: next,
            prefix,
            ..ListBucketsOutput::default()
        }))
    }

    pub(super) async fn bucket_head(
        &self,
        request: S3Request<HeadBucketInput>,
    ) -> S3Result<S3Response<HeadBucketOutput>> {
        self.check_bucket(&request, &request.input.bucket).await?;
        let bucket_region = Some(REGION.to_owned());
        Ok(S3Response::new(HeadBucketOutput { bucket_region, ..HeadBucketOutput::default() }))
    }

    /// Returns an empty location, as S3 does for its default region.
    pub(super) async fn bucket_location(
        &self,
        request: S3Request<GetBucketLocationInput>,
    ) -> S3Result<S3Response<GetBucketLocationOutput>> {
        self.check_bucket(&request, &request.input.bucket).await?;
        Ok(S3Response::new(GetBucketLocationOutput::default()))
    }

    /// Reports no versioning: versions are commits, which S3 cannot express.
    pub(super) async fn bucket_versioning(
        &self,
        request: S3Request<GetBucketVersioningInput>,
    ) -> S3Result<S3Response<GetBucketVersioningOutput>> {
        self.check_bucket(&request, &request.input.bucket).await?;
        Ok(S3Response::new(GetBucketVersioningOutput::default()))
    }

    /// Repositories are created through other APIs: S3 cannot express their parameters.
    pub(super) async fn new_bucket(
        &self,
        request: S3Request<CreateBucketInput>,
    ) -> S3Result<S3Response<CreateBucketOutput>> {
        let name = request.input.bucket.clone();
        let service = self.service(&request);
        let found = match RepositoryName::new(name.as_str()) {
            Ok(repository) => {
                service.call(Service::get_repository, GetRepository { repository: repository.clone() }).await
            }
            Err(_) => return Err(refuse!(InvalidBucketName, "\"{name}\" is not a valid repository name")),
        };
        match found {
            Ok(_) => Err(refuse!(BucketAlreadyExists, "repository \"{name}\" already exists")),
            Err(error) if error.code() == Code::RepositoryNotFound => {
                Err(refuse!(NotImplemented, "repositories cannot be created through the S3 API"))
            }
            Err(error) => Err(s3_error(&error)),
        }
    }

    async fn check_bucket<T>(&self, request: &S3Request<T>, bucket: &str) -> S3Result<()> {
        let repository = repository(bucket)?;
        let service = self.service(request);
        let found = service.call(Service::get_repository, GetRepository { repository }).await;
        found.map(drop).map_err(|error| s3_error(&error))
    }
}
