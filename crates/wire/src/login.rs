//! Sessions, and credentials for jobs.

use braid_types::Time;

use crate::field::record;
use crate::{Grant, Secret};

record! {
    /// A session. Send its token as `authorization: Bearer TOKEN`.
    Login = Login {
        /// The token.
        token: Secret,
        /// The user.
        user: String,
        /// The end of the session.
        expires_at: Time as required,
    } with new
}

record! {
    /// The start of a sign-in in a browser.
    DeviceLogin = DeviceLogin {
        /// The name of the issuer.
        issuer: String,
        /// The secret with which to poll.
        device_code: Secret,
        /// What the user types or compares.
        user_code: String,
        /// Where the user does that.
        url: String,
        /// Time between two polls.
        interval_seconds: u32,
        /// The end of the codes.
        expires_at: Time as required,
    } with new
}

record! {
    /// The state of a sign-in in a browser.
    DeviceLoginState = DeviceLoginState {
        /// The session, once the user has signed in.
        login: Option<Login> as optional,
        /// Whether the time between polls must grow by 5 seconds.
        slow_down: bool,
    } with new
}

record! {
    /// Short-lived credentials, in two forms with the same rights.
    TemporaryCredentials = TemporaryCredentials {
        /// The bearer token, for gRPC and REST.
        token: Secret,
        /// The access key for S3.
        access_key_id: String,
        /// Its secret.
        secret_access_key: Secret,
        /// Its session token.
        session_token: Secret,
        /// The end of both.
        expires_at: Time as required,
        /// The id by which both are listed and revoked; empty from a server that cannot do that.
        id: String,
    }
}

impl TemporaryCredentials {
    /// Creates them without an id.
    pub fn new(
        token: impl Into<Secret>,
        access_key_id: impl Into<String>,
        secret_access_key: impl Into<Secret>,
        session_token: impl Into<Secret>,
        expires_at: impl Into<Time>,
    ) -> Self {
        Self {
            token: token.into(),
            access_key_id: access_key_id.into(),
            secret_access_key: secret_access_key.into(),
            session_token: session_token.into(),
            expires_at: expires_at.into(),
            id: String::new(),
        }
    }
}

record! {
    /// Trades the token of an OIDC issuer for a session.
    ExchangeToken = ExchangeTokenRequest {
        /// A JWT.
        token: Secret,
    } with new
}

record! {
    /// Begins a sign-in in a browser.
    StartDeviceLogin = StartDeviceLoginRequest {
        /// The name of the issuer; empty if there is only one at which people sign in.
        issuer: String,
    } with new
}

record! {
    /// Asks for the result of a sign-in in a browser.
    PollDeviceLogin = PollDeviceLoginRequest {
        /// The name of the issuer; empty if there is only one at which people sign in.
        issuer: String,
        /// From its start.
        device_code: Secret,
    } with new
}

record! {
    /// Creates short-lived credentials.
    CreateToken = CreateTokenRequest {
        /// Limits the caller's rights. Its role is `reader` or `writer`.
        scope: Grant as required,
        /// At most 7 days, and no longer than the caller's credentials. The default is one hour.
        lifetime_seconds: Option<u32>,
    } with new
}
