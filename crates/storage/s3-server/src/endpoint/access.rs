//! Access control: the key grants access to the buckets of the local store.

use s3s::access::{S3Access, S3AccessContext};
use s3s::path::S3Path;
use s3s::{S3Result, s3_error};

use super::rules::{BucketRules, LocalRules};

/// Rejects unsigned requests and requests for buckets that are not local.
pub(super) struct LocalBucketsOnly;

#[async_trait::async_trait]
impl S3Access for LocalBucketsOnly {
    async fn check(&self, request: &mut S3AccessContext<'_>) -> S3Result<()> {
        if request.credentials().is_none() {
            return Err(s3_error!(AccessDenied, "requests must be signed"));
        }
        match request.s3_path() {
            S3Path::Bucket { bucket } | S3Path::Object { bucket, .. } => LocalRules.check(bucket),
            S3Path::Root => Ok(()),
        }
    }
}
