//! Where a request to S3 goes, and its signature.

use std::time::UNIX_EPOCH;

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SignableBody, SignableRequest, SigningSettings,
    UriPathNormalizationMode, sign,
};
use aws_sigv4::sign::v4::SigningParams;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::Time;
use bytes::Bytes;
use md5::{Digest, Md5};
use url::Url;

use crate::host::Request;
use crate::web::segment;

const DEFAULT_REGION: &str = "us-east-1";

/// A script's key, and the store for which it is.
pub(crate) struct Account {
    credentials: Credentials,
    region: String,
    /// `None` for AWS.
    endpoint: Option<Url>,
}

/// A request before it is signed.
pub(super) struct Call<'a> {
    pub(super) method: &'a str,
    /// `None` for the bucket itself.
    pub(super) key: Option<&'a str>,
    pub(super) query: &'a [(&'a str, &'a str)],
    pub(super) body: Bytes,
}

impl<'a> Call<'a> {
    pub(super) fn new(method: &'a str, key: Option<&'a str>, query: &'a [(&'a str, &'a str)]) -> Self {
        Self { method, key, query, body: Bytes::new() }
    }
}

impl Account {
    pub(crate) fn new(
        id: &str,
        secret: &str,
        region: Option<&str>,
        endpoint: Option<&str>,
    ) -> Result<Self, String> {
        if id.is_empty() || secret.is_empty() {
            return Err(
                "give an access key id and its secret: scripts never get the server's credentials".to_owned()
            );
        }
        if !id.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(
                "the access key id has a blank, a line break or a character outside of ASCII".to_owned()
            );
        }
        let region = region.unwrap_or(DEFAULT_REGION);
        if !is_name(region, b"-_") {
            return Err(format!("'{region}' is no region, such as {DEFAULT_REGION}"));
        }
        let parse = |text: &str| {
            let is_plain =
                |url: &Url| matches!(url.scheme(), "http" | "https") && !text.contains(['@', '?', '#']);
            Url::parse(text)
                .ok()
                .filter(is_plain)
                .ok_or("the endpoint must be an http or https URL without a login or a query")
        };
        let credentials = Credentials::new(id, secret, None, None, "script");
        Ok(Self { credentials, region: region.to_owned(), endpoint: endpoint.map(parse).transpose()? })
    }

    pub(super) fn sign(&self, bucket: &str, call: &Call<'_>, now: Time) -> Result<Request, String> {
        let (url, mut headers) = (self.url(bucket, call)?, Vec::new());
        if matches!(call.method, "PUT" | "POST") {
            headers.push(("content-length".to_owned(), call.body.len().to_string()));
            headers.push(("content-md5".to_owned(), STANDARD.encode(Md5::digest(&call.body))));
        }
        let mut settings = SigningSettings::default();
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        let (identity, time) = (self.credentials.clone().into(), UNIX_EPOCH + now.since(Time::default()));
        let signer = SigningParams::builder().identity(&identity).region(&self.region).name("s3").time(time);
        let signer = signer.settings(settings).build().expect("all parameters are given").into();
        let given = headers.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let signed = SignableRequest::new(call.method, &url, given, SignableBody::Bytes(&call.body))
            .and_then(|request| sign(request, &signer))
            .map_err(|error| format!("cannot sign the request: {error}"))?;
        headers.extend(signed.output().headers().map(|(name, value)| (name.to_owned(), value.to_owned())));
        Ok(Request { method: call.method.to_owned(), url, headers, body: call.body.clone() })
    }

    fn url(&self, bucket: &str, call: &Call<'_>) -> Result<String, String> {
        let mut url = self.url_of_bucket(bucket)?;
        if let Some(key) = call.key {
            // Such a URL would name the bucket, or another object.
            if key.is_empty() || key.split('/').any(|part| matches!(part, "." | "..")) {
                return Err("a key cannot be empty, or have '.' or '..' between its slashes".to_owned());
            }
            url.extend(key.split('/').map(|part| format!("/{}", segment(part))));
        }
        for (index, (name, value)) in call.query.iter().enumerate() {
            url += &format!("{}{name}={}", if index == 0 { '?' } else { '&' }, segment(value));
        }
        Ok(url)
    }

    fn url_of_bucket(&self, bucket: &str) -> Result<String, String> {
        if !is_name(bucket, b"-_.") {
            return Err(format!("'{bucket}' is not the name of a bucket"));
        }
        let aws = format!(
            "s3.{}.amazonaws.com{}",
            self.region,
            if self.region.starts_with("cn-") { ".cn" } else { "" }
        );
        let is_host_name = is_name(bucket, b"-") && !bucket.bytes().any(|byte| byte.is_ascii_uppercase());
        Ok(match &self.endpoint {
            Some(endpoint) => format!("{}/{bucket}", endpoint.as_str().trim_end_matches('/')),
            None if is_host_name => format!("https://{bucket}.{aws}"),
            None => format!("https://{aws}/{bucket}"),
        })
    }
}

fn is_name(text: &str, others: &[u8]) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || others.contains(&byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(endpoint: Option<&str>, bucket: &str, key: &str) -> Result<String, String> {
        Account::new("id", "secret", Some("eu-west-1"), endpoint)?
            .url(bucket, &Call::new("GET", Some(key), &[]))
    }

    #[test]
    fn a_bucket_has_a_host_of_its_own_only_at_aws() {
        assert_eq!(url(None, "b", "a=1/ ?").unwrap(), "https://b.s3.eu-west-1.amazonaws.com/a%3D1/%20%3F");
        assert_eq!(url(None, "b.c", "k").unwrap(), "https://s3.eu-west-1.amazonaws.com/b.c/k");
        assert_eq!(url(Some("https://S3.test:443/x/"), "b", "/k").unwrap(), "https://s3.test/x/b//k");
    }

    #[test]
    fn no_argument_changes_what_another_one_names() {
        for (bucket, key) in
            [("b", ""), ("b", "a/../k"), ("b", "."), ("..", "k"), ("b.test/", "k"), ("", "k")]
        {
            assert!(url(None, bucket, key).is_err(), "{bucket} {key}");
        }
        for endpoint in ["s3.test:9000", "http://a:b@s3.test", "http://s3.test/?"] {
            assert!(url(Some(endpoint), "b", "k").is_err(), "{endpoint}");
        }
        for (id, secret, region) in [("", "s", "r"), ("i", "", "r"), ("i\n", "s", "r"), ("i", "s", "r.test/")]
        {
            assert!(Account::new(id, secret, Some(region), None).is_err(), "{id} {secret} {region}");
        }
    }
}
