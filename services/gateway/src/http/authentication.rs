//! Authentication of callers.

use std::convert::Infallible;

use axum::extract::{FromRequestParts, Request};
use braid_metadata::{HookChain, Warnings};
use braid_tls::Peer;
use braid_types::Error;
use http::request::Parts;

use super::App;
use crate::bound_service::BoundService;
use crate::scripts::ScriptUser;
use crate::session;
use crate::shared::Shared;

/// Authenticates a request, and puts the service, bound to its caller, in its extensions.
pub(crate) async fn authenticate(
    app: &Shared,
    request: &mut Request,
    warnings: &Warnings,
) -> Result<(), Error> {
    let peer = request.extensions().get::<Peer>().cloned().unwrap_or_default();
    let (principal, hook_chain) = match request.extensions_mut().remove() {
        Some(ScriptUser(principal, chain)) => (principal, chain),
        None => {
            let (headers, token) = (request.headers(), session::token(request));
            (app.parts.service.authenticate(headers, token, &peer).await?, HookChain::default())
        }
    };
    let mut service = app.service_for(principal, warnings);
    service.caller.hook_chain = hook_chain;
    service.caller.read_cache_headers(request.headers());
    request.extensions_mut().insert(service);
    Ok(())
}

/// A caller of an open route.
pub(crate) struct Anonymous {
    pub(crate) service: BoundService,
}

impl FromRequestParts<App> for Anonymous {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Infallible> {
        let (peer, service) =
            (parts.extensions.get::<Peer>().cloned().unwrap_or_default(), &app.parts.service);
        let principal = service.anonymous(service.client_address(&parts.headers, &peer));
        Ok(Self { service: app.service_for(principal, &Warnings::default()) })
    }
}
