//! Authentication with users' access keys and Signature Version 4.

use std::net::IpAddr;
use std::sync::Arc;

use braid_auth::AuthError;
use braid_types::{Error, Reason};
use s3s::access::{S3Access, S3AccessContext};
use s3s::auth::{S3Auth, SecretKey};
use s3s::{S3Result, s3_error as refuse};

use super::counting::OperationSlot;
use super::error::s3_error;
use crate::shared::Shared;

const SESSION_TOKEN: &str = "x-amz-security-token";

/// Finds the secrets that signatures are checked with.
pub(super) struct UserKeys {
    shared: Arc<Shared>,
}

impl UserKeys {
    pub(super) fn new(shared: Arc<Shared>) -> Self {
        Self { shared }
    }
}

#[async_trait::async_trait]
impl S3Auth for UserKeys {
    async fn get_secret_key(&self, access_key: &str) -> S3Result<SecretKey> {
        let key = self.shared.parts.keys.signing_key(access_key).await.map_err(|error| failed(&error))?;
        Ok(SecretKey::from(key.secret.expose()))
    }
}

/// Passes on signed requests, with the signer's principal in their extensions.
pub(super) struct SignedOnly {
    shared: Arc<Shared>,
}

impl SignedOnly {
    pub(super) fn new(shared: Arc<Shared>) -> Self {
        Self { shared }
    }
}

#[async_trait::async_trait]
impl S3Access for SignedOnly {
    async fn check(&self, request: &mut S3AccessContext<'_>) -> S3Result<()> {
        let (id, token) = signed_with(request)?;
        let address = request.extensions_mut().get::<IpAddr>().copied();
        let principal = self.shared.parts.service.signer(&id, token.as_deref(), address).await;
        request.extensions_mut().insert(principal.map_err(|error| refused_signer(&error))?);
        Ok(())
    }
}

/// Notes a request's operation. Returns the id of the key that it was signed with, and its session token.
pub(super) fn signed_with(request: &mut S3AccessContext<'_>) -> S3Result<(String, Option<String>)> {
    let operation = request.s3_op().name().to_owned();
    if let Some(found) = request.extensions_mut().get::<OperationSlot>() {
        found.note(operation);
    }
    let Some(credentials) = request.credentials() else {
        return Err(refuse!(AccessDenied, "requests must be signed"));
    };
    let id = credentials.access_key.clone();
    let token = request.headers().get(SESSION_TOKEN).and_then(|token| token.to_str().ok()).map(str::to_owned);
    let mut query = form_urlencoded::parse(request.uri().query().unwrap_or_default().as_bytes());
    let token = token.or_else(|| {
        query.find(|(name, _)| name.eq_ignore_ascii_case(SESSION_TOKEN)).map(|(_, token)| token.into())
    });
    Ok((id, token))
}

pub(super) fn refused_signer(error: &Error) -> s3s::S3Error {
    match error.reason() {
        Some(Reason::CredentialsExpired) => refuse!(ExpiredToken, "{error}"),
        _ => s3_error(error),
    }
}

fn failed(error: &AuthError) -> s3s::S3Error {
    match error {
        AuthError::Unauthenticated => {
            refuse!(InvalidAccessKeyId, "there is no such access key")
        }
        other => {
            tracing::warn!(error = %other, "access keys cannot be looked up");
            refuse!(ServiceUnavailable, "access keys cannot be looked up now")
        }
    }
}
