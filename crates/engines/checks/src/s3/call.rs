//! Where a request to S3 goes, and how it is signed.

use aws_sigv4::http_request::{
    PayloadChecksumKind, PercentEncodingMode, SigningSettings, UriPathNormalizationMode,
};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::Time;
use bytes::Bytes;
use md5::{Digest, Md5};

use crate::aws::{Account, is_name};
use crate::host::Request;
use crate::web::segment;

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

    pub(super) fn sign(&self, account: &Account, bucket: &str, now: Time) -> Result<Request, String> {
        let (url, mut headers) = (self.url(account, bucket)?, Vec::new());
        if matches!(self.method, "PUT" | "POST") {
            headers.push(("content-length".to_owned(), self.body.len().to_string()));
            headers.push(("content-md5".to_owned(), STANDARD.encode(Md5::digest(&self.body))));
        }
        let mut settings = SigningSettings::default();
        settings.percent_encoding_mode = PercentEncodingMode::Single;
        settings.payload_checksum_kind = PayloadChecksumKind::XAmzSha256;
        settings.uri_path_normalization_mode = UriPathNormalizationMode::Disabled;
        let request = Request { method: self.method.to_owned(), url, headers, body: self.body.clone() };
        account.sign(request, "s3", settings, now)
    }

    fn url(&self, account: &Account, bucket: &str) -> Result<String, String> {
        let mut url = url_of_bucket(account, bucket)?;
        if let Some(key) = self.key {
            // Such a URL would name the bucket, or another object.
            if key.is_empty() || key.split('/').any(|part| matches!(part, "." | "..")) {
                return Err("a key cannot be empty, or have '.' or '..' between its slashes".to_owned());
            }
            url.extend(key.split('/').map(|part| format!("/{}", segment(part))));
        }
        for (index, (name, value)) in self.query.iter().enumerate() {
            url += &format!("{}{name}={}", if index == 0 { '?' } else { '&' }, segment(value));
        }
        Ok(url)
    }
}

fn url_of_bucket(account: &Account, bucket: &str) -> Result<String, String> {
    if !is_name(bucket, b"-_.") {
        return Err(format!("'{bucket}' is not the name of a bucket"));
    }
    let aws = account.host_at_aws("s3");
    let is_host_name = is_name(bucket, b"-") && !bucket.bytes().any(|byte| byte.is_ascii_uppercase());
    Ok(match account.endpoint() {
        Some(endpoint) => format!("{endpoint}/{bucket}"),
        None if is_host_name => format!("https://{bucket}.{aws}"),
        None => format!("https://{aws}/{bucket}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(endpoint: Option<&str>, bucket: &str, key: &str) -> Result<String, String> {
        let account = Account::new("id", "secret", Some("eu-west-1"), endpoint)?;
        Call::new("GET", Some(key), &[]).url(&account, bucket)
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
