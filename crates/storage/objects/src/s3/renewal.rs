//! Renewal of credentials that do not say when they end, such as temporary keys that an agent writes into a profile.

use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use aws_credential_types::provider::{self, ProvideCredentials, SharedCredentialsProvider, future};
use aws_sdk_s3::config::Region;
use aws_sdk_s3::error::DisplayErrorContext;
use braid_types::{Clock, SystemClock};
use parking_lot::Mutex;

use super::environment::load;

/// The variable that names each of AWS's profile files, and its default.
const FILES: [(&str, &str); 2] =
    [("AWS_CONFIG_FILE", "~/.aws/config"), ("AWS_SHARED_CREDENTIALS_FILE", "~/.aws/credentials")];

/// A hash of the content of each profile file; none if it cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ProfileFiles([Option<Vec<u8>>; 2]);

impl ProfileFiles {
    pub(super) fn read() -> Self {
        Self(FILES.map(|(variable, default)| {
            let path = std::env::var_os(variable).map_or_else(|| PathBuf::from(default), PathBuf::from);
            let path = match path.strip_prefix("~") {
                Ok(below) => PathBuf::from(std::env::var_os("HOME")?).join(below),
                Err(_) => path,
            };
            let content = std::fs::read(path).ok()?;
            Some(ring::digest::digest(&ring::digest::SHA256, &content).as_ref().to_vec())
        }))
    }
}

/// The SDK's chain of sources, built again when a profile file has changed: a chain reads them only once.
#[derive(Debug)]
pub(super) struct Rereading {
    region: Region,
    chain: Mutex<(ProfileFiles, SharedCredentialsProvider)>,
}

impl Rereading {
    /// `files` were read before `chain` was built.
    pub(super) fn new(region: Region, files: ProfileFiles, chain: SharedCredentialsProvider) -> Self {
        Self { region, chain: Mutex::new((files, chain)) }
    }

    async fn credentials(&self) -> provider::Result {
        let (files, (known, chain)) = (ProfileFiles::read(), self.chain.lock().clone());
        if files != known {
            let (_, fresh) = Box::pin(load(self.region.clone())).await;
            match fresh.provide_credentials().await {
                Ok(credentials) => {
                    *self.chain.lock() = (files, fresh);
                    return Ok(credentials);
                }
                // The file may be half written.
                Err(error) => tracing::warn!(
                    error = %DisplayErrorContext(&error),
                    "AWS's profile files have changed, but give no credentials; the earlier ones stay in use"
                ),
            }
        }
        chain.provide_credentials().await
    }
}

impl ProvideCredentials for Rereading {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(self.credentials())
    }
}

/// Gives credentials without an expiry this lifetime, so that the SDK's cache asks for them again.
#[derive(Debug)]
pub(super) struct Expiring(pub(super) SharedCredentialsProvider, pub(super) Duration);

impl ProvideCredentials for Expiring {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(async {
            let mut credentials = self.0.provide_credentials().await?;
            // The SDK compares it with the system's time.
            let now = UNIX_EPOCH + Duration::from_secs(SystemClock.now().seconds.unsigned_abs());
            credentials.expiry_mut().get_or_insert(now + self.1);
            Ok(credentials)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use aws_credential_types::Credentials;
    use aws_credential_types::credential_fn::provide_credentials_fn;
    use axum::Router;
    use axum::routing::any;
    use braid_types::SeededRandom;
    use http::HeaderMap;

    use super::*;
    use crate::testing::{BUCKET, clock, serve_router};
    use crate::{Buckets, S3Buckets};

    #[tokio::test]
    async fn requests_of_the_sdk_take_up_new_keys_that_have_no_expiry() {
        let echo = any(async |headers: HeaderMap| {
            let signed = headers["authorization"].to_str().unwrap();
            format!(
                "<InitiateMultipartUploadResult><UploadId>{signed}</UploadId></InitiateMultipartUploadResult>"
            )
        });
        let served = serve_router(Router::new().fallback_service(echo)).await;
        let key = Arc::new(Mutex::new(""));
        let current = Arc::clone(&key);
        let mut config = served.config_for(provide_credentials_fn(move || {
            std::future::ready(Ok(Credentials::new(*current.lock(), "secret", None, None, "test")))
        }));
        // The SDK asks again in the last 10 seconds.
        config.timeouts.credentials = Duration::from_secs(9);
        let store = S3Buckets::new(&config, clock(), Arc::new(SeededRandom::new(1))).bucket(BUCKET);
        for id in ["first", "second"] {
            *key.lock() = id;
            let signed = store.start_upload("key", None).await.unwrap();
            assert!(signed.contains(&format!("Credential={id}/")), "{signed:?}");
        }
    }
}
