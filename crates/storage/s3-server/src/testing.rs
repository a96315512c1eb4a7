//! Test support.

use std::sync::Arc;

use braid_objects::LocalStore;
use braid_objects::testing::{BUCKET, Lossy, internal_key};
use braid_types::Clock;

use crate::{S3Endpoint, s3_endpoint};

/// Returns an empty store on an in-memory disk that timestamps objects with `clock`, and its endpoint.
pub fn endpoint(clock: Arc<dyn Clock>) -> (Arc<LocalStore>, S3Endpoint) {
    let store = Lossy::default().store(clock, 1024);
    (Arc::clone(&store), s3_endpoint(store, &internal_key(), [BUCKET.to_owned()]))
}
