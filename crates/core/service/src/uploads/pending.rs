//! A new object whose data passes through this process.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_cache::DataError;
use braid_objects::{PutOptions, Source};
use braid_types::erasure::DataRef;
use braid_types::{BranchName, Code, Error, ObjectPath, Random, RepositoryName, inline};
use braid_wire::{Link, LinkUpload};
use bytes::Bytes;
use futures::TryStreamExt;
use md5::{Digest, Md5};

use crate::call::timing::TransferTiming;
use crate::data::composition::{LEAST_PART, Piece, chained, compose};
use crate::data::source_failure::SourceFailure;
use crate::data::{BucketLocation, CopySources, ObjectData};
use crate::service::Service;
use crate::service::requests::BeginUpload;
use crate::uploads::intent::Intent;
use crate::uploads::written::WrittenUpload;

/// The write of a larger upload is not timed, because the client's speed decides how long it takes.
const MAX_TIMED_BYTES: u64 = 1 << 20;

/// An upload that is not staged yet.
#[derive(Debug)]
pub struct PendingUpload {
    repository: RepositoryName,
    branch: BranchName,
    path: ObjectPath,
    content_type: String,
    /// None for an inline object.
    stored: Option<(Intent, BucketLocation)>,
    /// The address of an inline object, once it is written.
    inline_address: String,
    size: u64,
    etag: String,
    timing: TransferTiming,
}

/// What an upload is staged with, besides its data.
#[derive(Debug, Clone, Default)]
pub struct Staging {
    /// The user metadata.
    pub metadata: BTreeMap<String, String>,
    /// Stage only if the path has no object.
    pub if_absent: bool,
    /// Stage only if the path's object has this checksum.
    pub if_etag: Option<String>,
    /// See [`WithChecksums`](crate::WithChecksums).
    pub checksums: Bytes,
}

impl PendingUpload {
    pub(crate) fn new(
        BeginUpload { repository, branch, target }: BeginUpload,
        stored: Option<(Intent, BucketLocation)>,
        timing: TransferTiming,
    ) -> Self {
        Self {
            repository,
            branch,
            path: target.path,
            content_type: target.content_type,
            stored,
            inline_address: String::new(),
            size: 0,
            etag: String::new(),
            timing,
        }
    }

    /// Returns the checksum of the data, once it is written.
    pub fn checksum(&self) -> &str {
        &self.etag
    }

    /// Writes the data.
    #[boxed]
    pub async fn write(&mut self, source: Source) -> Result<(), DataError> {
        let Some((_, location)) = &self.stored else { return self.write_inline(source).await };
        let (source, size) = counted(source);
        let options = PutOptions { content_type: self.stored_type(), ..PutOptions::default() };
        let is_timed = source.length().is_some_and(|length| length <= MAX_TIMED_BYTES);
        let write = location.store.write(&location.key, source, options);
        self.etag = if is_timed { self.timing.measure(write).await } else { write.await }?.etag;
        self.size = size.load(Ordering::Relaxed);
        Ok(())
    }

    /// Copies the data of another object.
    #[boxed]
    pub async fn copy(&mut self, service: &Service, from: &ObjectData) -> Result<(), DataError> {
        let sources = CopySources::new([from]).map_err(DataError::Refused)?;
        self.begin_copy(service, &sources).await.map_err(DataError::Refused)?;
        self.write_copy(from).await?;
        self.end_copy(service, &sources).await.map_err(DataError::Refused)
    }

    /// Records the sources of stored data before any of it is written.
    pub async fn begin_copy(&self, service: &Service, sources: &CopySources) -> Result<(), Error> {
        let Some((_, location)) = &self.stored else { return Ok(()) };
        sources.note(service, &self.repository, DataRef::at(&location.address(), 0, "")).await
    }

    /// Records the sources of inline data, whose identity is known only now. Removes stored data that an erasure has overtaken.
    pub async fn end_copy(&self, service: &Service, sources: &CopySources) -> Result<(), Error> {
        let Some((_, location)) = &self.stored else {
            return sources
                .note(service, &self.repository, DataRef::at(inline::PREFIX, self.size, &self.etag))
                .await;
        };
        let checked = sources.check(service).await;
        if checked.is_err() {
            location.discard().await;
        }
        checked
    }

    async fn write_copy(&mut self, from: &ObjectData) -> Result<(), DataError> {
        let Some((_, location)) = &self.stored else {
            return self.write_inline(from.bytes(0..from.object.entry.size).await?.into()).await;
        };
        self.etag = self.timing.measure(from.copy(location, self.stored_type())).await?.etag;
        self.size = from.object.entry.size;
        Ok(())
    }

    /// Writes the first bytes of other objects, and then `tail`. It belongs between [`Self::begin_copy`] and [`Self::end_copy`].
    pub async fn compose(
        &mut self,
        pieces: Vec<Piece>,
        tail: Source,
        random: Arc<dyn Random>,
    ) -> Result<(), DataError> {
        let Some((_, location)) =
            self.stored.as_ref().filter(|_| pieces.iter().any(|(_, length)| *length >= LEAST_PART))
        else {
            let failure = SourceFailure::default();
            return self
                .write(chained(pieces, tail, failure.clone(), random))
                .await
                .map_err(|error| failure.or(error));
        };
        (self.size, self.etag) = compose(location, self.stored_type(), pieces, tail, &*random).await?;
        Ok(())
    }

    async fn write_inline(&mut self, source: Source) -> Result<(), DataError> {
        let path = self.path.as_str();
        let broken = |error| {
            let message = format!("the data of '{path}' cannot be read: {error}");
            DataError::Refused(Error::new(Code::InvalidArgument, path, message))
        };
        let data = source.into_checked().try_collect::<Vec<_>>().await.map_err(broken)?.concat();
        self.inline_address = inline::address(&data);
        (self.size, self.etag) = (data.len() as u64, hex::encode(Md5::digest(data)));
        Ok(())
    }

    fn stored_type(&self) -> Option<String> {
        Some(self.content_type.clone()).filter(|content_type| !content_type.is_empty())
    }

    /// Returns the request that stages the written data, and the data's location.
    pub fn into_link(self, staging: Staging) -> (WrittenUpload, Option<BucketLocation>) {
        let Self { repository, branch, path, content_type, stored, inline_address, size, etag, .. } = self;
        let Staging { metadata, if_absent, if_etag, checksums } = staging;
        let link = Link {
            path,
            intent: inline_address,
            checksum: etag,
            size,
            content_type,
            metadata,
            if_absent,
            if_etag,
            if_generation: None,
        };
        let (intent, location) = stored.unzip();
        (WrittenUpload { request: LinkUpload { repository, branch, link }, intent, checksums }, location)
    }
}

/// Returns `source` with its size, which is final once it has been read. A store refuses a source that does not
/// have its declared length.
pub(super) fn counted(source: Source) -> (Source, Arc<AtomicU64>) {
    if let Some(length) = source.length() {
        return (source, Arc::new(length.into()));
    }
    let size = Arc::new(AtomicU64::new(0));
    let count = Arc::clone(&size);
    let chunks = source.into_checked().inspect_ok(move |chunk| {
        count.fetch_add(chunk.len() as u64, Ordering::Relaxed);
    });
    (Source::new(chunks, None), size)
}
