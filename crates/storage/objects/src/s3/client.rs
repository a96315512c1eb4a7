//! The SDK client, configured explicitly instead of with the SDK's defaults.

use std::sync::{Arc, OnceLock};

use aws_sdk_s3::Client;
use aws_sdk_s3::config::http::HttpRequest;
use aws_sdk_s3::config::retry::RetryConfig;
use aws_sdk_s3::config::timeout::TimeoutConfig;
use aws_sdk_s3::config::{
    BehaviorVersion, Config, HttpClient, Region, RequestChecksumCalculation, ResponseChecksumValidation,
    RuntimeComponents, SharedHttpClient, StalledStreamProtectionConfig,
};
use aws_sdk_s3::primitives::SdkBody;
use aws_smithy_runtime_api::client::http::{HttpConnector, HttpConnectorSettings, SharedHttpConnector};
use braid_boxed::boxed;
use bytes::Bytes;
use http_body_util::BodyExt;

use super::config::{S3Config, S3Timeouts};
use super::error::{name_host, no_response, refusal};
use super::proxy::{ProxiedClient, connector};
use crate::{ObjectError, Presigned};

/// Creates a client for sending or presigning requests from `config`, using `endpoint_url` if given.
pub(crate) fn client(config: &S3Config, endpoint_url: Option<&str>) -> Client {
    let timeouts = &config.timeouts;
    let mut builder = Config::builder()
        .behavior_version(BehaviorVersion::latest())
        .http_client(http_client())
        .region(Region::new(config.region.clone()))
        .credentials_provider(config.credentials.clone())
        .timeout_config(timeout_config(timeouts))
        .retry_config(
            RetryConfig::standard()
                .with_max_attempts(timeouts.attempts.max(1))
                .with_initial_backoff(timeouts.first_pause),
        )
        .stalled_stream_protection(StalledStreamProtectionConfig::enabled().build())
        .request_checksum_calculation(if config.sends_checksums() {
            RequestChecksumCalculation::WhenSupported
        } else {
            RequestChecksumCalculation::WhenRequired
        })
        .response_checksum_validation(ResponseChecksumValidation::WhenRequired)
        .force_path_style(config.path_style.unwrap_or(endpoint_url.is_some()));
    builder = match endpoint_url {
        // The SDK appends a bucket's name to the endpoint's path as it is.
        Some(url) => builder.endpoint_url(format!("{}/", url.trim_end_matches('/'))),
        None => builder.use_fips(config.fips).use_dual_stack(config.dual_stack),
    };
    Client::from_conf(builder.build())
}

/// Returns a copy of the client for another region.
pub(crate) fn in_region(client: &Client, region: &str) -> Client {
    Client::from_conf(client.config().to_builder().region(Region::new(region.to_owned())).build())
}

/// Returns the HTTP client for requests to AWS and to credential providers.
pub(super) fn http_client() -> SharedHttpClient {
    SharedHttpClient::new(ProxiedClient::new())
}

/// The connections to one store, which the SDK's requests share with the others.
#[derive(Debug, Clone)]
pub(super) struct Pool {
    timeouts: S3Timeouts,
    /// Created on first use, because that loads the system's certificates.
    connector: Arc<OnceLock<SharedHttpConnector>>,
}

impl Pool {
    pub(super) fn new(config: &S3Config) -> Self {
        let connector = config.connector.clone().map(OnceLock::from).unwrap_or_default();
        Self { timeouts: config.timeouts, connector: Arc::new(connector) }
    }

    pub(super) fn connector(&self) -> &SharedHttpConnector {
        self.connector.get_or_init(|| http_connector(&self.timeouts))
    }
}

impl HttpClient for Pool {
    fn http_connector(&self, _: &HttpConnectorSettings, _: &RuntimeComponents) -> SharedHttpConnector {
        self.connector().clone()
    }
}

fn http_connector(timeouts: &S3Timeouts) -> SharedHttpConnector {
    let settings = HttpConnectorSettings::builder().connect_timeout(timeouts.connect).build();
    SharedHttpConnector::new(connector(Some(&settings), None))
}

/// Sends a presigned request for a small object once, as a client would. Returns the body of the response. Errors name `key`.
#[boxed]
pub async fn send_presigned(key: &str, signed: &Presigned, body: Bytes) -> Result<Bytes, ObjectError> {
    let invalid = |rule: String| ObjectError::InvalidRequest { key: key.to_owned(), rule };
    let request = http::Request::builder().method(signed.method.as_str()).uri(&signed.url);
    let request = signed.headers.iter().fold(request, |request, (name, value)| request.header(name, value));
    let request = request.body(SdkBody::from(body)).map_err(|error| invalid(error.to_string()))?;
    let request = HttpRequest::try_from(request).map_err(|error| invalid(error.to_string()))?;
    let timeouts = S3Timeouts::default();
    let exchange = async {
        let response = http_connector(&timeouts).call(request).await.map_err(name_host(&signed.url));
        let mut response = response.map_err(|error| no_response(key, &error))?;
        let broken = |reason: String| ObjectError::Unknown { key: key.to_owned(), reason };
        let body =
            response.take_body().collect().await.map_err(|error| broken(error.to_string()))?.to_bytes();
        if response.status().is_success() { Ok(body) } else { Err(refusal(key, &response, &body)) }
    };
    let timely = tokio::time::timeout(timeouts.attempt, exchange).await;
    timely.map_err(|_| ObjectError::Timeout { key: key.to_owned() })?
}

fn timeout_config(timeouts: &S3Timeouts) -> TimeoutConfig {
    TimeoutConfig::builder()
        .connect_timeout(timeouts.connect)
        .operation_attempt_timeout(timeouts.attempt)
        .operation_timeout(timeouts.request)
        .build()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use axum::Router;
    use axum::routing::any;
    use braid_types::SeededRandom;

    use super::*;
    use crate::testing::{clock, credentials, serve_router};
    use crate::{Buckets, PresignGetOptions, PutOptions, S3Buckets};

    #[tokio::test]
    async fn the_path_of_an_endpoint_is_kept() {
        let object = any(async || ([("etag", "\"e\"")], "body"));
        let served = serve_router(Router::new().route("/storage/s3/lake/key", object)).await;
        for path in ["/storage/s3", "/storage/s3/"] {
            let config = S3Config {
                endpoint_url: Some(format!("{}{path}", served.url)),
                public_url: Some(format!("http://store.example{path}")),
                ..served.config_for(credentials())
            };
            let open =
                |config| S3Buckets::new(&config, clock(), Arc::new(SeededRandom::new(1))).bucket("lake");
            let store = open(config.clone());
            store.put("key", "body".into(), PutOptions::default()).await.unwrap();
            assert_eq!(store.get("key", None).await.unwrap(), "body");
            for (store, start) in [
                (store, "http://store.example/storage/s3/lake/key?"),
                (
                    open(S3Config { path_style: Some(false), ..config }),
                    "http://lake.store.example/storage/s3/key?",
                ),
            ] {
                let signed =
                    store.presign_get("key", Duration::from_secs(9), PresignGetOptions::default()).await;
                assert!(signed.as_ref().unwrap().url.starts_with(start), "{signed:?}");
            }
        }
    }
}
