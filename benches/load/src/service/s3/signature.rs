//! Signature Version 4 in a header, without a full S3 client.

use braid_types::Time;
use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};

use crate::key::Key;

const REGION: &str = "us-east-1";
const HEADERS: &str = "host;x-amz-content-sha256;x-amz-date";

/// The signed parts of a request.
pub(super) struct Signed<'a> {
    pub(super) method: &'a str,
    /// Encoded, as it is sent.
    pub(super) path: &'a str,
    /// Encoded, and ordered by name.
    pub(super) query: &'a str,
    pub(super) host: &'a str,
    pub(super) payload: &'a str,
    /// Formatted by [`date`].
    pub(super) at: &'a str,
}

/// A signer for one key. Caches the day's signing key.
pub(super) struct Signer {
    id: String,
    secret: String,
    today: Option<(String, [u8; 32])>,
}

impl Signer {
    pub(super) fn new(key: &Key) -> Self {
        Self { id: key.id.clone(), secret: key.secret.clone(), today: None }
    }

    /// Returns the value of the `authorization` header.
    pub(super) fn sign(&mut self, request: &Signed<'_>) -> String {
        let Signed { method, path, query, host, payload, at } = request;
        let canonical = format!(
            "{method}\n{path}\n{query}\nhost:{host}\nx-amz-content-sha256:{payload}\nx-amz-date:{at}\n\n{HEADERS}\n{payload}"
        );
        let day = &at[..8];
        let scope = format!("{day}/{REGION}/s3/aws4_request");
        let hash = hex::encode(Sha256::digest(canonical));
        let text = format!("AWS4-HMAC-SHA256\n{at}\n{scope}\n{hash}");
        let signature = hex::encode(mac(&self.key(day), &text));
        format!(
            "AWS4-HMAC-SHA256 Credential={}/{scope}, SignedHeaders={HEADERS}, Signature={signature}",
            self.id
        )
    }

    fn key(&mut self, day: &str) -> [u8; 32] {
        if let Some((known, key)) = &self.today
            && known == day
        {
            return *key;
        }
        let first = mac(format!("AWS4{}", self.secret).as_bytes(), day);
        let key = [REGION, "s3", "aws4_request"].iter().fold(first, |key, part| mac(&key, part));
        self.today = Some((day.to_owned(), key));
        key
    }
}

fn mac(key: &[u8], text: &str) -> [u8; 32] {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("keys have any length");
    mac.update(text.as_bytes());
    mac.finalize().into_bytes().into()
}

/// Formats a time for signatures: `20130524T000000Z`.
pub(super) fn date(time: Time) -> String {
    time.whole_seconds().to_string().replace(['-', ':'], "")
}

/// Percent-encodes all but unreserved characters. Slashes are preserved if `path` is set.
pub(super) fn encode(text: &str, path: bool) -> String {
    let mut encoded = String::with_capacity(text.len() + 16);
    for byte in text.bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' => encoded.push(byte.into()),
            b'/' if path => encoded.push('/'),
            _ => encoded.push_str(&format!("%{byte:02X}")),
        }
    }
    encoded
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An example from AWS's documentation, "Signature Calculations for the Authorization Header".
    #[test]
    fn signatures_are_those_of_aws() {
        let secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY".to_owned();
        let mut signer = Signer::new(&Key { id: "AKIAIOSFODNN7EXAMPLE".to_owned(), secret });
        let request = Signed {
            method: "GET",
            path: "/",
            query: "max-keys=2&prefix=J",
            host: "examplebucket.s3.amazonaws.com",
            payload: &hex::encode(Sha256::digest("")),
            at: &date(Time::from_seconds(1_369_353_600)),
        };
        let expected = "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, \
            SignedHeaders=host;x-amz-content-sha256;x-amz-date, \
            Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7";
        assert_eq!(signer.sign(&request), expected);
        assert_eq!(signer.sign(&request), expected, "by the key that was kept");
    }

    #[test]
    fn what_is_not_plain_is_encoded() {
        assert_eq!(encode("a b/ö=~", true), "a%20b/%C3%B6%3D~");
        assert_eq!(encode("a/b", false), "a%2Fb");
    }
}
