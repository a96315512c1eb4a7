//! S3 connection settings.

use std::fmt;
use std::time::Duration;

use aws_credential_types::Credentials;
use aws_credential_types::provider::{ProvideCredentials, SharedCredentialsProvider, future};
use aws_sdk_s3::types::ServerSideEncryption;
use aws_smithy_runtime_api::client::http::SharedHttpConnector;

/// Enough for 8,000 requests a second at 30 ms each.
const DEFAULT_CONCURRENCY: usize = 256;

/// Time after which credentials without an expiry are asked for again, as their file may have changed.
pub(super) const REREAD: Duration = Duration::from_secs(60);

/// The endpoint, credentials and other settings for S3.
#[derive(Debug, Clone)]
pub struct S3Config {
    /// The region, also for signing.
    pub region: String,
    /// A custom endpoint, such as `http://127.0.0.1:9000`. Buckets are then part of the path.
    pub endpoint_url: Option<String>,
    /// The endpoint that presigned URLs name, if clients reach it by another address.
    pub public_url: Option<String>,
    /// Whether AWS's FIPS 140 endpoints are used.
    pub fips: bool,
    /// Whether AWS's dual-stack (IPv6) endpoints are used.
    pub dual_stack: bool,
    /// Whether buckets are part of the path, not of the host name. If `None`, only with a custom endpoint.
    pub path_style: Option<bool>,
    /// Whether all content is sent with a checksum, even where S3 requires none. If `None`, only to AWS, as
    /// other stores may reject checksums.
    pub checksums: Option<bool>,
    /// The encryption of objects, if not the bucket's default.
    pub encryption: Option<S3Encryption>,
    /// Whether to pay for requests to requester-pays buckets.
    pub requester_pays: bool,
    /// The provider of signing credentials, which is called again before they expire.
    pub credentials: SharedCredentialsProvider,
    /// Maximum number of requests in flight, per region and per directory bucket. Further requests wait.
    pub concurrency: usize,
    /// Timeouts and retry settings.
    pub timeouts: S3Timeouts,
    /// What carries the requests in place of the network, as in a simulation.
    pub connector: Option<SharedHttpConnector>,
}

impl S3Config {
    /// Returns the configuration for AWS in this region.
    #[must_use]
    pub fn aws(region: impl Into<String>, credentials: impl ProvideCredentials + 'static) -> Self {
        Self {
            region: region.into(),
            endpoint_url: None,
            public_url: None,
            fips: false,
            dual_stack: false,
            path_style: None,
            checksums: None,
            encryption: None,
            requester_pays: false,
            credentials: SharedCredentialsProvider::new(credentials),
            concurrency: DEFAULT_CONCURRENCY,
            timeouts: S3Timeouts::default(),
            connector: None,
        }
    }
}

impl S3Config {
    pub(crate) fn sends_checksums(&self) -> bool {
        self.checksums.unwrap_or(self.endpoint_url.is_none())
    }
}

/// Server-side encryption of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum S3Encryption {
    /// With keys managed by S3 (SSE-S3).
    Aes256,
    /// With a KMS key (SSE-KMS): the given one, or the account's default key for S3.
    Kms {
        /// Its id or ARN.
        key: Option<String>,
    },
}

impl S3Encryption {
    pub(crate) fn algorithm(&self) -> ServerSideEncryption {
        match self {
            Self::Aes256 => ServerSideEncryption::Aes256,
            Self::Kms { .. } => ServerSideEncryption::AwsKms,
        }
    }

    pub(crate) fn key(&self) -> Option<String> {
        match self {
            Self::Aes256 => None,
            Self::Kms { key } => key.clone(),
        }
    }

    /// Returns the headers of a write, with their values if they are to be sent.
    pub(crate) fn headers(encryption: Option<&Self>) -> [(&'static str, Option<&str>); 2] {
        let (algorithm, key) = match encryption {
            None => (None, None),
            Some(Self::Aes256) => (Some("AES256"), None),
            Some(Self::Kms { key }) => (Some("aws:kms"), key.as_deref()),
        };
        [("x-amz-server-side-encryption", algorithm), ("x-amz-server-side-encryption-aws-kms-key-id", key)]
    }
}

/// A static access key.
#[derive(Clone, PartialEq, Eq)]
pub struct S3Credentials {
    /// The public half.
    pub access_key_id: String,
    /// The secret half; never shown.
    pub secret_access_key: String,
    /// The session token of a temporary key.
    pub session_token: Option<String>,
}

impl S3Credentials {
    /// Reads the key from the standard variables `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and
    /// `AWS_SESSION_TOKEN`, looked up with `variable`. Returns `None` if one of the first two is missing or
    /// empty.
    #[must_use]
    pub fn from_variables(variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let set = |name| variable(name).filter(|value| !value.is_empty());
        Some(Self {
            access_key_id: set("AWS_ACCESS_KEY_ID")?,
            secret_access_key: set("AWS_SECRET_ACCESS_KEY")?,
            session_token: set("AWS_SESSION_TOKEN"),
        })
    }

    /// Reads the key from this process's environment.
    #[must_use]
    pub fn from_env() -> Option<Self> {
        Self::from_variables(|name| std::env::var(name).ok())
    }
}

impl ProvideCredentials for S3Credentials {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        let (id, secret) = (self.access_key_id.clone(), self.secret_access_key.clone());
        future::ProvideCredentials::ready(Ok(Credentials::new(
            id,
            secret,
            self.session_token.clone(),
            None,
            "braid",
        )))
    }
}

impl fmt::Debug for S3Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("S3Credentials").field("access_key_id", &self.access_key_id).finish_non_exhaustive()
    }
}

/// Timeouts and retry settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct S3Timeouts {
    /// Timeout for connecting.
    pub connect: Duration,
    /// Timeout for one attempt, up to the response headers.
    pub attempt: Duration,
    /// Timeout for a whole request, including all attempts and the response body.
    pub request: Duration,
    /// Maximum number of attempts, at least 1.
    pub attempts: u32,
    /// The pause before the second attempt; each later one is twice as long.
    pub first_pause: Duration,
    /// Time for which the SDK keeps credentials that have no expiry.
    pub credentials: Duration,
}

impl Default for S3Timeouts {
    fn default() -> Self {
        Self {
            connect: Duration::from_secs(3),
            attempt: Duration::from_secs(30),
            request: Duration::from_secs(120),
            attempts: 6,
            first_pause: Duration::from_millis(50),
            credentials: REREAD,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::S3Credentials;

    #[test]
    fn credentials_come_from_the_standard_variables() {
        let key = S3Credentials::from_variables(|name| Some(name.to_lowercase())).unwrap();
        assert_eq!(key.access_key_id, "aws_access_key_id");
        assert_eq!(key.secret_access_key, "aws_secret_access_key");
        assert_eq!(key.session_token.as_deref(), Some("aws_session_token"));
    }

    #[test]
    fn half_a_key_is_none() {
        for missing in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"] {
            let variable = |name: &str| Some(if name == missing { String::new() } else { "x".to_owned() });
            assert_eq!(S3Credentials::from_variables(variable), None);
        }
    }

    #[test]
    fn a_secret_is_not_shown() {
        let key = S3Credentials::from_variables(|name| Some(format!("value of {name}"))).unwrap();
        let shown = format!("{key:?}");
        assert!(!shown.contains("SECRET") && !shown.contains("TOKEN"), "{shown}");
    }
}
