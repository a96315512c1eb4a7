//! Whose share an HTTP request counts against before it is authenticated.

use axum::http::HeaderMap;
use axum::http::header::{AUTHORIZATION, COOKIE};
use braid_resources::shares::Tenant;

/// Returns a tenant for the credentials that a request presents, in its headers or as the key that presigned its URL.
///
/// They can be made up, but such a request is refused before it has held anything for long.
pub(super) fn sender(headers: &HeaderMap, presigned_by: Option<&str>) -> Tenant {
    let header = |name| headers.get(name)?.to_str().ok();
    let credentials =
        header(AUTHORIZATION).map(without_signature).or(presigned_by).or_else(|| header(COOKIE));
    credentials.map(|credentials| Tenant::new(credentials, None)).unwrap_or_default()
}

/// Leaves only the access key of S3's header, whose signature differs in each request.
fn without_signature(authorization: &str) -> &str {
    let signed = authorization.split_once("Credential=").and_then(|(_, scope)| scope.split_once('/'));
    let legacy = || authorization.strip_prefix("AWS ")?.split_once(':');
    signed.or_else(legacy).map_or(authorization, |(key, _)| key)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn authorized(value: &str) -> Tenant {
        sender(&HeaderMap::from_iter([(AUTHORIZATION, value.parse().unwrap())]), None)
    }

    #[test]
    fn the_requests_of_one_key_have_one_share_however_they_are_signed() {
        let key = sender(&HeaderMap::new(), Some("KEY"));
        assert_eq!(authorized("AWS4-HMAC-SHA256 Credential=KEY/20270101/us-east-1/s3, Signature=1"), key);
        assert_eq!(authorized("AWS KEY:signature"), key);
        assert_ne!(authorized("AWS OTHER:signature"), key);
        assert_ne!(authorized("Bearer one"), authorized("Bearer two"));
    }
}
