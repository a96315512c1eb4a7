//! Downloads: request a URL, fetch the data, verify it.

use std::borrow::Cow;
use std::time::Duration;

use braid_types::{Code, Error, ObjectPath, RefExpression, RepositoryName, inline};
use braid_wire::{CACHED_DOWNLOAD, Download, Object};
use http::StatusCode;
use http::header::RANGE;
use md5::{Digest, Md5};
use reqwest::Response;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;

use super::checksum::{StoredChecksum, described_by, etag, may_be_a_copy, tags_are_md5};
use super::store::{Next, Refusal, traced};
use super::{Progress, TransferError};
use crate::client::Client;

impl Client {
    /// Downloads the object at `path` into `sink`, and returns its metadata.
    ///
    /// The data is checked at the end, when all of it has been written: use it only if this succeeds.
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
    /// The data is checked at the end, when all of it has been written: use it only if this succeeds.
    ///
    /// # Errors
    /// [`TransferError::Sink`] if the data cannot be written; `data_not_found` if it no longer exists;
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
        let mut download = download;
        let mut writing = Writing::new(sink, progress, download.object.entry.size);
        if let Some(data) = inline::data(&download.object.entry.address) {
            writing.write(download.object.path.as_str(), &data).await?;
            return writing.deliver(&download.object).await;
        }
        let mut next = self.next_by_clock(download.expires_at);
        let mut retries = self.retries();
        let mut source = Cow::Borrowed(self);
        loop {
            if next == Next::Renew {
                download = source.renewed(repository, reference, download.object).await?;
            }
            let mut got = self.get_once(&download, &mut writing).await?;
            if download.url.contains(CACHED_DOWNLOAD) {
                if got.is_ok() && writing.difference(&download.object).is_none() {
                    return writing.deliver(&download.object).await;
                }
                tracing::debug!(path = %download.object.path, "a download goes on at the object store");
                source = Cow::Owned(self.avoiding_cache());
                download = source.renewed(repository, reference, download.object).await?;
                (next, writing.answer) = (Next::Again, None);
                got = self.get_once(&download, &mut writing).await?;
            }
            match got {
                Ok(()) => match writing.difference(&download.object) {
                    Some(difference) if !difference.may_be_a_copy && writing.begin_again() => {}
                    Some(difference) => {
                        self.settle(repository, &download.object, difference).await?;
                        return writing.deliver(&download.object).await;
                    }
                    None => return writing.deliver(&download.object).await,
                },
                Err(refusal) => next = refusal.recover(&mut retries).await?,
            }
        }
    }

    /// Accepts data whose entity tag differs from the recorded one if it may be a copy of an upload to the
    /// repository's own storage: objects there are never replaced, but whole buckets can be moved.
    async fn settle(
        &self,
        repository: &RepositoryName,
        object: &Object,
        difference: Difference,
    ) -> Result<(), TransferError> {
        if difference.may_be_a_copy && self.is_own(repository, object).await? {
            tracing::warn!(path = %object.path, "data was checked by its size only: its entity tag has changed");
            return Ok(());
        }
        Err(difference.error.into())
    }

    /// Returns whether an object's data is in the repository's own storage.
    pub(super) async fn is_own(&self, repository: &RepositoryName, object: &Object) -> Result<bool, Error> {
        let namespace = self.get_repository(repository).await?.storage_namespace;
        let below = object.entry.address.strip_prefix(namespace.trim_end_matches('/'));
        Ok(below.is_some_and(|rest| rest.starts_with('/')))
    }

    pub(super) async fn renewed(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        object: Object,
    ) -> Result<Download, Error> {
        let download = self.get_download_url(repository, reference, &object.path).await?;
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
        let (path, size) = (download.object.path.as_str(), download.object.entry.size);
        if writing.written == size && writing.answer.is_some() {
            return Ok(Ok(()));
        }
        let mut request = self.http().get(&download.url);
        // If a worker sent all, only the store can tell whether the entity tag is an MD5: its last byte is asked for.
        let from = writing.written.min(size.saturating_sub(1));
        if writing.written > 0 {
            request = request.header(RANGE, format!("bytes={from}-"));
        }
        let idle = self.timeouts().idle;
        match timeout(idle, traced(request, "download")).await {
            Err(_) => Ok(Err(Refusal::stalled(path))),
            Ok(Err(error)) => Ok(Err(Refusal::broken(path, error))),
            Ok(Ok(response)) if response.status().is_success() => {
                writing.receive(&download.object, response, from, idle).await
            }
            Ok(Ok(response)) => Ok(Err(Refusal::read(path, response, idle).await)),
        }
    }
}

