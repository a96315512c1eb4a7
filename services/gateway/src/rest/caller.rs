//! Authentication of callers.

use axum::extract::Request;
use braid_auth::{Principal, basic_credentials};
use braid_client::{Client, Warnings};
use braid_types::{Code, Error};
use http::HeaderMap;
use http::header::{AUTHORIZATION, COOKIE};

use super::App;
use super::error::ApiError;

/// The session cookie, named as in lakeFS.
pub(crate) const SESSION_COOKIE: &str = "internal_auth_session";

/// The authenticated caller, and a client that acts on its behalf.
#[derive(Clone)]
pub(crate) struct Caller {
    /// The owner of the key or session.
    pub(crate) principal: Principal,
    /// Client that acts for the principal.
    pub(crate) client: Client,
}

/// Returns an authenticated request, with a [`Caller`] in its extensions.
pub(crate) async fn authenticate(
    app: &App,
    mut request: Request,
    warnings: &Warnings,
) -> Result<Request, ApiError> {
    let principal = principal(app, request.headers()).await?;
    let client = app.client_for(&principal).collecting_warnings(warnings);
    request.extensions_mut().insert(Caller { principal, client });
    Ok(request)
}

/// Tries the credentials in lakeFS's order: token, key, session cookie.
async fn principal(app: &App, headers: &HeaderMap) -> Result<Principal, Error> {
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
