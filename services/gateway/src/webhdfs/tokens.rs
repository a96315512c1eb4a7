//! Who a caller is, and delegation tokens. `user.name` is a mere claim, and is never believed.

use braid_auth::Principal;
use braid_metadata::Service;
use braid_tls::Peer;
use braid_types::hadoop_token::{HadoopToken, bearer_of};
use braid_types::{Code, Error};
use braid_wire::remote_exception::ACCESS_CONTROL;
use braid_wire::{CreateToken, Grant};
use http::HeaderMap;
use http::header::AUTHORIZATION;
use serde_json::json;

use super::error::{Exception, INVALID_TOKEN};
use super::query::Query;
use super::status::millis;
use super::{Answer, Call, json_response};
use crate::shared::Shared;

/// Lifetime of a token that a job asks for, in seconds, unless the caller's credentials end sooner.
const LIFETIME: u32 = 24 * 3600;

const NO_CREDENTIALS: &str = "the request has neither a token nor an access key. For Hadoop, set HADOOP_TOKEN to what `braid token hadoop --gateway URL` prints, where \
    URL has the host and the port of this file system";

/// Authenticates a request by its `Authorization` header, its delegation token or its certificate. Cookies count for nothing.
pub(super) async fn authenticate(
    app: &Shared,
    headers: &HeaderMap,
    query: &Query,
    peer: &Peer,
) -> Result<Principal, Exception> {
    let token = query.text("delegation").map(|token| bearer_of(token).unwrap_or_else(|| token.to_owned()));
    let has_header = headers.contains_key(AUTHORIZATION);
    // Hadoop shows no message with the status 401.
    let principal = app.parts.service.authenticate(headers, token.as_deref(), peer).await.map_err(
        |error| match &token {
            _ if error.code() != Code::Unauthenticated || has_header => error.into(),
            Some(_) => Exception::Forbidden(INVALID_TOKEN, error.to_string()),
            None if peer.certificate().is_some() => Exception::Forbidden(ACCESS_CONTROL, error.to_string()),
            None if query.text("user.name").is_some() => {
                Exception::Forbidden(ACCESS_CONTROL, NO_CREDENTIALS.to_owned())
            }
            None => Error::new(Code::Unauthenticated, "delegation", NO_CREDENTIALS).into(),
        },
    )?;
    if query.text("doas").is_some_and(|user| user != principal.user) {
        return Err(Exception::Forbidden(
            ACCESS_CONTROL,
            format!("user '{}' cannot act as another user", principal.user),
        ));
    }
    Ok(principal)
}

impl Call {
    pub(super) async fn new_token(&self) -> Answer {
        let issued = self.app.parts.clock.now();
        // A second less, because the service reads the clock again.
        let left = self
            .service
            .caller
            .principal
            .expires
            .map(|end| (end.seconds - issued.seconds - 1).clamp(1, LIFETIME.into()) as u32);
        let request = CreateToken::new(Grant::new("writer", "*", "", ""), left.unwrap_or(LIFETIME));
        let made = self.service.call(Service::create_token, request).await?;
        let token = HadoopToken {
            bearer: made.token.expose(),
            issued,
            expires: made.expires_at,
            is_secure: self.origin.is_secure(),
            service: self.known_origin()?.authority(),
        };
        Ok(json_response(&json!({"Token": {"urlString": token.encode()}})))
    }

    /// Answers a renewal with the end of the token's life, which nothing moves.
    pub(super) async fn token_expiry(&self) -> Answer {
        let bearer = bearer_of(self.query.required("token")?).unwrap_or_default();
        let holder = self.app.parts.keys.bearer(&bearer).await.map_err(|error| match Error::from(error) {
            error if error.code() == Code::Unauthenticated => {
                Exception::Forbidden(INVALID_TOKEN, error.to_string())
            }
            error => error.into(),
        })?;
        Ok(json_response(&json!({"long": holder.expires.map_or(i64::MAX, millis)})))
    }
}
