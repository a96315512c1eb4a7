//! One request to a webhook's endpoint, signed as Standard Webhooks describes.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_auth::{Bindable, DerivedKeys, Scope, ServerBindings};
use braid_catalog::RepositoryRecord;
use braid_service::Service;
use braid_service::extend::compute_mac;
use braid_types::{Clock, Code, Error, Reason, limits};
use braid_wire::WebhookSecret;
use hmac::Mac;
use reqwest::header::RETRY_AFTER;
use reqwest::redirect::Policy;
use reqwest::{Client, StatusCode, Url};
use tokio_util::task::TaskTracker;

use super::retries::retry_after;
use crate::webhooks::WebhookHandle;

const TIMEOUT: Duration = Duration::from_secs(15);

/// Why an event was not accepted.
pub(super) struct Failure {
    pub(super) reason: String,
    /// The pause that the endpoint asks for.
    pub(super) retry_after: Option<Duration>,
    /// Whether the endpoint wants no more events.
    pub(super) is_gone: bool,
}

impl From<String> for Failure {
    fn from(reason: String) -> Self {
        Self { reason, retry_after: None, is_gone: false }
    }
}

/// Signs events and sends them to the endpoints of webhooks. All deliveries of a process share one sender.
pub struct WebhookSender {
    hosts: Vec<String>,
    keys: DerivedKeys,
    http: OnceLock<Result<Client, String>>,
    pub(super) clock: Arc<dyn Clock>,
    /// The tasks that deliver webhooks in this process.
    pub deliveries: TaskTracker,
}

/// Returns the sender of webhooks.
pub fn get_webhook_sender(service: &Service) -> &Arc<WebhookSender> {
    service.features.get()
}

impl WebhookSender {
    /// Creates a sender. `hosts` are the server's allowed hosts for webhooks, and the signing secrets are derived from `keys`.
    pub fn new(hosts: Vec<String>, keys: DerivedKeys, clock: Arc<dyn Clock>) -> Self {
        Self { hosts, keys, http: OnceLock::new(), clock, deliveries: TaskTracker::new() }
    }

    /// Refuses a URL that the server's operator has not allowed.
    pub(crate) fn check(&self, text: &str) -> Result<Url, Error> {
        let is_plain = |url: &Url| {
            matches!(url.scheme(), "http" | "https") && url.username().is_empty() && url.password().is_none()
        };
        let url = Url::parse(text).ok().filter(|url| is_plain(url) && text.len() <= limits::ADDRESS_BYTES);
        let url = url.ok_or_else(|| {
            Error::new(
                Code::InvalidArgument,
                "url",
                format!(
                    "a webhook needs an http or https URL of up to {} bytes, without user and password",
                    limits::ADDRESS_BYTES
                ),
            )
        })?;
        if self.hosts.iter().any(|allowed| names_host_of(allowed, &url)) {
            return Ok(url);
        }
        let host = url.authority();
        Err(Error::new(
            Code::PermissionDenied,
            host,
            format!("this server sends no webhooks to '{host}': start it with --webhook-hosts {host}"),
        )
        .with_reason(Reason::HostNotAllowed))
    }

    /// Also refuses a host that is bound only to other repositories.
    pub fn check_for(
        &self,
        bindings: &ServerBindings,
        repository: &RepositoryRecord,
        text: &str,
    ) -> Result<(Url, Scope), Error> {
        let url = self.check(text)?;
        let scope = bindings.scope(Bindable::Host, |bound| names_host_of(bound, &url), repository.id);
        if scope != Scope::Elsewhere {
            return Ok((url, scope));
        }
        let host = url.authority();
        let name = &repository.name;
        let message = format!(
            "the host '{host}' is not bound to repository '{name}': an administrator can run `braid host bind {name} {host}`"
        );
        Err(Error::new(Code::PermissionDenied, host, message).with_reason(Reason::HostNotAllowed))
    }

    pub(crate) fn secret(&self, webhook: &str) -> WebhookSecret {
        WebhookSecret { secret: format!("whsec_{}", STANDARD.encode(key_of(self.keys.signing(), webhook))) }
    }

    /// Returns the client for allowed URLs. It has no time limit.
    pub fn client(&self) -> Result<&Client, String> {
        self.http.get_or_init(http_client).as_ref().map_err(String::clone)
    }

    /// Posts an event.
    pub(super) async fn send(
        &self,
        bindings: &ServerBindings,
        handle: &WebhookHandle,
        id: &str,
        body: &str,
    ) -> Result<(), Failure> {
        let (url, _) = self
            .check_for(bindings, &handle.repository, &handle.webhook.url)
            .map_err(|error| error.to_string())?;
        let time = self.clock.now().seconds;
        let sign = |key| {
            format!(
                "v1,{}",
                STANDARD.encode(digest(&key_of(key, handle.id()), &format!("{id}.{time}.{body}")))
            )
        };
        let signatures: Vec<_> = self.keys.accepted().iter().map(sign).collect();
        let request = self
            .client()?
            .post(url)
            .timeout(TIMEOUT)
            .header("content-type", "application/cloudevents+json")
            .header("webhook-id", id)
            .header("webhook-timestamp", time)
            .header("webhook-signature", signatures.join(" "));
        let answer = request.body(body.to_owned()).send().await.map_err(explain_failed_request)?;
        let status = answer.status();
        if status.is_success() {
            return Ok(());
        }
        let asked = answer.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        Err(Failure {
            reason: format!("the endpoint answered {status}"),
            retry_after: asked.and_then(|value| retry_after(value, self.clock.now())),
            is_gone: status == StatusCode::GONE,
        })
    }
}

/// Returns whether a name, with or without a default port, is that of a URL's host.
fn names_host_of(name: &str, url: &Url) -> bool {
    let with_port =
        format!("{}:{}", url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or_default());
    name.eq_ignore_ascii_case(url.authority()) || name.eq_ignore_ascii_case(&with_port)
}

/// Derives the signing key of one webhook. `key` also signs upload intents, but none of them begins with this prefix.
fn key_of(key: &[u8; 32], webhook: &str) -> [u8; 32] {
    digest(key, &format!("webhook secret {webhook}"))
}

fn digest(key: &[u8; 32], text: &str) -> [u8; 32] {
    compute_mac(key, text.as_bytes()).finalize().into_bytes().into()
}

/// Follows no redirect and uses no proxy, so only allowed hosts are reached.
fn http_client() -> Result<Client, String> {
    let builder = || Client::builder().no_proxy().redirect(Policy::none()).user_agent("braid");
    braid_trust::build_http_client(builder, &[]).map_err(|error| root_cause(&error))
}

/// Returns why an HTTP request got no response, without its URL. For an unknown certificate authority, it adds the remedy.
pub fn explain_failed_request(error: reqwest::Error) -> String {
    braid_trust::add_remedy(root_cause(&error.without_url()), "the SSL_CERT_FILE of Braid's servers")
}

fn root_cause(error: &dyn std::error::Error) -> String {
    error.source().map_or_else(|| error.to_string(), root_cause)
}
