//! The data port: HTTP/1.1 for whoever has a grant. URLs hold grants, so none is logged.

use std::convert::Infallible;
use std::future::ready;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use braid_cache::{DataCache, GrantKeys, Reading};
use braid_tls::Connection;
use braid_types::{Clock, Error};
use futures::{StreamExt, TryStreamExt, stream};
use http::request::Parts;
use http::{Method, Request};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::request::{DataRequest, Refusal};
use super::response::{self, Response};
use super::server::DataServer;

/// Time for which connections are still accepted after nodes were told of the end, for URLs that are on their way.
const LAST_CALLS: Duration = Duration::from_secs(1);

/// Grace period for transfers after that.
const DRAIN: Duration = Duration::from_secs(30);

/// Delay after a connection could not be accepted, as when the process has too many open files.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Most connections at once. Further ones wait to be accepted.
const CONNECTIONS: usize = 4096;

struct Port {
    cache: DataCache,
    keys: GrantKeys,
    clock: Arc<dyn Clock>,
    closing: CancellationToken,
}

impl DataServer {
    /// Serves until `stop`, then waits for transfers in flight.
    pub(crate) async fn serve(self, stop: CancellationToken) {
        let Self { cache, listener, tls, keys, clock, .. } = self;
        let port = Arc::new(Port { cache, keys, clock, closing: CancellationToken::new() });
        let mut connections = JoinSet::new();
        let mut closed = pin!(async {
            stop.cancelled().await;
            sleep(LAST_CALLS).await;
        });
        loop {
            tokio::select! {
                () = &mut closed => break,
                Some(_) = connections.join_next() => {}
                accepted = listener.accept(), if connections.len() < CONNECTIONS => match accepted {
                    Ok((stream, _)) => {
                        connections.spawn(Arc::clone(&port).serve(Connection::new(stream, tls.as_ref())));
                    }
                    Err(error) => {
                        tracing::warn!(%error, "the data port cannot accept a connection");
                        sleep(ACCEPT_PAUSE).await;
                    }
                },
            }
        }
        drop(listener);
        port.closing.cancel();
        let _ = timeout(DRAIN, async { while connections.join_next().await.is_some() {} }).await;
    }
}

impl Port {
    async fn serve(self: Arc<Self>, connection: Connection) {
        let port = Arc::clone(&self);
        let service = service_fn(move |request| Arc::clone(&port).answer(request));
        // With a timer, a connection that sends no request for 30 seconds is closed.
        let serving = http1::Builder::new()
            .timer(TokioTimer::new())
            .serve_connection(TokioIo::new(connection), service);
        let mut serving = pin!(serving);
        // Errors are not reported: Hadoop hangs up at every seek.
        if self.closing.run_until_cancelled(serving.as_mut()).await.is_none() {
            serving.as_mut().graceful_shutdown();
            let _ = serving.await;
        }
    }

    async fn answer(self: Arc<Self>, request: Request<Incoming>) -> Result<Response, Infallible> {
        let (head, _) = request.into_parts();
        let response = self.read(&head).await.unwrap_or_else(|refusal| response::refused(&refusal));
        let status = response.status().as_str().to_owned();
        metrics::counter!("braid_data_cache_requests_total", "status" => status).increment(1);
        Ok(response)
    }

    async fn read(&self, head: &Parts) -> Result<Response, Refusal> {
        let request = DataRequest::parse(head)?;
        let grant = self.keys.verify(request.grant(), self.clock.now()).map_err(Refusal::Grant)?;
        self.cache.admit(&grant.object).await.map_err(Refusal::Failed)?;
        let wanted = request.wanted(&grant.object)?;
        if head.method == Method::HEAD {
            return Ok(response::data(&grant, &wanted, stream::empty()));
        }
        let reading =
            Reading { span: wanted.span.clone(), may_hang_up: wanted.may_hang_up, extent: grant.extent };
        let mut content = self.cache.read(grant.object.clone(), reading).inspect_err(log_failure);
        // An error can have a status only until the response begins.
        let first = content.try_next().await.map_err(Refusal::Failed)?;
        let sent = metrics::counter!("braid_data_cache_sent_bytes_total");
        let content = stream::once(ready(Ok(first.unwrap_or_default())))
            .chain(content)
            .inspect_ok(move |chunk| sent.increment(chunk.len() as u64));
        Ok(response::data(&grant, &wanted, content))
    }
}

fn log_failure(error: &Error) {
    tracing::warn!(%error, "data cannot be read");
}
