//! The S3 protocol over the local store, so that presigned URLs and S3 tools work without S3.
//!
//! A request first passes the [`front`](front::S3Endpoint), which rejects what the protocol library would
//! misinterpret and handles CORS. The library verifies its signature and parses it, and [`LocalS3`] executes
//! it.

mod access;
mod attributes;
mod bucket;
mod error;
mod front;
mod list;
mod multipart;
mod object;
mod rules;
#[cfg(test)]
mod tests;
mod write;

use std::sync::Arc;

use braid_types::SystemRandom;
use s3s::auth::SimpleAuth;
use s3s::service::S3ServiceBuilder;

pub use front::S3Endpoint;
pub use rules::BucketRules;
pub use write::NeverReplace;

pub(crate) use error::s3_error;
pub(crate) use front::{preflight, with_cors};
use rules::LocalRules;

use crate::protocol::{Encryption, Front};
use braid_objects::{InternalKey, LocalStore};

/// The S3 operations on a local store.
#[derive(Debug, Clone)]
struct LocalS3 {
    store: Arc<LocalStore>,
    /// Buckets that are listed even if they are empty.
    buckets: Vec<String>,
    rules: Arc<dyn BucketRules>,
}

crate::s3_operations!(LocalS3);

/// Returns the S3 endpoint of `store`, a service to mount, for example, as the fallback of an axum router.
/// Requests must be signed with `key` using Signature Version 4, in a header or a presigned URL. Expiry is
/// checked against the system clock. Every bucket whose name [fits](braid_objects::fits_local_store) exists, and
/// `buckets` are listed even while they are empty.
pub fn s3_endpoint(
    store: Arc<LocalStore>,
    key: &InternalKey,
    buckets: impl IntoIterator<Item = String>,
) -> S3Endpoint {
    let local = LocalS3 { store, buckets: buckets.into_iter().collect(), rules: Arc::new(LocalRules) };
    let mut builder = S3ServiceBuilder::new(local);
    let keys = || SimpleAuth::from_single(key.access_key_id.as_str(), key.secret.as_str());
    builder.set_auth(keys());
    builder.set_access(access::LocalBucketsOnly);
    S3Endpoint::new(Front::new(builder, keys(), Encryption::None, Arc::new(SystemRandom)))
}

/// Returns the S3 operations on `store`, for an endpoint with its own bucket `rules`. Requests must already
/// be authorized, and responses must pass through a [`Front`].
pub fn local_s3(store: Arc<LocalStore>, rules: Arc<dyn BucketRules>) -> impl s3s::S3 {
    LocalS3 { store, buckets: Vec::new(), rules }
}
