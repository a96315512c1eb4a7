//! Requests that are signed and sent without the SDK, which takes several times as long for a small request as all the rest.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use aws_credential_types::Credentials;
use aws_sdk_s3::config::http::{HttpRequest, HttpResponse};
use aws_sdk_s3::primitives::SdkBody;
use aws_smithy_runtime_api::client::connection::CaptureSmithyConnection;
use aws_smithy_runtime_api::client::result::ConnectorError;
use aws_smithy_types::DateTime;
use aws_smithy_types::date_time::Format;
use braid_types::{Clock, SystemClock};
use bytes::Bytes;
use http::header::{CONTENT_LENGTH, USER_AGENT};
use http_body_util::BodyExt;
use tokio::time::timeout;

use super::attempts::Backoff;
use super::client::Pool;
use super::config::S3Timeouts;
use super::error::{no_response, refusal};
use super::sessions::{Sessions, has_ended};
use super::traffic::Traffic;
use crate::ObjectError;
use crate::presign::{Payload, Presigner, Unsigned};

/// Seconds by which the time of a signature may be wrong without being corrected. S3 accepts 15 minutes.
const TOLERATED_SKEW: u64 = 4 * 60;

/// Returns the span of an operation, with the name and the fields that the SDK gives its own.
macro_rules! operation_span {
    ($operation:literal) => {
        tracing::debug_span!(
            concat!("S3.", $operation),
            rpc.service = "S3",
            rpc.method = $operation,
            rpc.system = "aws-api"
        )
    };
}
pub(super) use operation_span;

/// Sends requests to the ordinary buckets of one region, or to one directory bucket.
#[derive(Debug)]
pub(super) struct Sender {
    presigner: Presigner,
    traffic: Arc<Traffic>,
    pool: Pool,
    timeouts: S3Timeouts,
    /// Set for a directory bucket.
    sessions: Option<Sessions>,
    /// Seconds by which the store's clock was last seen ahead of the system's.
    skew: AtomicI64,
}

impl Sender {
    pub(super) fn new(presigner: Presigner, traffic: Arc<Traffic>, pool: Pool, timeouts: S3Timeouts) -> Self {
        Self { presigner, traffic, pool, timeouts, sessions: None, skew: AtomicI64::new(0) }
    }

    /// Signs with a directory bucket's sessions instead of the account's credentials.
    pub(super) fn with_sessions(self, sessions: Sessions) -> Self {
        Self { sessions: Some(sessions), ..self }
    }

    /// Repeats a read of `key` until it succeeds, fails for good, or has used up its attempts or its time.
    pub(super) async fn with_retries<T, F: Future<Output = Result<T, ObjectError>>>(
        &self,
        key: &str,
        attempt: impl Fn() -> F,
    ) -> Result<T, ObjectError> {
        let attempts = async {
            let mut backoff = Backoff::new(self.timeouts.attempts, self.timeouts.first_pause, key);
            loop {
                let error = match attempt().await {
                    Ok(read) => return Ok(read),
                    Err(error) => error,
                };
                if !backoff.wait(&error, || self.traffic.retry()).await {
                    return Err(error);
                }
            }
        };
        let timely = timeout(self.timeouts.request, attempts).await;
        timely.map_err(|_| ObjectError::Timeout { key: key.to_owned() })?
    }

    /// Sends a request, and returns the response if it is a success. Its body is still to be read. The request is sent again
    /// only if it was refused while this machine's clock differs from the store's.
    pub(super) async fn send(
        &self,
        bucket: &str,
        request: &Unsigned<'_>,
        payload: &Payload,
    ) -> Result<HttpResponse, ObjectError> {
        let key = request.key;
        let session = self.session(key).await?;
        let skew = self.skew.load(Ordering::Relaxed);
        let mut response = self.send_once(bucket, request, payload, session.as_ref(), skew).await?;
        if response.status().is_client_error()
            && let Some(found) = skew_of(&response).filter(|found| found.abs_diff(skew) > TOLERATED_SKEW)
        {
            self.skew.store(found, Ordering::Relaxed);
            response = self.send_once(bucket, request, payload, session.as_ref(), found).await?;
        }
        if response.status().is_success() {
            return Ok(response);
        }
        if let Some((sessions, session)) = self.sessions.as_ref().zip(session)
            && has_ended(&response)
        {
            sessions.forget(session.session_token());
            let reason = "the bucket refuses its session".to_owned();
            return Err(ObjectError::Unavailable { key: key.to_owned(), reason });
        }
        Err(refusal(key, &response, response.body().bytes().unwrap_or_default()))
    }

    async fn session(&self, key: &str) -> Result<Option<Credentials>, ObjectError> {
        let Some(sessions) = &self.sessions else { return Ok(None) };
        let session = timeout(self.timeouts.attempt, Box::pin(sessions.credentials())).await;
        session.map_err(|_| no_credentials_in_time(key))?.map(Some).map_err(|error| error.renamed(key))
    }

    async fn send_once(
        &self,
        bucket: &str,
        request: &Unsigned<'_>,
        payload: &Payload,
        session: Option<&Credentials>,
        skew: i64,
    ) -> Result<HttpResponse, ObjectError> {
        let key = request.key;
        let now = SystemClock.now().seconds + skew;
        let signed = self.presigner.authorize(bucket, request.clone(), payload, session, now);
        let signed =
            timeout(self.timeouts.attempt, signed).await.map_err(|_| no_credentials_in_time(key))??;
        let body = payload.bytes().clone();
        let has_body = matches!(request.method, "PUT" | "POST");
        let signed = if has_body { signed.header(CONTENT_LENGTH, body.len()) } else { signed };
        let signed = signed.header(USER_AGENT, concat!("braid/", env!("CARGO_PKG_VERSION")));
        let invalid = |rule: String| ObjectError::InvalidRequest { key: key.to_owned(), rule };
        let signed = signed.body(SdkBody::from(body)).map_err(|error| invalid(error.to_string()))?;
        let request = HttpRequest::try_from(signed).map_err(|error| invalid(error.to_string()))?;
        let timely = timeout(self.timeouts.attempt, self.exchange(request)).await;
        timely
            .map_err(|_| ObjectError::Timeout { key: key.to_owned() })?
            .map_err(|error| no_response(key, &error))
    }

    /// The body of a response that is no success is read into memory.
    async fn exchange(&self, mut request: HttpRequest) -> Result<HttpResponse, ConnectorError> {
        let connection = CaptureSmithyConnection::new();
        request.add_extension(connection.clone());
        let mut response = self.traffic.send(self.pool.connector(), request).await?;
        // The next attempt should reach another of the store's servers.
        if response.status().is_server_error()
            && let Some(connection) = connection.get()
        {
            connection.poison();
        }
        if !response.status().is_success() {
            let body: Bytes = response.take_body().collect().await.map_err(ConnectorError::io)?.to_bytes();
            *response.body_mut() = body.into();
        }
        Ok(response)
    }
}

fn no_credentials_in_time(key: &str) -> ObjectError {
    ObjectError::Unavailable { key: key.to_owned(), reason: "no credentials for S3 in time".to_owned() }
}

/// Returns the seconds by which the store's clock is ahead of this machine's.
fn skew_of(response: &HttpResponse) -> Option<i64> {
    let date = DateTime::from_str(response.headers().get("date")?, Format::HttpDate).ok()?;
    Some(date.secs() - SystemClock.now().seconds)
}
