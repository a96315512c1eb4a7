//! The HTTP client for transfers, and classification of the object store's responses.

use std::sync::LazyLock;
use std::time::Duration;

use braid_types::{Code, Error, Reason, Time, relay};
use braid_wire::Retries;
use http::{HeaderMap, StatusCode};
use reqwest::{Certificate, Client, ClientBuilder, Proxy, RequestBuilder, Response, redirect};
use tokio::time::timeout;
use tracing::{Instrument, debug_span};

use crate::client::Client as BraidClient;
use crate::config::{CA_OPTION, ClientConfig};
use crate::transfer::proxy::proxies;

/// Maximum number of bytes read from an error response. S3's are shorter.
const REFUSAL_BYTES: usize = 4096;

/// What an operator can do for a client that cannot connect to the host of a URL.
const TO_GATEWAY: &str = "the server needs another --public-url";
const TO_STORE: &str =
    "the server needs --no-presign, which sends data through its gateway, or another public URL";

/// The HTTP clients for transfers.
#[derive(Debug)]
pub(crate) struct HttpClient {
    /// It trusts only the configured certificate authorities. `None` if there is a proxy, which may have TLS itself.
    for_plain_http: Option<Client>,
    /// It is completed on first use: reading the machine's certificate authorities takes milliseconds.
    for_all: LazyLock<Client, Box<dyn FnOnce() -> Client + Send>>,
}

impl HttpClient {
    pub(crate) fn for_url(&self, url: &str) -> &Client {
        match &self.for_plain_http {
            Some(client) if url.starts_with("http:") => client,
            _ => &self.for_all,
        }
    }
}

/// Creates a client with a pool of keep-alive connections.
pub(crate) fn http_client(config: &ClientConfig) -> Result<HttpClient, Error> {
    braid_trust::install_crypto_provider();
    let authorities = authorities(config)?;
    let proxies = proxies(|name| std::env::var(name).ok());
    let with_machines = builder(config, &proxies).tls_certs_merge(authorities.clone());
    let with_configured = builder(config, &proxies).tls_certs_only(authorities).build().map_err(|error| {
        let message = format!("the HTTP client cannot be created: {}", root(&error));
        Error::new(Code::InvalidArgument, "tls", message)
    })?;
    let for_plain_http = proxies.is_empty().then(|| with_configured.clone());
    // A machine without certificate authorities can still use HTTP, and HTTPS with the configured
    // authorities.
    let complete = || with_machines.build().unwrap_or(with_configured);
    Ok(HttpClient { for_plain_http, for_all: LazyLock::new(Box::new(complete)) })
}

/// Sends a request in its own span, and propagates the trace context to the store.
pub(crate) async fn traced(request: RequestBuilder, transfer: &'static str) -> reqwest::Result<Response> {
    let send = async {
        let mut headers = HeaderMap::new();
        braid_trace_context::inject(&mut headers);
        request.headers(headers).send().await
    };
    send.instrument(debug_span!("transfer", otel.name = transfer, otel.kind = "client")).await
}

/// Configures the client. Redirects are refused, because a URL is signed for one location.
fn builder(config: &ClientConfig, proxies: &[Proxy]) -> ClientBuilder {
    let direct = Client::builder().no_proxy();
    proxies
        .iter()
        .cloned()
        .fold(direct, ClientBuilder::proxy)
        .connect_timeout(config.timeouts.connect)
        .redirect(redirect::Policy::none())
        .http1_only()
        .tcp_nodelay(true)
}

fn authorities(config: &ClientConfig) -> Result<Vec<Certificate>, Error> {
    let Some(pem) = &config.tls.ca_certificates else { return Ok(Vec::new()) };
    Certificate::from_pem_bundle(pem).map_err(|error| {
        let message = format!("the certificate authorities given are not PEM: {error}");
        Error::new(Code::InvalidArgument, "ca_certificates", message)
    })
}

/// The action to take after an unsuccessful response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Refusal {
    /// Retry with the same URL.
    Busy(Error),
    /// Retry with the same URL, without counting the attempt: the request was throttled, and has waited.
    Deferred,
    /// Retry with a new URL: this one has expired, or its address is taken.
    Stale(Error),
    /// Retry with the data's MD5, which buckets with object retention require.
    NeedsMd5(Error),
    /// Do not retry.
    Final(Error),
}

