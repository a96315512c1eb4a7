//! Request bodies for content that does not fit in memory.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use aws_sdk_s3::config::retry::RetryConfig;
use aws_sdk_s3::config::timeout::TimeoutConfig;
use aws_sdk_s3::config::{Builder, StalledStreamProtectionConfig};
use aws_sdk_s3::primitives::{ByteStream as SdkStream, SdkBody};
use bytes::Bytes;
use futures::TryStreamExt;
use http_body::{Body, Frame, SizeHint};
use http_body_util::StreamBody;
use parking_lot::Mutex;

use super::config::S3Timeouts;
use crate::{ObjectError, Source};

/// Time allowed for S3 to copy 5 GiB or to assemble 10,000 parts.
const LONGEST_WORK: Duration = Duration::from_secs(10 * 60);

/// The source's error, if any. The SDK only reports that its request failed.
#[derive(Debug, Clone)]
pub(super) struct Broken {
    key: String,
    reason: Arc<Mutex<Option<String>>>,
}

impl Broken {
    /// Returns the source's error if it caused `error`, and `error` otherwise. S3 creates no object from
    /// truncated content.
    pub(super) fn or(&self, error: ObjectError) -> ObjectError {
        match self.reason.lock().take() {
            Some(reason) => ObjectError::BrokenOff { key: self.key.clone(), reason },
            None => error,
        }
    }
}

/// A body of known length, which the SDK needs to add a checksum.
struct Sized<B> {
    body: B,
    left: u64,
}

impl<B: Body<Data = Bytes> + Unpin> Body for Sized<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        if let Some(Ok(frame)) = &frame {
            let length = frame.data_ref().map_or(0, |data| data.len() as u64);
            self.left = self.left.saturating_sub(length);
        }
        Poll::Ready(frame)
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.left)
    }
}

/// Converts the source to a body of `length` bytes, which can be sent only once.
pub(super) fn streamed(key: &str, source: Source, length: u64) -> (SdkStream, Broken) {
    let broken = Broken { key: key.to_owned(), reason: Arc::default() };
    let told = Arc::clone(&broken.reason);
    let frames = source.into_checked().map_ok(Frame::data).inspect_err(move |error| {
        *told.lock() = Some(error.to_string());
    });
    let body = Sized { body: StreamBody::new(frames), left: length };
    (SdkStream::new(SdkBody::from_body_1_x(body)), broken)
}

/// Returns the settings for a request whose duration depends on its content. The SDK detects a stalled
/// transfer itself. The content can be read only once, so there are no retries.
pub(super) fn carrying(timeouts: &S3Timeouts) -> Builder {
    patient(timeouts, None).retry_config(RetryConfig::disabled())
}

/// Returns the settings for a request that makes S3 process content that it already holds. S3 sends nothing
/// for most of that time.
pub(super) fn working(timeouts: &S3Timeouts) -> Builder {
    patient(timeouts, Some(LONGEST_WORK)).stalled_stream_protection(StalledStreamProtectionConfig::disabled())
}

fn patient(timeouts: &S3Timeouts, attempt: Option<Duration>) -> Builder {
    let limits = TimeoutConfig::builder().connect_timeout(timeouts.connect).disable_operation_timeout();
    let limits = match attempt {
        Some(attempt) => limits.operation_attempt_timeout(attempt),
        None => limits.disable_operation_attempt_timeout(),
    };
    aws_sdk_s3::Config::builder().timeout_config(limits.build())
}