fn ended(path: &str, written: u64, size: u64) -> Result<(), Refusal> {
    if written == size {
        return Ok(());
    }
    let message = format!("the object store ended after {written} of {size} bytes of '{path}'");
    Err(Refusal::Busy(Error::new(Code::Unavailable, path, message)))
}

fn too_long(path: &str, size: u64) -> Refusal {
    let message = format!("the object store holds more than the {size} bytes of '{path}'");
    Refusal::Final(Error::new(Code::Corrupt, path, message))
}

/// The store's description of the data.
struct Answer {
    tag: Option<String>,
    tags_are_md5: bool,
}

impl Answer {
    fn of(response: &Response) -> Self {
        Self { tag: etag(response.headers()), tags_are_md5: tags_are_md5(response.url(), response.headers()) }
    }
}

/// A possible mismatch between the data and its entry.
struct Difference {
    may_be_a_copy: bool,
    error: Error,
}

/// Data of up to this many bytes is buffered until it has been verified.
const HELD: u64 = 1 << 20;

/// The data received over all attempts.
struct Writing<'a, W> {
    sink: &'a mut W,
    progress: Option<Progress>,
    /// Buffer for small data, which is written at the end.
    held: Option<Vec<u8>>,
    has_begun_again: bool,
    written: u64,
    hasher: Md5,
    stored: Option<StoredChecksum>,
    answer: Option<Answer>,
}

impl<'a, W: AsyncWrite + Unpin> Writing<'a, W> {
    fn new(sink: &'a mut W, progress: Option<Progress>, size: u64) -> Self {
        let held = (size <= HELD).then(Vec::new);
        let (hasher, stored, answer) = (Md5::new(), None, None);
        Self { sink, progress, held, has_begun_again: false, written: 0, hasher, stored, answer }
    }

    /// Discards the received data for one restart, if none of it has been written.
    fn begin_again(&mut self) -> bool {
        let Some(held) = self.held.as_mut().filter(|_| !self.has_begun_again) else {
            return false;
        };
        held.clear();
        (self.has_begun_again, self.written, self.hasher, self.answer) = (true, 0, Md5::new(), None);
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
        self.answer = Some(Answer::of(&response));
        if self.written == 0 {
            self.stored = StoredChecksum::of(response.headers());
        }
        loop {
            let mut chunk = match timeout(idle, response.chunk()).await {
                Err(_) => return Ok(Err(Refusal::stalled(path))),
                Ok(Err(error)) => return Ok(Err(Refusal::broken(path, error))),
                Ok(Ok(None)) => return Ok(ended(path, self.written, size)),
                Ok(Ok(Some(chunk))) => chunk,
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
        match &mut self.held {
            Some(held) => held.extend_from_slice(chunk),
            None => {
                let result = self.sink.write_all(chunk).await;
                result.map_err(|source| TransferError::Sink { path: path.to_owned(), source })?;
            }
        }
        self.hasher.update(chunk);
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
            self.sink.write_all(&self.held.unwrap_or_default()).await?;
            self.sink.flush().await
        };
        written.await.map_err(|source| TransferError::Sink { path: object.path.to_string(), source })
    }

    /// Returns the mismatch between the received data and the entry, if any.
    fn difference(&self, object: &Object) -> Option<Difference> {
        let path = object.path.as_str();
        let md5 = hex::encode(self.hasher.clone().finalize());
        let checksum = &object.entry.checksum;
        let answer = self.answer.as_ref().expect("the store has answered before all has come");
        let is_stored = self.stored.as_ref().is_none_or(StoredChecksum::is_right);
        if is_stored && described_by(&md5, checksum, answer.tag.as_deref(), answer.tags_are_md5) {
            return None;
        }
        let may_be_a_copy = is_stored && may_be_a_copy(checksum, answer.tags_are_md5);
        let tag = answer.tag.as_deref().unwrap_or_default();
        let message = format!(
            "the data of '{path}' does not match its entry: checksum '{checksum}', \
             entity tag '{tag}', MD5 '{md5}'"
        );
        Some(Difference { may_be_a_copy, error: Error::new(Code::Corrupt, path, message) })
    }
}
