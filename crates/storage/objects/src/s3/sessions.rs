//! Sessions of a directory bucket: credentials for that bucket only, valid for five minutes.

use std::sync::{Arc, Weak};
use std::time::Duration;

use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, future};
use aws_sdk_s3::Client;
use aws_sdk_s3::config::http::HttpResponse;
use aws_sdk_s3::config::interceptors::{
    AfterDeserializationInterceptorContextRef, BeforeTransmitInterceptorContextRef, InterceptorContext,
};
use aws_sdk_s3::config::retry::{ClassifyRetry, RetryAction};
use aws_sdk_s3::config::{ConfigBag, Intercept, RuntimeComponents};
use aws_sdk_s3::error::BoxError;
use aws_sdk_s3::types::SessionCredentials;
use aws_smithy_runtime_api::client::retries::classifiers::RetryClassifierPriority;
use aws_smithy_types::config_bag::{Storable, StoreReplace};
use braid_types::{Clock, Time};
use parking_lot::RwLock;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::request_error;
use crate::ObjectError;

/// Interval between session renewals; a short-lived session is renewed after half its lifetime. Renewal also
/// keeps a connection open.
const RENEWAL: Duration = Duration::from_secs(60);

/// A session that expires within this time is no longer used, because a request takes time.
const MARGIN: Duration = Duration::from_secs(1);

/// Lifetime of a session.
const LIFE: Duration = Duration::from_secs(300);

/// The header that names the session of a request.
pub(crate) const SESSION_TOKEN: &str = "x-amz-s3session-token";

/// The session of one bucket. It is renewed in the background, so that only the first request waits for one.
#[derive(Debug, Clone)]
pub(super) struct Sessions(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    /// Signs with IAM credentials.
    client: Client,
    bucket: String,
    clock: Arc<dyn Clock>,
    kept: RwLock<Option<Session>>,
    /// Locked while a session is created. The value is whether background renewal has started.
    renewed: Mutex<bool>,
}

#[derive(Debug, Clone)]
struct Session {
    credentials: Credentials,
    end: Instant,
}

impl Sessions {
    /// Manages the sessions of `bucket`, created with `client`.
    pub(super) fn new(client: Client, bucket: &str, clock: Arc<dyn Clock>) -> Self {
        let (bucket, kept, renewed) = (bucket.to_owned(), RwLock::default(), Mutex::default());
        Self(Arc::new(Shared { client, bucket, clock, kept, renewed }))
    }

    /// Returns the current session. If there is none, one caller creates it and the others wait.
    pub(super) async fn credentials(&self) -> Result<Credentials, ObjectError> {
        if let Some(credentials) = self.0.living() {
            return Ok(credentials);
        }
        let mut is_renewed = self.0.renewed.lock().await;
        if let Some(credentials) = self.0.living() {
            return Ok(credentials);
        }
        let credentials = self.0.begin().await?;
        if !std::mem::replace(&mut *is_renewed, true) {
            tokio::spawn(renew(Arc::downgrade(&self.0)));
        }
        Ok(credentials)
    }

    /// Discards the session with this token, unless it has been replaced already.
    pub(super) fn forget(&self, token: Option<&str>) {
        let mut kept = self.0.kept.write();
        if kept.as_ref().is_some_and(|session| session.credentials.session_token() == token) {
            *kept = None;
        }
    }
}

impl Shared {
    fn living(&self) -> Option<Credentials> {
        let kept = self.kept.read();
        let session = kept.as_ref().filter(|session| session.left() > MARGIN)?;
        Some(session.credentials.clone())
    }

    async fn begin(&self) -> Result<Credentials, ObjectError> {
        let answer = self.client.create_session().bucket(&self.bucket).send().await;
        let answer = answer.map_err(|error| not_begun(request_error(&self.bucket, error)))?;
        let reason = "S3 began a session without credentials".to_owned();
        let session = answer.credentials.ok_or(ObjectError::Io { key: self.bucket.clone(), reason })?;
        let session = Session::new(session, self.clock.now());
        *self.kept.write() = Some(session.clone());
        Ok(session.credentials)
    }

    /// Returns the time until the next renewal.
    fn pause(&self) -> Duration {
        let left = self.kept.read().as_ref().map_or(Duration::ZERO, Session::left);
        (left / 2).clamp(MARGIN, RENEWAL)
    }
}

