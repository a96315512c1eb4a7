//! Limits shared by all requests to one store: concurrency, hedging and retries.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use aws_sdk_s3::config::http::{HttpRequest, HttpResponse};
use aws_sdk_s3::config::interceptors::InterceptorContext;
use aws_sdk_s3::config::retry::{ClassifyRetry, RetryAction};
use aws_sdk_s3::config::{HttpClient, RuntimeComponents, SharedHttpClient};
use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, HttpConnectorSettings, SharedHttpConnector,
};
use aws_smithy_runtime_api::client::result::ConnectorError;
use aws_smithy_runtime_api::client::retries::classifiers::RetryClassifierPriority;
use futures::future::{Either, select};
use metrics::{Counter, Gauge, Histogram};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep};

use crate::s3::error::name_host;

/// The share of reads that may be hedged, and the maximum saved balance.
const HEDGES: (f64, f64) = (0.05, 10.0);

/// The share of requests that may be retried, and the maximum saved balance.
const RETRIES: (f64, f64) = (0.2, 100.0);

/// The traffic with one store: the ordinary buckets of a region, or a directory bucket.
#[derive(Debug)]
pub(super) struct Traffic {
    store: String,
    places: Semaphore,
    reads: Latency,
    listings: Latency,
    hedges: Budget,
    retries: Budget,
    meters: OnceLock<Meters>,
}

/// The metrics of the store.
#[derive(Debug)]
struct Meters {
    under_way: Gauge,
    seconds: Histogram,
    waited: Counter,
    hedged: Counter,
    retried: Counter,
    refused: Counter,
}

impl Traffic {
    /// Allows at most `most` requests in flight.
    pub(super) fn new(store: impl Into<String>, most: usize) -> Arc<Self> {
        Arc::new(Self {
            store: store.into(),
            places: Semaphore::new(most.clamp(1, Semaphore::MAX_PERMITS)),
            reads: Latency::default(),
            listings: Latency::default(),
            hedges: Budget::new(HEDGES.0, HEDGES.1),
            retries: Budget::new(RETRIES.0, RETRIES.1),
            meters: OnceLock::new(),
        })
    }

    /// Returns the metrics. They are created on first use, because the process does not collect metrics
    /// earlier.
    fn meters(&self) -> &Meters {
        self.meters.get_or_init(|| {
            let store = || self.store.clone();
            Meters {
                under_way: metrics::gauge!("braid_s3_requests_under_way", "store" => store()),
                seconds: metrics::histogram!("braid_s3_request_seconds", "store" => store()),
                waited: metrics::counter!("braid_s3_requests_delayed_total", "store" => store()),
                hedged: metrics::counter!("braid_s3_requests_hedged_total", "store" => store()),
                retried: metrics::counter!("braid_s3_requests_retried_total", "store" => store()),
                refused: metrics::counter!("braid_s3_retries_refused_total", "store" => store()),
            }
        })
    }

    /// Waits for a permit to send a request.
    async fn place(&self) -> SemaphorePermit<'_> {
        if let Ok(place) = self.places.try_acquire() {
            return place;
        }
        self.meters().waited.increment(1);
        self.places.acquire().await.expect("nobody closes it")
    }

    /// Records a response.
    fn answered(&self, time: Duration) {
        self.meters().seconds.record(time);
        self.hedges.earn();
        self.retries.earn();
    }

    /// Returns whether an unusually slow read may be hedged.
    fn may_hedge(&self) -> bool {
        let may = self.hedges.take();
        if may {
            self.meters().hedged.increment(1);
        }
        may
    }

    /// Returns whether a failed request may be retried.
    fn allows_retry(&self) -> bool {
        let allows = self.retries.is_left();
        if !allows {
            self.meters().refused.increment(1);
        }
        allows
    }

    /// Takes a retry from the budget. Returns whether one was available.
    pub(super) fn retry(&self) -> bool {
        let allows = self.allows_retry();
        if allows {
            self.retried();
        }
        allows
    }

    /// Counts a retry.
    fn retried(&self) {
        self.retries.take();
        self.meters().retried.increment(1);
    }
}

// A budget for extra requests, such as retries.

/// Limits extra requests to a share of all requests. Each response earns a fraction of one, so that the load
/// on a failing store is not multiplied.
#[derive(Debug)]
struct Budget {
    /// The amount earned per response.
    share: f64,
    /// The maximum balance.
    most: f64,
    left: Mutex<f64>,
}

