//! What hooks reach: the hosts that the operator allows, and the REST API with their user's rights.

use std::sync::Weak;

use braid_auth::Principal;
use braid_boxed::boxed;
use braid_checks::{Host, Request, Response};
use braid_types::{Clock, Random};
use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use http::{HeaderMap, Method, StatusCode};

use super::DEPTH;
use super::run::Run;
use crate::background::webhooks::unanswered;

/// lakeFS's REST API in this process.
#[boxed]
pub trait RestApi: Send + Sync {
    /// Answers a request of an authenticated user, in the caller's task.
    async fn call(
        &self,
        principal: Principal,
        request: http::Request<Bytes>,
    ) -> http::Response<BoxStream<'static, Result<Bytes, String>>>;
}

fn response(
    status: StatusCode,
    headers: &HeaderMap,
) -> impl FnOnce(BoxStream<'static, Result<Bytes, String>>) -> Response + use<> {
    let headers = headers
        .iter()
        .map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()));
    let (headers, reason) = (headers.collect(), status.canonical_reason().unwrap_or_default().to_owned());
    move |body| Response { status: status.as_u16(), reason, headers, body }
}

#[boxed]
impl Host for Run<'_> {
    async fn send(&self, Request { method, url, headers, body }: Request) -> Result<Response, String> {
        let sender = &self.service.webhooks;
        let url = sender.check(&url).map_err(|error| error.to_string())?;
        let method: Method = method.parse().map_err(|_| format!("'{method}' is no method of HTTP"))?;
        // Another name could reach another site at an allowed address.
        let headers = headers.into_iter().filter(|(name, _)| !name.eq_ignore_ascii_case("host"));
        let request = headers.fold(sender.client()?.request(method, url), |request, (name, value)| {
            request.header(name, value)
        });
        let answer = request.body(body).send().await.map_err(unanswered)?;
        Ok(response(answer.status(), answer.headers())(answer.bytes_stream().map_err(unanswered).boxed()))
    }

    async fn call_api(&self, Request { method, url, headers, body }: Request) -> Result<Response, String> {
        let api = self
            .service
            .checks
            .api
            .get()
            .and_then(Weak::upgrade)
            .ok_or("this server has no REST API for scripts")?;
        let request = http::Request::builder().method(method.as_str()).uri(url);
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        let request = request.body(body).map_err(|error| error.to_string())?;
        let answer = DEPTH.scope(self.depth + 1, api.call(self.principal.clone(), request)).await;
        Ok(response(answer.status(), answer.headers())(answer.into_body()))
    }

    fn clock(&self) -> &dyn Clock {
        &*self.service.clock
    }

    fn random(&self) -> &dyn Random {
        &*self.service.random
    }
}
