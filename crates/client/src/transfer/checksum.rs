//! Verification of data against entity tags.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use crc_fast::{CrcAlgorithm, Digest};
use http::HeaderMap;
use reqwest::Url;

/// Returns the entity tag of a response, without quotes.
pub(super) fn etag(headers: &HeaderMap) -> Option<String> {
    let value = headers.get(http::header::ETAG)?.to_str().ok()?;
    Some(value.trim_start_matches("W/").trim_matches('"').to_owned())
}

/// Returns whether the object store's entity tags of single uploads are MD5s. S3's are, except for data
/// encrypted with customer or KMS keys, and in directory buckets.
pub(super) fn tags_are_md5(url: &Url, headers: &HeaderMap) -> bool {
    let header = |name| headers.get(name).and_then(|value| value.to_str().ok());
    let by_key_service =
        header("x-amz-server-side-encryption").is_some_and(|algorithm| algorithm.starts_with("aws:kms"));
    let by_customer = header("x-amz-server-side-encryption-customer-algorithm").is_some();
    !by_key_service && !by_customer && !is_in_directory_bucket(url)
}

/// Returns whether `url` is in a directory bucket. The bucket name is in the host name or at the start of the
/// path.
fn is_in_directory_bucket(url: &Url) -> bool {
    let bucket = url.path_segments().and_then(|mut segments| segments.next()).unwrap_or_default();
    url.host_str().is_some_and(|host| host.contains(".s3express-")) || bucket.ends_with("--x-s3")
}

/// The running CRC64NVME of received data, and the one that the object store reported.
pub(super) struct StoredChecksum {
    digest: Digest,
    expected: String,
}

impl StoredChecksum {
    /// Starts from the response that carries the first byte. Returns `None` if the store reported no
    /// checksum.
    pub(super) fn of(headers: &HeaderMap) -> Option<Self> {
        let expected = headers.get("x-amz-checksum-crc64nvme")?.to_str().ok()?.to_owned();
        Some(Self { digest: Digest::new(CrcAlgorithm::Crc64Nvme), expected })
    }

    pub(super) fn update(&mut self, chunk: &[u8]) {
        self.digest.update(chunk);
    }

    /// Returns whether the received data matches the stored checksum.
    pub(super) fn is_right(&self) -> bool {
        STANDARD.encode(self.digest.finalize().to_be_bytes()) == self.expected
    }
}

/// Returns whether data with this MD5 was stored under `tag`.
pub(super) fn stored_as(md5: &str, tag: &str, tags_are_md5: bool) -> bool {
    md5 == tag || !(tags_are_md5 && looks_like_md5(tag))
}

/// Returns whether data with this MD5 matches an entry with `checksum`, given that the store reports `tag`.
pub(super) fn described_by(md5: &str, checksum: &str, tag: Option<&str>, tags_are_md5: bool) -> bool {
    match tag {
        _ if md5 == checksum => true,
        None => !looks_like_md5(checksum),
        Some(tag) => tag == checksum && stored_as(md5, tag, tags_are_md5),
    }
}

/// Returns whether data of the right size may match an entry with `checksum` although its entity tag differs:
/// a copy gets a new tag, unless tags are the MD5 of the whole data.
pub(super) fn may_be_a_copy(checksum: &str, tags_are_md5: bool) -> bool {
    !(tags_are_md5 && looks_like_md5(checksum))
}

pub(super) fn looks_like_md5(text: &str) -> bool {
    text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

#[cfg(test)]
mod tests {
    use super::*;

    const DATA: &str = "900150983cd24fb0d6963f7d28e17f72";
    const OTHER: &str = "d41d8cd98f00b204e9800998ecf8427e";
    const PARTS: &str = "900150983cd24fb0d6963f7d28e17f72-2";

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
    }

    #[test]
    fn tags_lose_their_quotes() {
        assert_eq!(etag(&headers(&[("etag", "\"abc\"")])).as_deref(), Some("abc"));
        assert_eq!(etag(&headers(&[("etag", "W/\"abc\"")])).as_deref(), Some("abc"));
        assert_eq!(etag(&headers(&[])), None);
    }

    #[test]
    fn some_tags_are_no_md5() {
        let are_md5 =
            |url: &str, pairs: &[(&'static str, &str)]| tags_are_md5(&url.parse().unwrap(), &headers(pairs));
        let ordinary = "https://b.s3.amazonaws.com/key";
        assert!(are_md5(ordinary, &[("x-amz-server-side-encryption", "AES256")]));
        assert!(!are_md5(ordinary, &[("x-amz-server-side-encryption", "aws:kms")]));
        assert!(!are_md5(ordinary, &[("x-amz-server-side-encryption-customer-algorithm", "AES256")]));
        for directory in [
            "https://b--use1-az4--x-s3.s3express-use1-az4.us-east-1.amazonaws.com/key",
            "http://127.0.0.1:9000/b--use1-az4--x-s3/key",
        ] {
            assert!(!are_md5(directory, &[]), "{directory}");
        }
    }

    #[test]
    fn the_checksum_of_the_store_is_compared() {
        let said = headers(&[("x-amz-checksum-crc64nvme", "rosUhgp5mIg=")]);
        for (data, is_right) in [("123456789", true), ("123456780", false)] {
            let mut stored = StoredChecksum::of(&said).unwrap();
            data.as_bytes().chunks(2).for_each(|chunk| stored.update(chunk));
            assert_eq!(stored.is_right(), is_right);
        }
        assert!(StoredChecksum::of(&headers(&[])).is_none());
    }

    #[test]
    fn stored_data_is_checked_where_it_can_be() {
        assert!(stored_as(DATA, DATA, true));
        assert!(!stored_as(DATA, OTHER, true));
        assert!(stored_as(DATA, OTHER, false));
        assert!(stored_as(DATA, PARTS, true));
    }

    #[test]
    fn downloaded_data_is_checked_where_it_can_be() {
        assert!(described_by(DATA, DATA, Some(OTHER), true), "the data itself is right");
        assert!(!described_by(DATA, OTHER, Some(OTHER), true), "broken on the way");
        assert!(described_by(DATA, OTHER, Some(OTHER), false), "the store vouches for it");
        assert!(described_by(DATA, PARTS, Some(PARTS), true), "the store vouches for it");
        assert!(!described_by(DATA, PARTS, Some(DATA), true), "other data");
        assert!(!described_by(DATA, OTHER, None, true));
        assert!(described_by(DATA, PARTS, None, true), "nothing to check by");
    }
}
