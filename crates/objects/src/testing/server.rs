//! The S3 endpoint on a loopback port.

use std::sync::Arc;

use aws_credential_types::provider::ProvideCredentials;
use axum::Router;
use braid_types::{Clock, SeededRandom};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use super::{Lossy, clock};
use crate::s3::S3Bucket;
use crate::{
    Buckets, InternalKey, LocalBuckets, LocalStore, ObjectStore, S3Buckets, S3Config, S3Credentials,
    S3Timeouts, s3_endpoint,
};

/// The bucket that tests use.
pub(crate) const BUCKET: &str = "braid.local";

/// A served store; it stops when this is dropped.
pub(crate) struct Server {
    pub(crate) url: String,
    pub(crate) store: Arc<LocalStore>,
    served: Served,
}

/// A service on a loopback port; it stops when this is dropped.
pub(crate) struct Served {
    pub(crate) url: String,
    task: JoinHandle<()>,
}

impl Drop for Served {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Returns the server's key.
pub(crate) fn internal_key() -> InternalKey {
    InternalKey { access_key_id: "internal".to_owned(), secret: "the secret".to_owned() }
}

/// Returns the same key as S3 client credentials.
pub(crate) fn credentials() -> S3Credentials {
    let InternalKey { access_key_id, secret: secret_access_key } = internal_key();
    S3Credentials { access_key_id, secret_access_key, session_token: None }
}

/// Serves an empty store on an in-memory disk that timestamps objects with `clock`.
pub(crate) async fn serve(clock: Arc<dyn Clock>) -> Server {
    serve_behind(clock, |router| router).await
}

/// Serves an empty store behind the middleware that `layer` adds.
pub(crate) async fn serve_behind(clock: Arc<dyn Clock>, layer: impl FnOnce(Router) -> Router) -> Server {
    let store = LocalStore::open_in(Arc::new(Lossy::default()), clock, 1024).unwrap();
    let endpoint = s3_endpoint(Arc::clone(&store), &internal_key(), [BUCKET.to_owned()]);
    let served = serve_router(layer(Router::new().fallback_service(endpoint))).await;
    Server { url: served.url.clone(), store, served }
}

/// Serves a test's own router.
pub(crate) async fn serve_router(router: Router) -> Served {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let task = tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    Served { url, task }
}

impl Served {
    /// Returns the S3 configuration for this service.
    pub(crate) fn config_for(&self, credentials: impl ProvideCredentials + 'static) -> S3Config {
        let timeouts =
            S3Timeouts { first_pause: std::time::Duration::from_millis(1), ..S3Timeouts::default() };
        let endpoint_url = Some(self.url.clone());
        S3Config { endpoint_url, timeouts, ..S3Config::aws("us-east-1", credentials) }
    }

    /// Opens a bucket through the S3 client.
    pub(crate) fn over_s3(&self) -> Arc<dyn ObjectStore> {
        let config = self.config_for(credentials());
        S3Buckets::new(&config, clock(), Arc::new(SeededRandom::new(1))).bucket(BUCKET)
    }
}

impl Server {
    /// Returns the S3 configuration for the server.
    pub(crate) fn config(&self) -> S3Config {
        self.config_for(credentials())
    }

    /// Returns the S3 configuration for the server with other credentials.
    pub(crate) fn config_for(&self, credentials: impl ProvideCredentials + 'static) -> S3Config {
        self.served.config_for(credentials)
    }

    /// Opens the bucket through the S3 client, which presigns with `clock`.
    pub(crate) fn over_s3(&self, clock: Arc<dyn Clock>) -> Arc<dyn ObjectStore> {
        S3Buckets::new(&self.config(), clock, Arc::new(SeededRandom::new(1))).bucket(BUCKET)
    }

    /// Opens the bucket as the concrete S3 type.
    pub(crate) fn s3_bucket(&self) -> S3Bucket {
        S3Buckets::new(&self.config(), clock(), Arc::new(SeededRandom::new(1))).open(BUCKET)
    }

    /// Opens the bucket directly on the disk. URLs are presigned with `key` and the store's clock.
    pub(crate) fn on_disk(&self, key: &InternalKey) -> Arc<dyn ObjectStore> {
        LocalBuckets::new(Arc::clone(&self.store), &self.url, key).bucket(BUCKET)
    }

    /// Returns an SDK client.
    pub(crate) fn sdk(&self) -> aws_sdk_s3::Client {
        crate::s3::client(&self.config(), Some(&self.url))
    }
}

/// Returns a plain HTTP client.
pub(crate) fn http() -> reqwest::Client {
    // Another test may have installed it.
    let _ = rustls::crypto::ring::default_provider().install_default();
    reqwest::Client::new()
}
