//! Sessions: for an access key, for the token of an OIDC issuer, and for a browser.

use axum::Json;
use axum::extract::State;
use axum::response::{AppendHeaders, IntoResponse, Response};
use braid_metadata::{AccessRequests, FinishBrowserLogin, LogIn, Service, StartBrowserLogin};
use braid_wire::{ExchangeToken, Login};
use http::header::{CACHE_CONTROL, LOCATION, SET_COOKIE};
use http::{HeaderMap, StatusCode};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::App;
use super::body::JsonBody;
use super::endpoints::Endpoints;
use super::error::ApiError;
use super::query::Query;
use crate::http::Anonymous;
use crate::origin::Origin;
use crate::session::{self, cookie, set_cookie};

/// Holds the secrets of a code flow.
const FLOW_COOKIE: &str = "braid-oidc";

pub(crate) fn routes() -> Endpoints {
    Endpoints::new()
        .routes(routes!(by_key))
        .routes(routes!(by_token))
        .routes(routes!(start))
        .routes(routes!(finish))
}

#[derive(Deserialize, ToSchema)]
#[schema(as = AccessKeyCredentials)]
struct Key {
    access_key_id: String,
    secret_access_key: String,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthenticationToken)]
struct Token {
    token: String,
    token_expiration: i64,
}

impl From<&Login> for Token {
    fn from(login: &Login) -> Self {
        Self { token: login.token.expose().to_owned(), token_expiration: login.expires_at.seconds }
    }
}

fn session_cookie(app: &App, login: &Login, is_secure: bool) -> String {
    session::begin(login, app.parts.clock.now(), is_secure)
}

fn flow_cookie(value: &str, seconds: u64, is_secure: bool) -> String {
    set_cookie(FLOW_COOKIE, value, seconds, is_secure)
}

fn redirect(location: String, cookies: impl IntoIterator<Item = String>) -> Response {
    let cookies = AppendHeaders(cookies.into_iter().map(|cookie| (SET_COOKIE, cookie)));
    (StatusCode::FOUND, [(LOCATION, location), (CACHE_CONTROL, "no-store".to_owned())], cookies)
        .into_response()
}

/// Create a session for an access key.
#[utoipa::path(
    post, path = "/auth/login", operation_id = "login",
    request_body = Key, responses((status = 200, body = Token), (status = 400), (status = 401)),
)]
async fn by_key(
    State(app): State<App>,
    caller: Anonymous,
    origin: Origin,
    JsonBody(key): JsonBody<Key>,
) -> Result<Response, ApiError> {
    let request = LogIn { id: key.access_key_id, secret: key.secret_access_key.into() };
    let login = caller.service.call(Service::log_in, request).await?;
    Ok(([(SET_COOKIE, session_cookie(&app, &login, origin.is_secure()))], Json(Token::from(&login)))
        .into_response())
}

#[derive(Deserialize, ToSchema)]
struct JwtLogin {
    token: String,
}

/// Trade the token of an OIDC issuer for a session.
#[utoipa::path(
    post, path = "/auth/jwt/login", operation_id = "jwtLogin",
    request_body = JwtLogin, responses((status = 200, body = Token), (status = 400), (status = 401)),
)]
async fn by_token(caller: Anonymous, JsonBody(asked): JsonBody<JwtLogin>) -> Result<Json<Token>, ApiError> {
    Ok(Json(Token::from(
        &caller.service.call(Service::exchange_token, ExchangeToken::new(asked.token)).await?,
    )))
}

/// Send a browser to an OIDC issuer to sign in.
#[utoipa::path(
    get, path = "/oidc/login", operation_id = "oidcLogin",
    params(("issuer" = Option<String>, Query), ("next" = Option<String>, Query)),
    responses((status = 302), (status = 400)),
)]
async fn start(caller: Anonymous, query: Query) -> Result<Response, ApiError> {
    let (issuer, next) = (query.text("issuer")?.unwrap_or_default(), query.text("next")?.unwrap_or("/"));
    let request = StartBrowserLogin { issuer: issuer.to_owned(), next: next.to_owned() };
    let begun = caller.service.call(Service::start_browser_login, request).await?;
    Ok(redirect(begun.url, [flow_cookie(begun.kept.expose(), 600, begun.is_secure)]))
}

/// Receive a browser from an OIDC issuer, and set its session cookie.
#[utoipa::path(
    get, path = "/oidc/callback", operation_id = "oauthCallback",
    params(("code" = String, Query), ("state" = String, Query)),
    responses((status = 302), (status = 400), (status = 401)),
)]
async fn finish(
    State(app): State<App>,
    caller: Anonymous,
    query: Query,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let answer = match query.text("error")? {
        Some(error) => Err((error.to_owned(), query.text("error_description")?.map(str::to_owned))),
        None => Ok(query.required("code")?.into()),
    };
    let request = FinishBrowserLogin {
        kept: cookie(&headers, FLOW_COOKIE).unwrap_or_default().into(),
        state: query.required("state")?.to_owned(),
        answer,
    };
    let done = caller.service.call(Service::finish_browser_login, request).await?;
    Ok(redirect(
        done.next,
        [session_cookie(&app, &done.login, done.is_secure), flow_cookie("", 0, done.is_secure)],
    ))
}
