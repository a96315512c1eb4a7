//! Downloads into files. A large object is split into ranges, which are fetched concurrently and written at their places.
//!
//! The first request asks for the whole object, because only that response has the store's CRC. It is read up to the end of the
//! first range. The other responses must have its ETag, and the CRCs of all ranges must combine to that of the object.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_types::integrity::{Crc, ObservedObject, Verdict};
use braid_types::{Code, Error, RefExpression, RepositoryName};
use braid_wire::{CACHED_DOWNLOAD, Download, Object};
use bytes::Bytes;
use futures::future::try_join_all;
use futures::{StreamExt, TryStreamExt, stream};
use http::StatusCode;
use http::header::CONTENT_RANGE;
use reqwest::Response;
use tokio::sync::SemaphorePermit;

use super::checksum::{found_in, needs_md5, recorded_as_copy, stored_crc};
use super::download::{ended_early, mismatch, next_chunk};
use super::erased::refuse_erased;
use super::store::{Next, Refusal};
use super::writer::{FileSink, FileWriter};
use super::{Progress, TransferError};
use crate::client::Client;

/// The number of connections that all downloads of a client may use beside their first. Each has a buffer of up to 400 KB.
pub(crate) const EXTRA_CONNECTIONS: usize = 7;

/// The size of the smallest range that is worth a connection.
pub(super) const SMALLEST_RANGE: u64 = 16 << 20;

impl Client {
    /// Like [`Client::get`], but into an empty file that is not open for appending. An object of 32 MiB or more is fetched
    /// over up to 8 connections, unless only its MD5 can verify it.
    ///
    /// The file gets its full length only after the data has been checked. [`Client::download_file`] can also go on after an
    /// interruption.
    ///
    /// # Errors
    /// Those of [`Client::get`].
    pub async fn get_file(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        download: Download,
        file: &File,
        progress: Option<Progress>,
    ) -> Result<(), TransferError> {
        Box::pin(self.get_in_ranges((repository, reference), download, file, progress, SMALLEST_RANGE)).await
    }

    pub(super) async fn get_in_ranges(
        &self,
        at: (&RepositoryName, &RefExpression),
        mut download: Download,
        file: &File,
        progress: Option<Progress>,
        smallest_range: u64,
    ) -> Result<(), TransferError> {
        refuse_erased(&download.object)?;
        let file = file.try_clone().map_err(|error| unwritable(&download.object, error))?;
        let first =
            match download.object.entry.size / smallest_range < 2 || download.url.contains(CACHED_DOWNLOAD) {
                true => None,
                false => Some(self.request_whole(at, &mut download).await?),
            };
        self.fill_file(at, download, first, FileWriter::new(Arc::new(file), None), progress, smallest_range)
            .await
    }

    /// Writes and verifies all data. `first` is the response to a request for the whole object. Without it, the data comes in order.
    pub(super) async fn fill_file(
        &self,
        at: (&RepositoryName, &RefExpression),
        download: Download,
        first: Option<Response>,
        writer: FileWriter,
        progress: Option<Progress>,
        smallest_range: u64,
    ) -> Result<(), TransferError> {
        let first = match first {
            Some(first) if can_be_split(&download, &first) => first,
            first => {
                let mut sink = FileSink::new(writer);
                return Box::pin(self.get_in_order(at, download, first, &mut sink, progress)).await;
            }
        };
        let permits = self.take_extra_connections(download.object.entry.size / smallest_range);
        let (found, crc) = (found_in(&first, &download.object.entry), stored_crc(first.headers()));
        let assembly = Assembly { crc, ..Assembly::new(self, at, download, found, writer, progress) };
        Box::pin(assembly.run(first, permits.len() as u64 + 1)).await
    }

