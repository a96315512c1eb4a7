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

#[cfg(test)]
mod tests {
    use percent_encoding::utf8_percent_encode as encode;

    use super::*;

    #[test]
    fn signatures_are_those_of_botocore() {
        let key = Credentials::new("id", "secret", None, None, "test");
        let target =
            format!("/lake/{}?prefix={}&max-keys=2", encode("a b//ö", IN_PATH), encode("a/b", IN_QUERY));
        assert_eq!(target, "/lake/a%20b//%C3%B6?prefix=a%2Fb&max-keys=2");
        let headers =
            sign(&key, &Method::GET, "localhost:9000", &target, Time::from_seconds(1_369_353_600)).unwrap();
        let expected = "AWS4-HMAC-SHA256 Credential=id/20130524/us-east-1/s3/aws4_request, \
            SignedHeaders=host;x-amz-content-sha256;x-amz-date, \
            Signature=d7236d1051bd52a5d85e4257bb0d97cbf20079a65558ea1e81da9fbb7ad54cd0";
        assert_eq!(headers["authorization"], expected);
        assert_eq!(headers["x-amz-date"], "20130524T000000Z");
        assert_eq!(headers["x-amz-content-sha256"], "UNSIGNED-PAYLOAD");
    }
}
