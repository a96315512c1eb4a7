//! The REST API for the scripts of hooks, without a connection.

use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::body::Body;
use braid_auth::Principal;
use braid_boxed::boxed;
use braid_metadata::{HookChain, RestApi};
use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use tower::ServiceExt;

use crate::Gateway;

/// The user of a script and the hooks that have led to it, in a request's extensions. A request from the network cannot have it.
#[derive(Clone)]
pub(crate) struct ScriptUser(pub(crate) Principal, pub(crate) HookChain);

struct ScriptApi {
    gateway: Gateway,
    routes: OnceLock<Router>,
}

impl Gateway {
    /// Returns the API that scripts call. Its routes are built at the first call.
    pub fn for_scripts(&self) -> Arc<dyn RestApi> {
        Arc::new(ScriptApi { gateway: self.clone(), routes: OnceLock::new() })
    }
}

#[boxed]
impl RestApi for ScriptApi {
    async fn call(
        &self,
        principal: Principal,
        chain: HookChain,
        mut request: http::Request<Bytes>,
    ) -> http::Response<BoxStream<'static, Result<Bytes, String>>> {
        request.extensions_mut().insert(ScriptUser(principal, chain));
        let routes = self.routes.get_or_init(|| self.gateway.routes()).clone();
        let Ok(response) = routes.oneshot(request.map(Body::from)).await;
        response.map(|body| body.into_data_stream().map_err(|error| error.to_string()).boxed())
    }
}
