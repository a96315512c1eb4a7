//! A service on a loopback port, and S3 clients for it.

use std::sync::Arc;

use aws_credential_types::provider::ProvideCredentials;
use axum::Router;
use braid_boxed::boxed;
use braid_types::{Clock, SeededRandom};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

use crate::{Buckets, InternalKey, ObjectStore, S3Buckets, S3Config, S3Credentials, S3Timeouts};

/// The bucket that tests use.
pub const BUCKET: &str = "braid.local";

/// A service on a loopback port; it stops when this is dropped.
pub struct Served {
    /// Its address.
    pub url: String,
    task: JoinHandle<()>,
}

impl Drop for Served {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Returns the server's key.
pub fn internal_key() -> InternalKey {
    InternalKey { access_key_id: "internal".to_owned(), secret: "the secret".to_owned() }
}

/// Returns the same key as S3 client credentials.
pub fn credentials() -> S3Credentials {
    let InternalKey { access_key_id, secret: secret_access_key } = internal_key();
    S3Credentials { access_key_id, secret_access_key, session_token: None }
}

/// Serves an empty store on an in-memory disk that timestamps objects with `clock`.
#[cfg(test)]
pub(crate) async fn serve(clock: Arc<dyn Clock>) -> Served {
    serve_behind(clock, |router| router).await
}

/// Serves an empty store behind the middleware that `layer` adds.
#[cfg(test)]
pub(crate) async fn serve_behind(clock: Arc<dyn Clock>, layer: impl FnOnce(Router) -> Router) -> Served {
    let (_, endpoint) = braid_s3_server::testing::endpoint(clock);
    serve_router(layer(Router::new().fallback_service(endpoint))).await
}

/// Serves a test's own router.
#[boxed]
pub async fn serve_router(router: Router) -> Served {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
    let url = format!("http://{}", listener.local_addr().expect("it is bound"));
    let task = tokio::spawn(async move { axum::serve(listener, router).await.expect("it never ends") });
    Served { url, task }
}

impl Served {
    /// Returns the S3 configuration for this service.
    pub fn config(&self) -> S3Config {
        self.config_for(credentials())
    }

    /// Returns the same with other credentials.
    pub fn config_for(&self, credentials: impl ProvideCredentials + 'static) -> S3Config {
        let timeouts =
            S3Timeouts { first_pause: std::time::Duration::from_millis(1), ..S3Timeouts::default() };
        let endpoint_url = Some(self.url.clone());
        S3Config { endpoint_url, timeouts, ..S3Config::aws("us-east-1", credentials) }
    }

    /// Opens the bucket through the S3 client, which presigns with `clock`.
    pub fn over_s3(&self, clock: Arc<dyn Clock>) -> Arc<dyn ObjectStore> {
        S3Buckets::new(&self.config(), clock, Arc::new(SeededRandom::new(1))).bucket(BUCKET)
    }

    /// Opens the bucket as the concrete S3 type.
    #[cfg(test)]
    pub(crate) fn s3_bucket(&self) -> crate::s3::S3Bucket {
        S3Buckets::new(&self.config(), super::clock(), Arc::new(SeededRandom::new(1))).open(BUCKET)
    }
}

/// Returns the SDK's client, configured as ours is.
pub fn sdk_client(config: &S3Config, endpoint_url: Option<&str>) -> aws_sdk_s3::Client {
    crate::s3::client(config, endpoint_url)
}

/// Returns a plain HTTP client.
pub fn http() -> reqwest::Client {
    // Another test may have installed it.
    #[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
    let _ = rustls::crypto::ring::default_provider().install_default();
    reqwest::Client::new()
}
