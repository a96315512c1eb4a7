//! The server side of S3's protocol, and an S3 endpoint over the local object store.

mod endpoint;
pub mod protocol;
#[cfg(any(test, feature = "testing"))]
pub mod testing;

pub use endpoint::{BucketRules, NeverReplace, S3Endpoint, local_s3, s3_endpoint};