impl Budget {
    /// Creates a full budget.
    fn new(share: f64, most: f64) -> Self {
        Self { share, most, left: Mutex::new(most) }
    }

    /// Credits a response.
    fn earn(&self) {
        let mut left = self.left.lock();
        *left = self.most.min(*left + self.share);
    }

    /// Returns whether an extra request is available.
    fn is_left(&self) -> bool {
        *self.left.lock() >= 1.0
    }

    /// Takes one extra request, if there is one left.
    fn take(&self) -> bool {
        let mut left = self.left.lock();
        let is_left = *left >= 1.0;
        if is_left {
            *left -= 1.0;
        }
        is_left
    }
}

// The HTTP connector that limits and hedges requests to the store.

type Answer = Result<HttpResponse, ConnectorError>;

/// Wraps a client so that its requests go through `traffic`.
pub(super) fn through(traffic: Arc<Traffic>, client: SharedHttpClient) -> SharedHttpClient {
    SharedHttpClient::new(Through { traffic, client })
}

#[derive(Debug)]
struct Through {
    traffic: Arc<Traffic>,
    client: SharedHttpClient,
}

impl HttpClient for Through {
    fn http_connector(
        &self,
        settings: &HttpConnectorSettings,
        components: &RuntimeComponents,
    ) -> SharedHttpConnector {
        let connector = self.client.http_connector(settings, components);
        SharedHttpConnector::new(Connector { traffic: Arc::clone(&self.traffic), connector })
    }
}

#[derive(Debug)]
struct Connector {
    traffic: Arc<Traffic>,
    connector: SharedHttpConnector,
}

impl HttpConnector for Connector {
    fn call(&self, mut request: HttpRequest) -> HttpConnectorFuture {
        // The SDK leaves the length out if an operation has no body, and Ceph refuses that.
        if ["PUT", "POST"].contains(&request.method()) && request.body().bytes().is_some_and(<[u8]>::is_empty)
        {
            request.headers_mut().insert("content-length", "0");
        }
        let (traffic, connector) = (Arc::clone(&self.traffic), self.connector.clone());
        HttpConnectorFuture::new(async move { traffic.send(&connector, request).await })
    }
}

impl Traffic {
    /// Sends a request once a permit is free. A request that streams its content from a client takes no
    /// permit, because the client controls its duration.
    pub(super) async fn send(&self, connector: &SharedHttpConnector, request: HttpRequest) -> Answer {
        if is_retry(&request) {
            self.retried();
        }
        let name_host = name_host(request.uri());
        if request.body().bytes().is_none() {
            return connector.call(request).await.map_err(name_host);
        }
        let _place = self.place().await;
        let under_way = &self.meters().under_way;
        under_way.increment(1.0);
        let _under_way = InFlightGuard(under_way);
        let started = Instant::now();
        let latency = self.latency_of(&request);
        let answer = match latency.and_then(|latency| Some((latency, request.try_clone()?))) {
            Some((latency, second)) => self.send_twice(connector, request, second, latency).await,
            None => connector.call(request).await,
        };
        if !has_failed(&answer) {
            self.answered(started.elapsed());
            if let Some(latency) = latency {
                latency.learn(started.elapsed());
            }
        }
        answer.map_err(name_host)
    }

    /// Returns the usual latency of requests like this one; none if it writes.
    fn latency_of(&self, request: &HttpRequest) -> Option<&Latency> {
        let query = request.uri().split_once('?').map_or("", |(_, query)| query);
        let mut names = query.split('&').filter_map(|parameter| parameter.split('=').next());
        let lists = names.any(|name| ["list-type", "uploads", "uploadId"].contains(&name));
        ["GET", "HEAD"].contains(&request.method()).then_some(if lists {
            &self.listings
        } else {
            &self.reads
        })
    }

    /// Sends a read, and hedges it if the response takes longer than usual. The cause is usually one slow
    /// server among many.
    async fn send_twice(
        &self,
        connector: &SharedHttpConnector,
        request: HttpRequest,
        second: HttpRequest,
        latency: &Latency,
    ) -> Answer {
        let first = connector.call(request);
        let first = match select(first, Box::pin(sleep(latency.usual()))).await {
            Either::Left((answer, _)) => return answer,
            Either::Right(((), first)) => first,
        };
        if !self.may_hedge() {
            return first.await;
        }
        let (answer, other) = select(first, connector.call(second)).await.factor_first();
        if has_failed(&answer) { other.await } else { answer }
    }
}

