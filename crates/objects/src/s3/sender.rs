//! Requests that are signed and sent without the SDK, which takes several times as long for a small request as all the rest.

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, OnceLock};

use aws_sdk_s3::config::http::{HttpRequest, HttpResponse};
use aws_sdk_s3::primitives::SdkBody;
use aws_smithy_runtime_api::client::connection::CaptureSmithyConnection;
use aws_smithy_runtime_api::client::http::SharedHttpConnector;
use aws_smithy_runtime_api::client::result::ConnectorError;
use aws_smithy_types::DateTime;
use aws_smithy_types::date_time::Format;
use braid_types::{Clock, SystemClock};
use bytes::Bytes;
use http::header::{CONTENT_LENGTH, USER_AGENT};
use http_body_util::BodyExt;
use tokio::time::timeout;

use super::client::http_connector;
use super::config::S3Timeouts;
use super::error::{no_response, refusal};
use super::traffic::Traffic;
use crate::ObjectError;
use crate::presign::{Presigner, Unsigned};

/// Seconds by which the time of a signature may be wrong without being corrected. S3 accepts 15 minutes.
const TOLERATED_SKEW: u64 = 4 * 60;

/// Sends requests to the ordinary buckets of one region.
#[derive(Debug)]
pub(super) struct Sender {
    presigner: Presigner,
    traffic: Arc<Traffic>,
    timeouts: S3Timeouts,
    /// Created on first use, because that loads the system's certificates.
    connector: OnceLock<SharedHttpConnector>,
    /// Seconds by which the store's clock was last seen ahead of the system's.
    skew: AtomicI64,
}

impl Sender {
    pub(super) fn new(presigner: Presigner, traffic: Arc<Traffic>, timeouts: S3Timeouts) -> Self {
        Self { presigner, traffic, timeouts, connector: OnceLock::new(), skew: AtomicI64::new(0) }
    }

    /// Sends a request, and returns the response if it is a success. It is sent again only if it was refused while this
    /// machine's clock differs from the store's.
    pub(super) async fn send(
        &self,
        bucket: &str,
        request: Unsigned<'_>,
        body: Bytes,
    ) -> Result<HttpResponse, ObjectError> {
        let skew = self.skew.load(Ordering::Relaxed);
        let (mut response, mut text) = self.send_once(bucket, request.clone(), body.clone(), skew).await?;
        if response.status().is_client_error()
            && let Some(found) = skew_of(&response).filter(|found| found.abs_diff(skew) > TOLERATED_SKEW)
        {
            self.skew.store(found, Ordering::Relaxed);
            (response, text) = self.send_once(bucket, request.clone(), body, found).await?;
        }
        match response.status().is_success() {
            true => Ok(response),
            false => Err(refusal(request.key, &response, &text)),
        }
    }

    /// Returns the response and its body.
    async fn send_once(
        &self,
        bucket: &str,
        request: Unsigned<'_>,
        body: Bytes,
        skew: i64,
    ) -> Result<(HttpResponse, Bytes), ObjectError> {
        let (key, has_body) = (request.key, request.method == "PUT");
        let late = |_| ObjectError::Unavailable {
            key: key.to_owned(),
            reason: "no credentials for S3 in time".to_owned(),
        };
        let signed = self.presigner.authorize(bucket, request, &body, SystemClock.now().seconds + skew);
        let signed = timeout(self.timeouts.attempt, signed).await.map_err(late)??;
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

    async fn exchange(&self, mut request: HttpRequest) -> Result<(HttpResponse, Bytes), ConnectorError> {
        let connector = self.connector.get_or_init(|| http_connector(&self.timeouts));
        let connection = CaptureSmithyConnection::new();
        request.add_extension(connection.clone());
        let mut response = self.traffic.send(connector, request).await?;
        // The next attempt should reach another of the store's servers.
        if response.status().is_server_error()
            && let Some(connection) = connection.get()
        {
            connection.poison();
        }
        let body = response.take_body().collect().await.map_err(ConnectorError::io)?.to_bytes();
        Ok((response, body))
    }
}

/// Returns the seconds by which the store's clock is ahead of this machine's.
fn skew_of(response: &HttpResponse) -> Option<i64> {
    let date = DateTime::from_str(response.headers().get("date")?, Format::HttpDate).ok()?;
    Some(date.secs() - SystemClock.now().seconds)
}
