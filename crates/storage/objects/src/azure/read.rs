//! Reading blobs. Azure has no range for the last bytes, so those are read by their offsets.

use braid_boxed::boxed;
use bytes::Bytes;
use futures::stream;
use http::{HeaderMap, Method};

use super::account::{Request, next_chunk};
use super::blob::{Properties, header, quoted};
use super::container::Container;
use super::error::malformed;
use crate::{ByteRange, ByteStream, ObjectError, ObjectMeta, Reading};

#[boxed]
impl Container {
    /// Returns a blob's properties, and the headers that have its metadata.
    pub(super) async fn head_blob(&self, blob: &str) -> Result<(ObjectMeta, HeaderMap), ObjectError> {
        let headers = self.account.call(&self.request(Method::HEAD, blob)).await?.headers;
        Ok((described(blob, &headers, true)?, headers))
    }

    /// Reads a blob or a range. Its last bytes take one request if they are all of it, and else two.
    pub(super) async fn get_bytes(&self, blob: &str, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        let get = |range, etag: Option<String>| async move {
            let answer = self.account.call(&self.get_request(blob, range, etag.as_deref())?).await?;
            let meta = described(blob, &answer.headers, false)?;
            check_range(&meta, range, &answer.headers)?;
            Ok::<_, ObjectError>((meta, answer.body))
        };
        let Some(ByteRange::Last(count)) = range else { return Ok(get(range, None).await?.1) };
        let (meta, start) = get(Some(ByteRange::Span(0, count)), None).await?;
        if meta.size <= count {
            return Ok(start);
        }
        let end = get(Some(ByteRange::From(meta.size - count)), Some(meta.store_etag().to_owned())).await;
        Ok(end.map_err(replaced_meanwhile)?.1)
    }

    /// Streams a blob or a range, if it has this write tag.
    pub(super) async fn read_blob(
        &self,
        blob: &str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<Reading, ObjectError> {
        if let Some(ByteRange::Last(count)) = range {
            let (meta, _) = self.head_blob(blob).await?;
            let range = ByteRange::From(meta.size.saturating_sub(count));
            return self
                .read_blob(blob, Some(range), Some(meta.store_etag()))
                .await
                .map_err(replaced_meanwhile);
        }
        let response = self.account.open(&self.get_request(blob, range, if_etag)?).await?;
        let meta = described(blob, response.headers(), false)?;
        check_range(&meta, range, response.headers())?;
        let chunks = stream::try_unfold((blob.to_owned(), response), |(blob, mut response)| async move {
            Ok(next_chunk(&blob, &mut response).await?.map(|chunk| (chunk, (blob, response))))
        });
        Ok(Reading { meta, body: ByteStream::new(chunks), has_opaque_etag: false, crc: None })
    }
}

impl Container {
    fn get_request<'a>(
        &self,
        blob: &'a str,
        range: Option<ByteRange>,
        if_etag: Option<&str>,
    ) -> Result<Request<'a>, ObjectError> {
        let range = range
            .map(|range| range.header().ok_or_else(|| ObjectError::InvalidRange { key: blob.to_owned() }));
        let request =
            self.request(Method::GET, blob).headers(range.transpose()?.map(|range| ("x-ms-range", range)));
        Ok(request.headers(if_etag.map(|etag| ("if-match", quoted(etag)))))
    }
}

/// A directory of a hierarchical namespace answers like an empty blob, but is no object.
fn described(blob: &str, headers: &HeaderMap, is_head: bool) -> Result<ObjectMeta, ObjectError> {
    let meta = Properties::of_response(headers, is_head).into_meta(blob)?;
    if meta.size == 0 && header(headers, "x-ms-meta-hdi_isfolder") == Some("true") {
        return Err(ObjectError::NotFound { key: meta.key });
    }
    Ok(meta)
}

/// Refuses a response that has other bytes than those of the range.
fn check_range(meta: &ObjectMeta, range: Option<ByteRange>, headers: &HeaderMap) -> Result<(), ObjectError> {
    let Some(range) = range else { return Ok(()) };
    let span = range.within(meta.size).ok_or_else(|| ObjectError::InvalidRange { key: meta.key.clone() })?;
    match header(headers, "content-range") {
        None if span == (0..meta.size) => Ok(()),
        Some(sent) if sent == format!("bytes {}-{}/{}", span.start, span.end - 1, meta.size) => Ok(()),
        _ => Err(malformed(&meta.key, "it has another range than was requested")),
    }
}

fn replaced_meanwhile(error: ObjectError) -> ObjectError {
    match error {
        ObjectError::Changed { key, .. } => {
            ObjectError::Unavailable { key, reason: "it was replaced while it was read".to_owned() }
        }
        other => other,
    }
}
