//! The Glue client of scripts. It signs only with the key that a script gives, and sends only through the [`Host`].
//!
//! Each operation is one POST of a JSON document. The script's process writes that document and reads the answer.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};

use aws_sigv4::http_request::SigningSettings;
use braid_retry::retry;
use braid_types::Time;
use bytes::Bytes;
use serde_json::Value;

use crate::aws::{Account, ERROR_BYTES, RETRIES, is_busy};
use crate::host::{Host, Request, Response};
use crate::http::header;

/// Why an operation has failed.
#[derive(Debug)]
pub(crate) enum Failure {
    /// There is no complete answer.
    Unanswered(String),
    Refused(Refusal),
}

/// An error that Glue has answered with.
#[derive(Debug)]
pub(crate) struct Refusal {
    status: u16,
    /// Such as `EntityNotFoundException`; empty if the answer names none.
    pub(crate) code: String,
    message: String,
    /// Whether an earlier attempt may have taken effect, which can be the very cause of this error.
    follows_unknown: bool,
}

/// Runs an operation such as `GetTable`, and returns the document of its result.
pub(crate) async fn call(
    host: &dyn Host,
    account: &Account,
    operation: &str,
    input: Bytes,
) -> Result<Vec<u8>, Failure> {
    let request = request(account, operation, input, host.clock().now()).map_err(Failure::Unanswered)?;
    let is_unknown = AtomicBool::new(false);
    let attempt = || async {
        let mut result = exchange(host, request.clone()).await;
        if let Err(Failure::Refused(refusal @ Refusal { status: ..500, .. })) = &mut result {
            refusal.follows_unknown = is_unknown.load(Ordering::Relaxed) && is_write(operation);
        } else {
            is_unknown.store(true, Ordering::Relaxed);
        }
        result
    };
    let is_transient = |result: &Result<_, Failure>| result.as_ref().is_err_and(Failure::is_transient);
    retry(RETRIES, host.random(), is_transient, attempt).await
}

pub(crate) fn is_write(operation: &str) -> bool {
    operation != "GetTable"
}

fn request(account: &Account, operation: &str, body: Bytes, now: Time) -> Result<Request, String> {
    let url = match account.endpoint() {
        Some(endpoint) => format!("{endpoint}/"),
        None => format!("https://{}/", account.host_at_aws("glue")),
    };
    let headers = vec![
        ("content-length".to_owned(), body.len().to_string()),
        ("content-type".to_owned(), "application/x-amz-json-1.1".to_owned()),
        ("x-amz-target".to_owned(), format!("AWSGlue.{operation}")),
    ];
    let request = Request { method: "POST".to_owned(), url, headers, body };
    account.sign(request, "glue", SigningSettings::default(), now)
}

async fn exchange(host: &dyn Host, request: Request) -> Result<Vec<u8>, Failure> {
    let mut response = host.send(request).await.map_err(Failure::Unanswered)?;
    let has_succeeded = (200..300).contains(&response.status);
    let kept = if has_succeeded { usize::MAX } else { ERROR_BYTES };
    let body = response.start_of_body(kept).await.map_err(Failure::Unanswered)?;
    if has_succeeded { Ok(body) } else { Err(Failure::Refused(Refusal::of(&response, &body))) }
}

impl Failure {
    fn is_transient(&self) -> bool {
        match self {
            Self::Unanswered(_) => true,
            // Glue throttles with the status 400.
            Self::Refused(refusal) => is_busy(refusal.status) || refusal.code == "ThrottlingException",
        }
    }
}

impl Refusal {
    fn of(response: &Response, body: &[u8]) -> Self {
        let document: Value = serde_json::from_slice(body).unwrap_or_default();
        let field = |names: [&str; 2]| names.into_iter().find_map(|name| document[name].as_str());
        let kind = header(&response.headers, "x-amzn-errortype").or(field(["code", "__type"]));
        // The protocol allows `namespace#Code:URL`.
        let code = kind.and_then(|kind| kind.split(':').next()?.rsplit('#').next()).unwrap_or_default();
        let message = field(["message", "Message"]).unwrap_or(&response.reason).to_owned();
        Self { status: response.status, code: code.to_owned(), message, follows_unknown: false }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unanswered(reason) => to.write_str(reason),
            Self::Refused(Refusal { status, code, message, follows_unknown }) => {
                let separator = if code.is_empty() { "" } else { ": " };
                let doubt = if *follows_unknown { " (an earlier attempt may have succeeded)" } else { "" };
                write!(to, "Glue answered {status} {code}{separator}{message}{doubt}")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn url(region: Option<&str>, endpoint: Option<&str>) -> String {
        let account = Account::new("id", "secret", region, endpoint).unwrap();
        request(&account, "GetTable", Bytes::new(), Time::default()).unwrap().url
    }

    #[test]
    fn without_an_endpoint_the_url_is_that_of_the_region() {
        assert_eq!(url(None, None), "https://glue.us-east-1.amazonaws.com/");
        assert_eq!(url(Some("eu-west-1"), None), "https://glue.eu-west-1.amazonaws.com/");
        assert_eq!(url(Some("cn-north-1"), None), "https://glue.cn-north-1.amazonaws.com.cn/");
        assert_eq!(url(None, Some("http://glue.test:5000/x/")), "http://glue.test:5000/x/");
    }
}