/// Returns whether the store gave no answer, failed, or asks for fewer requests.
fn has_failed(answer: &Answer) -> bool {
    !answer.as_ref().is_ok_and(|answer| !answer.status().is_server_error() && answer.status().as_u16() != 429)
}

/// Guard that decrements the in-flight gauge, even if the request is cancelled.
struct InFlightGuard<'t>(&'t Gauge);

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}

// Estimation of a store's usual latency.

/// The share of responses that arrive within the estimate.
const QUANTILE: f64 = 0.95;

/// Maximum relative change of the estimate per response.
const STEP: f64 = 0.1;

/// Lower bound of the estimate. Waiting less gains nothing.
const SHORTEST: Duration = Duration::from_millis(2);

/// The initial estimate.
const FIRST: Duration = Duration::from_millis(250);

/// A running estimate of the 95th percentile of latency. It stores no samples.
#[derive(Debug)]
struct Latency(Mutex<f64>);

impl Default for Latency {
    fn default() -> Self {
        Self(Mutex::new(FIRST.as_secs_f64()))
    }
}

impl Latency {
    /// Updates the estimate with a response that took `time`.
    fn learn(&self, time: Duration) {
        let mut estimate = self.0.lock();
        let change = if time.as_secs_f64() > *estimate { QUANTILE } else { QUANTILE - 1.0 };
        *estimate = SHORTEST.as_secs_f64().max(*estimate * (1.0 + STEP * change));
    }

    /// Returns the estimated 95th percentile.
    fn usual(&self) -> Duration {
        Duration::from_secs_f64(*self.0.lock())
    }
}

// Budget enforcement for the SDK's retries.

/// Forbids retries that the store's budget does not allow.
#[derive(Debug, Clone)]
pub(super) struct Retries(pub(super) Arc<Traffic>);

impl ClassifyRetry for Retries {
    fn classify_retry(&self, _: &InterceptorContext) -> RetryAction {
        RetryAction::NoActionIndicated
    }

    fn classify_retry_v2(&self, context: &InterceptorContext, others: &RetryAction) -> RetryAction {
        // That is no sign of overload, and all requests in flight meet it at once.
        if is_skewed(context) {
            return RetryAction::transient_error();
        }
        if others.should_retry() && !self.0.allows_retry() {
            RetryAction::RetryForbidden
        } else {
            RetryAction::NoActionIndicated
        }
    }

    fn name(&self) -> &'static str {
        "retry budget"
    }

    /// Runs last, because it reviews the decisions of the other classifiers.
    fn priority(&self) -> RetryClassifierPriority {
        RetryClassifierPriority::run_after(RetryClassifierPriority::transient_error_classifier())
    }
}

/// Returns whether the store refused the time of the signature. After a wrong clock was corrected, the SDK signs once more
/// with its old offset, and does not retry that by itself.
fn is_skewed(context: &InterceptorContext) -> bool {
    let refusal = context.response().filter(|response| response.status().as_u16() == 403);
    let body = refusal.and_then(|response| response.body().bytes());
    body.is_some_and(|body| String::from_utf8_lossy(body).contains("<Code>RequestTimeTooSkewed<"))
}