    /// Takes as many of the connections beside the first as are free, for this number of ranges.
    fn take_extra_connections(&self, ranges: u64) -> Vec<SemaphorePermit<'_>> {
        (1..ranges).map_while(|_| self.extra_connections().try_acquire().ok()).collect()
    }

    /// Requests the whole object, with retries.
    pub(super) async fn request_whole(
        &self,
        (repository, reference): (&RepositoryName, &RefExpression),
        download: &mut Download,
    ) -> Result<Response, Error> {
        let mut next = self.next_by_clock(download.expires_at);
        let mut retries = self.retries();
        loop {
            if next == Next::Renew {
                *download =
                    self.avoiding_cache().renewed(repository, reference, download.object.clone()).await?;
            }
            match self.request_data(download, None).await {
                Ok(response) => return Ok(response),
                Err(refusal) => {
                    next = self
                        .recover_download((repository, reference), &download.object, refusal, &mut retries)
                        .await?;
                }
            }
        }
    }
}

/// Returns whether the response has the recorded object, and the check of its bytes does not need them in order.
fn can_be_split(download: &Download, whole: &Response) -> bool {
    let recorded = recorded_as_copy(&download.object.entry);
    let found = found_in(whole, &download.object.entry);
    whole.content_length() == Some(recorded.size)
        && recorded.judge(&found) == Verdict::Same
        && !needs_md5(&recorded, &found, stored_crc(whole.headers()).as_ref())
}

pub(super) fn unwritable(object: &Object, source: io::Error) -> TransferError {
    TransferError::Sink { path: object.path.to_string(), source }
}

/// What the ranges of one download share.
pub(super) struct Assembly<'a> {
    client: &'a Client,
    at: (&'a RepositoryName, &'a RefExpression),
    download: Download,
    /// What the first response said.
    found: ObservedObject,
    /// The store's CRC, before the first byte.
    crc: Option<Crc>,
    writer: FileWriter,
    received: AtomicU64,
    progress: Option<Progress>,
}

/// The state of one range.
struct Share {
    missing: Range<u64>,
    crc: Option<Crc>,
    writer: FileWriter,
    /// The last bytes of the object, which are written after the check.
    held: Bytes,
}

impl<'a> Assembly<'a> {
    pub(super) fn new(
        client: &'a Client,
        at: (&'a RepositoryName, &'a RefExpression),
        download: Download,
        found: ObservedObject,
        writer: FileWriter,
        progress: Option<Progress>,
    ) -> Self {
        Self { client, at, download, found, crc: None, writer, received: AtomicU64::new(0), progress }
    }

    /// Fetches the ranges that a file lacks. The caller verifies it.
    pub(super) async fn fill_gaps(self, missing: Vec<Range<u64>>) -> Result<(), TransferError> {
        self.count_received(
            self.found.size - missing.iter().map(|range| range.end - range.start).sum::<u64>(),
        );
        let permits = self.client.take_extra_connections(missing.len() as u64);
        let fetches: Vec<_> = missing.into_iter().map(|range| self.fetch(range, None)).collect();
        let shares: Vec<Share> =
            stream::iter(fetches).buffer_unordered(permits.len() + 1).try_collect().await?;
        self.write_held(shares).await
    }

    async fn run(self, first: Response, count: u64) -> Result<(), TransferError> {
        let size = self.found.size;
        let start = |index| if index == count { size } else { self.writer.align(size / count * index) };
        let mut first = Some(first);
        let fetches: Vec<_> =
            (0..count).map(|index| self.fetch(start(index)..start(index + 1), first.take())).collect();
        let shares = try_join_all(fetches).await?;
        if let Some(mut whole) = self.crc.clone() {
            shares.iter().flat_map(|share| &share.crc).for_each(|crc| whole.append(crc));
            if !whole.is_right() {
                return Err(mismatch(&self.download.object, &self.found, "").into());
            }
        }
        self.write_held(shares).await
    }

    async fn write_held(&self, shares: Vec<Share>) -> Result<(), TransferError> {
        let Some(mut last) = shares.into_iter().find(|share| !share.held.is_empty()) else { return Ok(()) };
        let held = last.held.clone();
        self.write(&mut last, held).await
    }

