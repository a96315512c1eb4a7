//! Access control: any signed request to an existing bucket is allowed.

use std::sync::Arc;

use braid_s3_server::BucketRules;
use s3s::access::{S3Access, S3AccessContext};
use s3s::path::S3Path;
use s3s::{S3Result, s3_error};

use crate::registry::Registry;

/// Rejects unsigned requests and requests for unknown buckets.
pub(crate) struct BucketsOnly(pub(crate) Arc<Registry>);

#[async_trait::async_trait]
impl S3Access for BucketsOnly {
    async fn check(&self, request: &mut S3AccessContext<'_>) -> S3Result<()> {
        if request.credentials().is_none() {
            return Err(s3_error!(AccessDenied, "requests must be signed"));
        }
        match request.s3_path() {
            S3Path::Bucket { .. } if request.s3_op().name() == "CreateBucket" => Ok(()),
            S3Path::Bucket { bucket } | S3Path::Object { bucket, .. } => self.0.check(bucket),
            S3Path::Root => Ok(()),
        }
    }
}
