//! Signing in and out.

use std::time::Duration;

use braid_audit::Priority;
use braid_auth::{Freshness, Principal};
use braid_oidc::{Authorization, DevicePoll, Identity};
use braid_service::extend::audit;
use braid_service::{Caller, FinishBrowserLogin, LogIn, Reply, Service, StartBrowserLogin, call};
use braid_types::{Code, Error, Reason};
use braid_wire::{self as wire, Secret};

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

/// Begins a session with an access key.
pub(crate) fn log_in<'a>(service: &'a Service, caller: &'a Caller, request: LogIn) -> Reply<'a, wire::Login> {
    let handle = move |LogIn { id, secret }| async move {
        let principal =
            service.keys.authenticate(&id, secret.expose(), caller.principal.rights.address()).await;
        begin_session(service, caller, &id, principal.map_err(Error::from)).await
    };
    let call = call!("grpc.login.log_in").signing_in(caller, &request.id);
    service.read(caller, call, request, handle)
}

/// Trades the token of an issuer for a session.
pub(crate) fn exchange_token<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ExchangeToken,
) -> Reply<'a, wire::Login> {
    let handle = move |request: wire::ExchangeToken| async move {
        sign_in(service, caller, service.issuers.verify(request.token.expose()).await).await
    };
    let call = call!(EXCHANGE_TOKEN).unrepeated().signing_in(caller, request.token.expose());
    service.read(caller, call, request, handle)
}

/// Begins the device flow.
pub(crate) fn start_device_login<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::StartDeviceLogin,
) -> Reply<'a, wire::DeviceLogin> {
    let handle = move |request: wire::StartDeviceLogin| async move {
        let issuer = service.issuers.for_devices(&request.issuer)?;
        service.keys.check_attempts(ISSUER_CALLS, caller.principal.rights.address())?;
        service.keys.note_failure(ISSUER_CALLS, caller.principal.rights.address());
        let begun = issuer.start_device_flow(&*service.random).await?;
        let url = begun.verification_uri_complete.unwrap_or(begun.verification_uri);
        let expires = service.clock.now().whole_seconds().plus(Duration::from_secs(begun.expires_in.into()));
        let interval = begun.interval.unwrap_or(POLL_SECONDS);
        Ok(wire::DeviceLogin::new(issuer.name(), begun.device_code, begun.user_code, url, interval, expires))
    };
    let call = call!(START_DEVICE_LOGIN).unrepeated().signing_in(caller, "");
    service.read(caller, call, request, handle)
}

/// Asks the issuer once whether the user has finished the device flow.
pub(crate) fn poll_device_login<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::PollDeviceLogin,
) -> Reply<'a, wire::DeviceLoginState> {
    let handle = move |request: wire::PollDeviceLogin| async move {
        let issuer = service.issuers.for_devices(&request.issuer)?;
        let identity =
            match ask_issuer(service, caller, issuer.poll_device_flow(request.device_code.expose())).await {
                Ok(DevicePoll::Pending) => return Ok(wire::DeviceLoginState::new(None, false)),
                Ok(DevicePoll::SlowDown) => return Ok(wire::DeviceLoginState::new(None, true)),
                Ok(DevicePoll::Done(identity)) => Ok(identity),
                Err(error) => Err(error),
            };
        Ok(wire::DeviceLoginState::new(sign_in(service, caller, identity).await?, false))
    };
    let call = call!(POLL_DEVICE_LOGIN).unrepeated().signing_in(caller, request.device_code.expose());
    service.read(caller, call, request, handle)
}

/// Returns the names of the issuers at which people sign in.
pub fn issuers_for_people(service: &Service) -> Vec<&str> {
    service.issuers.names_for_people()
}

