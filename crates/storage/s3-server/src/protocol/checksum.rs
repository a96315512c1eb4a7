//! Content checksums, in headers or trailers.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::HeaderMap;
use s3s::checksum::ChecksumHasher;
use s3s::dto::Checksum;
use s3s::{S3Result, TrailingHeaders, s3_error};

use super::Algorithm;

/// The checksums that content must match.
pub struct Expected {
    headers: HeaderMap,
    trailers: Option<TrailingHeaders>,
    /// Those whose headers precede the content, or are announced by `x-amz-trailer`.
    declared: Vec<Algorithm>,
    /// Those that are computed although there is nothing to compare them with.
    further: Vec<Algorithm>,
    hasher: ChecksumHasher,
}

impl Expected {
    /// Parses the checksums that a request declares. One that it only names is computed.
    pub fn of(headers: &HeaderMap, trailers: Option<TrailingHeaders>) -> Self {
        let text = |name| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let is_announced = |header: &str| {
            text("x-amz-trailer").split(',').any(|name| name.trim().eq_ignore_ascii_case(header))
        };
        let is_declared = |algorithm: &Algorithm| {
            headers.contains_key(algorithm.header()) || is_announced(algorithm.header())
        };
        let declared = Algorithm::ALL.into_iter().filter(is_declared).collect();
        let hasher = ChecksumHasher::default();
        let expected = Self { headers: headers.clone(), trailers, declared, further: Vec::new(), hasher };
        expected.also(Algorithm::named(text("x-amz-sdk-checksum-algorithm")))
    }

    /// Computes a further checksum. Call it before the first [`update`](Self::update).
    #[must_use]
    pub fn also(mut self, algorithm: Option<Algorithm>) -> Self {
        self.further.extend(algorithm);
        self.hasher = Algorithm::hasher(self.declared.iter().chain(&self.further).copied());
        self
    }

    /// Computes a CRC64NVME if no other checksum is, as S3 does.
    #[must_use]
    pub fn or_crc64(self) -> Self {
        let has_none = self.declared.is_empty() && self.further.is_empty();
        self.also(has_none.then_some(Algorithm::Crc64Nvme))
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
        for algorithm in self.declared {
            let (name, value) = (algorithm.header(), algorithm.value(&found).expect("it was computed"));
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
    Algorithm::ALL.into_iter().filter_map(|algorithm| Some((algorithm.header(), algorithm.value(found)?)))
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;
    use md5::{Digest, Md5};

    use super::*;

    const CRC32: &str = Algorithm::Crc32.header();
    const CRC32C: &str = Algorithm::Crc32c.header();
    const SHA1: &str = Algorithm::Sha1.header();
    const SHA256: &str = Algorithm::Sha256.header();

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
