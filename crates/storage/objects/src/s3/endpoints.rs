//! The endpoints that the environment names in place of AWS's own.

use aws_config::{BehaviorVersion, Region, SdkConfig};
use aws_types::service_config::ServiceConfigKey;
use braid_boxed::boxed;

use super::client::http_client;

/// Where AWS's own tools would send their requests in this environment; `None` is AWS.
///
/// An endpoint comes from `AWS_ENDPOINT_URL_SERVICE`, `AWS_ENDPOINT_URL` or the profile, unless `AWS_IGNORE_CONFIGURED_ENDPOINT_URLS` is true.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfiguredEndpoints {
    /// The endpoint for S3.
    pub s3: Option<String>,
    /// The endpoint for Glue.
    pub glue: Option<String>,
}

impl ConfiguredEndpoints {
    /// Reads the variables and the profile. Sends no request.
    #[boxed]
    pub async fn read() -> Self {
        let loader = aws_config::defaults(BehaviorVersion::latest()).http_client(http_client());
        // Without a region, the loader would ask the instance for one.
        let found = loader.region(Region::from_static("us-east-1")).no_credentials().load().await;
        Self { s3: find_endpoint(&found, "S3"), glue: find_endpoint(&found, "Glue") }
    }
}

fn find_endpoint(found: &SdkConfig, service: &str) -> Option<String> {
    let key = ServiceConfigKey::builder().service_id(service).env("AWS_ENDPOINT_URL").profile("endpoint_url");
    let own = found.service_config()?.load_config(key.build().expect("all parts of the key are given"));
    // An empty variable of the service must not hide the general one.
    own.filter(|url| !url.is_empty()).or_else(|| found.endpoint_url().map(str::to_owned))
}