impl Refusal {
    /// Classifies `status` with `text` for the object at `path`.
    pub(super) fn of(path: &str, status: StatusCode, text: &str) -> Self {
        let message = match status {
            StatusCode::INSUFFICIENT_STORAGE => format!("the object store has no space left for '{path}'"),
            StatusCode::NOT_FOUND if element(text, "Code").as_deref() == Some("NoSuchKey") => {
                format!("the data of '{path}' is missing from the object store")
            }
            status => format!("the object store answered {status} for '{path}'{}", explanation(text)),
        };
        let error = |code| Error::new(code, path, message.clone());
        match status {
            StatusCode::NOT_FOUND | StatusCode::GONE => Self::Final(error(Code::DataNotFound)),
            StatusCode::RANGE_NOT_SATISFIABLE => Self::Final(error(Code::Corrupt)),
            StatusCode::TOO_MANY_REQUESTS | StatusCode::REQUEST_TIMEOUT => {
                Self::Busy(error(Code::Unavailable))
            }
            StatusCode::INSUFFICIENT_STORAGE => Self::Busy(error(Code::StorageFull)),
            StatusCode::NOT_IMPLEMENTED => Self::Final(error(Code::Internal)),
            // The store did not receive all data in time.
            StatusCode::BAD_REQUEST
                if ["RequestTimeout", "IncompleteBody"]
                    .map(Some)
                    .contains(&element(text, "Code").as_deref()) =>
            {
                Self::Busy(error(Code::Unavailable))
            }
            status if status.is_server_error() => Self::Busy(error(Code::Unavailable)),
            StatusCode::BAD_REQUEST if text.contains("Content-MD5") => Self::NeedsMd5(error(Code::Internal)),
            // 403 or 400: an expired signature or session token. 412: the address is taken, as after an
            // upload whose response was lost. 409: another attempt is still writing to it.
            StatusCode::FORBIDDEN
            | StatusCode::BAD_REQUEST
            | StatusCode::PRECONDITION_FAILED
            | StatusCode::CONFLICT => Self::Stale(error(Code::PermissionDenied)),
            _ => Self::Final(error(Code::Internal)),
        }
    }

    /// Reads and classifies an error response for the object at `path`.
    pub(super) async fn read(path: &str, mut answer: Response, idle: Duration) -> Self {
        let mut text = Vec::new();
        while text.len() < REFUSAL_BYTES {
            match timeout(idle, answer.chunk()).await {
                Ok(Ok(Some(chunk))) => text.extend_from_slice(&chunk),
                _ => break,
            }
        }
        Self::of(path, answer.status(), &String::from_utf8_lossy(&text))
    }

    /// Returns the refusal for a stalled transfer.
    pub(super) fn stalled(path: &str) -> Self {
        Self::Busy(Error::new(Code::Unavailable, path, format!("the transfer of '{path}' stalled")))
    }

    /// Returns the refusal for a broken connection or a missing response. It names only the URL's host: the
    /// rest is as sensitive as a password.
    pub(super) fn broken(path: &str, error: reqwest::Error) -> Self {
        let host =
            error.url().map(|url| format!(" at {}", url.origin().ascii_serialization())).unwrap_or_default();
        let is_relayed = error.url().is_some_and(|url| url.path() == relay::PATH);
        let error = error.without_url();
        tracing::debug!(path, error = &error as &dyn std::error::Error, "a transfer failed");
        let (peer, way_out) =
            if is_relayed { ("the gateway", TO_GATEWAY) } else { ("the object store", TO_STORE) };
        let cause = root(&error);
        if !error.is_connect() {
            let message = format!("{peer}{host} broke the connection for '{path}': {cause}");
            return Self::Busy(Error::new(Code::Unavailable, path, message));
        }
        let cause = if braid_trust::is_unknown_authority(&cause) {
            braid_trust::add_remedy(cause, CA_OPTION)
        } else {
            format!("{cause}; if this machine has no route there, {way_out}")
        };
        let message = format!("{peer}{host} cannot be reached for '{path}': {cause}");
        Self::Busy(Error::new(Code::Unavailable, path, message).with_reason(Reason::StoreUnreachable))
    }
}

/// The action before the next attempt of a transfer.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// None: the URL is still valid.
    Again,
    /// Request a new URL.
    Renew,
}

impl Refusal {
    /// Waits for the retry delay and returns the next action, or fails with the refusal's error.
    pub(super) async fn recover(self, retries: &mut Retries) -> Result<Next, Error> {
        match self {
            Self::Busy(error) => retries.after(error).await.map(|()| Next::Again),
            Self::Deferred => Ok(Next::Again),
            Self::Stale(error) => retries.renewal(error).map(|()| Next::Renew),
            Self::NeedsMd5(error) | Self::Final(error) => Err(error),
        }
    }
}

