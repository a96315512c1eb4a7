//! Requests to a storage account: their authorization, time limits and retries.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Clock, Random};
use bytes::Bytes;
use http::header::CONTENT_LENGTH;
use http::{HeaderMap, Method};
use object_store::azure::{AzureAuthorizer, AzureCredential, AzureCredentialProvider};
use object_store::client::HttpRequestBody;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::{Client, Response};
use tokio::sync::{Mutex, Semaphore};
use tokio::time::timeout;
use tracing::Instrument;

use super::error::{no_response, refusal};
use super::identity::{checked_url, decoded_key, http_client, provider};
use super::sas::DelegationKey;
use super::{AzureConfig, AzureCredentials, InvalidAzureConfig};
use crate::ObjectError;

/// The version of the API.
const VERSION: &str = "2023-11-03";
/// The longest wait for a response or for the next bytes of its body. Azure gives most operations 30 seconds.
pub(super) const PATIENCE: Duration = Duration::from_secs(35);
/// A request gets a second more for so many bytes that it moves.
const BYTES_PER_SECOND: u64 = 256 << 10;
/// Number of requests that wait for their responses at once. Further ones wait to be sent.
const CONCURRENCY: usize = 256;

const IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
const IN_PATH: &AsciiSet = &IN_QUERY.remove(b'/');

/// What all accounts of a process share.
#[derive(Debug)]
pub(super) struct Connection {
    pub(super) config: AzureConfig,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) random: Arc<dyn Random>,
    http: Client,
    provider: Secret<AzureCredentialProvider>,
    pub(super) account_key: Secret<Option<Vec<u8>>>,
    slots: Semaphore,
}

/// Keeps a value out of logs.
pub(super) struct Secret<T>(pub(super) T);

impl<T> std::fmt::Debug for Secret<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("..")
    }
}

