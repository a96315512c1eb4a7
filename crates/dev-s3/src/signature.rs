//! Signature Version 4: parsing, verification and signing.
//!
//! The protocol library verifies signatures too, but rejects the scope `s3express`. So requests for directory
//! buckets are verified here and re-signed for the library.

use hmac::digest::MacError;
use hmac::{Hmac, KeyInit, Mac};
use http::header::{AUTHORIZATION, HeaderName};
use http::request::Parts;
use http::{HeaderMap, HeaderValue};
use s3s::{S3Result, s3_error};
use sha2::{Digest, Sha256};

use crate::target::{Target, decode, encode_path, query};

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
pub(crate) const PAYLOAD: HeaderName = HeaderName::from_static("x-amz-content-sha256");
const DATE: HeaderName = HeaderName::from_static("x-amz-date");
const UNSIGNED: &str = "UNSIGNED-PAYLOAD";

/// The unverified signature fields of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Claim {
    pub(crate) key_id: String,
    /// Date, region and service.
    pub(crate) scope: [String; 3],
    /// The signing time, as written in the request.
    pub(crate) signed_at: String,
    /// Lifetime of a presigned URL in seconds; `None` for a signature in a header.
    pub(crate) lives: Option<u64>,
    headers: Vec<String>,
    pub(crate) signature: String,
}

impl Claim {
    /// Parses the signature of a request.
    ///
    /// # Errors
    /// `AccessDenied` if there is no signature, or the matching S3 error if it is incomplete.
    pub(crate) fn of(request: &Parts, target: &Target) -> S3Result<Self> {
        if target.asks("X-Amz-Signature") {
            return Self::of_url(target);
        }
        let header = request.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
        let header = header.ok_or_else(|| s3_error!(AccessDenied, "requests must be signed"))?;
        Self::of_header(header, &request.headers)
    }

    fn of_url(target: &Target) -> S3Result<Self> {
        let value = |name: &str| {
            let value = target.parameter(name).map(str::to_owned);
            value.ok_or_else(|| s3_error!(AuthorizationQueryParametersError, "the URL lacks \"{name}\""))
        };
        let lives = value("X-Amz-Expires")?.parse().ok().filter(|seconds| (1..=604_800).contains(seconds));
        let lives = lives.ok_or_else(|| {
            s3_error!(AuthorizationQueryParametersError, "X-Amz-Expires must be 1 to 604800 seconds")
        })?;
        Self::new(
            &value("X-Amz-Credential")?,
            value("X-Amz-Date")?,
            &value("X-Amz-SignedHeaders")?,
            value("X-Amz-Signature")?,
            Some(lives),
        )
    }

    fn of_header(header: &str, headers: &HeaderMap) -> S3Result<Self> {
        let fields = header
            .strip_prefix(ALGORITHM)
            .ok_or_else(|| s3_error!(InvalidRequest, "the signature must use Version 4, {ALGORITHM}"))?;
        let field = |wanted: &str| {
            let mut fields = fields.split(',').filter_map(|field| field.trim().split_once('='));
            let found = fields.find(|(name, _)| *name == wanted).map(|(_, value)| value.to_owned());
            found.ok_or_else(|| s3_error!(AuthorizationHeaderMalformed, "the header lacks \"{wanted}\""))
        };
        let signed_at = headers.get(DATE).and_then(|value| value.to_str().ok());
        let signed_at = signed_at.ok_or_else(|| s3_error!(AccessDenied, "the request lacks {DATE}"))?;
        let (credential, signed, signature) =
            (field("Credential")?, field("SignedHeaders")?, field("Signature")?);
        Self::new(&credential, signed_at.to_owned(), &signed, signature, None)
    }

    fn new(
        credential: &str,
        signed_at: String,
        signed_headers: &str,
        signature: String,
        lives: Option<u64>,
    ) -> S3Result<Self> {
        let malformed = || s3_error!(AuthorizationHeaderMalformed, "the credential is malformed");
        let parts: Vec<&str> = credential.rsplitn(5, '/').collect();
        let ["aws4_request", service, region, date, key_id] = parts[..] else { return Err(malformed()) };
        if !["s3", "s3express"].contains(&service) || !signed_at.starts_with(date) {
            return Err(malformed());
        }
        let headers = signed_headers.split(';').map(str::to_owned).collect();
        let scope = [date, region, service].map(str::to_owned);
        Ok(Self { key_id: key_id.to_owned(), scope, signed_at, lives, headers, signature })
    }

    /// Verifies that the request, as received, is signed with this secret.
    ///
    /// # Errors
    /// `SignatureDoesNotMatch`; `AccessDenied` if an `x-amz-` header is not signed.
    pub(crate) fn verify(&self, request: &Parts, target: &Target, secret: &str) -> S3Result<()> {
        let mismatch =
            || s3_error!(SignatureDoesNotMatch, "the signature does not match this request and key");
        if let Some(name) = self.unsigned_header(&request.headers) {
            let message = "There were headers present in the request which were not signed";
            return Err(s3_error!(AccessDenied, "{message}: {name}"));
        }
        let signed = canonical(request, target, &self.headers);
        let given = hex::decode(&self.signature).map_err(|_| mismatch())?;
        let mac = mac_of(secret, &self.scope, &self.signed_at, &signed);
        mac.verify(&given).map_err(|_| mismatch())
    }

    /// Returns a header that must be signed but is not.
    fn unsigned_header<'a>(&self, headers: &'a HeaderMap) -> Option<&'a str> {
        let mut names = headers.keys().map(HeaderName::as_str).filter(|name| name.starts_with("x-amz-"));
        names.find(|name| *name != PAYLOAD.as_str() && !self.headers.iter().any(|signed| signed == name))
    }
}