/// Returns whether this request is a retry by the SDK.
fn is_retry(request: &HttpRequest) -> bool {
    let attempt = request.headers().get("amz-sdk-request");
    attempt.is_some_and(|attempt| !attempt.starts_with("attempt=1;") && attempt.starts_with("attempt="))
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::time::Duration;

    use aws_sdk_s3::primitives::SdkBody;
    use futures::future::join_all;

    use super::*;

    #[test]
    fn what_is_saved_up_is_spent_once_and_then_only_the_share() {
        let budget = Budget::new(0.25, 3.0);
        budget.earn();
        assert_eq!([(); 4].map(|()| budget.take()), [true, true, true, false]);
        let taken = (0..400).filter(|_| {
            budget.earn();
            budget.take()
        });
        assert_eq!(taken.count(), 100);
    }

    /// Responds to the first request after a second, and to the rest immediately.
    #[derive(Debug, Default)]
    struct SlowFirst {
        calls: AtomicUsize,
        under_way: AtomicUsize,
        most: AtomicUsize,
        /// The status of all responses but the first, if not 200.
        later: Option<u16>,
    }

    #[derive(Debug, Clone)]
    struct Shared(Arc<SlowFirst>);

    impl HttpConnector for Shared {
        fn call(&self, _: HttpRequest) -> HttpConnectorFuture {
            let server = Arc::clone(&self.0);
            HttpConnectorFuture::new(async move {
                let call = server.calls.fetch_add(1, Ordering::SeqCst);
                let under_way = server.under_way.fetch_add(1, Ordering::SeqCst) + 1;
                server.most.fetch_max(under_way, Ordering::SeqCst);
                sleep(Duration::from_millis(if call == 0 { 1000 } else { 1 })).await;
                server.under_way.fetch_sub(1, Ordering::SeqCst);
                let status = server.later.filter(|_| call > 0).unwrap_or(200);
                Ok(HttpResponse::new(status.try_into().unwrap(), SdkBody::empty()))
            })
        }
    }

    fn request(method: &str) -> HttpRequest {
        let mut request = HttpRequest::new(SdkBody::empty());
        request.set_method(method).unwrap();
        request
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_read_is_sent_again_and_a_write_is_not() {
        for (method, sent, soon) in [("GET", 2, true), ("HEAD", 2, true), ("PUT", 1, false)] {
            let server = Shared(Arc::default());
            let connector = SharedHttpConnector::new(server.clone());
            let started = Instant::now();
            Traffic::new("test", 8).send(&connector, request(method)).await.unwrap();
            assert_eq!(server.0.calls.load(Ordering::SeqCst), sent, "{method}");
            assert_eq!(started.elapsed() < Duration::from_millis(500), soon, "{method}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn requests_beyond_the_limit_wait() {
        let server = Shared(Arc::default());
        let connector = SharedHttpConnector::new(server.clone());
        let traffic = Traffic::new("test", 3);
        let all = (0..20).map(|_| traffic.send(&connector, request("PUT")));
        assert!(join_all(all).await.into_iter().all(|answer| answer.is_ok()));
        assert_eq!(server.0.most.load(Ordering::SeqCst), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn a_throttled_second_read_does_not_cancel_the_first() {
        for status in [503, 429] {
            let server = Shared(Arc::new(SlowFirst { later: Some(status), ..SlowFirst::default() }));
            let connector = SharedHttpConnector::new(server.clone());
            let answer = Traffic::new("test", 8).send(&connector, request("GET")).await.unwrap();
            assert_eq!((answer.status().as_u16(), server.0.calls.load(Ordering::SeqCst)), (200, 2));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_reads_of_objects_change_when_those_are_hedged() {
        for (method, uri, changes) in [
            ("PUT", "http://store.example/key", false),
            ("GET", "http://store.example/?list-type=2&prefix=a", false),
            ("GET", "http://store.example/uploads?x-id=GetObject", true),
        ] {
            let (traffic, mut request) = (Traffic::new("test", 8), request(method));
            request.set_uri(uri).unwrap();
            traffic.send(&SharedHttpConnector::new(Shared(Arc::default())), request).await.unwrap();
            assert_eq!(traffic.reads.usual() != Latency::default().usual(), changes, "{method} {uri}");
        }
    }

    /// One response in 20 takes 100 ms longer than the rest, and one in 100 a second longer.
    fn usual_after(answers: u64, median: u64) -> Duration {
        let latency = Latency::default();
        for number in 0..answers {
            let extra = match number {
                number if number % 100 == 7 => 1000,
                number if number % 20 == 3 => 100,
                _ => number % 10,
            };
            latency.learn(Duration::from_millis(median + extra));
        }
        latency.usual()
    }

    #[test]
    fn the_estimate_finds_the_slow_end_of_the_usual() {
        for median in [5, 30] {
            let usual = usual_after(3000, median).as_millis();
            assert!((median.into()..=u128::from(median) + 100).contains(&usual), "{usual} ms for {median}");
        }
    }

    #[test]
    fn it_never_falls_to_nothing() {
        let latency = Latency::default();
        (0..10_000).for_each(|_| latency.learn(Duration::ZERO));
        assert_eq!(latency.usual(), SHORTEST);
    }
}
