//! Who claims to have signed a request.

use http::header::AUTHORIZATION;
use http::{HeaderMap, Uri};

/// Returns the access key id from a request's AWS signature.
pub fn signer<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> Option<&'a str> {
    presigned_by(uri).or_else(|| {
        let value = headers.get(AUTHORIZATION)?.to_str().ok()?;
        let four =
            value.strip_prefix("AWS4-HMAC-SHA256 ").and_then(|fields| fields.split("Credential=").nth(1));
        let two = value.strip_prefix("AWS ");
        four.or(two)?.split(['/', ':', ',']).next()
    })
}

/// Returns the access key id in a presigned URL.
pub fn presigned_by(uri: &Uri) -> Option<&str> {
    let mut pairs = uri.query()?.split('&').filter_map(|pair| pair.split_once('='));
    let (_, value) = pairs.find(|(name, _)| ["X-Amz-Credential", "AWSAccessKeyId"].contains(name))?;
    value.split(['/', '%']).next()
}
