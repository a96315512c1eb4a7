//! Credentials from `object_store`, which caches and renews tokens, over our HTTP client.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http_body_util::BodyExt;
use object_store::azure::{AzureCredentialProvider, MicrosoftAzureBuilder, split_sas};
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use object_store::{ClientOptions, RetryConfig};
use reqwest::Client;
use reqwest::redirect::Policy;

use super::error::root_cause;
use super::{AzureCredentials, InvalidAzureConfig};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const TOKEN_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns a client that follows no redirect, and uses the proxy of the environment unless it is `direct`.
pub(super) fn http_client(is_direct: bool) -> Result<Client, InvalidAzureConfig> {
    let builder = || {
        let builder =
            Client::builder().redirect(Policy::none()).connect_timeout(CONNECT_TIMEOUT).user_agent("braid");
        if is_direct { builder.no_proxy() } else { builder }
    };
    braid_trust::build_http_client(builder, &[]).map_err(|error| {
        InvalidAzureConfig(format!("the HTTP client cannot be created: {}", root_cause(&error)))
    })
}

/// Returns the bytes of an account key.
pub(super) fn decoded_key(key: &str) -> Result<Vec<u8>, InvalidAzureConfig> {
    STANDARD.decode(key).map_err(|_| InvalidAzureConfig("the account key is not in Base64".to_owned()))
}

/// Returns the provider of exactly these credentials. The library is told their kind, so it tries no other. Sends no request.
pub(super) fn provider(
    credentials: &AzureCredentials,
) -> Result<AzureCredentialProvider, InvalidAzureConfig> {
    // A proxy would answer with the identity of its own machine.
    let client = http_client(matches!(credentials, AzureCredentials::ManagedIdentity { .. }))?;
    // The request that needs a token is retried too.
    let retries = RetryConfig { max_retries: 1, retry_timeout: TOKEN_TIMEOUT, ..RetryConfig::default() };
    // The builder wants these names for a store that is never used.
    let builder = MicrosoftAzureBuilder::new().with_account("unused").with_container_name("unused");
    let builder = builder.with_http_connector(Tokens(client)).with_retry(retries);
    let builder = match credentials {
        AzureCredentials::Key(key) => {
            decoded_key(key)?;
            builder.with_credential_type("access_key").with_access_key(key)
        }
        AzureCredentials::Sas(sas) => {
            let pairs = split_sas(sas).ok().filter(|pairs| pairs.iter().any(|(name, _)| name == "sig"));
            let invalid = || InvalidAzureConfig("the SAS must be a query string with `sig=`".to_owned());
            builder.with_credential_type("sas_token").with_sas_authorization(pairs.ok_or_else(invalid)?)
        }
        AzureCredentials::WorkloadIdentity { authority, tenant, client, token_file } => builder
            .with_credential_type("workload_identity")
            .with_authority_host(checked_url(authority)?.trim_end_matches('/'))
            .with_tenant_id(tenant)
            .with_client_id(client)
            .with_federated_token_file(token_file),
        AzureCredentials::ManagedIdentity { endpoint, client } => {
            let builder =
                builder.with_credential_type("managed_identity").with_msi_endpoint(checked_url(endpoint)?);
            client.iter().fold(builder, MicrosoftAzureBuilder::with_client_id)
        }
    };
    let store = builder.build().map_err(|error| InvalidAzureConfig(error.to_string()))?;
    Ok(store.credentials().clone())
}

pub(super) fn checked_url(url: &str) -> Result<&str, InvalidAzureConfig> {
    let checked = braid_types::check_server_url(url);
    checked.map(|()| url).map_err(|reason| InvalidAzureConfig(format!("'{url}' cannot be used: {reason}")))
}

/// Carries the library's requests for tokens.
#[derive(Debug, Clone)]
struct Tokens(Client);

impl HttpConnector for Tokens {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[async_trait::async_trait]
impl HttpService for Tokens {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let failed = |error: reqwest::Error| HttpError::new(HttpErrorKind::Request, error);
        let (parts, body) = request.into_parts();
        let body = body.collect().await?.to_bytes();
        let request = self.0.request(parts.method, parts.uri.to_string()).headers(parts.headers).body(body);
        let response = request.timeout(TOKEN_TIMEOUT).send().await.map_err(failed)?;
        let (status, headers) = (response.status(), response.headers().clone());
        let mut answer = HttpResponse::new(response.bytes().await.map_err(failed)?.into());
        (*answer.status_mut(), *answer.headers_mut()) = (status, headers);
        Ok(answer)
    }
}