/// Returns the payload hash or signing mode that the request declares.
pub(crate) fn payload(request: &Parts) -> &str {
    request.headers.get(PAYLOAD).and_then(|value| value.to_str().ok()).unwrap_or(UNSIGNED)
}

/// Signs a request at `now`, in a header, for the service `s3`.
pub(crate) fn sign(request: &mut Parts, key_id: &str, secret: &str, now: &str) {
    let value = |text: &str| HeaderValue::from_str(text).expect("signatures are ASCII");
    let payload = payload(request).to_owned();
    request.headers.insert(PAYLOAD, value(&payload));
    request.headers.insert(DATE, value(now));
    let names = request.headers.keys().map(HeaderName::as_str);
    let mut headers: Vec<String> =
        names.filter(|name| *name == "host" || name.starts_with("x-amz-")).map(str::to_owned).collect();
    headers.sort_unstable();
    let scope = [&now[..8], "us-east-1", "s3"].map(str::to_owned);
    let signed = canonical(request, &Target::of(request), &headers);
    let signature = hex::encode(mac_of(secret, &scope, now, &signed).bytes());
    let authorization = format!(
        "{ALGORITHM} Credential={key_id}/{}/aws4_request, SignedHeaders={}, Signature={signature}",
        scope.join("/"),
        headers.join(";")
    );
    request.headers.insert(AUTHORIZATION, value(&authorization));
}

/// Returns the canonical request.
fn canonical(request: &Parts, target: &Target, signed_headers: &[String]) -> String {
    let query = query(target.parameters.iter().filter(|(name, _)| name != "X-Amz-Signature"));
    let path = encode_path(&decode(request.uri.path()));
    let headers: String =
        signed_headers.iter().map(|name| format!("{name}:{}\n", header(&request.headers, name))).collect();
    let (method, names, payload) = (&request.method, signed_headers.join(";"), payload(request));
    format!("{method}\n{path}\n{query}\n{headers}\n{names}\n{payload}")
}

fn header(headers: &HeaderMap, name: &str) -> String {
    let values = headers.get_all(name).iter().map(|value| {
        let text = String::from_utf8_lossy(value.as_bytes());
        text.split(' ').filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
    });
    values.collect::<Vec<_>>().join(",")
}

fn mac_of(secret: &str, scope: &[String; 3], signed_at: &str, canonical: &str) -> Signature {
    let digest = hex::encode(Sha256::digest(canonical));
    let text = format!("{ALGORITHM}\n{signed_at}\n{}/aws4_request\n{digest}", scope.join("/"));
    mac(&signing_key(secret, scope), &text)
}

/// Derives the signing key for a date, region and service from a secret.
pub(crate) fn signing_key(secret: &str, scope: &[String; 3]) -> Vec<u8> {
    let parts = scope.iter().map(String::as_str).chain(["aws4_request"]);
    parts.fold(format!("AWS4{secret}").into_bytes(), |key, part| mac(&key, part).bytes())
}

/// Computes the signature of a string.
pub(crate) fn mac(key: &[u8], text: &str) -> Signature {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("a key may have any length");
    Signature(mac.chain_update(text))
}

/// A locally computed signature.
pub(crate) struct Signature(Hmac<Sha256>);

impl Signature {
    pub(crate) fn bytes(self) -> Vec<u8> {
        self.0.finalize().into_bytes().to_vec()
    }

    /// Compares the signature with `given` in constant time.
    pub(crate) fn verify(self, given: &[u8]) -> Result<(), MacError> {
        self.0.verify_slice(given)
    }
}

#[cfg(test)]
mod tests {
    use http::Request;

    use super::*;

    const SECRET: &str = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";

    /// The presigned URL from S3's documentation.
    const URL: &str = "/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=AKIAIOSFODNN7EXAMPLE%2F20130524\
                       %2Fus-east-1%2Fs3%2Faws4_request&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400\
                       &X-Amz-SignedHeaders=host\
                       &X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404";

    fn outcome(url: &str, secret: &str) -> S3Result<()> {
        let request = Request::get(url).header("host", "examplebucket.s3.amazonaws.com").body(()).unwrap();
        let (request, ()) = request.into_parts();
        let target = Target::of(&request);
        Claim::of(&request, &target)?.verify(&request, &target, secret)
    }

    #[test]
    fn the_example_of_the_documentation_is_valid_and_nothing_like_it() {
        assert!(outcome(URL, SECRET).is_ok());
        assert!(outcome(URL, "another").is_err());
        for changed in
            [URL.replace("test", "test2"), URL.replace("86400", "86401"), URL.replace("=aeee", "=beee")]
        {
            assert!(outcome(&changed, SECRET).is_err(), "{changed}");
        }
        assert!(outcome(&URL.replace("86400", "604801"), SECRET).is_err());
        assert!(outcome("/test.txt", SECRET).is_err());
    }

    #[test]
    fn what_is_signed_here_is_valid() {
        let request =
            Request::put("/b/a%20b?uploadId=1&partNumber=2").header("host", "localhost").body(()).unwrap();
        let (mut request, ()) = request.into_parts();
        sign(&mut request, "key", "secret", "20130524T000000Z");
        let target = Target::of(&request);
        let claim = Claim::of(&request, &target).unwrap();
        assert_eq!((&*claim.key_id, claim.lives), ("key", None));
        claim.verify(&request, &target, "secret").unwrap();
        request.method = http::Method::DELETE;
        assert!(claim.verify(&request, &target, "secret").is_err());
    }
}
