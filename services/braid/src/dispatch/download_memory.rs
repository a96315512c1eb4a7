//! Reserves memory for a response that streams data, on every protocol of the HTTP port.

use axum::body::{Body, HttpBody};
use axum::http::Response;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use braid_resources::memory_budget::{Exhausted, Pool};
use futures::TryStreamExt;

use super::Destination;

/// A download up to this length reserves nothing, so that small reads never queue behind large ones.
const SMALL_BYTES: u64 = 256 << 10;
/// What a download holds while its client does not read: the buffers of both connections, and a chunk between them.
const TRANSFER_BYTES: u64 = 1 << 20;

/// Waits for the memory of a download, which its body then holds. Any other response is returned at once.
pub(super) async fn attach(
    pool: &Pool,
    response: Response<Body>,
    destination: Destination,
) -> Result<Response<Body>, Exhausted> {
    let Some(length) = download_length(&response, destination).filter(|length| *length > SMALL_BYTES) else {
        return Ok(response);
    };
    let reservation = Box::pin(pool.reserve(length.min(TRANSFER_BYTES))).await?;
    Ok(response.map(|body| {
        Body::from_stream(body.into_data_stream().inspect_ok(move |_| {
            let _held = &reservation;
        }))
    }))
}

/// Returns `None` for a response that is not a download.
fn download_length(response: &Response<Body>, destination: Destination) -> Option<u64> {
    // A gateway's body of exact size is a document that is in memory already. The local store also knows the size of its streams.
    if destination != Destination::Store && response.body().size_hint().exact().is_some() {
        return None;
    }
    let headers = response.headers();
    match headers.get(CONTENT_LENGTH) {
        Some(length) => length.to_str().ok()?.parse().ok(),
        None => (headers.get(CONTENT_TYPE)? == "application/zip").then_some(u64::MAX),
    }
}

#[cfg(test)]
mod tests {
    use axum::body::to_bytes;
    use braid_resources::memory_budget::Budget;

    use super::*;

    fn document(length: usize) -> Response<Body> {
        Response::builder().header(CONTENT_LENGTH, length).body(Body::from(vec![0_u8; length])).unwrap()
    }

    fn download(length: usize) -> Response<Body> {
        document(length).map(|body| Body::from_stream(body.into_data_stream()))
    }

    #[tokio::test]
    async fn a_download_holds_memory_until_it_is_read() {
        let pool = Budget::new(1 << 30, None).downloads;
        let response = attach(&pool, download(3 << 20), Destination::S3).await.unwrap();
        assert_eq!(pool.usage().used, TRANSFER_BYTES);
        assert_eq!(to_bytes(response.into_body(), usize::MAX).await.unwrap().len(), 3 << 20);
        assert_eq!(pool.usage().used, 0);
    }

    #[tokio::test(start_paused = true)]
    async fn without_memory_only_small_downloads_and_documents_are_sent() {
        let pool = Budget::new(1 << 30, None).downloads;
        let _all = pool.try_reserve(u64::MAX).unwrap();
        assert!(attach(&pool, download(256 << 10), Destination::Api).await.is_ok());
        assert!(attach(&pool, document(1 << 20), Destination::Api).await.is_ok());
        assert_eq!(pool.usage().waits, 0);
        assert!(attach(&pool, download(1 << 20), Destination::Api).await.is_err());
        assert!(attach(&pool, document(1 << 20), Destination::Store).await.is_err());
        let archive =
            Response::builder().header(CONTENT_TYPE, "application/zip").body(download(1).into_body());
        assert!(attach(&pool, archive.unwrap(), Destination::Pages).await.is_err());
    }
}
