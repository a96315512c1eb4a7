//! Authentication of callers.

use axum::extract::Request;
use braid_auth::{Principal, basic_credentials};
use braid_metadata::Warnings;
use braid_types::{Code, Error};
use http::HeaderMap;
use http::header::{AUTHORIZATION, COOKIE};

use crate::shared::Shared;

/// The session cookie, named as in lakeFS.
pub(crate) const SESSION_COOKIE: &str = "internal_auth_session";

/// Returns an authenticated request, with the service bound to its caller in its extensions.
pub(crate) async fn authenticate(
    app: &Shared,
    mut request: Request,
    warnings: &Warnings,
) -> Result<Request, Error> {
    let principal = principal(app, request.headers()).await?;
    request.extensions_mut().insert(app.service_for(principal, warnings));
    Ok(request)
}

/// Tries the credentials in lakeFS's order: token, key, session cookie.
async fn principal(app: &Shared, headers: &HeaderMap) -> Result<Principal, Error> {
    let given = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    match given.map(|value| value.split_once(' ').unwrap_or((value, ""))) {
        Some((scheme, token)) if scheme.eq_ignore_ascii_case("bearer") => {
            Ok(app.parts.sessions.principal(token.trim()).await?)
        }
        Some(_) => {
            let (id, secret) = given.and_then(basic_credentials).ok_or_else(refused)?;
            Ok(app.parts.keys.authenticate(&id, &secret).await?)
        }
        None => {
            let token = cookie(headers).ok_or_else(refused)?;
            Ok(app.parts.sessions.principal(token).await?)
        }
    }
}

fn cookie(headers: &HeaderMap) -> Option<&str> {
    let values = headers.get_all(COOKIE).into_iter().filter_map(|value| value.to_str().ok());
    let mut pairs = values.flat_map(|value| value.split(';')).filter_map(|pair| pair.trim().split_once('='));
    pairs.find(|(name, _)| *name == SESSION_COOKIE).map(|(_, token)| token)
}

fn refused() -> Error {
    Error::new(Code::Unauthenticated, "authorization", "the request has no valid credentials")
}