    /// Fetches a range, and resumes it where an attempt fails.
    async fn fetch(&self, range: Range<u64>, mut first: Option<Response>) -> Result<Share, TransferError> {
        let (repository, reference) = self.at;
        let mut share = Share {
            writer: self.writer.start_at(range.start),
            missing: range,
            crc: self.crc.clone(),
            held: Bytes::new(),
        };
        let mut download = self.download.clone();
        let mut retries = self.client.retries();
        loop {
            let response = match first.take() {
                Some(response) => Ok(response),
                None => {
                    let range = format!("bytes={}-{}", share.missing.start, share.missing.end - 1);
                    self.client.request_data(&download, Some(range)).await
                }
            };
            let received = match response {
                Ok(response) => self.receive(&mut share, response).await?,
                Err(refusal) => Err(refusal),
            };
            let Err(refusal) = received else { return Ok(share) };
            if self.client.recover_download(self.at, &download.object, refusal, &mut retries).await?
                == Next::Renew
            {
                download =
                    self.client.avoiding_cache().renewed(repository, reference, download.object).await?;
            }
        }
    }

    /// Writes what a response has of the missing bytes.
    async fn receive(
        &self,
        share: &mut Share,
        mut response: Response,
    ) -> Result<Result<(), Refusal>, TransferError> {
        let path = self.download.object.path.as_str();
        let mut position = match self.start_of(&response, &share.missing) {
            Ok(start) => start,
            Err(error) => return Ok(Err(Refusal::Final(error))),
        };
        while !share.missing.is_empty() {
            let chunk = match next_chunk(path, &mut response, self.client.timeouts().idle).await {
                Ok(Some(chunk)) => chunk,
                Ok(None) => return Ok(Err(ended_early(path, position, self.found.size))),
                Err(refusal) => return Ok(Err(refusal)),
            };
            let within = |offset: u64| offset.saturating_sub(position).min(chunk.len() as u64) as usize;
            let wanted = chunk.slice(within(share.missing.start)..within(share.missing.end));
            position += chunk.len() as u64;
            if !wanted.is_empty() {
                self.take(share, wanted).await?;
            }
        }
        Ok(Ok(()))
    }

    /// Returns the offset of a response's first byte. A store that does not support ranges sends the whole object.
    fn start_of(&self, response: &Response, asked: &Range<u64>) -> Result<u64, Error> {
        let object = &self.download.object;
        let found = found_in(response, &object.entry);
        if found.etag != self.found.etag {
            return Err(mismatch(object, &found, ""));
        }
        let expected = format!("bytes {}-{}/{}", asked.start, asked.end - 1, found.size);
        let has_range = response.headers().get(CONTENT_RANGE).is_some_and(|sent| *sent == expected);
        match response.status() {
            StatusCode::PARTIAL_CONTENT if has_range => Ok(asked.start),
            StatusCode::OK if response.content_length() == Some(found.size) => Ok(0),
            _ => {
                let message =
                    format!("the object store has sent other bytes of '{}' than {expected}", object.path);
                Err(Error::new(Code::Corrupt, object.path.as_str(), message))
            }
        }
    }

    /// Takes the next bytes of a range.
    async fn take(&self, share: &mut Share, chunk: Bytes) -> Result<(), TransferError> {
        let length = chunk.len() as u64;
        share.missing.start += length;
        if let Some(crc) = &mut share.crc {
            crc.update(&chunk);
        }
        if share.missing.start == self.found.size {
            share.held = chunk;
        } else {
            self.write(share, chunk).await?;
        }
        self.count_received(length);
        Ok(())
    }

    fn count_received(&self, length: u64) {
        let received = self.received.fetch_add(length, Ordering::Relaxed) + length;
        if let Some(progress) = &self.progress {
            progress(received);
        }
    }

    async fn write(&self, share: &mut Share, chunk: Bytes) -> Result<(), TransferError> {
        let written = share.writer.spawn_write(chunk).await.map_err(io::Error::other).flatten();
        share.writer = written.map_err(|error| unwritable(&self.download.object, error))?;
        Ok(())
    }
}
