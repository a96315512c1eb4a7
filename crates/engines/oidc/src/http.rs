//! Requests to an issuer.

use std::path::Path;
use std::time::Duration;

use braid_types::text_file::text_of;
use braid_types::{Code, Error};
use reqwest::redirect::Policy;
use reqwest::{Certificate, Client, RequestBuilder, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::config::{IssuerConfig, secure_url};
use crate::issuer::{Issuer, refused};

const TIMEOUT: Duration = Duration::from_secs(5);
const RESPONSE_BYTES: usize = 1 << 20;

/// Maximum number of characters that are shown of an issuer's text.
const SHOWN_CHARACTERS: usize = 400;

/// Where a request has the client's secret, if there is one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SecretPlace {
    Header,
    Body,
}

/// An error of OAuth.
#[derive(Deserialize)]
pub(crate) struct Refusal {
    pub(crate) error: String,
    pub(crate) error_description: Option<String>,
}

/// Builds a client that follows no redirect.
pub(crate) fn client(config: &IssuerConfig) -> Result<Client, String> {
    let builder = || {
        let builder = Client::builder().redirect(Policy::none()).timeout(TIMEOUT).user_agent("braid");
        // Only an issuer on this machine is reached without TLS.
        let is_local = config.keys_url.iter().chain([&config.url]).any(|url| url.starts_with("http:"));
        if is_local { builder.no_proxy() } else { builder }
    };
    let built = match &config.ca {
        None => braid_trust::build_http_client(builder, &[]),
        Some(file) => {
            let authorities =
                Certificate::from_pem_bundle(read(file)?.as_bytes()).ok().filter(|all| !all.is_empty());
            let authorities = authorities
                .ok_or_else(|| format!("'{}' has no certificate in PEM format", file.display()))?;
            braid_trust::install_crypto_provider();
            builder().tls_certs_only(authorities).build()
        }
    };
    built.map_err(|error| root_cause(&error))
}

/// Reads a file without its byte-order mark and the blanks around its text.
pub(crate) fn read(file: &Path) -> Result<String, String> {
    let content =
        std::fs::read(file).map_err(|error| format!("cannot read '{}': {error}", file.display()))?;
    let text = text_of(&content).map_err(|reason| format!("'{}' {reason}", file.display()))?;
    Ok(text.trim().to_owned())
}

fn root_cause(error: &dyn std::error::Error) -> String {
    error.source().map_or_else(|| error.to_string(), root_cause)
}

impl Issuer {
    pub(crate) fn unavailable(&self, reason: impl std::fmt::Display) -> Error {
        let url = &self.config.url;
        Error::new(Code::Unavailable, url, format!("the OIDC issuer {url} cannot be used: {reason}"))
    }

    pub(crate) async fn get<T: DeserializeOwned>(&self, url: &str) -> Result<T, Error> {
        let mut request = self.http.get(secure_url(url).map_err(|reason| self.unavailable(reason))?);
        if let Some(file) = &self.config.token_file {
            request = request.bearer_auth(read(file).map_err(|reason| self.unavailable(reason))?);
        }
        match self.send(request).await? {
            (StatusCode::OK, body) => self.parse(&body, url),
            (status, _) => Err(self.unavailable(format!("{url} answers {status}"))),
        }
    }

    /// Logs an issuer's refusal, and returns it as an error.
    pub(crate) fn denied(&self, refusal: &Refusal) -> Error {
        let shown =
            |text: &str| text.chars().take(SHOWN_CHARACTERS).collect::<String>().escape_debug().to_string();
        let mut answer = format!("'{}'", shown(&refusal.error));
        if let Some(description) = refusal.error_description.as_deref().filter(|text| !text.is_empty()) {
            answer = format!("{answer}: {}", shown(description));
        }
        tracing::warn!(
            issuer = self.name(),
            answer = answer.as_str(),
            "an OIDC issuer has refused a sign-in"
        );
        refused(format!("the issuer answers {answer}"))
    }

    /// Asks the UserInfo endpoint for the claims of an access token's user.
    pub(crate) async fn user_info(&self, url: &str, access_token: &str) -> Result<Value, Error> {
        let request = self.http.get(secure_url(url).map_err(|reason| self.unavailable(reason))?);
        match self.send(request.bearer_auth(access_token)).await? {
            (StatusCode::OK, body) => self.parse(&body, url),
            (status, body) => Err(match serde_json::from_slice::<Refusal>(&body) {
                Ok(refusal) if status.is_client_error() => self.denied(&refusal),
                _ => self.unavailable(format!("{url} answers {status}")),
            }),
        }
    }

    /// Posts a form as the client.
    pub(crate) async fn post<T: DeserializeOwned>(
        &self,
        url: &str,
        fields: &[(&str, &str)],
        place: SecretPlace,
    ) -> Result<Result<T, Refusal>, Error> {
        let request = self.form(url, fields, place)?;
        match self.send(request).await? {
            (StatusCode::OK, body) => self.parse(&body, url).map(Ok),
            (status, body) if status.is_client_error() => self.parse(&body, url).map(Err),
            (status, _) => Err(self.unavailable(format!("{url} answers {status}"))),
        }
    }

    /// Names the client in the header or in the body. Some issuers refuse both at once.
    fn form(&self, url: &str, fields: &[(&str, &str)], place: SecretPlace) -> Result<RequestBuilder, Error> {
        let id = self.client_id()?;
        let secret = self.config.client_secret_file.as_deref().map(read).transpose();
        let secret = secret.map_err(|reason| self.unavailable(reason))?;
        let mut request = self.http.post(secure_url(url).map_err(|reason| self.unavailable(reason))?);
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.extend_pairs(fields);
        match (secret, place) {
            (Some(secret), SecretPlace::Header) => {
                let encode =
                    |text: &str| form_urlencoded::byte_serialize(text.as_bytes()).collect::<String>();
                request = request.basic_auth(encode(id), Some(encode(&secret)));
            }
            (Some(secret), SecretPlace::Body) => {
                form.append_pair("client_id", id).append_pair("client_secret", &secret);
            }
            (None, _) => {
                form.append_pair("client_id", id);
            }
        }
        Ok(request.header("content-type", "application/x-www-form-urlencoded").body(form.finish()))
    }

    async fn send(&self, request: RequestBuilder) -> Result<(StatusCode, Vec<u8>), Error> {
        let failed = |error: reqwest::Error| {
            self.unavailable(braid_trust::add_remedy(
                root_cause(&error.without_url()),
                "the issuer's option 'ca'",
            ))
        };
        let mut response = request.header("accept", "application/json, */*").send().await.map_err(failed)?;
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(failed)? {
            body.extend_from_slice(&chunk);
            if body.len() > RESPONSE_BYTES {
                return Err(self.unavailable(format!("its response has more than {RESPONSE_BYTES} bytes")));
            }
        }
        Ok((response.status(), body))
    }

    /// The parser's error is left out: it may quote a token.
    fn parse<T: DeserializeOwned>(&self, body: &[u8], url: &str) -> Result<T, Error> {
        serde_json::from_slice(body)
            .map_err(|_| self.unavailable(format!("the response of {url} is not what OIDC prescribes")))
    }
}
