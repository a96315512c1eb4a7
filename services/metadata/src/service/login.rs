//! Sessions, and credentials for jobs.

use std::time::Duration;

use braid_audit::Priority;
use braid_auth::{ExternalUser, Principal};
use braid_oidc::{Authorization, DevicePoll, Identity};
use braid_types::{Code, Error, Reason};
use braid_wire::{self as wire, Secret};

use super::Service;
use super::access::grant;
use super::call::{Reply, call};
use super::requests::{FinishBrowserLogin, LogIn, StartBrowserLogin};
use crate::audit;
use crate::caller::Caller;

/// The id under which requests count that make this process call an issuer for nobody.
const ISSUER_CALLS: &str = "(issuer)";

/// Time between two polls, unless the issuer names one.
const POLL_SECONDS: u32 = 5;

/// The start of the code flow.
#[derive(Debug)]
pub struct BrowserRedirect {
    /// Where the browser is to go.
    pub url: String,
    /// What only that browser is to keep until it returns.
    pub kept: Secret,
    /// Whether it returns by HTTPS.
    pub is_secure: bool,
}

/// The end of the code flow.
#[derive(Debug)]
pub struct BrowserLogin {
    /// The session.
    pub login: wire::Login,
    /// The path on this server that the browser is to end at.
    pub next: String,
    /// Whether it came by HTTPS.
    pub is_secure: bool,
}

impl Service {
    /// Begins a session with an access key.
    pub fn log_in<'a>(&'a self, caller: &'a Caller, request: LogIn) -> Reply<'a, wire::Login> {
        let handle = move |LogIn { id, secret }| async move {
            let principal =
                self.keys.authenticate(&id, secret.expose(), caller.principal.rights.address()).await;
            self.begin_session(caller, &id, principal.map_err(Error::from))
        };
        self.read(caller, call!("grpc.login.log_in"), request, handle)
    }