/// Begins the code flow.
pub(crate) fn start_browser_login<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: StartBrowserLogin,
) -> Reply<'a, BrowserRedirect> {
    let handle = move |StartBrowserLogin { issuer, next }| async move {
        let is_plain =
            next.len() <= 1024 && next.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
        if !is_plain || !next.starts_with('/') || next.starts_with("//") {
            return Err(Error::new(Code::InvalidArgument, "next", "'next' must be a path on this server"));
        }
        let issuer = service.issuers.for_browsers(&issuer)?;
        let (url, begun) = issuer.start_code_flow(&*service.random).await?;
        let kept = service.keys.sign_state(serde_json::json!([issuer.name(), next, begun]).to_string());
        Ok(BrowserRedirect {
            url,
            kept: kept.into(),
            is_secure: issuer.redirect_uri()?.starts_with("https:"),
        })
    };
    let call = call!("grpc.login.start_browser_login").unrepeated().signing_in(caller, "");
    service.read(caller, call, request, handle)
}

/// Ends the code flow.
pub(crate) fn finish_browser_login<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: FinishBrowserLogin,
) -> Reply<'a, BrowserLogin> {
    let handle = move |FinishBrowserLogin { kept, state, answer }| async move {
        let kept = service.keys.verify_state(kept.expose()).and_then(|kept| serde_json::from_str(&kept).ok());
        let Some((issuer, next, begun)) =
            kept.filter(|(_, _, begun): &(String, String, Authorization)| begun.state == state)
        else {
            let message = "this browser has not begun that sign-in in the last ten minutes: begin again";
            return Err(Error::new(Code::Unauthenticated, "state", message).with_reason(Reason::TokenRefused));
        };
        let issuer = service.issuers.for_browsers(&issuer)?;
        let identity = match answer {
            Ok(code) => ask_issuer(service, caller, issuer.finish_code_flow(code.expose(), &begun)).await,
            Err((error, description)) => {
                ask_issuer(service, caller, async move { Err(issuer.refused_code_flow(error, description)) })
                    .await
            }
        };
        let is_secure = issuer.redirect_uri()?.starts_with("https:");
        Ok(BrowserLogin { login: sign_in(service, caller, identity).await?, next, is_secure })
    };
    let call = call!("grpc.login.finish_browser_login").unrepeated().signing_in(caller, &request.state);
    service.read(caller, call, request, handle)
}

/// Ends a session or a bearer token, and all that was made from it. Returns whether it was valid.
pub(crate) fn sign_out<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::SignOut,
) -> Reply<'a, bool> {
    let handle = move |request: wire::SignOut| async move {
        let Some(holder) = service.keys.sign_out(request.token.expose()).await? else { return Ok(false) };
        let holder = service.authenticated(Ok(holder), "", caller.principal.rights.address())?;
        service
            .audit
            .add(audit::add_result(audit::record(&holder, "login.sign_out", &[]), None), Priority::High);
        Ok(true)
    };
    let call = call!(SIGN_OUT).signing_in(caller, request.token.expose());
    service.read(caller, call, request, handle)
}

async fn ask_issuer<T>(
    service: &Service,
    caller: &Caller,
    question: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    let address = caller.principal.rights.address();
    service.keys.check_attempts(ISSUER_CALLS, address)?;
    Box::pin(question).await.inspect_err(|_| service.keys.note_failure(ISSUER_CALLS, address))
}

fn sign_in<'a>(
    service: &'a Service,
    caller: &'a Caller,
    identity: Result<Identity, Error>,
) -> Reply<'a, wire::Login> {
    let principal = async move {
        let address = caller.principal.rights.address();
        service.vouched(identity?, service.session_end(), Freshness::Latest, address).await
    };
    Box::pin(async move { begin_session(service, caller, "", principal.await).await })
}

fn begin_session<'a>(
    service: &'a Service,
    caller: &'a Caller,
    key_id: &'a str,
    principal: Result<Principal, Error>,
) -> Reply<'a, wire::Login> {
    Box::pin(async move {
        let principal = service.authenticated(principal, key_id, caller.principal.rights.address())?;
        let (session, holder) = service.keys.issue_session(&principal).await?;
        service
            .audit
            .add(audit::add_result(audit::record(&holder, "login.log_in", &[]), None), Priority::Low);
        Ok(wire::Login::new(session.token, session.user, session.expires))
    })
}
