//! Grants: a node's signed word that their holder may read one object from workers, for a short time.
//!
//! A grant is URL-safe Base64 of a format byte, its fields, and an HMAC-SHA256 of both. It is a secret, as a presigned URL is.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_types::Time;
use bytes::{Buf, BufMut};
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

use super::object::DataObject;

const FORMAT: u8 = 1;
const SIGNATURE_BYTES: usize = 32;

/// The right to read one object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Grant {
    /// The object.
    pub object: DataObject,
    /// The extent for which the node chose the worker. The worker keeps it, even if it is not its first owner.
    pub extent: u64,
    /// The time from which no read begins, in whole seconds.
    pub expires_at: Time,
    /// The media type of responses; may be empty.
    pub content_type: String,
    /// The name under which a browser saves the object; may be empty.
    pub download_name: String,
}

/// The reason why a grant is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidGrant {
    /// It was not signed by this installation, or was changed since.
    #[error("the grant is missing, or was not signed by this installation")]
    Forged,
    /// It was signed by a newer version.
    #[error("the grant has a newer format than this worker reads: upgrade the worker")]
    Newer,
    /// Its time is over.
    #[error("the grant has expired: ask for a new URL")]
    Expired,
}

/// The keys of grants. The first one signs, and all are accepted.
#[derive(Clone)]
pub struct GrantKeys(Vec<Hmac<Sha256>>);

impl GrantKeys {
    /// Takes keys that are derived from the installation's master keys.
    ///
    /// # Panics
    /// If there is none.
    pub fn new(keys: &[[u8; 32]]) -> Self {
        assert!(!keys.is_empty(), "grants need a key");
        Self(keys.iter().map(|key| Hmac::new_from_slice(key).expect("HMAC takes any key")).collect())
    }

    /// Returns the text of a grant, which needs no escaping in a URL.
    pub fn sign(&self, grant: &Grant) -> String {
        let mut bytes = encode(grant);
        let signature = self.0[0].clone().chain_update(&bytes).finalize().into_bytes();
        bytes.extend_from_slice(&signature);
        URL_SAFE_NO_PAD.encode(bytes)
    }

    /// Returns the grant in a text, if it is valid at `now`.
    ///
    /// # Errors
    /// If it is not.
    pub fn verify(&self, text: &str, now: Time) -> Result<Grant, InvalidGrant> {
        let bytes = URL_SAFE_NO_PAD.decode(text).map_err(|_| InvalidGrant::Forged)?;
        let (fields, signature) = bytes.split_last_chunk::<SIGNATURE_BYTES>().ok_or(InvalidGrant::Forged)?;
        if !self.0.iter().any(|key| key.clone().chain_update(fields).verify_slice(signature).is_ok()) {
            return Err(InvalidGrant::Forged);
        }
        let grant = decode(fields).ok_or(InvalidGrant::Newer)?;
        if now >= grant.expires_at {
            return Err(InvalidGrant::Expired);
        }
        Ok(grant)
    }
}

impl fmt::Debug for GrantKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("GrantKeys")
    }
}

fn encode(Grant { object, extent, expires_at, content_type, download_name }: &Grant) -> Vec<u8> {
    let mut bytes = vec![FORMAT, u8::from(object.is_own)];
    bytes.put_u64(object.size);
    bytes.put_i64(object.modified);
    bytes.put_u64(*extent);
    bytes.put_i64(expires_at.seconds);
    for text in [&object.address, &object.checksum, content_type, download_name] {
        bytes.put_u32(u32::try_from(text.len()).expect("an entry is far smaller than 4 GiB"));
        bytes.put_slice(text.as_bytes());
    }
    bytes
}

fn decode(bytes: &[u8]) -> Option<Grant> {
    let mut rest = bytes.strip_prefix(&[FORMAT])?;
    let is_own = rest.try_get_u8().ok()? != 0;
    let (size, modified) = (rest.try_get_u64().ok()?, rest.try_get_i64().ok()?);
    let (extent, expires_at) = (rest.try_get_u64().ok()?, Time::from_seconds(rest.try_get_i64().ok()?));
    let mut text = || {
        let length = rest.try_get_u32().ok()? as usize;
        String::from_utf8(rest.split_off(..length)?.to_vec()).ok()
    };
    let object = DataObject { address: text()?, checksum: text()?, size, modified, is_own };
    Some(Grant { object, extent, expires_at, content_type: text()?, download_name: text()? })
}
