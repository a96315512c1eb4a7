//! What the clients of S3 and Glue share: a script's key, its signature, and when a request is repeated.

use std::time::{Duration, UNIX_EPOCH};

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{SignableBody, SignableRequest, SigningSettings, sign};
use aws_sigv4::sign::v4::SigningParams;
use braid_types::{RetryPolicy, Time};
use url::Url;

use crate::host::Request;

pub(crate) const RETRIES: RetryPolicy = RetryPolicy {
    attempts: 5,
    first_delay: Duration::from_millis(125),
    longest_delay: Duration::from_secs(1),
};
/// Number of bytes of an error that are read.
pub(crate) const ERROR_BYTES: usize = 64 << 10;
const DEFAULT_REGION: &str = "us-east-1";

/// A script's key, and the place for which it is.
pub(crate) struct Account {
    credentials: Credentials,
    region: String,
    /// `None` for AWS.
    endpoint: Option<Url>,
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

    /// Returns the endpoint without a final slash, or `None` for AWS.
    pub(crate) fn endpoint(&self) -> Option<&str> {
        self.endpoint.as_ref().map(|url| url.as_str().trim_end_matches('/'))
    }

    /// Returns the host of one of AWS's services in the account's region.
    pub(crate) fn host_at_aws(&self, service: &str) -> String {
        let country = if self.region.starts_with("cn-") { ".cn" } else { "" };
        format!("{service}.{}.amazonaws.com{country}", self.region)
    }

    /// Adds the headers of a signature.
    pub(crate) fn sign(
        &self,
        mut request: Request,
        service: &str,
        settings: SigningSettings,
        now: Time,
    ) -> Result<Request, String> {
        let (identity, time) = (self.credentials.clone().into(), UNIX_EPOCH + now.since(Time::default()));
        let signer = SigningParams::builder().identity(&identity).region(&self.region).name(service);
        let signer = signer.time(time).settings(settings).build().expect("all parameters are given").into();
        let given = request.headers.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let body = SignableBody::Bytes(&request.body);
        let signed = SignableRequest::new(&request.method, &request.url, given, body)
            .and_then(|request| sign(request, &signer))
            .map_err(|error| format!("cannot sign the request: {error}"))?;
        let added = signed.output().headers().map(|(name, value)| (name.to_owned(), value.to_owned()));
        request.headers.extend(added);
        Ok(request)
    }
}

/// Returns whether a status asks for a retry.
pub(crate) fn is_busy(status: u16) -> bool {
    matches!(status, 429 | 500 | 502..=504)
}

/// Returns whether a text begins with a letter or a digit, and has only those and `others`.
pub(crate) fn is_name(text: &str, others: &[u8]) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || others.contains(&byte))
}
