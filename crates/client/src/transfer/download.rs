//! Downloads: request a URL, fetch the data, verify it.

use std::borrow::Cow;
use std::time::Duration;

use braid_types::integrity::{Crc, ObservedObject, Verdict};
use braid_types::{Code, Error, ObjectPath, RefExpression, RepositoryName, inline};
use braid_wire::{CACHED_DOWNLOAD, Download, Object};
use bytes::Bytes;
use http::StatusCode;
use http::header::RANGE;
use md5::{Digest, Md5};
use reqwest::Response;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;

use super::checksum::{found_in, judge_received, needs_md5, recorded_as_copy, stored_crc};
use super::erased::refuse_erased;
use super::store::{Next, Refusal, traced};
use super::window::Ending;
use super::{Progress, TransferError};
use crate::client::Client;

impl Client {
    /// Downloads the object at `path` into `sink`, and returns its metadata.
    ///
    /// The data is checked before its last bytes are written: use it only if this succeeds.
    ///
    /// # Errors
    /// `object_not_found`, and those of [`Client::get`].
    pub async fn download<W: AsyncWrite + Unpin + Send>(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        path: &ObjectPath,
        sink: &mut W,
        progress: Option<Progress>,
    ) -> Result<Object, TransferError> {
        let download = self.accepting_inline().get_download_url(repository, reference, path).await?;
        let object = download.object.clone();
        Box::pin(self.get(repository, reference, download, sink, progress)).await?;
        Ok(object)
    }

    /// Fetches the data of `download` into `sink`, and requests a new URL if the current one is no longer
    /// usable. Retries never write a byte twice. Data of up to 1 MiB is verified before it is written, and
    /// fetched a second time if it was corrupted in transit. If the URL is a worker's and that fails, the rest comes
    /// from the object store.
    ///
    /// The data is checked before its last bytes are written: use it only if this succeeds.
    ///
    /// # Errors
    /// [`TransferError::Sink`] if the data cannot be written; `data_not_found` if it no longer exists,
    /// with the reason `erased` if it was erased;
    /// `corrupt` if it does not match its entry; `conflict` if the object was replaced before a new URL was
    /// requested; `unavailable` if the object store cannot be reached.
    pub async fn get<W: AsyncWrite + Unpin + Send>(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        download: Download,
        sink: &mut W,
        progress: Option<Progress>,
    ) -> Result<(), TransferError> {
        self.get_in_order((repository, reference), download, None, sink, progress).await
    }

    /// Does the work of [`Client::get`]. `first` is the response to a request for the whole object, if one was sent already.
    pub(super) async fn get_in_order<W: AsyncWrite + Unpin + Send>(
        &self,
        (repository, reference): (&RepositoryName, &RefExpression),
        mut download: Download,
        mut first: Option<Response>,
        sink: &mut W,
        progress: Option<Progress>,
    ) -> Result<(), TransferError> {
        refuse_erased(&download.object)?;
        let mut writing = Writing::new(sink, progress, download.object.entry.size);
        if let Some(data) = inline::data(&download.object.entry.address) {
            writing.write(download.object.path.as_str(), &data).await?;
            return writing.deliver(&download.object).await;
        }
        let mut next = if first.is_some() { Next::Again } else { self.next_by_clock(download.expires_at) };
        let mut retries = self.retries();
        let mut source = Cow::Borrowed(self);
        loop {
            if next == Next::Renew {
                download = source.renewed(repository, reference, download.object).await?;
            }
            let mut got = match first.take() {
                Some(response) => {
                    writing.receive(&download.object, response, 0, self.timeouts().idle).await?
                }
                None => self.get_once(&download, &mut writing).await?,
            };
            if download.url.contains(CACHED_DOWNLOAD) {
                if got.is_ok() && writing.verdict(&download.object) == Verdict::Same {
                    return writing.deliver(&download.object).await;
                }
                tracing::debug!(path = %download.object.path, "a download goes on at the object store");
                source = Cow::Owned(self.avoiding_cache());
                download = source.renewed(repository, reference, download.object).await?;
                (next, writing.answer) = (Next::Again, None);
                got = self.get_once(&download, &mut writing).await?;
            }
            match got {
                Ok(()) => match writing.verdict(&download.object) {
                    Verdict::Other if writing.begin_again() => {}
                    verdict => {
                        let (at, found, md5) =
                            ((repository, reference), writing.found().clone(), writing.md5());
                        self.accept_received(at, &download.object, found, verdict, md5.as_deref()).await?;
                        return writing.deliver(&download.object).await;
                    }
                },
                Err(refusal) => {
                    next = self
                        .recover_download((repository, reference), &download.object, refusal, &mut retries)
                        .await?;
                }
            }
        }
    }

