//! Downloads of a part of an object.

use std::borrow::Cow;
use std::ops::Range;

use braid_types::integrity::{ObservedObject, Verdict};
use braid_types::{Code, Error, RefExpression, RepositoryName, inline, second_read};
use braid_wire::{CACHED_DOWNLOAD, Download};
use bytes::Bytes;
use futures::future::try_join_all;
use http::StatusCode;
use http::header::CONTENT_RANGE;

use super::checksum::{found_in, recorded_as_copy};
use super::download::next_chunk;
use super::erased::refuse_erased;
use super::store::{Next, Refusal};
use crate::client::Client;

/// A range as one response had it, with what that said of the object.
type Part = (Bytes, ObservedObject);

impl Client {
    /// Fetches a range of the data of `download`, and requests a new URL if the current one is no longer usable.
    ///
    /// A range has no checksum. TLS protects it on its way; without TLS it is fetched twice and compared.
    ///
    /// # Errors
    /// `invalid_argument` if the range is not within the object, `corrupt` if the two differ, and those of [`Client::get`].
    pub async fn get_range(
        &self,
        repository: &RepositoryName,
        reference: &RefExpression,
        mut download: Download,
        range: Range<u64>,
    ) -> Result<Bytes, Error> {
        refuse_erased(&download.object)?;
        let path = download.object.path.clone();
        if range.is_empty() || range.end > download.object.entry.size {
            return Err(Error::new(
                Code::InvalidArgument,
                path.as_str(),
                format!("'{path}' has no bytes {range:?}"),
            ));
        }
        if let Some(data) =
            inline::data(&download.object.entry.address).filter(|data| data.len() as u64 >= range.end)
        {
            return Ok(Bytes::from(data).slice(range.start as usize..range.end as usize));
        }
        let (mut source, mut retries, mut next) =
            (Cow::Borrowed(self), self.retries(), self.next_by_clock(download.expires_at));
        let recorded = recorded_as_copy(&download.object.entry);
        loop {
            if next == Next::Renew {
                download = source.renewed(repository, reference, download.object).await?;
            }
            next = match self.get_range_verified(&download, &range).await {
                Ok((data, found)) if recorded.judge(&found) == Verdict::Same => return Ok(data),
                _ if download.url.contains(CACHED_DOWNLOAD) && matches!(source, Cow::Borrowed(_)) => {
                    source = Cow::Owned(self.avoiding_cache());
                    Next::Renew
                }
                Ok((data, found)) => {
                    self.settle((repository, reference), &download.object, found, None).await?;
                    return Ok(data);
                }
                Err(refusal) => {
                    self.recover_download((repository, reference), &download.object, refusal, &mut retries)
                        .await?
                }
            };
        }
    }

    async fn get_range_verified(&self, download: &Download, range: &Range<u64>) -> Result<Part, Refusal> {
        if download.url.starts_with("https:") {
            return self.get_range_once(download, range).await;
        }
        let ranges = second_read::ranges(range, download.object.entry.size);
        let again: Vec<_> = ranges.iter().map(|range| self.get_range_once(download, range)).collect();
        let (first, again) = tokio::try_join!(self.get_range_once(download, range), try_join_all(again))?;
        let is_alike = |(other, (data, found)): (&Range<u64>, &Part)| {
            *found == first.1 && second_read::are_alike((range, &first.0), (other, data))
        };
        if ranges.iter().zip(&again).all(is_alike) {
            return Ok(first);
        }
        let path = download.object.path.as_str();
        Err(Refusal::Final(Error::new(
            Code::Corrupt,
            path,
            format!("the data of '{path}' was changed on its way"),
        )))
    }

    async fn get_range_once(&self, download: &Download, range: &Range<u64>) -> Result<Part, Refusal> {
        let (path, idle, bytes) = (
            download.object.path.as_str(),
            self.timeouts().idle,
            format!("{}-{}", range.start, range.end - 1),
        );
        let mut response = self.request_data(download, Some(format!("bytes={bytes}"))).await?;
        let other = |code| {
            Error::new(code, path, format!("the object store has sent other bytes of '{path}' than {bytes}"))
        };
        let expected = format!("bytes {bytes}/{}", download.object.entry.size);
        if response.status() != StatusCode::PARTIAL_CONTENT
            || response.headers().get(CONTENT_RANGE).is_none_or(|sent| *sent != expected)
        {
            return Err(Refusal::Final(other(Code::Corrupt)));
        }
        let length = (range.end - range.start) as usize;
        let mut data = Vec::with_capacity(length);
        while data.len() <= length
            && let Some(chunk) = next_chunk(path, &mut response, idle).await?
        {
            data.extend_from_slice(&chunk);
        }
        if data.len() == length {
            Ok((data.into(), found_in(&response, &download.object.entry)))
        } else {
            Err(Refusal::Busy(other(Code::Unavailable)))
        }
    }
}
