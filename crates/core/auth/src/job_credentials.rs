//! What a job stores of its caller, so that it can be judged again later. It contains no secret.

use braid_boxed::boxed;
use braid_types::{Code, Error};
use prost::Message;

use crate::tokens::{read_scopes, scope_fields};
use crate::{AuthError, Freshness, Keys, Principal};

#[derive(Message)]
struct JobCredentials {
    #[prost(string, tag = "1")]
    key: String,
    /// Four texts for each scope.
    #[prost(string, repeated, tag = "2")]
    scopes: Vec<String>,
    #[prost(string, repeated, tag = "3")]
    tokens: Vec<String>,
    /// Always set, so that the credentials of no caller are empty.
    #[prost(uint64, optional, tag = "4")]
    epoch: Option<u64>,
    #[prost(string, optional, tag = "5")]
    identity: Option<String>,
    #[prost(string, optional, tag = "6")]
    address: Option<String>,
}

impl Principal {
    /// Returns the credentials for [`Keys::caller_of_job`].
    pub fn job_credentials(&self) -> Vec<u8> {
        let credentials = JobCredentials {
            key: self.key_id.clone(),
            scopes: scope_fields(&self.scopes).into_flattened(),
            tokens: self.tokens.clone(),
            epoch: Some(self.epoch),
            identity: self.identity.as_deref().map(str::to_owned),
            address: self.rights.address().map(|address| address.to_string()),
        };
        credentials.encode_to_vec()
    }
}

impl Keys {
    /// Returns the caller of a job with its present rights. A job may outlast the session or token that started it, but not
    /// its revocation. Without credentials, as in a job of an earlier release, only the user counts.
    ///
    /// # Errors
    /// One with [`Code::Unauthenticated`] if the user is gone or suspended, or the key or token was revoked.
    #[boxed]
    pub async fn caller_of_job(
        &self,
        user: &str,
        id: Option<u64>,
        credentials: &[u8],
    ) -> Result<Principal, AuthError> {
        let damaged = |error: prost::DecodeError| {
            Error::new(Code::Corrupt, user, format!("the stored caller of the job cannot be read: {error}"))
        };
        let stored = JobCredentials::decode(credentials).map_err(damaged)?;
        let address = stored.address.and_then(|address| address.parse().ok());
        let claimed = Principal {
            key_id: stored.key,
            scopes: read_scopes(stored.scopes.as_chunks().0)?,
            tokens: stored.tokens,
            epoch: stored.epoch.unwrap_or_default(),
            identity: stored.identity.map(Into::into),
            ..Principal::in_process(user, self.no_rights.clone())
        };
        let current = self.complete(claimed, id, Freshness::Latest).await?;
        Ok(Principal { rights: current.rights.clone().from_address(address), ..current })
    }
}
