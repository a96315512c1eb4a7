//! The S3 API: repositories are buckets, and the key of an object is `ref/path`.
//!
//! A request first passes through the [`front`], which rejects requests that the protocol library would
//! misinterpret. The library verifies the signature with the user's secret and parses the request. [`LakeS3`]
//! then calls the service as that user.
//!
//! Reads accept any ref and see a branch's uncommitted changes. Writes require a branch.

mod address;
mod attributes;
mod auth;
mod buckets;
mod checksums;
mod conditions;
mod copy;
mod counting;
mod delete;
mod error;
mod front;
mod host;
mod incoming;
mod list;
mod metadata;
mod multipart;
mod parts;
mod read;
mod signer;
mod table_files;
mod tags;
mod uploads;
mod write;

use std::sync::Arc;

use s3s::S3Request;
use s3s::service::S3ServiceBuilder;

use braid_auth::Principal;
use braid_metadata::Warnings;
use braid_s3_server::protocol::{Encryption, Front};

pub use counting::OPERATIONS;
pub use front::S3Gateway;
pub use signer::{presigned_by, signer};

use crate::bound_service::BoundService;
use crate::shared::Shared;

/// Handler of S3 requests.
#[derive(Clone)]
struct LakeS3 {
    shared: Arc<Shared>,
}

braid_s3_server::s3_operations! { LakeS3:
    get_object_attributes => attributes(GetObjectAttributesInput) -> GetObjectAttributesOutput;
    put_object_tagging => put_tags(PutObjectTaggingInput) -> PutObjectTaggingOutput;
    delete_object_tagging => delete_tags(DeleteObjectTaggingInput) -> DeleteObjectTaggingOutput;
}

/// Creates the gateway's S3 API.
pub(crate) fn api(shared: &Arc<Shared>) -> S3Gateway {
    let mut builder = S3ServiceBuilder::new(LakeS3 { shared: Arc::clone(shared) });
    builder.set_auth(auth::UserKeys::new(Arc::clone(shared)));
    builder.set_access(auth::SignedOnly::new(Arc::clone(shared)));
    let domain = shared.settings.s3_domain.clone();
    if let Some(domain) = &domain {
        builder.set_host(host::Domain::new(domain));
    }
    let encryption = if shared.settings.encrypts { Encryption::Always } else { Encryption::None };
    let (keys, random) = (auth::UserKeys::new(Arc::clone(shared)), Arc::clone(&shared.parts.random));
    let front = Front::new(builder, keys, encryption, random).with_tags();
    S3Gateway::new(front, table_files::front(shared, encryption), domain, Arc::clone(shared))
}

impl LakeS3 {
    /// Returns the service, bound to the request's signer.
    fn service<T>(&self, request: &S3Request<T>) -> BoundService {
        service_of(&self.shared, request)
    }
}

fn service_of<T>(shared: &Shared, request: &S3Request<T>) -> BoundService {
    let principal = request.extensions.get::<Principal>().expect("requests that nobody signed are refused");
    let warnings = request.extensions.get::<Warnings>().expect("every request passes the front");
    shared.service_for(principal.clone(), warnings)
}
