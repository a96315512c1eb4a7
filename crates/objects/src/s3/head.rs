//! Reads of an object's size, entity tag and time.

use aws_sdk_s3::config::http::HttpResponse;
use aws_smithy_types::DateTime;
use aws_smithy_types::date_time::Format;
use bytes::Bytes;
use tracing::{Instrument, debug_span};

use super::attempts::Backoff;
use super::bucket::{S3Bucket, bare, size};
use super::config::S3Timeouts;
use super::request_error;
use crate::presign::Unsigned;
use crate::{ObjectError, ObjectMeta};

impl S3Bucket {
    /// Sends a HEAD request, with retries.
    pub(super) async fn head_object(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        let route = self.route().await;
        let Some(sender) = &route.sender else { return Box::pin(self.head_by_sdk(key)).await };
        let S3Timeouts { attempts, first_pause, request, .. } = self.timeouts;
        let attempts = async {
            let mut backoff = Backoff::new(attempts, first_pause, key);
            loop {
                let request = Unsigned { method: "HEAD", key, parameters: Vec::new(), headers: Vec::new() };
                match sender.send(&self.bucket, request, Bytes::new()).await {
                    Ok(response) => return Ok(meta(key, &response)),
                    Err(error) if backoff.wait(&error, || route.traffic.retry()).await => {}
                    Err(error) => return Err(error),
                }
            }
        };
        let span = debug_span!(
            "S3.HeadObject",
            rpc.service = "S3",
            rpc.method = "HeadObject",
            rpc.system = "aws-api"
        );
        let timely = tokio::time::timeout(request, attempts).instrument(span).await;
        timely.map_err(|_| ObjectError::Timeout { key: key.to_owned() })?
    }

    async fn head_by_sdk(&self, key: &str) -> Result<ObjectMeta, ObjectError> {
        let head = self.client().await.head_object().bucket(&self.bucket).key(key).send().await;
        let head = head.map_err(|error| request_error(key, error))?;
        Ok(ObjectMeta {
            key: key.to_owned(),
            size: size(head.content_length()),
            etag: bare(head.e_tag()),
            last_modified: head.last_modified().map_or(0, DateTime::secs),
            content_type: head.content_type().map(str::to_owned),
        })
    }
}

fn meta(key: &str, response: &HttpResponse) -> ObjectMeta {
    let header = |name| response.headers().get(name);
    let modified = header("last-modified").and_then(|time| DateTime::from_str(time, Format::HttpDate).ok());
    ObjectMeta {
        key: key.to_owned(),
        size: size(header("content-length").and_then(|length| length.parse().ok())),
        etag: bare(header("etag")),
        last_modified: modified.map_or(0, |time| time.secs()),
        content_type: header("content-type").map(str::to_owned),
    }
}
