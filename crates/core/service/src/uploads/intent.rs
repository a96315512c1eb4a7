//! Upload intents: proof, at link time, that an address was issued for this upload.
//!
//! An intent is `body | HMAC-SHA256(body)` in URL-safe base64. The body is protobuf and readable by anyone,
//! but an intent cannot be forged without the key. Without intents a caller could link, and so read, any
//! object in the namespace. An intent that never leaves the process is not signed.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_auth::DerivedKeys;
use braid_types::{BranchName, Code, Error, ObjectPath, RepositoryId, StagingToken, Time};
use hmac::{Hmac, KeyInit, Mac};
use prost::Message;
use sha2::Sha256;

const MAC_BYTES: usize = 32;

/// An issued upload address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Intent {
    /// The target path and branch.
    pub(crate) place: BranchPath,
    /// The physical address, relative to the repository's storage namespace.
    pub(crate) address: String,
    /// The content type that the data must be stored with; may be empty.
    pub(crate) content_type: String,
    /// The deadline for linking.
    pub(crate) expires: Time,
    /// The multipart upload that the link completes, if the URL is write-once.
    pub(crate) upload: Option<String>,
    /// The token of the branch's open layer at the time, under which the link is noted.
    pub(crate) token: Option<StagingToken>,
}

/// A path on a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct BranchPath {
    pub(crate) repository: RepositoryId,
    pub(crate) branch: BranchName,
    pub(crate) path: ObjectPath,
}

#[derive(Clone, PartialEq, Message)]
struct Body {
    #[prost(bytes = "vec", tag = "1")]
    repository: Vec<u8>,
    #[prost(string, tag = "2")]
    branch: String,
    #[prost(string, tag = "3")]
    path: String,
    #[prost(string, tag = "4")]
    address: String,
    #[prost(string, tag = "5")]
    content_type: String,
    #[prost(int64, tag = "6")]
    expires: i64,
    #[prost(string, optional, tag = "7")]
    upload: Option<String>,
    #[prost(bytes = "vec", tag = "8")]
    token: Vec<u8>,
}

impl Intent {
    /// Refuses an intent that was issued for another place, or has expired at `now`.
    pub(crate) fn check(&self, place: &BranchPath, now: Time) -> Result<(), Error> {
        if self.place.repository != place.repository {
            return Err(refusal(place, "belongs to another repository"));
        }
        if self.place.branch != place.branch {
            return Err(refusal(place, &format!("belongs to branch '{}'", self.place.branch)));
        }
        if self.place.path != place.path {
            return Err(refusal(place, &format!("belongs to path '{}'", self.place.path)));
        }
        if self.expires <= now {
            return Err(refusal(place, &format!("expired at {}", self.expires)));
        }
        Ok(())
    }
}

fn refusal(BranchPath { path, .. }: &BranchPath, reason: &str) -> Error {
    Error::new(Code::InvalidIntent, path.as_str(), format!("the upload intent for '{path}' {reason}"))
}

/// Signs intents and checks them.
pub struct IntentSigner {
    keys: DerivedKeys,
}

impl IntentSigner {
    /// Takes the keys that sign and check intents. All nodes must have the same.
    pub fn new(keys: impl Into<DerivedKeys>) -> Self {
        Self { keys: keys.into() }
    }

    /// Signs the intent and returns it as text.
    pub(crate) fn sign(&self, intent: &Intent) -> String {
        let body = Body {
            repository: intent.place.repository.as_bytes().to_vec(),
            branch: intent.place.branch.to_string(),
            path: intent.place.path.to_string(),
            address: intent.address.clone(),
            content_type: intent.content_type.clone(),
            expires: intent.expires.seconds,
            upload: intent.upload.clone(),
            token: intent.token.map(|token| token.as_bytes().to_vec()).unwrap_or_default(),
        };
        self.seal("", body.encode_to_vec())
    }

    /// Signs bytes for a purpose, and returns them as text. No purpose may begin another, or be valid protobuf.
    pub fn seal(&self, purpose: &str, mut bytes: Vec<u8>) -> String {
        let mac =
            compute_mac(self.keys.signing(), purpose.as_bytes()).chain_update(&bytes).finalize().into_bytes();
        bytes.extend_from_slice(&mac);
        URL_SAFE_NO_PAD.encode(bytes)
    }

