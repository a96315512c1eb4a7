//! OAuth 2's token endpoint: a session for an access key, or for the token of an OIDC issuer.

use std::collections::HashMap;

use axum::Json;
use axum::response::{IntoResponse, Response};
use braid_auth::basic_credentials;
use braid_metadata::{AccessRequests, LogIn, Service};
use braid_types::{Code, Error, Result};
use braid_wire::{ExchangeToken, Login};
use http::header::{AUTHORIZATION, CACHE_CONTROL};
use http::{HeaderMap, StatusCode};
use serde_json::json;

use crate::bound_service::BoundService;
use crate::http::App;

const TOKEN_EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";

pub(super) async fn token(app: &App, nobody: &BoundService, headers: &HeaderMap, form: &[u8]) -> Response {
    let (status, body) = match log_in(app, nobody, headers, form).await {
        Ok(login) => {
            let session = json!({
                "access_token": login.token.expose(),
                "token_type": "bearer",
                "expires_in": login.expires_at.since(app.parts.clock.now()).as_secs(),
                "issued_token_type": "urn:ietf:params:oauth:token-type:access_token",
            });
            (StatusCode::OK, session)
        }
        Err(error) => {
            let (status, name) = match error.code() {
                Code::Unauthenticated => (StatusCode::UNAUTHORIZED, "invalid_client"),
                Code::Unimplemented => (StatusCode::BAD_REQUEST, "unsupported_grant_type"),
                Code::InvalidArgument => (StatusCode::BAD_REQUEST, "invalid_request"),
                _ => return super::render_error(error),
            };
            (status, json!({"error": name, "error_description": error.message()}))
        }
    };
    (status, [(CACHE_CONTROL, "no-store")], Json(body)).into_response()
}

async fn log_in(app: &App, nobody: &BoundService, headers: &HeaderMap, form: &[u8]) -> Result<Login> {
    let mut form: HashMap<String, String> = form_urlencoded::parse(form).into_owned().collect();
    let basic = headers.get(AUTHORIZATION).and_then(|value| basic_credentials(value.to_str().ok()?));
    let key = form.remove("client_id").zip(form.remove("client_secret")).or(basic);
    match (form.get("grant_type").map(String::as_str), key, form.get("subject_token")) {
        (Some("client_credentials" | TOKEN_EXCHANGE), Some((id, secret)), _) => {
            nobody.call(Service::log_in, LogIn { id, secret: secret.into() }).await
        }
        // Clients renew a token by exchanging it. The new one ends with the old one, and they log in again then.
        (Some(TOKEN_EXCHANGE), None, Some(token)) => match app.parts.keys.bearer(token).await {
            Ok(principal) => {
                let session = app.parts.keys.begin_session(&principal);
                Ok(Login::new(session.token, session.user, session.expires))
            }
            Err(_) => nobody.call(Service::exchange_token, ExchangeToken::new(token.as_str())).await,
        },
        (Some("client_credentials" | TOKEN_EXCHANGE), ..) => Err(super::invalid(
            "a login needs an access key, as the credential 'ID:SECRET', or a 'subject_token'",
        )),
        _ => Err(Error::new(
            Code::Unimplemented,
            "grant_type",
            "the grant type must be client credentials or token exchange",
        )),
    }
}
