//! The HTTP connector that limits and hedges requests to the store.

use std::sync::Arc;

use aws_sdk_s3::config::http::{HttpRequest, HttpResponse};
use aws_sdk_s3::config::{HttpClient, RuntimeComponents, SharedHttpClient};
use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, HttpConnectorSettings, SharedHttpConnector,
};
use aws_smithy_runtime_api::client::result::ConnectorError;
use futures::future::{Either, select};
use tokio::time::{Instant, sleep};

use super::Traffic;
use super::latency::Latency;
use super::retries::is_retry;
use crate::s3::error::name_host;

type Answer = Result<HttpResponse, ConnectorError>;

/// Wraps a client so that its requests go through `traffic`.
pub(in super::super) fn through(traffic: Arc<Traffic>, client: SharedHttpClient) -> SharedHttpClient {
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
    pub(in super::super) async fn send(
        &self,
        connector: &SharedHttpConnector,
        request: HttpRequest,
    ) -> Answer {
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
struct InFlightGuard<'t>(&'t metrics::Gauge);

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::time::Duration;

    use aws_sdk_s3::primitives::SdkBody;
    use futures::future::join_all;

    use super::*;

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
}
