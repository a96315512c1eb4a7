//! Signing credentials: the access key, and temporary credentials like those that AWS issues to roles.
//!
//! Temporary credentials are not stored: the key id encodes the expiry time, and the rest is derived from it.

use std::sync::Arc;
use std::time::Duration;

use aws_sigv4::sign::v4::calculate_signature;
use braid_objects::InternalKey;
use braid_types::{Clock, Time};
use s3s::auth::{S3Auth, SecretKey};
use s3s::{S3Result, s3_error};
use serde::Serialize;

use crate::date::end_of;

/// Prefix of a temporary key id. The expiry time in seconds follows, as 16 hexadecimal digits.
const ENDS: &str = "ASIA";

/// Temporary credentials, in the form in which containers receive them.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Credentials {
    access_key_id: String,
    secret_access_key: String,
    token: String,
    expiration: String,
}

/// The access key and the temporary credentials derived from it.
#[derive(Debug, Clone)]
pub(crate) struct Keys {
    pub(crate) lasting: InternalKey,
    pub(crate) clock: Arc<dyn Clock>,
}

impl Keys {
    /// Issues temporary credentials with this lifetime.
    pub(crate) fn give(&self, life: Duration) -> Credentials {
        let ends_at = end_of(self.clock.now(), life);
        let access_key_id = format!("{ENDS}{:016X}", ends_at.seconds);
        let derive = |what| self.derive(what, &access_key_id);
        let (secret_access_key, token) = (derive("secret"), derive("token"));
        Credentials { secret_access_key, token, expiration: ends_at.to_string(), access_key_id }
    }

    /// Returns the secret for a key id and its token.
    ///
    /// # Errors
    /// `InvalidAccessKeyId` if the key is unknown or its token is missing; `InvalidToken`, `ExpiredToken`.
    pub(crate) fn secret(&self, key_id: &str, token: Option<&str>) -> S3Result<String> {
        if key_id != self.lasting.access_key_id {
            let token = token.ok_or_else(|| unknown(key_id))?;
            if token != self.derive("token", key_id) {
                return Err(s3_error!(InvalidToken, "The provided token is malformed or otherwise invalid."));
            }
        }
        self.secret_now(key_id)
    }

    fn secret_now(&self, key_id: &str) -> S3Result<String> {
        if key_id == self.lasting.access_key_id {
            return Ok(self.lasting.secret.clone());
        }
        if end(key_id).ok_or_else(|| unknown(key_id))? <= self.clock.now() {
            return Err(s3_error!(ExpiredToken, "The provided token has expired."));
        }
        Ok(self.derive("secret", key_id))
    }

    fn derive(&self, what: &str, key_id: &str) -> String {
        calculate_signature(self.lasting.secret.as_bytes(), format!("{what} of {key_id}").as_bytes())
    }
}

/// For the protocol library, which does not support tokens. They are checked earlier.
#[async_trait::async_trait]
impl S3Auth for Keys {
    async fn get_secret_key(&self, key_id: &str) -> S3Result<SecretKey> {
        Ok(SecretKey::from(self.secret_now(key_id)?))
    }
}

fn end(key_id: &str) -> Option<Time> {
    let digits = key_id.strip_prefix(ENDS).filter(|digits| digits.len() == 16)?;
    Some(Time::from_seconds(i64::from_str_radix(digits, 16).ok()?))
}

fn unknown(key_id: &str) -> s3s::S3Error {
    s3_error!(InvalidAccessKeyId, "there is no access key \"{key_id}\" without a token")
}
