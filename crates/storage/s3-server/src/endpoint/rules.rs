//! Bucket behaviour of an endpoint.

use std::fmt::Debug;

use braid_objects::fits_local_store;
use s3s::{S3Result, s3_error};

/// Bucket behaviour that differs between endpoints.
pub trait BucketRules: Debug + Send + Sync + 'static {
    /// Rejects a bucket that does not exist.
    ///
    /// # Errors
    /// `NoSuchBucket`.
    fn check(&self, bucket: &str) -> S3Result<()>;

    /// Returns the entity tag for the next write to a bucket, or `None` to derive it from the content's MD5.
    fn tag(&self, bucket: &str) -> Option<String>;
}

/// The rules of the local store, whose buckets exist implicitly.
#[derive(Debug)]
pub(super) struct LocalRules;

impl BucketRules for LocalRules {
    fn check(&self, bucket: &str) -> S3Result<()> {
        if fits_local_store(bucket) {
            return Ok(());
        }
        Err(s3_error!(NoSuchBucket, "no bucket \"{bucket}\": bucket names in this store contain a dot"))
    }

    fn tag(&self, _: &str) -> Option<String> {
        None
    }
}
