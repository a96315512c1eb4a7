//! What credentials show to a server at one moment.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::{Code, Error};
use tonic::metadata::{Ascii, MetadataValue};

/// What proves who the caller is. Cheap to clone.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Proof {
    /// The header `authorization` of each call.
    Header(MetadataValue<Ascii>),
    /// The certificate of each connection.
    Certificate(Arc<CertificateAndKey>),
}

/// A certificate with its chain, and its private key, both in PEM.
#[derive(PartialEq, Eq)]
pub(crate) struct CertificateAndKey {
    pub(crate) certificates: Vec<u8>,
    pub(crate) private_key: Vec<u8>,
}

impl Proof {
    pub(super) fn from_key(access_key_id: &str, secret: &str) -> Result<Self, Error> {
        if access_key_id.is_empty() || access_key_id.contains(':') {
            let message = format!("access key id '{access_key_id}' must not be empty or contain a ':'");
            return Err(Error::new(Code::InvalidArgument, access_key_id, message));
        }
        Ok(Self::from_header(&format!("Basic {}", STANDARD.encode(format!("{access_key_id}:{secret}")))))
    }

    pub(super) fn from_token(token: &str) -> Result<Self, Error> {
        let token = token.trim();
        if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
            let message = "a token is one word of ASCII characters";
            return Err(Error::new(Code::InvalidArgument, "token", message));
        }
        Ok(Self::from_header(&format!("Bearer {token}")))
    }

    pub(super) fn from_certificate(certificates: Vec<u8>, private_key: Vec<u8>) -> Self {
        Self::Certificate(Arc::new(CertificateAndKey { certificates, private_key }))
    }

    fn from_header(text: &str) -> Self {
        let mut value: MetadataValue<Ascii> =
            text.parse().expect("it is made of characters that headers may hold");
        value.set_sensitive(true);
        Self::Header(value)
    }
}
