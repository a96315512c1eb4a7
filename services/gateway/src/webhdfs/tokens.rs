//! Who a caller is, and delegation tokens. `user.name` is a mere claim, and is never believed.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use braid_auth::Principal;
use braid_metadata::{AccessRequests, Service};
use braid_tls::Peer;
use braid_types::hadoop_token::{HadoopToken, bearer_of};
use braid_types::{CLOCK_SKEW, Code, Error, Time};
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

/// Returns the time of issue that a [`HadoopToken`] states. It is not signed, so no right may depend on it.
fn issued_at(token: &str) -> Option<Time> {
    let bytes = URL_SAFE_NO_PAD.decode(token).ok()?;
    let millis = bytes.get(1..)?.strip_prefix(b"\0\x05braid\0\0\x8a")?.get(..6)?;
    Some(Time::from_seconds(millis.iter().fold(0, |sum, byte| sum << 8 | i64::from(*byte)) / 1000))
}

impl Call {
    /// Returns a time before the caller opened any of its files: when its token was made, or else a day ago.
    pub(super) fn earliest_open(&self) -> Time {
        let a_day_ago = || self.app.parts.clock.now().minus(Duration::from_secs(LIFETIME.into()));
        let issued = self.query.text("delegation").and_then(issued_at).unwrap_or_else(a_day_ago);
        issued.minus(Duration::from_secs(CLOCK_SKEW.unsigned_abs()))
    }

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