    /// Returns the bytes that were sealed for this purpose.
    pub fn unseal(&self, purpose: &str, text: &str) -> Option<Vec<u8>> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (body, signature) = bytes.split_last_chunk::<MAC_BYTES>()?;
        let is_signed =
            |key| compute_mac(key, purpose.as_bytes()).chain_update(body).verify_slice(signature).is_ok();
        self.keys.accepted().iter().any(is_signed).then(|| body.to_vec())
    }

    /// Returns the signatures of bytes for a purpose by all accepted keys, that of the current one first.
    pub fn digests(&self, purpose: &str, bytes: &[u8]) -> Vec<[u8; MAC_BYTES]> {
        let digest =
            |key| compute_mac(key, purpose.as_bytes()).chain_update(bytes).finalize().into_bytes().into();
        self.keys.accepted().iter().map(digest).collect()
    }

    /// Returns the intent in `text`, if it was issued for `place` and has not expired at `now`.
    ///
    /// # Errors
    /// [`Code::InvalidIntent`] if it is forged, expired or for another place; the message says which.
    pub(crate) fn check(&self, text: &str, place: &BranchPath, now: Time) -> Result<Intent, Error> {
        let intent = self.open(text).ok_or_else(|| refusal(place, "was not issued by this service"))?;
        intent.check(place, now)?;
        Ok(intent)
    }

    fn open(&self, text: &str) -> Option<Intent> {
        let body = Body::decode(&*self.unseal("", text)?).ok()?;
        let place = BranchPath {
            repository: RepositoryId::from_slice(&body.repository)?,
            branch: BranchName::new(body.branch).ok()?,
            path: ObjectPath::new(body.path).ok()?,
        };
        let expires = Time::from_seconds(body.expires);
        Some(Intent {
            place,
            address: body.address,
            content_type: body.content_type,
            expires,
            upload: body.upload,
            token: StagingToken::from_slice(&body.token),
        })
    }
}

/// Returns the HMAC-SHA256 of `body`, ready to be finalized or verified.
pub fn compute_mac(key: &[u8; 32], body: &[u8]) -> Hmac<Sha256> {
    Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length").chain_update(body)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place() -> BranchPath {
        BranchPath {
            repository: RepositoryId::from_bytes([1; 16]),
            branch: BranchName::new("main").unwrap(),
            path: ObjectPath::new("a/b").unwrap(),
        }
    }

    fn intent() -> Intent {
        Intent {
            place: place(),
            address: "data/1/2".into(),
            content_type: "text/plain".into(),
            expires: Time::from_seconds(100),
            upload: Some("id".into()),
            token: Some(StagingToken::from_bytes([3; 16])),
        }
    }

    fn refusal(text: &str, place: &BranchPath, now: i64) -> String {
        let error = IntentSigner::new([7; 32]).check(text, place, Time::from_seconds(now)).unwrap_err();
        assert_eq!(error.code(), Code::InvalidIntent);
        error.to_string()
    }

    #[test]
    fn an_intent_is_good_for_its_place_until_it_expires() {
        let text = IntentSigner::new([7; 32]).sign(&intent());
        assert_eq!(
            IntentSigner::new([7; 32]).check(&text, &place(), Time::from_seconds(99)).unwrap(),
            intent()
        );
        assert!(refusal(&text, &place(), 100).contains("expired at 1970-01-01T00:01:40Z"));
    }

    #[test]
    fn another_place_is_named() {
        let text = IntentSigner::new([7; 32]).sign(&intent());
        let repository = BranchPath { repository: RepositoryId::from_bytes([2; 16]), ..place() };
        assert!(refusal(&text, &repository, 0).contains("another repository"));
        let branch = BranchPath { branch: BranchName::new("dev").unwrap(), ..place() };
        assert!(refusal(&text, &branch, 0).contains("branch 'main'"));
        let path = BranchPath { path: ObjectPath::new("c").unwrap(), ..place() };
        assert!(refusal(&text, &path, 0).contains("path 'a/b'"));
    }

    #[test]
    fn no_other_text_is_an_intent() {
        let good = URL_SAFE_NO_PAD.decode(IntentSigner::new([7; 32]).sign(&intent())).unwrap();
        for index in 0..good.len() {
            let mut flipped = good.clone();
            flipped[index] ^= 1;
            assert!(refusal(&URL_SAFE_NO_PAD.encode(flipped), &place(), 0).contains("not issued"));
        }
        let foreign = IntentSigner::new([8; 32]).sign(&intent());
        for text in ["", "%", "AAAA", &foreign] {
            assert!(refusal(text, &place(), 0).contains("not issued"), "{text}");
        }
    }
}
