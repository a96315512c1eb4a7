//! Finding out how a bucket treats writes, by trying. Its settings would need more permissions, and would not show a fault.

use aws_sdk_s3::config::RequestChecksumCalculation;
use bytes::Bytes;

use super::bucket::S3Bucket;
use super::request_error;
use crate::{Behaviour, ObjectError, ObjectStore, PutOptions};

/// Writes an empty object, tries to create it again, and deletes it.
pub(super) async fn probe(bucket: &S3Bucket, prefix: &str) -> Result<Behaviour, ObjectError> {
    let key = format!("{prefix}{}", hex::encode(bucket.random.bytes::<16>()));
    let found = write(bucket, &key).await?;
    let again = bucket.put(&key, Bytes::new(), PutOptions::if_absent()).await;
    if let Err(error) = bucket.delete(&key).await {
        tracing::warn!(%error, "cannot delete the empty object used to test conditional writes");
    }
    match again {
        Err(ObjectError::AlreadyExists { .. }) => Ok(found),
        Ok(_) | Err(ObjectError::Unsupported { .. }) => Ok(Behaviour { ignores_conditions: true, ..found }),
        Err(error) => Err(error),
    }
}

/// Writes the object without a checksum, as a presigned upload would.
async fn write(bucket: &S3Bucket, key: &str) -> Result<Behaviour, ObjectError> {
    let settings =
        aws_sdk_s3::Config::builder().request_checksum_calculation(RequestChecksumCalculation::WhenRequired);
    let request = bucket.put_request(key, Bytes::new().into(), None).await;
    match request
        .customize()
        .config_override(settings)
        .send()
        .await
        .map_err(|error| request_error(key, error))
    {
        Ok(put) => {
            let keeps_versions = put.version_id().is_some_and(|id| !id.is_empty() && id != "null");
            Ok(Behaviour { keeps_versions, ..Behaviour::default() })
        }
        Err(ObjectError::InvalidRequest { .. }) if bucket.checksums => {
            bucket.put(key, Bytes::new(), PutOptions::default()).await?;
            // Object Lock needs versioning.
            Ok(Behaviour { needs_checksums: true, keeps_versions: true, ..Behaviour::default() })
        }
        Err(error) => Err(error),
    }
}
