//! Settings for connecting to Azure.

use std::fmt;
use std::time::Duration;

use braid_types::RetryPolicy;

/// The account, credentials and other settings for Azure.
#[derive(Debug, Clone)]
pub struct AzureConfig {
    /// The account's host, such as `acme.blob.core.windows.net`.
    pub host: String,
    /// The account's URL, if it is not that host, such as `http://127.0.0.1:10000/acme` for Azurite.
    pub endpoint_url: Option<String>,
    /// The account's URL in presigned URLs, if clients reach it by another address.
    pub public_url: Option<String>,
    /// What authorizes requests.
    pub credentials: AzureCredentials,
    /// Whether the operator has declared that nothing replicates the containers. Blob Storage's API cannot tell.
    pub is_unreplicated: bool,
    /// The attempts of a request.
    pub retries: RetryPolicy,
}

impl AzureConfig {
    /// Returns the configuration for the account at `host`.
    #[must_use]
    pub fn new(host: impl Into<String>, credentials: AzureCredentials) -> Self {
        // A busy partition takes seconds to be split.
        let retries = RetryPolicy {
            attempts: 8,
            first_delay: Duration::from_millis(100),
            longest_delay: Duration::from_secs(5),
        };
        Self {
            host: host.into(),
            endpoint_url: None,
            public_url: None,
            credentials,
            is_unreplicated: false,
            retries,
        }
    }
}

/// A source of credentials. Each names its own endpoint, so no request goes to an address that the operator has not given.
#[derive(Clone, PartialEq, Eq)]
pub enum AzureCredentials {
    /// A key of the account, in Base64.
    Key(String),
    /// A shared access signature, as a query string. No narrower one can be made from it, so nothing is presigned.
    Sas(String),
    /// A token in a file, which Microsoft Entra ID exchanges for one of an application.
    WorkloadIdentity {
        /// The URL of Entra ID.
        authority: String,
        /// The tenant's id.
        tenant: String,
        /// The application's id.
        client: String,
        /// The file, which is read for each exchange.
        token_file: String,
    },
    /// The identity of this machine or container.
    ManagedIdentity {
        /// The URL that issues its tokens.
        endpoint: String,
        /// The id of one among several identities.
        client: Option<String>,
    },
}

impl fmt::Debug for AzureCredentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Key(_) => "Key",
            Self::Sas(_) => "Sas",
            Self::WorkloadIdentity { .. } => "WorkloadIdentity",
            Self::ManagedIdentity { .. } => "ManagedIdentity",
        })
    }
}

/// The reason why settings for Azure cannot be used. It has no secret.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct InvalidAzureConfig(pub(super) String);