    /// Trades the token of an issuer for a session.
    pub fn exchange_token<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ExchangeToken,
    ) -> Reply<'a, wire::Login> {
        let handle = move |request: wire::ExchangeToken| async move {
            self.sign_in(caller, self.issuers.verify(request.token.expose()).await).await
        };
        self.read(caller, call!("grpc.login.exchange_token").unrepeated(), request, handle)
    }

    /// Begins the device flow.
    pub fn start_device_login<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::StartDeviceLogin,
    ) -> Reply<'a, wire::DeviceLogin> {
        let handle = move |request: wire::StartDeviceLogin| async move {
            let issuer = self.issuers.for_people(&request.issuer)?;
            self.keys.check_attempts(ISSUER_CALLS, caller.principal.rights.address())?;
            self.keys.note_failure(ISSUER_CALLS, caller.principal.rights.address());
            let begun = issuer.start_device_flow().await?;
            let url = begun.verification_uri_complete.unwrap_or(begun.verification_uri);
            let expires = self.clock.now().whole_seconds().plus(Duration::from_secs(begun.expires_in.into()));
            let interval = begun.interval.unwrap_or(POLL_SECONDS);
            Ok(wire::DeviceLogin::new(
                issuer.name(),
                begun.device_code,
                begun.user_code,
                url,
                interval,
                expires,
            ))
        };
        self.read(caller, call!("grpc.login.start_device_login").unrepeated(), request, handle)
    }

    /// Asks the issuer once whether the user has finished the device flow.
    pub fn poll_device_login<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::PollDeviceLogin,
    ) -> Reply<'a, wire::DeviceLoginState> {
        let handle = move |request: wire::PollDeviceLogin| async move {
            let issuer = self.issuers.for_people(&request.issuer)?;
            let identity =
                match self.ask_issuer(caller, issuer.poll_device_flow(request.device_code.expose())).await {
                    Ok(DevicePoll::Pending) => return Ok(wire::DeviceLoginState::new(None, false)),
                    Ok(DevicePoll::SlowDown) => return Ok(wire::DeviceLoginState::new(None, true)),
                    Ok(DevicePoll::Done(identity)) => Ok(identity),
                    Err(error) => Err(error),
                };
            Ok(wire::DeviceLoginState::new(self.sign_in(caller, identity).await?, false))
        };
        self.read(caller, call!("grpc.login.poll_device_login").unrepeated(), request, handle)
    }

    /// Returns the names of the issuers at which people sign in.
    pub fn issuers_for_people(&self) -> Vec<&str> {
        self.issuers.all_for_people().map(braid_oidc::Issuer::name).collect()
    }

    /// Begins the code flow.
    pub fn start_browser_login<'a>(
        &'a self,
        caller: &'a Caller,
        request: StartBrowserLogin,
    ) -> Reply<'a, BrowserRedirect> {
        let handle = move |StartBrowserLogin { issuer, next }| async move {
            let is_plain =
                next.len() <= 1024 && next.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
            if !is_plain || !next.starts_with('/') || next.starts_with("//") {
                return Err(Error::new(
                    Code::InvalidArgument,
                    "next",
                    "'next' must be a path on this server",
                ));
            }
            let issuer = self.issuers.for_people(&issuer)?;
            let (url, begun) = issuer.start_code_flow(&*self.random).await?;
            let kept = self.keys.sign_state(serde_json::json!([issuer.name(), next, begun]).to_string());
            Ok(BrowserRedirect {
                url,
                kept: kept.into(),
                is_secure: issuer.redirect_uri()?.starts_with("https:"),
            })
        };
        self.read(caller, call!("grpc.login.start_browser_login").unrepeated(), request, handle)
    }

    /// Ends the code flow.
    pub fn finish_browser_login<'a>(
        &'a self,
        caller: &'a Caller,
        request: FinishBrowserLogin,
    ) -> Reply<'a, BrowserLogin> {
        let handle = move |FinishBrowserLogin { kept, state, code }| async move {
            let kept =
                self.keys.verify_state(kept.expose()).and_then(|kept| serde_json::from_str(&kept).ok());
            let Some((issuer, next, begun)) =
                kept.filter(|(_, _, begun): &(String, String, Authorization)| begun.state == state)
            else {
                let message = "this browser has not begun that sign-in in the last ten minutes: begin again";
                return Err(
                    Error::new(Code::Unauthenticated, "state", message).with_reason(Reason::TokenRefused)
                );
            };
            let issuer = self.issuers.for_people(&issuer)?;
            let identity = self.ask_issuer(caller, issuer.finish_code_flow(code.expose(), &begun)).await;
            let is_secure = issuer.redirect_uri()?.starts_with("https:");
            Ok(BrowserLogin { login: self.sign_in(caller, identity).await?, next, is_secure })
        };
        self.read(caller, call!("grpc.login.finish_browser_login").unrepeated(), request, handle)
    }

    /// Creates short-lived credentials with a part of the caller's rights.
    pub fn create_token<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateToken,
    ) -> Reply<'a, wire::TemporaryCredentials> {
        let scope = grant(&request.scope).map(|scope| scope.to_string()).unwrap_or_default();
        let handle = move |request: wire::CreateToken, maker: Principal| async move {
            let lifetime = request.lifetime_seconds.map(|seconds| Duration::from_secs(seconds.into()));
            let made = self.keys.temporary_credentials(&maker, grant(&request.scope)?, lifetime)?;
            let (bearer, secret) = (made.bearer, made.key.secret.expose());
            Ok(wire::TemporaryCredentials::new(
                bearer.token,
                made.key.id,
                secret,
                made.session_token,
                bearer.expires,
            ))
        };
        self.manage(caller, call!("grpc.token.create_token").about(scope), request, handle)
    }

    async fn ask_issuer<T>(
        &self,
        caller: &Caller,
        question: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let address = caller.principal.rights.address();
        self.keys.check_attempts(ISSUER_CALLS, address)?;
        Box::pin(question).await.inspect_err(|_| self.keys.note_failure(ISSUER_CALLS, address))
    }

    fn sign_in<'a>(
        &'a self,
        caller: &'a Caller,
        identity: Result<Identity, Error>,
    ) -> Reply<'a, wire::Login> {
        let principal = async move {
            let Identity { name, origin, groups } = identity?;
            let expires = self.clock.now().whole_seconds().plus(self.settings.session_lifetime);
            Ok(self
                .keys
                .sign_in(ExternalUser { name, origin, groups: Some(groups), expires, proof: None })
                .await?)
        };
        Box::pin(async move { self.begin_session(caller, "", principal.await) })
    }

    fn begin_session(
        &self,
        caller: &Caller,
        key_id: &str,
        principal: Result<Principal, Error>,
    ) -> Result<wire::Login, Error> {
        let principal = self.authenticated(principal, key_id, caller.principal.rights.address())?;
        self.audit.add(audit::ended(audit::record(&principal, "login.log_in", &[]), None), Priority::Low);
        let session = self.keys.begin_session(&principal);
        Ok(wire::Login::new(session.token, session.user, session.expires))
    }
}
