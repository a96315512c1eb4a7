//! The endpoint on a loopback port.

use std::ops::Deref;
use std::sync::Arc;

use axum::Router;
use braid_objects::testing::{BUCKET, Served, sdk_client, serve_router};
use braid_objects::{Buckets, InternalKey, LocalBuckets, LocalStore, ObjectStore};
use braid_types::Clock;

/// A served store; it stops when this is dropped.
pub(super) struct Server {
    store: Arc<LocalStore>,
    served: Served,
}

/// Serves an empty store that timestamps objects with `clock`.
pub(super) async fn serve(clock: Arc<dyn Clock>) -> Server {
    let (store, endpoint) = crate::testing::endpoint(clock);
    Server { store, served: serve_router(Router::new().fallback_service(endpoint)).await }
}

impl Server {
    /// Opens the bucket directly on the disk. URLs are presigned with `key` and the store's clock.
    pub(super) fn on_disk(&self, key: &InternalKey) -> Arc<dyn ObjectStore> {
        LocalBuckets::new(Arc::clone(&self.store), &self.url, key).bucket(BUCKET)
    }

    pub(super) fn sdk(&self) -> aws_sdk_s3::Client {
        sdk_client(&self.config(), Some(&self.url))
    }
}

impl Deref for Server {
    type Target = Served;

    fn deref(&self) -> &Served {
        &self.served
    }
}
