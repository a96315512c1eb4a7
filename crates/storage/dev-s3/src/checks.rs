//! Validation of request headers for directory buckets.

use axum::body::{Body, to_bytes};
use braid_s3_server::protocol::Expected;
use http::{HeaderMap, HeaderName};
use s3s::{S3Result, s3_error};

const STORAGE_CLASS: HeaderName = HeaderName::from_static("x-amz-storage-class");

/// The only storage class of a directory bucket.
pub(crate) const CLASS: &str = "EXPRESS_ONEZONE";

/// Headers for features that directory buckets lack.
const MISSING: [&str; 13] = [
    "x-amz-acl",
    "x-amz-grant-full-control",
    "x-amz-grant-read",
    "x-amz-grant-read-acp",
    "x-amz-grant-write",
    "x-amz-grant-write-acp",
    "x-amz-object-lock-legal-hold",
    "x-amz-object-lock-mode",
    "x-amz-object-lock-retain-until-date",
    "x-amz-request-payer",
    "x-amz-tagging",
    "x-amz-tagging-directive",
    "x-amz-website-redirect-location",
];

/// Rejects a request with headers that a directory bucket does not support.
///
/// # Errors
/// `InvalidRequest` for `Content-MD5`, `InvalidStorageClass`, `NotImplemented`.
pub(crate) fn check_headers(headers: &HeaderMap) -> S3Result<()> {
    if headers.contains_key("content-md5") {
        return Err(s3_error!(InvalidRequest, "This bucket does not support Content Md5 header."));
    }
    if let Some(class) = headers.get(STORAGE_CLASS).filter(|class| *class != CLASS) {
        return Err(s3_error!(
            InvalidStorageClass,
            "a directory bucket has the class {CLASS}, not {class:?}"
        ));
    }
    match MISSING.iter().find(|name| headers.contains_key(**name)) {
        Some(name) => Err(s3_error!(NotImplemented, "a directory bucket does not support \"{name}\"")),
        None => Ok(()),
    }
}

/// Maximum XML size of 1,000 keys of 1,024 bytes.
const LONGEST_DELETION: usize = 8 << 20;

/// Reads the body of `DeleteObjects` and verifies its checksum, which directory buckets require.
///
/// # Errors
/// `InvalidRequest` if there is no checksum, `BadDigest`, `MaxMessageLengthExceeded`.
pub(crate) async fn check_deletion(headers: &HeaderMap, body: Body) -> S3Result<Body> {
    let mut names = headers.keys().map(HeaderName::as_str);
    let is_checksum = |name: &str| name.starts_with("x-amz-checksum-") || name == "x-amz-trailer";
    if !names.any(is_checksum) {
        return Err(s3_error!(
            InvalidRequest,
            "DeleteObjects needs a checksum, such as x-amz-checksum-crc32"
        ));
    }
    if headers.contains_key("x-amz-trailer") {
        return Err(s3_error!(NotImplemented, "the checksum of DeleteObjects must be in a header"));
    }
    let body = to_bytes(body, LONGEST_DELETION).await;
    let body = body.map_err(|_| s3_error!(MaxMessageLengthExceeded, "the request is too long"))?;
    let mut expected = Expected::of(headers, None);
    expected.update(&body);
    // There is no declared MD5: that was rejected earlier.
    expected.check(&[0; 16])?;
    Ok(Body::from(body))
}

/// Removes the storage class header, which is redundant and which an ordinary bucket would reject.
pub(crate) fn drop_class(headers: &mut HeaderMap) {
    headers.remove(STORAGE_CLASS);
}
