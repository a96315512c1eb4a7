//! Verification of data against entity tags.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::integrity::{Crc, ObservedObject, Recorded, Verdict, is_directory_bucket, looks_like_md5};
use braid_types::{Entry, Time};
use http::HeaderMap;
use reqwest::{Response, Url};

/// Returns the entity tag of a response, without quotes.
pub(super) fn etag(headers: &HeaderMap) -> Option<String> {
    let value = headers.get(http::header::ETAG)?.to_str().ok()?;
    Some(value.trim_start_matches("W/").trim_matches('"').to_owned())
}

/// Returns the MD5 that Azure keeps beside an ETag, which there proves no content.
pub(super) fn blob_md5(headers: &HeaderMap) -> Option<String> {
    let is_of_whole =
        headers.contains_key("x-ms-version") && !headers.contains_key(http::header::CONTENT_RANGE);
    let value =
        headers.get("x-ms-blob-content-md5").or(headers.get("content-md5").filter(|_| is_of_whole))?;
    STANDARD.decode(value).ok().map(hex::encode)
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
    url.host_str().is_some_and(|host| host.contains(".s3express-")) || is_directory_bucket(bucket)
}

/// Returns the store's CRC of the whole object, if the response has one.
pub(super) fn stored_crc(headers: &HeaderMap) -> Option<Crc> {
    Crc::of_response(|name| headers.get(name)?.to_str().ok())
}

/// Returns what a response says of an entry's object. The caller checks its size.
pub(super) fn found_in(response: &Response, entry: &Entry) -> ObservedObject {
    let md5 = blob_md5(response.headers()).filter(|_| looks_like_md5(&entry.checksum));
    let modified = response.headers().get(http::header::LAST_MODIFIED).and_then(|value| value.to_str().ok());
    ObservedObject {
        size: entry.size,
        etag: md5.or_else(|| etag(response.headers())).unwrap_or_default(),
        has_opaque_etag: !tags_are_md5(response.url(), response.headers()),
        modified: modified.and_then(Time::parse_http_date).map(|time| time.seconds),
    }
}

/// Returns what an entry records, assuming that its storage is a copy. Finding that out takes requests, which only data that is
/// unproven under this assumption needs.
pub(super) fn recorded_as_copy(entry: &Entry) -> Recorded {
    Recorded { copied_until: Some(i64::MAX), ..Recorded::of(entry, "") }
}

/// Returns whether the MD5 of a download can change the verdict on it.
pub(super) fn needs_md5(recorded: &Recorded, found: &ObservedObject, crc: Option<&Crc>) -> bool {
    match recorded.judge(found) {
        Verdict::Same => recorded.needs_md5(found, crc.is_some()),
        // The server may say that the storage is no copy, and then the MD5 decides.
        _ => looks_like_md5(&recorded.checksum),
    }
}

/// Judges all data of an entry by the checksums that it has passed through, assuming that its storage is a copy.
pub(super) fn judge_received(
    entry: &Entry,
    found: &ObservedObject,
    crc: Option<&Crc>,
    md5: Option<&str>,
) -> Verdict {
    if !crc.is_none_or(Crc::is_right) {
        return Verdict::Other;
    }
    let recorded = recorded_as_copy(entry);
    match md5 {
        Some(md5) => recorded.judge_whole(found, md5),
        None => recorded.judge(found),
    }
}

/// Returns whether data with this MD5 was stored under `tag`.
pub(super) fn stored_as(md5: &str, tag: &str, tags_are_md5: bool) -> bool {
    md5 == tag || !(tags_are_md5 && looks_like_md5(tag))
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
    fn the_md5_of_a_blob_is_never_that_of_a_range_or_of_another_store() {
        let (md5, azure) = ("kAFQmDzST7DWlj99KOF/cg==", ("x-ms-version", "2023-11-03"));
        let range = ("content-range", "bytes 0-1/3");
        for (pairs, expected) in [
            (&[azure, ("content-md5", md5)][..], Some(DATA)),
            (&[azure, range, ("x-ms-blob-content-md5", md5)], Some(DATA)),
            (&[azure, range, ("content-md5", md5)], None),
            (&[("content-md5", md5)], None),
        ] {
            assert_eq!(blob_md5(&headers(pairs)).as_deref(), expected, "{pairs:?}");
        }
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
            let mut stored = stored_crc(&said).unwrap();
            data.as_bytes().chunks(2).for_each(|chunk| stored.update(chunk));
            assert_eq!(stored.is_right(), is_right);
        }
        assert!(stored_crc(&headers(&[])).is_none());
    }

    #[test]
    fn an_md5_is_computed_only_where_it_decides() {
        let crc = stored_crc(&headers(&[("x-amz-checksum-crc64nvme", "rosUhgp5mIg=")]));
        for (checksum, etag, has_opaque_etag, crc, expected) in [
            (DATA, DATA, false, None, true),
            (DATA, DATA, false, crc.as_ref(), false),
            (DATA, DATA, true, None, false),
            (DATA, OTHER, true, crc.as_ref(), true),
            (DATA, PARTS, false, None, false),
            (PARTS, PARTS, false, None, false),
            (PARTS, OTHER, false, None, false),
        ] {
            let recorded = Recorded {
                address: "s3://lake/a".to_owned(),
                size: 3,
                checksum: checksum.to_owned(),
                checksum_source: braid_types::ChecksumSource::Unknown,
                modified: 0,
                is_own: false,
                copied_until: Some(i64::MAX),
            };
            let found = ObservedObject { size: 3, etag: etag.to_owned(), has_opaque_etag, modified: None };
            assert_eq!(needs_md5(&recorded, &found, crc), expected, "{checksum} {found:?} {crc:?}");
        }
    }

    #[test]
    fn stored_data_is_checked_where_it_can_be() {
        assert!(stored_as(DATA, DATA, true));
        assert!(!stored_as(DATA, OTHER, true));
        assert!(stored_as(DATA, OTHER, false));
        assert!(stored_as(DATA, PARTS, true));
    }
}
