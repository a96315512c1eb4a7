//! The replication rules of buckets. They are kept in memory and returned, but nothing is replicated.

use s3s::dto::{
    DeleteBucketReplicationInput, DeleteBucketReplicationOutput, GetBucketReplicationInput,
    GetBucketReplicationOutput, PutBucketReplicationInput, PutBucketReplicationOutput,
};
use s3s::{S3Request, S3Response, S3Result, s3_error};

use super::{Operations, only_ordinary};
use crate::quirks::Quirk;

impl Operations {
    pub(super) async fn get_replication(
        &self,
        request: S3Request<GetBucketReplicationInput>,
    ) -> S3Result<S3Response<GetBucketReplicationOutput>> {
        only_ordinary(&request.input.bucket, "replication")?;
        let replication_configuration = self.replication.read().get(&request.input.bucket).cloned();
        if replication_configuration.is_none() {
            return Err(s3_error!(
                ReplicationConfigurationNotFoundError,
                "the bucket has no replication rules"
            ));
        }
        Ok(S3Response::new(GetBucketReplicationOutput { replication_configuration }))
    }

    pub(super) async fn put_replication(
        &self,
        request: S3Request<PutBucketReplicationInput>,
    ) -> S3Result<S3Response<PutBucketReplicationOutput>> {
        let input = request.input;
        only_ordinary(&input.bucket, "replication")?;
        if !self.has_quirk(&input.bucket, Quirk::KeepsVersions) {
            return Err(s3_error!(
                InvalidRequest,
                "replication needs versioning: add the quirk keeps-versions"
            ));
        }
        self.replication.write().insert(input.bucket, input.replication_configuration);
        Ok(S3Response::new(PutBucketReplicationOutput::default()))
    }

    pub(super) async fn delete_replication(
        &self,
        request: S3Request<DeleteBucketReplicationInput>,
    ) -> S3Result<S3Response<DeleteBucketReplicationOutput>> {
        only_ordinary(&request.input.bucket, "replication")?;
        self.replication.write().remove(&request.input.bucket);
        Ok(S3Response::new(DeleteBucketReplicationOutput::default()))
    }
}
