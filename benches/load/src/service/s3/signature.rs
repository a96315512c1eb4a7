//! Signature Version 4 in a header, without a full S3 client.

use std::time::UNIX_EPOCH;

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    self, PayloadChecksumKind, PercentEncodingMode, SignableBody, SignableRequest, SigningSettings,
    UriPathNormalizationMode,
};
use aws_sigv4::sign::v4::SigningParams;
use braid_types::Time;
use http::{HeaderMap, Method};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC};

use crate::call::Failure;

/// The characters that are encoded in the value of a parameter.
pub(super) const IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
/// Those that are encoded in a path.
pub(super) const IN_PATH: &AsciiSet = &IN_QUERY.remove(b'/');

/// Returns the headers that sign a request for an encoded path and query. The body is not signed.
pub(super) fn sign(
    key: &Credentials,
    method: &Method,
    host: &str,
    target: &str,
    now: Time,
) -> Result<HeaderMap, Failure> {
    let mut settings = SigningSettings::default();
    settings.percent_encoding_mode = PercentEncodingMode::Single;
    settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
    settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
    let (identity, time) = (key.clone().into(), UNIX_EPOCH + now.since(Time::default()));
    let signer = SigningParams::builder().identity(&identity).region("us-east-1").name("s3");
    let signer = signer.time(time).settings(settings).build().expect("all parameters are given").into();
    let headers = [("host", host)].into_iter();
    let signed = SignableRequest::new(method.as_str(), target, headers, SignableBody::UnsignedPayload)
        .and_then(|request| http_request::sign(request, &signer))
        .map_err(Failure::error)?;
    let mut request = http::Request::new(());
    signed.into_parts().0.apply_to_request_http1x(&mut request);
    Ok(request.into_parts().0.headers)
}
