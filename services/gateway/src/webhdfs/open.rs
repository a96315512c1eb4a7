//! Reading the content of files.
//!
//! The client keeps the address of the second step, and asks it again after each seek. So that address names one version of the
//! file. The client then hangs up at its next seek, and takes the length of a response for the rest of the file.
//!
//! If that address fails, Hadoop silently repeats the first step with an offset, which it never sends otherwise. It names no version
//! then, so the read goes on only if the file cannot have been replaced.

use std::ops::Range;

use axum::body::Body;
use axum::response::IntoResponse;
use braid_metadata::{FilesRequests, ObjectData, ReadVersion, ReopenFile, Service, UrlForm, name_version};
use braid_objects::{ByteStream, ObjectError};
use braid_types::Error;
use bytes::Bytes;
use futures::{TryStreamExt, stream};
use http::header::{CONTENT_LENGTH, CONTENT_TYPE};

use super::error::Exception;
use super::{Answer, Call};

/// Size of the first request to the object store. Each further one is `GROWTH` times as large.
const FIRST_PIECE: u64 = 2 << 20;
const GROWTH: u64 = 8;

/// A range of an object, read in growing pieces.
struct Pieces {
    data: ObjectData,
    left: Range<u64>,
    piece: u64,
    body: Option<ByteStream<ObjectError>>,
}

impl Pieces {
    /// Goes on where a piece has ended.
    async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        let path = self.data.object.path.as_str();
        while !self.left.is_empty() {
            let body = match &mut self.body {
                Some(body) => body,
                None => {
                    let end = self.left.end.min(self.left.start.saturating_add(self.piece));
                    self.piece = self.piece.saturating_mul(GROWTH);
                    self.body.insert(
                        self.data
                            .read(Some(self.left.start..end))
                            .await
                            .map_err(|error| error.about(path))?,
                    )
                }
            };
            if let Some(chunk) = body.try_next().await.map_err(|error| error.about(path))? {
                self.left.start += chunk.len() as u64;
                return Ok(Some(chunk));
            }
            self.body = None;
        }
        Ok(None)
    }
}

impl Call {
    pub(super) async fn open(&self) -> Answer {
        let (asked, offset) = (self.location.object()?, self.query.number("offset")?.unwrap_or(0));
        let length = self.query.number("length")?;
        let is_block = self.query.text("offset").is_some()
            && length.is_some()
            && self.query.text("noredirect").is_none();
        let fsspec = self.fsspec.as_ref().filter(|_| is_block && self.query.text("version").is_none());
        if let Some(version) = fsspec.map(|fsspec| fsspec.version.as_deref()) {
            let data = match version {
                Some(version) => {
                    self.service.call(Service::read_version, ReadVersion(asked, version.to_owned())).await?
                }
                None => self.service.call(Service::read_object, asked).await?,
            };
            check_readable(&data, offset, offset > 0)?;
            let is_whole = offset == 0 && length >= Some(data.object.entry.size);
            return Ok(self.keeping(version.filter(|_| !is_whole), content(data, offset, length).await?));
        }
        let Some(version) = self.query.text("version") else {
            let data = if self.is_hadoop && self.query.text("offset").is_some() {
                self.service
                    .call(Service::reopen_file, ReopenFile(asked.clone(), self.earliest_open()))
                    .await?
            } else {
                self.service.call(Service::read_object, asked.clone()).await?
            };
            check_readable(&data, offset, offset > 0)?;
            let cached = data.cached_url(offset, self.zone(), UrlForm::WebHdfs { length });
            if let Some(url) = cached.filter(|url| url.starts_with("https:") == self.origin.is_secure()) {
                return self.redirect(url);
            }
            return self.redirect(
                self.second_step(&[("version", &name_version(&self.service.service, &asked, &data))])?,
            );
        };
        let data = self.service.call(Service::read_version, ReadVersion(asked, version.to_owned())).await?;
        check_readable(&data, offset, false)?;
        content(data, offset, length).await
    }
}

/// Answers with a range of the data.
async fn content(data: ObjectData, offset: u64, length: Option<u64>) -> Answer {
    let left = offset..data.object.entry.size.min(offset.saturating_add(length.unwrap_or(u64::MAX)));
    let headers = [
        (CONTENT_TYPE, "application/octet-stream".to_owned()),
        (CONTENT_LENGTH, (left.end - offset).to_string()),
    ];
    // Only a read of the whole object can be compared with its checksum.
    let piece = if left == (0..data.object.entry.size) { left.end } else { FIRST_PIECE };
    let mut pieces = Pieces { data, left, piece, body: None };
    // An error in the first piece still has a status.
    let first = pieces.next().await?;
    let chunks = stream::try_unfold((first, pieces), async |(ready, mut pieces)| {
        let chunk = if ready.is_some() { ready } else { pieces.next().await? };
        Ok::<_, Error>(chunk.map(|chunk| (chunk, (None, pieces))))
    });
    Ok((headers, Body::from_stream(chunks)).into_response())
}

fn check_readable(data: &ObjectData, offset: u64, needs_a_byte: bool) -> Result<(), Exception> {
    data.refuse_erased()?;
    let (path, size) = (&data.object.path, data.object.entry.size);
    if offset > size || (offset == size && needs_a_byte) {
        return Err(Exception::io(format!("Offset={offset} out of the range [0, {size}) of '{path}'")));
    }
    Ok(())
}
