//! Signature Version 4: parsing, verification and signing.
//!
//! The protocol library verifies signatures too, but rejects the scope `s3express`. So requests for directory
//! buckets are verified here and re-signed for the library.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    self, PercentEncodingMode, SignableBody, SignableRequest, SignatureLocation, SigningError,
    SigningInstructions, SigningSettings, UriPathNormalizationMode,
};
use aws_sigv4::sign::v4::{SigningParams, generate_signing_key};
use braid_types::Time;
use http::header::{AUTHORIZATION, HeaderName};
use http::request::Parts;
use http::{HeaderMap, HeaderValue};
use s3s::{S3Result, s3_error};
use subtle::ConstantTimeEq;

use crate::date::parse_compact;
use crate::target::{Target, decode, encode_path, query};

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
pub(crate) const PAYLOAD: HeaderName = HeaderName::from_static("x-amz-content-sha256");
const DATE: HeaderName = HeaderName::from_static("x-amz-date");
const UNSIGNED: &str = "UNSIGNED-PAYLOAD";
/// The parameters that signing adds to a URL.
const ADDED_PARAMETERS: [&str; 6] = [
    "X-Amz-Algorithm",
    "X-Amz-Credential",
    "X-Amz-Date",
    "X-Amz-Expires",
    "X-Amz-Signature",
    "X-Amz-SignedHeaders",
];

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
        if value("X-Amz-Algorithm")? != ALGORITHM {
            return Err(s3_error!(AuthorizationQueryParametersError, "X-Amz-Algorithm must be {ALGORITHM}"));
        }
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

    /// Returns the signing time.
    ///
    /// # Errors
    /// `AccessDenied` if it is no time.
    pub(crate) fn parse_time(&self) -> S3Result<Time> {
        parse_compact(&self.signed_at).ok_or_else(|| s3_error!(AccessDenied, "invalid X-Amz-Date"))
    }

    /// Derives the key that signs the chunks of the body.
    pub(crate) fn derive_key(&self, secret: &str) -> S3Result<Vec<u8>> {
        let [_, region, service] = &self.scope;
        Ok(generate_signing_key(secret, to_system_time(self.parse_time()?), region, service)
            .as_ref()
            .to_vec())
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
        let [_, region, service] = &self.scope;
        let signer = Signer { key_id: &self.key_id, secret, region, service, time: self.parse_time()? };
        let (_, expected) =
            signer.sign(request, target, &self.headers, self.lives).map_err(|_| mismatch())?;
        if is_same(&expected, &self.signature) { Ok(()) } else { Err(mismatch()) }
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
///
/// # Errors
/// `InvalidRequest` if it cannot be signed.
pub(crate) fn sign(request: &mut Parts, key_id: &str, secret: &str, now: Time) -> S3Result<()> {
    let value = |text: &str| HeaderValue::from_str(text).expect("signatures are ASCII");
    request.headers.insert(PAYLOAD, value(payload(request)));
    let names = request.headers.keys().map(HeaderName::as_str);
    let headers: Vec<String> =
        names.filter(|name| *name == "host" || name.starts_with("x-amz-")).map(str::to_owned).collect();
    let signer = Signer { key_id, secret, region: "us-east-1", service: "s3", time: now };
    let signed = signer.sign(request, &Target::of(request), &headers, None);
    let (added, _) = signed.map_err(|error| s3_error!(InvalidRequest, "cannot sign the request: {error}"))?;
    for header in added.into_parts().0 {
        request.headers.insert(header.name(), value(header.value()));
    }
    Ok(())
}

/// Compares two signatures in constant time.
pub(crate) fn is_same(one: &str, other: &str) -> bool {
    one.as_bytes().ct_eq(other.as_bytes()).into()
}

fn to_system_time(time: Time) -> SystemTime {
    UNIX_EPOCH + time.since(Time::default())
}

/// A key, and the place and time for which it signs.
struct Signer<'a> {
    key_id: &'a str,
    secret: &'a str,
    region: &'a str,
    service: &'a str,
    time: Time,
}

impl Signer<'_> {
    /// Signs a request with the headers of these `names`: as a URL if it `lives` some seconds, else in a header.
    /// Returns what to add to the request, and the signature.
    fn sign(
        &self,
        request: &Parts,
        target: &Target,
        names: &[String],
        lives: Option<u64>,
    ) -> Result<(SigningInstructions, String), SigningError> {
        let mut settings = SigningSettings::default();
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        settings.excluded_headers = None;
        let mut parameters: Vec<_> = target.parameters.iter().collect();
        if let Some(seconds) = lives {
            settings.signature_location = SignatureLocation::QueryParams;
            settings.expires_in = Some(Duration::from_secs(seconds));
            parameters.retain(|(name, _)| !ADDED_PARAMETERS.contains(&name.as_str()));
        }
        let identity = Credentials::new(self.key_id, self.secret, None, None, "dev-s3").into();
        let signer = SigningParams::builder().identity(&identity).region(self.region).name(self.service);
        let signer = signer.time(to_system_time(self.time)).settings(settings);
        let signer = signer.build().expect("all parameters are given").into();

        // The library panics without a host. It takes this one only if the header is not signed, and then nothing matches.
        let path = encode_path(&decode(request.uri.path()));
        let url = format!("http://unsigned.invalid{path}?{}", query(parameters.into_iter()));
        let values = |name| {
            request.headers.get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes()))
        };
        let headers: Vec<_> = names
            .iter()
            .flat_map(|name| values(name.as_str()).map(move |value| (name.as_str(), value)))
            .collect();
        let headers = headers.iter().map(|(name, value)| (*name, &**value));
        let body = SignableBody::Precomputed(payload(request).to_owned());
        let request = SignableRequest::new(request.method.as_str(), url, headers, body)?;
        Ok(http_request::sign(request, &signer)?.into_parts())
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
        for changed in [
            URL.replace("test", "test2"),
            URL.replace("86400", "86401"),
            URL.replace("=aeee", "=beee"),
            URL.replace("SHA256", "SHA1"),
            URL.replace("=host", "=range"),
            format!("{URL}&acl"),
        ] {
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
        sign(&mut request, "key", "secret", Time::from_seconds(1_369_353_600)).unwrap();
        let target = Target::of(&request);
        let claim = Claim::of(&request, &target).unwrap();
        assert_eq!((&*claim.key_id, claim.lives), ("key", None));
        claim.verify(&request, &target, "secret").unwrap();
        request.method = http::Method::DELETE;
        assert!(claim.verify(&request, &target, "secret").is_err());
    }
}