    /// Fails unless all data of an object, which has got this verdict, may be used.
    pub(super) async fn accept_received(
        &self,
        at: (&RepositoryName, &RefExpression),
        object: &Object,
        found: ObservedObject,
        verdict: Verdict,
        md5: Option<&str>,
    ) -> Result<(), Error> {
        match verdict {
            Verdict::Same => Ok(()),
            Verdict::Other | Verdict::NeedsMd5 => Err(mismatch(object, &found, "")),
            Verdict::Unproven => {
                if self.settle(at, object, found, md5).await? == Verdict::Unproven {
                    tracing::warn!(path = %object.path, "data was checked by its size only: its entity tag has changed");
                }
                Ok(())
            }
        }
    }

    pub(super) async fn renewed(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        object: Object,
    ) -> Result<Download, Error> {
        let download = self.accepting_inline().get_download_url(repository, reference, &object.path).await?;
        if download.object.entry.address == object.entry.address {
            return Ok(download);
        }
        let path = object.path.as_str();
        let message = format!("'{path}' was changed during its download");
        Err(Error::new(Code::Conflict, path, message))
    }

    /// Fetches as much of the missing data as one attempt delivers.
    async fn get_once<W: AsyncWrite + Unpin + Send>(
        &self,
        download: &Download,
        writing: &mut Writing<'_, W>,
    ) -> Result<Result<(), Refusal>, TransferError> {
        let size = download.object.entry.size;
        if writing.written == size && writing.answer.is_some() {
            return Ok(Ok(()));
        }
        // If a worker sent all, only the store can tell whether the entity tag is an MD5: its last byte is asked for.
        let from = writing.written.min(size.saturating_sub(1));
        let range = (writing.written > 0).then(|| format!("bytes={from}-"));
        match self.request_data(download, range).await {
            Ok(response) => writing.receive(&download.object, response, from, self.timeouts().idle).await,
            Err(refusal) => Ok(Err(refusal)),
        }
    }

    /// Sends one request with this value of `Range`, and returns the response if it is a success.
    pub(super) async fn request_data(
        &self,
        download: &Download,
        range: Option<String>,
    ) -> Result<Response, Refusal> {
        let path = download.object.path.as_str();
        let idle = self.timeouts().idle;
        let mut request = self.http(&download.url).get(&download.url);
        if let Some(range) = range {
            request = request.header(RANGE, range);
        }
        let slot = self.request_slot(&download.url).await;
        let sent = timeout(idle, traced(request, "download")).await;
        if slot.settle(Ending::of(&sent)).await {
            return Err(Refusal::Deferred);
        }
        let response = sent.map_err(|_| Refusal::stalled(path))?;
        let mut response = response.map_err(|error| Refusal::broken(path, error))?;
        if response.status().is_success() {
            // The request is in flight until its data has been read.
            response.extensions_mut().insert(slot);
            Ok(response)
        } else {
            Err(Refusal::read(path, response, idle).await)
        }
    }
}

/// Returns the next bytes of a response for the object at `path`, or `None` at its end.
pub(super) async fn next_chunk(
    path: &str,
    response: &mut Response,
    idle: Duration,
) -> Result<Option<Bytes>, Refusal> {
    let chunk = timeout(idle, response.chunk()).await.map_err(|_| Refusal::stalled(path))?;
    chunk.map_err(|error| Refusal::broken(path, error))
}

pub(super) fn ended_early(path: &str, received: u64, size: u64) -> Refusal {
    let message = format!("the object store ended after {received} of {size} bytes of '{path}'");
    Refusal::Busy(Error::new(Code::Unavailable, path, message))
}

fn too_long(path: &str, size: u64) -> Refusal {
    let message = format!("the object store holds more than the {size} bytes of '{path}'");
    Refusal::Final(Error::new(Code::Corrupt, path, message))
}

pub(super) fn mismatch(Object { path, entry, .. }: &Object, found: &ObservedObject, advice: &str) -> Error {
    let message = format!(
        "the data of '{path}' does not match its entry (checksum '{}', ETag '{}'): it was damaged or replaced at '{}'{advice}",
        entry.checksum, found.etag, entry.address
    );
    Error::new(Code::Corrupt, path.as_str(), message)
}

/// Data of up to this many bytes is buffered until it has been verified.
const HELD: u64 = 1 << 20;

