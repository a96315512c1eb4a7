//! The server side of S3's protocol, an S3 endpoint over the local object store, and one that relays data for other stores.

mod endpoint;
pub mod protocol;
mod relay;
#[cfg(any(test, feature = "testing"))]
pub mod testing;

pub use endpoint::{BucketRules, NeverReplace, S3Endpoint, local_s3, s3_endpoint};
pub use relay::RelayEndpoint;
