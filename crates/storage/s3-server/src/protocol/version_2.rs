//! Signature Version 2 in presigned URLs.
//!
//! By default, boto3 still signs URLs this way for `us-east-1` and other old regions. Such a URL may only
//! read an object. The protocol library checks it too, including its expiry, but compares signatures byte by
//! byte, so they are first compared here in constant time.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_objects::decode_name;
use hmac::{Hmac, KeyInit, Mac};
use http::{HeaderMap, Method, Uri, request::Parts};
use s3s::auth::{S3Auth, SecretKey};
use s3s::{S3Result, s3_error as refuse};
use sha1::Sha1;

use super::parameters::parameters;

/// The parameters that a signature covers, in order. Anyone with the URL can change the rest of the query.
const SIGNED: [&str; 9] = [
    "partNumber",
    "response-cache-control",
    "response-content-disposition",
    "response-content-encoding",
    "response-content-language",
    "response-content-type",
    "response-expires",
    "uploadId",
    "versionId",
];

/// Returns whether a URL has a Version 2 signature. Encoded parameter names count too, because the library
/// decodes them.
pub(super) fn is_in_url(uri: &Uri) -> bool {
    let mut names = parameters(uri).filter_map(|(name, _)| decode_name(name));
    names.any(|name| ["AWSAccessKeyId", "Signature"].contains(&name.as_str()))
}

/// Verifies the signature in a request's URL. `bucket` is the bucket in its host name, if any.
///
/// # Errors
/// `AccessDenied` if a parameter is missing, `SignatureDoesNotMatch`, or the error from `keys` for an unknown
/// key.
pub(super) async fn check(request: &Parts, bucket: Option<&str>, keys: &dyn S3Auth) -> S3Result<()> {
    let value = |wanted: &str| {
        let found = parameters(&request.uri).find(|(name, _)| *name == wanted);
        let value = found.and_then(|(_, value)| decode_name(value));
        value.ok_or_else(|| {
            refuse!(AccessDenied, "a Version 2 presigned URL needs the parameter \"{wanted}\"")
        })
    };
    let (key_id, expires, signature) = (value("AWSAccessKeyId")?, value("Expires")?, value("Signature")?);
    let signature = STANDARD.decode(signature).map_err(|_| mismatch())?;
    let secret = keys.get_secret_key(&key_id).await?;
    let resource = resource(&request.uri, bucket);
    let text = text_to_sign(&request.method, &request.headers, &expires, &resource);
    verify(&secret, &text, &signature)
}

fn verify(secret: &SecretKey, text: &str, signature: &[u8]) -> S3Result<()> {
    let mac = Hmac::<Sha1>::new_from_slice(secret.expose().as_bytes()).expect("a key may have any length");
    // This comparison takes constant time.
    mac.chain_update(text).verify_slice(signature).map_err(|_| mismatch())
}

fn mismatch() -> s3s::S3Error {
    refuse!(SignatureDoesNotMatch, "the signature in the URL does not match this request and key")
}

fn text_to_sign(method: &Method, headers: &HeaderMap, expires: &str, resource: &str) -> String {
    let value = |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let (md5, content_type) = (value("content-md5"), value("content-type"));
    format!("{method}\n{md5}\n{content_type}\n{expires}\n{}{resource}", amazon_headers(headers))
}

/// Returns the `x-amz-` headers in order, one per line.
fn amazon_headers(headers: &HeaderMap) -> String {
    let mut names: Vec<&str> = headers.keys().map(http::HeaderName::as_str).collect();
    names.retain(|name| name.starts_with("x-amz-"));
    names.sort_unstable();
    let line = |name: &str| {
        let values = headers.get_all(name).iter().map(|value| value.to_str().unwrap_or_default().trim());
        format!("{name}:{}\n", values.collect::<Vec<_>>().join(","))
    };
    names.into_iter().map(line).collect()
}

fn resource(uri: &Uri, bucket: Option<&str>) -> String {
    let bucket = bucket.map(|bucket| format!("/{bucket}")).unwrap_or_default();
    let signed = SIGNED.iter().filter_map(|wanted| {
        let (name, value) = parameters(uri).find(|(name, _)| name == wanted)?;
        let value = decode_name(value).unwrap_or_default();
        Some(if value.is_empty() { name.to_owned() } else { format!("{name}={value}") })
    });
    let signed = signed.collect::<Vec<_>>().join("&");
    let separator = if signed.is_empty() { "" } else { "?" };
    format!("{bucket}{}{separator}{signed}", uri.path())
}

#[cfg(test)]
mod tests {
    use http::Request;
    use s3s::auth::SimpleAuth;

    use super::*;

    const SECRET: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

    async fn outcome(url: &str, bucket: Option<&str>, headers: &[(&str, &str)]) -> Option<String> {
        let mut request = Request::get(url);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let (request, ()) = request.body(()).unwrap().into_parts();
        let keys = SimpleAuth::from_single("AKIAIOSFODNN7EXAMPLE", SECRET);
        let refused = check(&request, bucket, &keys).await.err();
        refused.map(|error| error.code().as_str().to_owned())
    }

    /// The example from S3's documentation.
    const SIGNED: &str =
        "AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE&Signature=1No4mq5ETf02z8aet9voy6gui6E%3D&Expires=1175139620";

    #[tokio::test]
    async fn a_url_is_taken_as_it_was_signed() {
        let by_host = format!("/photos/puppy.jpg?{SIGNED}");
        assert_eq!(outcome(&by_host, Some("awsexamplebucket1"), &[]).await, None);
        let by_path = format!("/awsexamplebucket1/photos/puppy.jpg?{SIGNED}");
        assert_eq!(outcome(&by_path, None, &[]).await, None);
        let mismatch = Some("SignatureDoesNotMatch".to_owned());
        for changed in [
            by_path.replace("puppy", "kitten"),
            by_path.replace("1175139620", "2175139620"),
            by_path.replace("1No4", "2No4"),
            by_path.replace("1No4mq5ETf02z8aet9voy6gui6E%3D", "1No4"),
            format!("{by_path}&response-content-type=text/html"),
        ] {
            assert_eq!(outcome(&changed, None, &[]).await, mismatch, "{changed}");
        }
        assert_eq!(outcome(&by_path, None, &[("x-amz-copy-source", "a/b")]).await, mismatch);
        let unknown = by_path.replace("AKIA", "BKIA");
        assert_eq!(outcome(&unknown, None, &[]).await.as_deref(), Some("NotSignedUp"));
        let encoded = by_path.replace("Signature", "Signat%75re");
        assert!(is_in_url(&encoded.parse().unwrap()));
        assert_eq!(outcome(&encoded, None, &[]).await.as_deref(), Some("AccessDenied"));
        let half = "/awsexamplebucket1/photos/puppy.jpg?Signature=1No4";
        assert_eq!(outcome(half, None, &[]).await.as_deref(), Some("AccessDenied"));
    }

    #[tokio::test]
    async fn parameters_and_headers_are_signed_in_order() {
        let url = "/b/key?response-content-type=text%2Fplain%3B%20x&partNumber=1&AWSAccessKeyId=AKIAIOSFODNN7EXAMPLE\
                   &Signature=RXvC2LEDe%2FDK5HhoXwfAeNNekiY%3D&Expires=1175139620";
        let headers = [("x-amz-b", "3"), ("x-amz-a", "1"), ("x-amz-a", " 2 ")];
        assert_eq!(outcome(url, None, &headers).await, None);
    }
}
