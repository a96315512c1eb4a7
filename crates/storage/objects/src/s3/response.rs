//! The bodies of successful responses.

use std::time::Duration;

use aws_sdk_s3::config::http::HttpResponse;
use aws_sdk_s3::primitives::SdkBody;
use bytes::Bytes;
use http_body_util::BodyExt;

use super::error::root;
use crate::{ByteStream, ObjectError};

/// The most memory that is allocated for a response before its content arrives, in bytes.
const RESERVED_BYTES: usize = 64 << 20;

/// The time for which a reader waits for the next bytes.
const LONGEST_SILENCE: Duration = Duration::from_secs(20);

pub(super) fn content_length(response: &HttpResponse) -> Option<u64> {
    response.headers().get("content-length")?.parse().ok()
}

/// Takes the body out of a response. Each chunk is copied as it arrives, so that the connection reuses its buffer.
pub(super) async fn into_bytes(key: &str, response: &mut HttpResponse) -> Result<Bytes, ObjectError> {
    let announced = content_length(response).and_then(|length| usize::try_from(length).ok());
    let mut content = Vec::with_capacity(announced.unwrap_or(0).min(RESERVED_BYTES));
    let mut body = response.take_body();
    while let Some(chunk) = next_chunk(key, &mut body).await? {
        content.extend_from_slice(&chunk);
    }
    // Caches count content by its length.
    content.shrink_to_fit();
    Ok(content.into())
}

pub(super) fn into_chunks(key: &str, response: HttpResponse) -> ByteStream<ObjectError> {
    let start = (key.to_owned(), response.into_body());
    ByteStream::new(futures::stream::try_unfold(start, async |(key, mut body): (String, SdkBody)| {
        let chunk = next_chunk(&key, &mut body).await?;
        Ok(chunk.map(|chunk| (chunk, (key, body))))
    }))
}

/// The HTTP library reports a body that ends before its announced length.
async fn next_chunk(key: &str, body: &mut SdkBody) -> Result<Option<Bytes>, ObjectError> {
    let reason = match tokio::time::timeout(LONGEST_SILENCE, body.frame()).await {
        // A frame without data has the trailers, which come last.
        Ok(Some(Ok(frame))) => return Ok(frame.into_data().ok()),
        Ok(None) => return Ok(None),
        Ok(Some(Err(error))) => root(&*error),
        Err(_) => "it stalled".to_owned(),
    };
    let reason = format!("the object's transfer was interrupted: {reason}");
    Err(ObjectError::Unavailable { key: key.to_owned(), reason })
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use futures::{StreamExt, stream};
    use http_body::Frame;
    use http_body_util::StreamBody;

    use super::*;

    fn stalling() -> HttpResponse {
        let first = Ok::<_, Infallible>(Frame::data(Bytes::from_static(b"first")));
        let body = StreamBody::new(stream::iter([first]).chain(stream::pending()));
        HttpResponse::new(200.try_into().unwrap(), SdkBody::from_body_1_x(body))
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_store_ends_a_transfer_and_a_slow_reader_does_not() {
        let mut chunks = into_chunks("key", stalling());
        tokio::time::sleep(2 * LONGEST_SILENCE).await;
        assert_eq!(chunks.next().await.unwrap().unwrap(), "first");
        let stalled = chunks.next().await.unwrap().unwrap_err();
        assert!(stalled.is_retryable() && stalled.to_string().contains("stalled"), "{stalled}");
        assert_eq!(into_bytes("key", &mut stalling()).await, Err(stalled));
    }
}
