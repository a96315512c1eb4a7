//! Routes to S3. Each AWS bucket is in one region; only that region's hosts serve it, and signatures must
//! name the region. A directory bucket has its own hosts and credentials.

use std::sync::Arc;
use std::time::Duration;

use aws_sdk_s3::Client;
use aws_sdk_s3::config::retry::{RetryConfig, RetryPartition, TokenBucket};
use aws_sdk_s3::config::timeout::TimeoutConfig;
use aws_sdk_s3::config::{Builder, IdentityCache, Region, SharedHttpClient};
use braid_types::Clock;
use dashmap::DashMap;

use super::client::Pool;
use super::config::S3Config;
use super::error::bucket_region;
use super::protection::Checksums;
use super::renewal::Expiring;
use super::requester_pays::RequesterPays;
use super::sender::Sender;
use super::sessions::Sessions;
use super::traffic::{Retries, Traffic, through};
use super::zones::region_of_directory;
use super::{SigningCredentials, client};
use crate::presign::Presigner;

/// Timeout for looking up a bucket's region.
const REGION_TIMEOUT: Duration = Duration::from_secs(5);

/// The route for requests to the buckets of one region, or to one directory bucket.
#[derive(Debug, Clone)]
pub(super) struct Route {
    pub(super) client: Client,
    pub(super) presigner: Presigner,
    pub(super) traffic: Arc<Traffic>,
    pub(super) sender: Arc<Sender>,
    pub(super) checksums: Arc<Checksums>,
}

/// The routes to all buckets used so far.
#[derive(Debug)]
pub(super) struct Regions {
    config: S3Config,
    clock: Arc<dyn Clock>,
    home: Route,
    others: Option<DashMap<String, Route>>,
}

impl Regions {
    /// Starts with the route to one region. Stores other than AWS have only this one.
    pub(super) fn new(config: &S3Config, clock: Arc<dyn Clock>, is_aws: bool) -> Self {
        let presigner = Presigner::new(config, Arc::clone(&clock));
        let home = ordinary(config, &config.region, presigner);
        Self { config: config.clone(), clock, home, others: is_aws.then(DashMap::default) }
    }

    pub(super) fn home(&self) -> &Route {
        &self.home
    }

    /// Returns the route to an ordinary bucket, or `None` if its region cannot be determined now.
    pub(super) async fn route_to(&self, bucket: &str) -> Option<Route> {
        let Some(others) = &self.others else {
            return Some(self.home.clone());
        };
        let region = self.region_of(bucket).await?;
        if region == self.config.region {
            return Some(self.home.clone());
        }
        let anew = || ordinary(&self.config, &region, self.home.presigner.to(&region));
        Some(others.entry(region.clone()).or_insert_with(anew).clone())
    }

    /// Returns the route to a directory bucket. Its requests are signed with sessions, and its URLs with IAM
    /// credentials, which last longer.
    pub(super) fn to_directory(&self, bucket: &str) -> Route {
        let traffic = Traffic::new(bucket, self.config.concurrency);
        let pool = Pool::new(&self.config);
        let region = self.others.as_ref().and_then(|_| region_of_directory(bucket));
        let region = region.unwrap_or_else(|| self.config.region.clone());
        let settings = settings(&self.config, &traffic, &pool).region(Region::new(region.clone()));
        let with_iam = Client::from_conf(settings.clone().build());
        let sessions = Sessions::new(with_iam, bucket, Arc::clone(&self.clock));
        let presigner = self.home.presigner.to(&region).to_directory();
        // The signer learns the endpoint from a URL, which must not wait for a session.
        let sessionless = Client::from_conf(settings.clone().disable_s3_express_session_auth(true).build());
        let sender =
            Sender::new(presigner.of_client(&sessionless), Arc::clone(&traffic), pool, self.config.timeouts);
        let sender = Arc::new(sender.with_sessions(sessions.clone()));
        let credentials = SigningCredentials::new(self.config.credentials.clone(), Arc::clone(&self.clock));
        let settings = settings
            .identity_cache(IdentityCache::no_cache())
            .credentials_provider(credentials)
            .express_credentials_provider(sessions.clone())
            .interceptor(sessions.clone())
            .retry_classifier(sessions);
        let checksums = Arc::new(Checksums::new(&self.config));
        Route { client: Client::from_conf(settings.build()), presigner, traffic, sender, checksums }
    }

    /// Looks up a bucket's region. S3 names it in every response, unless the bucket does not exist.
    async fn region_of(&self, bucket: &str) -> Option<String> {
        let limits = TimeoutConfig::builder().operation_timeout(REGION_TIMEOUT).build();
        let once = aws_sdk_s3::Config::builder().retry_config(RetryConfig::disabled()).timeout_config(limits);
        let head = self.home.client.head_bucket().bucket(bucket).customize().config_override(once);
        match head.send().await {
            Ok(head) => head.bucket_region,
            Err(error) => error.raw_response().and_then(bucket_region).map(str::to_owned),
        }
    }
}

fn ordinary(config: &S3Config, region: &str, presigner: Presigner) -> Route {
    let traffic = Traffic::new(region, config.concurrency);
    let pool = Pool::new(config);
    let mut settings = settings(config, &traffic, &pool).region(Region::new(region.to_owned()));
    if config.requester_pays {
        settings = settings.interceptor(RequesterPays);
    }
    let client = Client::from_conf(settings.build());
    let sender = Sender::new(presigner.of_client(&client), Arc::clone(&traffic), pool, config.timeouts);
    Route {
        client,
        presigner,
        traffic,
        sender: Arc::new(sender),
        checksums: Arc::new(Checksums::new(config)),
    }
}

/// Returns the settings for a client whose requests go through `traffic`, which alone limits retries.
fn settings(config: &S3Config, traffic: &Arc<Traffic>, pool: &Pool) -> Builder {
    let http = through(Arc::clone(traffic), SharedHttpClient::new(pool.clone()));
    let partition = RetryPartition::custom("braid").token_bucket(TokenBucket::unlimited()).build();
    let plain = client(config, config.endpoint_url.as_deref());
    let settings = plain.config().to_builder().http_client(http).retry_partition(partition);
    let credentials = Expiring(config.credentials.clone(), config.timeouts.credentials);
    settings.credentials_provider(credentials).retry_classifier(Retries(Arc::clone(traffic)))
}