impl BraidClient {
    /// Returns the action before the first attempt with a URL: an expired one need not be tried. A fresh URL
    /// is always tried, because the local clock may be wrong.
    pub(super) fn next_by_clock(&self, expires_at: Time) -> Next {
        if self.clock().now() >= expires_at { Next::Renew } else { Next::Again }
    }
}

/// Returns the root cause of an error; the outer errors only name the libraries that it passed through.
fn root(error: &dyn std::error::Error) -> String {
    let mut cause = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    cause.to_string()
}

/// Returns the code and message of an S3 error document, prefixed with a colon. Other bodies, such as a
/// proxy's pages, are omitted.
fn explanation(text: &str) -> String {
    let Some(code) = element(text, "Code") else { return String::new() };
    let message = element(text, "Message").map(|message| format!(": {message}")).unwrap_or_default();
    let clock = if code == "RequestTimeTooSkewed" || message.contains("expired") {
        "; is the clock of this machine, and of the server, right?"
    } else {
        ""
    };
    format!(": {code}{message}{clock}")
}

/// Returns the text of an element of an S3 error document.
fn element(document: &str, name: &str) -> Option<String> {
    let (_, rest) = document.split_once(&format!("<{name}>"))?;
    let text = rest.split_once("</")?.0.trim().replace("&quot;", "\"").replace("&apos;", "'");
    Some(text).filter(|text| !text.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lost_data_is_not_called_a_missing_key() {
        let text = "<Error><Code>NoSuchKey</Code></Error>";
        let lost = Error::new(Code::DataNotFound, "p", "the data of 'p' is missing from the object store");
        assert_eq!(Refusal::of("p", StatusCode::NOT_FOUND, text), Refusal::Final(lost));
    }

    #[test]
    fn answers_are_told_apart() {
        let of = |status: u16| Refusal::of("p", StatusCode::from_u16(status).unwrap(), "why");
        for busy in [500, 502, 503, 504, 429, 408] {
            assert!(matches!(of(busy), Refusal::Busy(error) if error.is_retryable()), "{busy}");
        }
        for stale in [400, 403, 409, 412] {
            assert!(matches!(of(stale), Refusal::Stale(_)), "{stale}");
        }
        assert!(matches!(of(404), Refusal::Final(error) if error.code() == Code::DataNotFound));
        assert!(matches!(of(416), Refusal::Final(error) if error.code() == Code::Corrupt));
        assert!(matches!(of(307), Refusal::Final(error) if error.message().ends_with("Redirect for 'p'")));
        assert!(matches!(of(501), Refusal::Final(_)));
        assert!(matches!(of(507), Refusal::Busy(error) if error.code() == Code::StorageFull));
    }

    #[test]
    fn data_that_came_too_slowly_is_sent_to_the_same_place() {
        for code in ["RequestTimeout", "IncompleteBody"] {
            let text = format!("<Error><Code>{code}</Code></Error>");
            assert!(matches!(Refusal::of("p", StatusCode::BAD_REQUEST, &text), Refusal::Busy(_)), "{code}");
        }
        let expired = "<Error><Code>ExpiredToken</Code></Error>";
        assert!(matches!(Refusal::of("p", StatusCode::BAD_REQUEST, expired), Refusal::Stale(_)));
    }

    #[test]
    fn only_what_s3_says_is_shown() {
        let document = "<?xml version=\"1.0\"?><Error><Code>SlowDown</Code><Message>&quot;k&quot;: later</Message></Error>";
        assert_eq!(explanation(document), ": SlowDown: \"k\": later");
        assert_eq!(explanation("<Error><Code>X</Code><Message></Message></Error>"), ": X");
        assert_eq!(explanation("<html><body>Bad gateway"), "");
        let expired = "<Error><Code>AccessDenied</Code><Message>Request has expired</Message></Error>";
        assert!(explanation(expired).contains("is the clock"));
    }

    #[test]
    fn only_https_loads_the_machines_authorities() {
        let mut clients = http_client(&ClientConfig::new("https://x")).unwrap();
        // The tests may run behind a proxy.
        clients.for_plain_http.get_or_insert_with(|| Client::builder().tls_certs_only([]).build().unwrap());
        clients.for_url("http://store.example/key");
        assert!(LazyLock::get(&clients.for_all).is_none());
        clients.for_url("https://store.example/key");
        assert!(LazyLock::get(&clients.for_all).is_some());
    }

    #[test]
    fn authorities_must_be_pem() {
        let mut config = ClientConfig::new("https://x");
        config.tls.ca_certificates =
            Some(b"-----BEGIN CERTIFICATE-----\n!\n-----END CERTIFICATE-----\n".to_vec());
        assert_eq!(http_client(&config).unwrap_err().code(), Code::InvalidArgument);
    }
}
