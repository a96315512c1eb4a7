//! The signature of a receipt. It covers the content and not its layout, so a copy that was reformatted is still valid.

use ring::digest::{SHA256, digest};
use ring::signature::{ED25519, UnparsedPublicKey};
use serde_json::{Value, json};

use crate::{Code, ErasureId, Error, RepositoryName, Result};

/// A file of the form `{"public_key": HEX, "receipt": {…}, "signature": HEX}`.
#[derive(Debug, Clone)]
pub struct SignedReceipt {
    /// The repository in which the erasure was started.
    pub repository: RepositoryName,
    /// The erasure.
    pub id: ErasureId,
    /// The Ed25519 key that the file names, in hexadecimal.
    pub public_key: String,
    /// What is signed: the receipt as JSON with sorted keys and without spaces.
    pub content: String,
    signature: String,
}

impl SignedReceipt {
    /// Returns the file of a receipt.
    pub fn sign(mut receipt: Value, public_key: &str, sign: impl FnOnce(&[u8]) -> [u8; 64]) -> String {
        receipt.sort_all_objects();
        let signature = hex::encode(sign(receipt.to_string().as_bytes()));
        let mut file = json!({"public_key": public_key, "signature": signature});
        file["receipt"] = receipt;
        format!("{file:#}\n")
    }

    /// Parses a file, without judging its signature.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if it is not a receipt.
    pub fn parse(file: &str) -> Result<Self> {
        let invalid =
            |why: String| Error::new(Code::InvalidArgument, "receipt", format!("it is not a receipt: {why}"));
        let mut file: Value = serde_json::from_str(file).map_err(|error| invalid(error.to_string()))?;
        file.sort_all_objects();
        let text = |object: &Value, key: &str| {
            object[key].as_str().map(str::to_owned).ok_or_else(|| invalid(format!("it has no '{key}'")))
        };
        Ok(Self {
            signature: text(&file, "signature")?,
            public_key: text(&file, "public_key")?,
            repository: text(&file["receipt"], "repository")?.parse()?,
            id: text(&file["receipt"], "id")?.parse()?,
            content: file["receipt"].to_string(),
        })
    }

    /// Returns whether the key that the file names has signed its content. Whose key that is must be checked apart.
    pub fn is_intact(&self) -> bool {
        hex::decode(&self.public_key).ok().zip(hex::decode(&self.signature).ok()).is_some_and(
            |(key, signature)| {
                UnparsedPublicKey::new(&ED25519, key).verify(self.content.as_bytes(), &signature).is_ok()
            },
        )
    }

    /// Returns the SHA-256 of its content, in hexadecimal.
    pub fn digest(&self) -> String {
        hex::encode(digest(&SHA256, self.content.as_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use ring::signature::{Ed25519KeyPair, KeyPair};

    use super::*;

    #[test]
    fn another_layout_keeps_the_signature_and_another_content_breaks_it() {
        let key = Ed25519KeyPair::from_seed_unchecked(&[1; 32]).unwrap();
        let receipt = json!({"repository": "lake", "id": "ab".repeat(16), "reason": "caf\u{e9}"});
        let sign = |content: &[u8]| key.sign(content).as_ref().try_into().unwrap();
        let file = SignedReceipt::sign(receipt, &hex::encode(key.public_key()), sign);
        let is_intact = |file: String| SignedReceipt::parse(&file).unwrap().is_intact();
        assert!(is_intact(file.replace('\n', "\r\n\t").replace('\u{e9}', "\\u00e9")));
        assert!(!is_intact(file.replace("lake", "pond")));
        for other in ["", "[]", "{}", &file[..50]] {
            assert_eq!(SignedReceipt::parse(other).unwrap_err().code(), Code::InvalidArgument);
        }
    }
}