/// Renews the session while the bucket is in use.
async fn renew(sessions: Weak<Shared>) {
    while let Some(pause) = sessions.upgrade().map(|shared| shared.pause()) {
        tokio::time::sleep(pause).await;
        let Some(shared) = sessions.upgrade() else { return };
        if let Err(error) = shared.begin().await {
            tracing::warn!(bucket = shared.bucket, %error, "the session with the bucket could not be renewed; trying again");
        }
    }
}

impl Session {
    /// Wraps a session created at `now`. The credentials carry no expiry: this module tracks it, and nothing
    /// else caches them.
    fn new(session: SessionCredentials, now: Time) -> Self {
        let SessionCredentials { access_key_id, secret_access_key, session_token, expiration, .. } = session;
        let credentials =
            Credentials::new(access_key_id, secret_access_key, Some(session_token), None, "braid");
        // If the session has already expired, this machine's clock is ahead.
        let left = match Time::from_seconds(expiration.secs()).since(now) {
            Duration::ZERO => RENEWAL,
            left => left.min(LIFE),
        };
        Self { credentials, end: Instant::now() + left }
    }

    fn left(&self) -> Duration {
        self.end.saturating_duration_since(Instant::now())
    }
}

impl ProvideCredentials for Sessions {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(async {
            self.credentials().await.map_err(CredentialsError::provider_error)
        })
    }
}

/// The session that signed a request.
#[derive(Debug)]
struct SignedBy(String);

impl Storable for SignedBy {
    type Storer = StoreReplace<Self>;
}

/// Discards a session that expired early.
impl Intercept for Sessions {
    fn name(&self) -> &'static str {
        "ended sessions"
    }

    fn read_before_transmit(
        &self,
        context: &BeforeTransmitInterceptorContextRef<'_>,
        _: &RuntimeComponents,
        state: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        if let Some(token) = context.request().headers().get(SESSION_TOKEN) {
            state.interceptor_state().store_put(SignedBy(token.to_owned()));
        }
        Ok(())
    }

    fn read_after_deserialization(
        &self,
        context: &AfterDeserializationInterceptorContextRef<'_>,
        _: &RuntimeComponents,
        state: &mut ConfigBag,
    ) -> Result<(), BoxError> {
        if has_ended(context.response())
            && let Some(SignedBy(token)) = state.load::<SignedBy>()
        {
            self.forget(Some(token));
        }
        Ok(())
    }
}

/// Retries a request whose session expired early.
impl ClassifyRetry for Sessions {
    fn classify_retry(&self, context: &InterceptorContext) -> RetryAction {
        if context.response().is_some_and(has_ended) {
            return RetryAction::transient_error();
        }
        RetryAction::NoActionIndicated
    }

    fn name(&self) -> &'static str {
        "ended sessions"
    }

    fn priority(&self) -> RetryClassifierPriority {
        RetryClassifierPriority::run_before(RetryClassifierPriority::transient_error_classifier())
    }
}

/// Returns whether S3 rejected the session. A HEAD response gives no reason, but a session permits every
/// request, so a denial means that it has expired.
pub(super) fn has_ended(response: &HttpResponse) -> bool {
    let says = |body: &[u8]| {
        let body = String::from_utf8_lossy(body);
        ["<Code>ExpiredToken</Code>", "<Code>InvalidToken</Code>"].iter().any(|code| body.contains(code))
    };
    let is_refused = [400, 401, 403].contains(&response.status().as_u16());
    is_refused && response.body().bytes().is_none_or(|body| body.is_empty() || says(body))
}

/// Converts a failure to create a session. The request that needed it was not sent, whatever the outcome of
/// the session request.
fn not_begun(error: ObjectError) -> ObjectError {
    match error {
        ObjectError::Denied { key, reason } if reason.starts_with("AccessDenied") => {
            let reason = format!("{reason}; s3express:CreateSession is needed");
            ObjectError::Denied { key, reason }
        }
        ObjectError::Timeout { key } => {
            ObjectError::Unavailable { key, reason: "creating a session timed out".to_owned() }
        }
        ObjectError::Unknown { key, reason } => ObjectError::Unavailable { key, reason },
        other => other,
    }
}