/// The data received over all attempts.
struct Writing<'a, W> {
    sink: &'a mut W,
    progress: Option<Progress>,
    size: u64,
    /// What is written only after the check: all of small data, and else the last chunk.
    held: Vec<u8>,
    has_begun_again: bool,
    written: u64,
    hasher: Option<Md5>,
    stored: Option<Crc>,
    answer: Option<ObservedObject>,
}

impl<'a, W: AsyncWrite + Unpin> Writing<'a, W> {
    fn new(sink: &'a mut W, progress: Option<Progress>, size: u64) -> Self {
        let held = Vec::new();
        let (hasher, stored, answer) = (None, None, None);
        Self { sink, progress, size, held, has_begun_again: false, written: 0, hasher, stored, answer }
    }

    /// Discards the received data for one restart, if none of it has been written.
    fn begin_again(&mut self) -> bool {
        if self.size > HELD || self.has_begun_again {
            return false;
        }
        self.held.clear();
        (self.has_begun_again, self.written, self.answer) = (true, 0, None);
        true
    }

    /// Writes the bytes that have not been received yet of a response to a request for those from `from` on.
    async fn receive(
        &mut self,
        object: &Object,
        mut response: Response,
        from: u64,
        idle: Duration,
    ) -> Result<Result<(), Refusal>, TransferError> {
        let (path, size) = (object.path.as_str(), object.entry.size);
        // A store without range support restarts from the beginning: skip the bytes already received.
        let mut skip = self.written - if response.status() == StatusCode::PARTIAL_CONTENT { from } else { 0 };
        let found = found_in(&response, &object.entry);
        let recorded = recorded_as_copy(&object.entry);
        // Large data is written as it arrives, so it is refused at once if the headers show that it was replaced.
        if size > HELD && recorded.judge(&found) == Verdict::Other {
            return Ok(Err(Refusal::Final(mismatch(object, &found, ""))));
        }
        if self.written == 0 {
            self.stored = stored_crc(response.headers());
            self.hasher = needs_md5(&recorded, &found, self.stored.as_ref()).then(Md5::new);
        } else if size > HELD && self.answer.as_ref().is_some_and(|earlier| earlier.etag != found.etag) {
            // There may be no checksum to show that two versions were joined.
            return Ok(Err(Refusal::Final(mismatch(object, &found, ""))));
        }
        self.answer = Some(found);
        loop {
            let mut chunk = match next_chunk(path, &mut response, idle).await {
                Err(refusal) => return Ok(Err(refusal)),
                Ok(None) if self.written == size => return Ok(Ok(())),
                Ok(None) => return Ok(Err(ended_early(path, self.written, size))),
                Ok(Some(chunk)) => chunk,
            };
            let skipped = skip.min(chunk.len() as u64);
            skip -= skipped;
            let fresh = chunk.split_off(skipped as usize);
            if self.written + fresh.len() as u64 > size {
                return Ok(Err(too_long(path, size)));
            }
            self.write(path, &fresh).await?;
        }
    }

    async fn write(&mut self, path: &str, chunk: &[u8]) -> Result<(), TransferError> {
        if self.size <= HELD || self.written + chunk.len() as u64 == self.size {
            self.held.extend_from_slice(chunk);
        } else {
            let result = self.sink.write_all(chunk).await;
            result.map_err(|source| TransferError::Sink { path: path.to_owned(), source })?;
        }
        if let Some(hasher) = &mut self.hasher {
            hasher.update(chunk);
        }
        if let Some(stored) = &mut self.stored {
            stored.update(chunk);
        }
        self.written += chunk.len() as u64;
        if let Some(progress) = &self.progress {
            progress(self.written);
        }
        Ok(())
    }

    /// Writes the buffered data and flushes the sink.
    async fn deliver(self, object: &Object) -> Result<(), TransferError> {
        let written = async {
            self.sink.write_all(&self.held).await?;
            self.sink.flush().await
        };
        written.await.map_err(|source| TransferError::Sink { path: object.path.to_string(), source })
    }

    fn md5(&self) -> Option<String> {
        self.hasher.clone().map(|hasher| hex::encode(hasher.finalize()))
    }

    fn found(&self) -> &ObservedObject {
        self.answer.as_ref().expect("the store has answered before all has come")
    }

    /// Judges the received data, assuming that its storage is a copy.
    fn verdict(&self, object: &Object) -> Verdict {
        judge_received(&object.entry, self.found(), self.stored.as_ref(), self.md5().as_deref())
    }
}
