//! Content checksums, in headers or trailers.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::HeaderMap;
use s3s::checksum::ChecksumHasher;
use s3s::crypto::{Checksum as _, Crc32, Crc32c, Crc64Nvme, Sha1, Sha256};
use s3s::dto::Checksum;
use s3s::{S3Result, TrailingHeaders, s3_error};

/// The checksum headers. They precede the content, or are announced by `x-amz-trailer`.
const CRC32: &str = "x-amz-checksum-crc32";
const CRC32C: &str = "x-amz-checksum-crc32c";
const CRC64: &str = "x-amz-checksum-crc64nvme";
const SHA1: &str = "x-amz-checksum-sha1";
const SHA256: &str = "x-amz-checksum-sha256";

/// The checksums that content must match.
pub struct Expected {
    headers: HeaderMap,
    trailers: Option<TrailingHeaders>,
    hasher: ChecksumHasher,
    /// Whether a checksum is computed although none was declared.
    is_our_own: bool,
}

impl Expected {
    /// Parses the checksums that a request declares.
    pub fn of(headers: &HeaderMap, trailers: Option<TrailingHeaders>) -> Self {
        let announced =
            headers.get("x-amz-trailer").and_then(|value| value.to_str().ok()).unwrap_or_default();
        let announced: Vec<String> =
            announced.split(',').map(|name| name.trim().to_ascii_lowercase()).collect();
        let declares = |name: &str| headers.contains_key(name) || announced.iter().any(|other| other == name);
        let hasher = ChecksumHasher {
            crc32: declares(CRC32).then(Crc32::new),
            crc32c: declares(CRC32C).then(Crc32c::new),
            crc64nvme: declares(CRC64).then(Crc64Nvme::new),
            sha1: declares(SHA1).then(Sha1::new),
            sha256: declares(SHA256).then(Sha256::new),
        };
        Self { headers: headers.clone(), trailers, hasher, is_our_own: false }
    }

    /// Computes a CRC64NVME if no checksum is declared, as S3 does.
    #[must_use]
    pub fn or_crc64(mut self) -> Self {
        let ChecksumHasher { crc32, crc32c, sha1, sha256, crc64nvme } = &self.hasher;
        let declared = crc32.is_some() || crc32c.is_some() || sha1.is_some() || sha256.is_some();
        if !declared && crc64nvme.is_none() {
            self.hasher.crc64nvme = Some(Crc64Nvme::new());
            self.is_our_own = true;
        }
        self
    }

    /// Hashes the next bytes of content.
    pub fn update(&mut self, bytes: &[u8]) {
        self.hasher.update(bytes);
    }

    /// Verifies the content, whose MD5 is `md5`, against the declared checksums. Returns the computed
    /// checksums.
    ///
    /// # Errors
    /// `BadDigest`, or the matching S3 error for a malformed checksum.
    pub fn check(self, md5: &[u8; 16]) -> S3Result<Checksum> {
        if let Some(declared) = self.headers.get("content-md5") {
            let declared = STANDARD.decode(declared.as_bytes()).ok().filter(|digest| digest.len() == 16);
            let declared = declared.ok_or_else(|| s3_error!(InvalidDigest, "invalid Content-MD5"))?;
            if declared != md5 {
                return Err(s3_error!(BadDigest, "the content's MD5 is not the one declared"));
            }
        }
        let trailers = self.trailers.and_then(|trailers| trailers.take()).unwrap_or_default();
        let found = self.hasher.finalize();
        if self.is_our_own {
            return Ok(found);
        }
        for (name, value) in checksum_headers(&found) {
            let declared = self.headers.get(name).or_else(|| trailers.get(name));
            let declared =
                declared.ok_or_else(|| s3_error!(InvalidRequest, "{name} was announced but not sent"))?;
            if declared.as_bytes() != value.as_bytes() {
                return Err(s3_error!(BadDigest, "the content's {name} is {value}, not the one declared"));
            }
        }
        Ok(found)
    }
}

/// Returns the headers for these checksums.
pub fn checksum_headers(found: &Checksum) -> impl Iterator<Item = (&'static str, &str)> {
    let values = [
        (CRC32, &found.checksum_crc32),
        (CRC32C, &found.checksum_crc32c),
        (CRC64, &found.checksum_crc64nvme),
        (SHA1, &found.checksum_sha1),
        (SHA256, &found.checksum_sha256),
    ];
    values.into_iter().filter_map(|(name, value)| Some((name, value.as_deref()?)))
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;
    use md5::{Digest, Md5};

    use super::*;

    fn check(headers: &[(&'static str, &'static str)], content: &[u8]) -> Option<String> {
        let parse = |(name, value): &(&'static str, &'static str)| {
            (name.parse().unwrap(), HeaderValue::from_static(value))
        };
        let mut expected = Expected::of(&headers.iter().map(parse).collect(), None);
        expected.update(content);
        expected.check(&Md5::digest(content).into()).err().map(|error| error.code().as_str().to_owned())
    }

    #[test]
    fn each_declared_checksum_is_compared() {
        for (name, right, wrong) in [
            ("content-md5", "XUFAKrxLKna5cZ2REBfFkg==", "XUFAKrxLKna5cZ2REBfFkQ=="),
            (CRC32, "NhCmhg==", "NhCmhQ=="),
            (CRC32C, "mnG7TA==", "mnG7TQ=="),
            (SHA1, "qvTGHdzF6KLavt4PO0gs2a6pQ00=", "qvTGHdzF6KLavt4PO0gs2a6pQ0A="),
            (SHA256, "LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=", "LPJN"),
        ] {
            assert_eq!(check(&[(name, right)], b"hello"), None, "{name}");
            assert_eq!(check(&[(name, wrong)], b"hello").as_deref(), Some("BadDigest"), "{name}");
        }
    }

    #[test]
    fn content_without_a_checksum_gets_one() {
        let found = |headers: &HeaderMap| {
            let mut expected = Expected::of(headers, None).or_crc64();
            expected.update(b"123456789");
            expected.check(&[0; 16]).unwrap()
        };
        assert_eq!(found(&HeaderMap::new()).checksum_crc64nvme.as_deref(), Some("rosUhgp5mIg="));
        let declared = HeaderMap::from_iter([(CRC32.parse().unwrap(), HeaderValue::from_static("y/Q5Jg=="))]);
        assert_eq!(found(&declared).checksum_crc64nvme, None);
    }

    #[test]
    fn a_checksum_that_cannot_be_one_is_refused() {
        assert_eq!(check(&[("content-md5", "short")], b"").as_deref(), Some("InvalidDigest"));
        assert_eq!(check(&[("x-amz-trailer", CRC32)], b"").as_deref(), Some("InvalidRequest"));
    }
}