impl Connection {
    pub(super) fn new(
        config: AzureConfig,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> Result<Self, InvalidAzureConfig> {
        config
            .endpoint_url
            .iter()
            .chain(&config.public_url)
            .try_for_each(|url| checked_url(url).map(drop))?;
        let account_key = match &config.credentials {
            AzureCredentials::Key(key) => Some(decoded_key(key)?),
            _ => None,
        };
        Ok(Self {
            http: http_client(false)?,
            provider: Secret(provider(&config.credentials)?),
            account_key: Secret(account_key),
            slots: Semaphore::new(CONCURRENCY),
            config,
            clock,
            random,
        })
    }
}

/// A storage account.
#[derive(Debug)]
pub(super) struct Account {
    pub(super) connection: Arc<Connection>,
    pub(super) name: String,
    /// Its URL for this process and for clients, without a slash at the end.
    pub(super) url: String,
    pub(super) public_url: String,
    pub(super) delegation: Secret<Mutex<Option<Arc<DelegationKey>>>>,
}

/// A request about `key`, which errors name.
pub(super) struct Request<'a> {
    key: &'a str,
    method: Method,
    path: String,
    query: Vec<(&'static str, String)>,
    headers: Vec<(&'static str, String)>,
    body: Bytes,
    moved_bytes: u64,
    is_unsettled: AtomicBool,
}

/// A successful response with all of its body.
pub(super) struct Answer {
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

impl<'a> Request<'a> {
    /// `path` is below the account, and not encoded.
    pub(super) fn new(method: Method, path: &str, key: &'a str) -> Self {
        let (query, headers) = (Vec::new(), vec![("x-ms-version", VERSION.to_owned())]);
        let (path, body) = (encoded_path(path), Bytes::new());
        Self { key, method, path, query, headers, body, moved_bytes: 0, is_unsettled: AtomicBool::new(false) }
    }

    pub(super) fn query(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.query.push((name, value.into()));
        self
    }

    pub(super) fn header(self, name: &'static str, value: impl Into<String>) -> Self {
        self.headers([(name, value.into())])
    }

    pub(super) fn headers(mut self, headers: impl IntoIterator<Item = (&'static str, String)>) -> Self {
        self.headers.extend(headers);
        self
    }

    pub(super) fn body(self, body: Bytes) -> Self {
        Self { moved_bytes: body.len() as u64, body, ..self }
    }

    /// Allows time for bytes that the service moves by itself.
    pub(super) fn moving(self, moved_bytes: u64) -> Self {
        Self { moved_bytes, ..self }
    }

    /// Returns whether an attempt has ended without a verdict, and so may have taken effect, or may still.
    pub(super) fn is_unsettled(&self) -> bool {
        self.is_unsettled.load(Ordering::Relaxed)
    }

    fn invalid(&self, error: &dyn std::fmt::Display) -> ObjectError {
        ObjectError::InvalidRequest { key: self.key.to_owned(), rule: error.to_string() }
    }
}

pub(super) fn encoded_path(path: &str) -> String {
    utf8_percent_encode(path, IN_PATH).to_string()
}

pub(super) fn query_string<'p>(pairs: impl IntoIterator<Item = (&'p str, &'p str)>) -> String {
    let pairs =
        pairs.into_iter().map(|(name, value)| format!("{name}={}", utf8_percent_encode(value, IN_QUERY)));
    pairs.collect::<Vec<_>>().join("&")
}

#[boxed]
impl Account {
    /// Sends a request with retries, and reads its response.
    pub(super) async fn call(&self, request: &Request<'_>) -> Result<Answer, ObjectError> {
        let attempt = || async {
            let mut response = self.attempt(request).await?;
            let body = whole_body(request.key, &mut response).await?;
            Ok(Answer { headers: std::mem::take(response.headers_mut()), body })
        };
        self.with_retries(request, attempt).await
    }

    /// Sends a request with retries, and returns a successful response before its body has arrived.
    pub(super) async fn open(&self, request: &Request<'_>) -> Result<Response, ObjectError> {
        self.with_retries(request, || self.attempt(request)).await
    }

    async fn attempt(&self, request: &Request<'_>) -> Result<Response, ObjectError> {
        let (key, authorized) = (request.key, self.authorized(request).await?);
        let _slot = self.connection.slots.acquire().await;
        let limit = PATIENCE + Duration::from_secs(request.moved_bytes / BYTES_PER_SECOND);
        let span = tracing::debug_span!("azure", method = %request.method, otel.kind = "client");
        let response = timeout(limit, self.connection.http.execute(authorized)).instrument(span).await;
        let response = response.map_err(|_| ObjectError::Timeout { key: key.to_owned() })?;
        let mut response = response.map_err(|error| no_response(key, error))?;
        if response.status().is_success() {
            return Ok(response);
        }
        let body = whole_body(key, &mut response).await.unwrap_or_default();
        Err(refusal(key, response.status(), response.headers(), &body))
    }

    /// Returns the present credentials. A token is fetched if there is none that lasts.
    pub(super) async fn credential(&self, key: &str) -> Result<Arc<AzureCredential>, ObjectError> {
        let credential = self.connection.provider.0.get_credential().await;
        let unavailable = |cause: String| ObjectError::Unavailable {
            key: key.to_owned(),
            reason: format!("the identity gets no token for Azure: {cause}"),
        };
        match credential.map_err(|error| unavailable(error.to_string()))? {
            // The library would panic at it.
            found if matches!(&*found, AzureCredential::BearerToken(token) if !token.bytes().all(|byte| byte.is_ascii_graphic())) => {
                Err(unavailable("the response has other text in its place".to_owned()))
            }
            found => Ok(found),
        }
    }

    async fn authorized(&self, request: &Request<'_>) -> Result<reqwest::Request, ObjectError> {
        let query = query_string(request.query.iter().map(|(name, value)| (*name, value.as_str())));
        let url = format!("{}/{}{}{query}", self.url, request.path, if query.is_empty() { "" } else { "?" });
        let mut head = http::Request::builder().method(request.method.clone()).uri(url);
        for (name, value) in &request.headers {
            if !value.is_ascii() {
                return Err(request.invalid(&format!("Azure takes only ASCII in the header {name}")));
            }
            head = head.header(*name, value.trim());
        }
        if matches!(request.method, Method::PUT | Method::POST) {
            head = head.header(CONTENT_LENGTH, request.body.len());
        }
        let mut head = head.body(HttpRequestBody::empty()).map_err(|error| request.invalid(&error))?;
        let credential = self.credential(request.key).await?;
        let authorizer = AzureAuthorizer::new(&credential, &self.name);
        authorizer.try_authorize(&mut head).map_err(|error| request.invalid(&error))?;
        let whole = head.map(|_| request.body.clone());
        whole.try_into().map_err(|error: reqwest::Error| request.invalid(&error.without_url()))
    }
}

impl Account {
    pub(super) fn new(connection: &Arc<Connection>, host: &str) -> Self {
        let config = &connection.config;
        let given = |url: &Option<String>| {
            url.as_deref().filter(|_| host == config.host).map(|url| url.trim_end_matches('/').to_owned())
        };
        let url = given(&config.endpoint_url).unwrap_or_else(|| format!("https://{host}"));
        Self {
            connection: Arc::clone(connection),
            name: host.split('.').next().unwrap_or(host).to_owned(),
            public_url: given(&config.public_url).unwrap_or_else(|| url.clone()),
            url,
            delegation: Secret(Mutex::default()),
        }
    }

    /// Repeats what fails for a passing reason. Once an attempt may have taken effect, no failure claims that none has.
    async fn with_retries<T, F: Future<Output = Result<T, ObjectError>>>(
        &self,
        request: &Request<'_>,
        attempt: impl Fn() -> F,
    ) -> Result<T, ObjectError> {
        let is_transient = |result: &Result<T, ObjectError>| {
            let Err(error) = result else { return false };
            request.is_unsettled.fetch_or(error.may_have_happened(), Ordering::Relaxed);
            error.is_retryable()
        };
        let Connection { config, random, .. } = &*self.connection;
        let is_write = !matches!(request.method, Method::GET | Method::HEAD);
        match braid_retry::retry(config.retries, &**random, is_transient, attempt).await {
            Err(ObjectError::Unavailable { key, reason } | ObjectError::Denied { key, reason })
                if is_write && request.is_unsettled() =>
            {
                Err(ObjectError::Unknown { key, reason })
            }
            result => result,
        }
    }
}

/// Returns the next bytes of a response.
pub(super) async fn next_chunk(key: &str, response: &mut Response) -> Result<Option<Bytes>, ObjectError> {
    let chunk = timeout(PATIENCE, response.chunk())
        .await
        .map_err(|_| ObjectError::Timeout { key: key.to_owned() })?;
    chunk.map_err(|error| {
        let reason = format!("the response broke off: {}", super::error::root_cause(&error.without_url()));
        ObjectError::Unavailable { key: key.to_owned(), reason }
    })
}

async fn whole_body(key: &str, response: &mut Response) -> Result<Bytes, ObjectError> {
    let mut chunks = Vec::new();
    while let Some(chunk) = next_chunk(key, response).await? {
        chunks.push(chunk);
    }
    Ok(if chunks.len() == 1 { chunks.remove(0) } else { chunks.concat().into() })
}
