//! The server as the AWS SDK for Rust sees it.

mod buckets;
mod chunks;
mod credentials;
mod faults;
mod listing;
mod parts;
mod quirks;
mod refusing;
mod sessions;
mod urls;
mod writing;

use std::fmt::Debug;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use aws_sdk_s3::Client;
use aws_sdk_s3::config::retry::RetryConfig;
use aws_sdk_s3::config::{BehaviorVersion, Builder, Credentials, Region};
use aws_sdk_s3::error::{ProvideErrorMetadata, SdkError};
use aws_sdk_s3::primitives::ByteStream;
use aws_smithy_async::time::TimeSource;
use braid_types::{Clock, ManualClock, SeededRandom, SystemClock};

use crate::{ACCESS_KEY_ID, BucketKind, DevS3, Operation, Options, SECRET_ACCESS_KEY, Settings};

/// A directory bucket.
const RANGES: &str = "ranges--usw2-az1--x-s3";

/// An ordinary bucket.
const LAKE: &str = "lake";

/// A server with both buckets, and the clock that it shares with its clients.
struct Running {
    server: DevS3,
    clock: Arc<ManualClock>,
    client: Client,
}

#[derive(Debug, Clone)]
struct Shared(Arc<ManualClock>);

impl TimeSource for Shared {
    fn now(&self) -> SystemTime {
        UNIX_EPOCH + self.0.now().since(braid_types::Time::default())
    }
}

async fn start(settings: Settings) -> Running {
    let clock = Arc::new(ManualClock::at(SystemClock.now().whole_seconds()));
    let buckets = [LAKE, RANGES].map(|name| name.parse().unwrap()).into();
    let options = Options { buckets, settings, ..Options::default() };
    let server = DevS3::start(options, clock.clone(), Arc::new(SeededRandom::new(1))).await.unwrap();
    let client = Client::from_conf(config(&server.url(), &clock).build());
    Running { server, clock, client }
}

/// Returns the SDK configuration for a server, without retries.
fn config(url: &str, clock: &Arc<ManualClock>) -> Builder {
    aws_sdk_s3::Config::builder()
        .behavior_version(BehaviorVersion::latest())
        .http_client(aws_smithy_http_client::Builder::new().build_http())
        .time_source(Shared(Arc::clone(clock)))
        .region(Region::new("us-west-2"))
        .credentials_provider(Credentials::new(ACCESS_KEY_ID, SECRET_ACCESS_KEY, None, None, "test"))
        .retry_config(RetryConfig::disabled())
        .endpoint_url(url)
}

impl Running {
    fn config(&self) -> Builder {
        config(&self.server.url(), &self.clock)
    }

    /// Returns a client that signs every request with the access key itself.
    fn by_iam(&self) -> Client {
        Client::from_conf(self.config().disable_s3_express_session_auth(true).build())
    }

    async fn put(&self, bucket: &str, key: &str, body: &str) -> String {
        let put = self.client.put_object().bucket(bucket).key(key).body(content(body));
        put.send().await.unwrap().e_tag.unwrap()
    }

    async fn get(&self, bucket: &str, key: &str) -> String {
        let got = self.client.get_object().bucket(bucket).key(key).send().await.unwrap();
        String::from_utf8(got.body.collect().await.unwrap().to_vec()).unwrap()
    }

    /// Returns the number of requests for an operation on the directory bucket.
    fn asked(&self, operation: Operation) -> u64 {
        self.server.counts().requests(BucketKind::Directory, operation)
    }
}

fn content(text: &str) -> ByteStream {
    ByteStream::from(text.as_bytes().to_vec())
}

/// Returns the status and code of an error response.
#[track_caller]
fn refusal<T: Debug, E: ProvideErrorMetadata + Debug>(
    answer: Result<T, SdkError<E, aws_sdk_s3::config::http::HttpResponse>>,
) -> (u16, String) {
    let error = answer.unwrap_err();
    let status = error.raw_response().map_or(0, |response| response.status().as_u16());
    (status, error.code().unwrap_or_default().to_owned())
}

/// Builds a status and code to compare with the result of `refusal`.
fn said(status: u16, code: &str) -> (u16, String) {
    (status, code.to_owned())
}

/// Returns a plain HTTP client that resolves `host` to this machine.
fn http(server: &DevS3, host: &str) -> reqwest::Client {
    // Another test may have installed it.
    #[expect(deprecated, reason = "TLS uses ring, which has no post-quantum key exchange")]
    let _ = rustls::crypto::ring::default_provider().install_default();
    reqwest::Client::builder().no_proxy().resolve(host, server.address()).build().unwrap()
}

const MINUTE: Duration = Duration::from_secs(60);
