//! One read of a range from one version of an object. It resumes after interruptions, and holds the last bytes back until all are checked.

use std::ops::Range;

use braid_objects::{ByteStream, ObjectError, Reading, Transport};
use braid_types::integrity::{ObservedObject, Verdict, WholeCheck};
use bytes::Bytes;
use futures::{TryStreamExt, stream};

use super::{StoredData, VerifiedBytes, found_in};

/// The number of responses in a row that may break off without a byte.
const RESUMPTIONS: u32 = 3;

pub(super) struct Transfer {
    data: StoredData,
    pub(super) found: ObservedObject,
    left: Range<u64>,
    body: ByteStream<ObjectError>,
    /// `None` for a part of the object, and after the last byte.
    check: Option<WholeCheck>,
    /// The result of `check`.
    verdict: Option<Verdict>,
}

impl Transfer {
    pub(super) fn new(data: StoredData, range: Range<u64>, reading: Reading) -> Self {
        let (found, is_local) =
            (found_in(&reading, &data.recorded), data.store.transport() == Transport::Local);
        let check =
            data.is_whole(&range).then(|| WholeCheck::new(&data.recorded, &found, reading.crc, is_local));
        Self { data, found, left: range, body: reading.body, check, verdict: None }
    }

    /// Returns whether damage in transit will be noticed.
    pub(super) fn is_protected(&self) -> bool {
        self.data.store.transport() != Transport::Plain
            || self.check.as_ref().is_some_and(WholeCheck::has_checksum)
    }

    pub(super) fn into_stream(self) -> ByteStream<ObjectError> {
        ByteStream::new(stream::try_unfold(Box::new(self), |mut transfer| async move {
            Ok(transfer.next_chunk().await?.map(|chunk| (chunk, transfer)))
        }))
    }

    /// Returns all bytes, or `None` if they do not have their checksum and another attempt may help.
    pub(super) async fn gather(mut self) -> Result<Option<VerifiedBytes>, ObjectError> {
        let is_rewritten = self.data.recorded.judge(&self.found) == Verdict::NeedsMd5;
        let mut chunks: Vec<Bytes> = Vec::new();
        while !self.left.is_empty() {
            match self.next_chunk().await {
                Err(_) if self.verdict == Some(Verdict::Other) && !is_rewritten => return Ok(None),
                chunk => chunks.extend(chunk?),
            }
        }
        let bytes = if chunks.len() == 1 { chunks.remove(0) } else { Bytes::from(chunks.concat()) };
        let may_cache = self.verdict == Some(Verdict::Same) || self.data.recorded.may_cache(&self.found);
        Ok(Some(VerifiedBytes { bytes, may_cache }))
    }

    pub(super) async fn next_chunk(&mut self) -> Result<Option<Bytes>, ObjectError> {
        if self.left.is_empty() {
            return Ok(None);
        }
        let chunk = self.receive().await?;
        self.left.start += chunk.len() as u64;
        if let Some(check) = &mut self.check {
            check.update(&chunk);
        }
        if self.left.is_empty() {
            self.finish().await?;
        }
        Ok(Some(chunk))
    }

    async fn receive(&mut self) -> Result<Bytes, ObjectError> {
        let mut resumptions = 0..RESUMPTIONS;
        loop {
            let error = match self.body.try_next().await {
                Ok(Some(chunk)) if chunk.is_empty() => continue,
                Ok(Some(chunk)) => return Ok(chunk),
                Ok(None) => self.wrong_length(),
                Err(error @ (ObjectError::Unavailable { .. } | ObjectError::Timeout { .. })) => error,
                Err(error) => return Err(error),
            };
            if resumptions.next().is_none() {
                return Err(error);
            }
            self.resume().await?;
        }
    }

    async fn resume(&mut self) -> Result<(), ObjectError> {
        let rest =
            self.data.open(self.left.clone()).await.map_err(|error| error.in_stream(&self.data.key))?;
        if rest.found.etag != self.found.etag {
            return Err(self.damaged("it was replaced while it was read"));
        }
        self.body = rest.body;
        Ok(())
    }

    async fn finish(&mut self) -> Result<(), ObjectError> {
        // A store that ignores ranges sends too much. Reading to the end also frees the connection for the next request.
        while self.left.start == self.left.end
            && let Ok(Some(extra)) = self.body.try_next().await
        {
            self.left.start += extra.len() as u64;
        }
        if self.left.start != self.left.end {
            return Err(self.wrong_length());
        }
        self.verdict = self.check.take().map(|check| check.finish(&self.data.recorded, &self.found));
        if self.verdict == Some(Verdict::Other) {
            self.data.report("checksum");
            let advice = self.data.recorded.advice(&self.found);
            return Err(
                self.damaged(&format!("the bytes that the store sent do not have its checksum{advice}"))
            );
        }
        Ok(())
    }

    fn wrong_length(&self) -> ObjectError {
        let reason = "it sent more or fewer bytes than were requested".to_owned();
        ObjectError::Unavailable { key: self.data.key.clone(), reason }
    }

    fn damaged(&self, reason: &str) -> ObjectError {
        ObjectError::Damaged { key: self.data.key.clone(), reason: reason.to_owned(), offset: None }
    }
}
