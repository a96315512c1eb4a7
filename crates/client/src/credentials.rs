//! The credentials that calls are made with.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::{Code, Error};
use tonic::metadata::{Ascii, MetadataValue};
use tonic::transport::Identity;

/// An access key, a token or a client certificate. Secrets are never shown.
#[derive(Clone, PartialEq, Eq)]
pub struct Credentials {
    access_key_id: String,
    secret: Kind,
}

#[derive(Clone, PartialEq, Eq)]
enum Kind {
    Key(String),
    Token(String),
    /// A certificate and its key, in PEM.
    Certificate(Vec<u8>, Vec<u8>),
}

impl Credentials {
    /// Creates an access key from its id and secret.
    ///
    /// # Errors
    /// `invalid_argument` if the id is empty or contains a `:`, which is the separator on the wire.
    pub fn new(access_key_id: impl Into<String>, secret: impl Into<String>) -> Result<Self, Error> {
        let (access_key_id, secret) = (access_key_id.into(), secret.into());
        if access_key_id.is_empty() || access_key_id.contains(':') {
            let message = format!("access key id '{access_key_id}' must not be empty or contain a ':'");
            return Err(Error::new(Code::InvalidArgument, access_key_id, message));
        }
        Ok(Self { access_key_id, secret: Kind::Key(secret) })
    }

    /// Creates credentials from a bearer token.
    ///
    /// # Errors
    /// `invalid_argument` if it is empty, or has characters that no token has.
    pub fn token(token: &str) -> Result<Self, Error> {
        let token = token.trim();
        if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(Error::new(
                Code::InvalidArgument,
                "token",
                "a token is one word of ASCII characters",
            ));
        }
        Ok(Self { access_key_id: String::new(), secret: Kind::Token(token.to_owned()) })
    }

    /// Creates credentials from a client certificate with its chain, and its private key, both in PEM.
    pub fn certificate(certificates: Vec<u8>, private_key: Vec<u8>) -> Self {
        Self { access_key_id: String::new(), secret: Kind::Certificate(certificates, private_key) }
    }

    /// Returns the key's id; empty for a token or a certificate.
    pub fn access_key_id(&self) -> &str {
        &self.access_key_id
    }

    /// Returns the value of the `authorization` header; `None` for a certificate.
    pub(crate) fn header(&self) -> Option<MetadataValue<Ascii>> {
        let text = match &self.secret {
            Kind::Key(secret) => {
                format!("Basic {}", STANDARD.encode(format!("{}:{secret}", self.access_key_id)))
            }
            Kind::Token(token) => format!("Bearer {token}"),
            Kind::Certificate(..) => return None,
        };
        let mut value: MetadataValue<Ascii> =
            text.parse().expect("it is made of characters that headers may hold");
        value.set_sensitive(true);
        Some(value)
    }

    pub(crate) fn identity(&self) -> Option<Identity> {
        let Kind::Certificate(certificates, key) = &self.secret else { return None };
        Some(Identity::from_pem(certificates, key))
    }
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").field("access_key_id", &self.access_key_id).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_is_basic_authentication_and_secrets_stay_hidden() {
        let key = Credentials::new("Aladdin", "open sesame").unwrap();
        assert_eq!(key.header().unwrap(), "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
        assert!(key.header().unwrap().is_sensitive());
        assert!(!format!("{key:?}").contains("sesame"));
    }

    #[test]
    fn ids_that_would_be_read_otherwise_are_refused() {
        for id in ["", "a:b"] {
            assert_eq!(Credentials::new(id, "s").unwrap_err().code(), Code::InvalidArgument);
        }
    }
}
