//! Filters, which tell in what sections of a source some data may be.
//!
//! Packs and trees are sorted by path, so a search for an address would read all of them. The first search does that, and stores
//! the hashes of each section. They are a cache: a file that is missing or damaged is built again.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_boxed::boxed;
use braid_catalog::extend::corrupt;
use braid_catalog::{FileUsage, Folder, RepositoryState, guard_namespace};
use braid_types::Result;
use bytes::Bytes;
use prost::Message;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::sources::{SourceReader, VersionSource, span_from};
use crate::wanted::hashes_of;

/// A file ends with the scan that reaches this size, so an interrupted search loses little work.
const FILE_BYTES: usize = 4 << 20;

#[derive(Clone, PartialEq, Message)]
struct FilterFile {
    #[prost(message, repeated, tag = "1")]
    sections: Vec<Filter>,
    /// The cursor at which the next file begins.
    #[prost(bytes = "bytes", optional, tag = "2")]
    next: Option<Bytes>,
}

#[derive(Clone, PartialEq, Message)]
struct Filter {
    #[prost(bytes = "bytes", tag = "1")]
    cursor: Bytes,
    /// Sorted, 4 bytes each, big endian.
    #[prost(bytes = "bytes", tag = "2")]
    hashes: Bytes,
}

impl Filter {
    fn has_any(&self, wanted: &[u32]) -> bool {
        let (hashes, _) = self.hashes.as_chunks::<4>();
        match wanted.len() < hashes.len() {
            true => wanted
                .iter()
                .any(|one| hashes.binary_search_by_key(one, |hash| u32::from_be_bytes(*hash)).is_ok()),
            false => hashes.iter().any(|hash| wanted.binary_search(&u32::from_be_bytes(*hash)).is_ok()),
        }
    }
}

/// The filters of one repository.
pub(super) struct Filters<'a> {
    reader: &'a SourceReader<'a>,
    has_written: AtomicBool,
}

impl<'a> Filters<'a> {
    pub(super) fn new(reader: &'a SourceReader<'a>) -> Self {
        Self { reader, has_written: AtomicBool::new(false) }
    }
}

#[boxed]
impl Filters<'_> {
    /// Returns the cursors of the sections that may have one of these sorted hashes.
    pub(super) async fn candidates(&self, source: &VersionSource<'_>, wanted: &[u32]) -> Result<Vec<Bytes>> {
        let mut cursors = Vec::new();
        let mut next = (!wanted.is_empty()).then(Bytes::new);
        while let Some(cursor) = next {
            let file = FilterFile::decode(self.file(source, cursor).await?);
            let file = file.map_err(|error| corrupt("filter", &error.to_string()))?;
            let found = file.sections.iter().filter(|filter| filter.has_any(wanted));
            cursors.extend(found.map(|filter| Bytes::copy_from_slice(&filter.cursor)));
            next = file.next;
        }
        Ok(cursors)
    }

    /// Returns the message of the file that begins at a cursor.
    async fn file(&self, source: &VersionSource<'_>, cursor: Bytes) -> Result<Bytes> {
        let SourceReader { context, repository, .. } = self.reader;
        let name = format!("{}-{:016x}.v1", source.name(repository), xxh3_64(&cursor));
        let key = (Arc::clone(&repository.storage_namespace), name.clone());
        if let Some(message) = context.filters.get(&key) {
            return Ok(message);
        }
        let store = context.files(repository, Folder::Filters)?;
        let stored = store.read(&name, 0..u32::MAX.into()).await?;
        let message = match stored.split_last_chunk() {
            Some((message, sum)) if checksum(&name, message) == *sum => stored.slice(..message.len()),
            _ => {
                let message = self.build(source, cursor).await?.encode_to_vec();
                if repository.state == RepositoryState::Active {
                    store.write(&name, [&message[..], &checksum(&name, &message)].concat().into()).await?;
                    self.has_written.store(true, Ordering::Relaxed);
                }
                message.into()
            }
        };
        context.filters.insert(key, message.clone());
        Ok(message)
    }

    async fn build(&self, source: &VersionSource<'_>, cursor: Bytes) -> Result<FilterFile> {
        let namespace = &self.reader.repository.storage_namespace;
        let mut file = FilterFile { sections: Vec::new(), next: Some(cursor) };
        let mut bytes = 0;
        while let Some(start) = file.next.clone().filter(|_| bytes < FILE_BYTES) {
            let mut sections = self.reader.scan(source, &span_from(start)).await?.into_iter();
            while let Some(section) = sections.next()
                && let Some(cursor) = std::mem::replace(&mut file.next, section.next)
            {
                let hashes = hashes_of(&section.versions, namespace, !source.is_sorted_by_path());
                let filter =
                    Filter { cursor, hashes: hashes.into_iter().flat_map(u32::to_be_bytes).collect() };
                bytes += filter.encoded_len();
                file.sections.push(filter);
                tokio::task::yield_now().await;
            }
        }
        Ok(file)
    }

    /// Deletes the files of all other sources, if any file was added.
    pub(super) async fn keep_only(&self, sources: &[VersionSource<'_>]) -> Result<()> {
        let SourceReader { context, repository, .. } = self.reader;
        if !self.has_written.load(Ordering::Relaxed) {
            return Ok(());
        }
        let used: HashSet<String> = sources.iter().map(|source| source.name(repository)).collect();
        let mut names = context.files(repository, Folder::Filters)?.list().await?;
        names.retain(|name| name.split_once('-').is_some_and(|(source, _)| !used.contains(source)));
        if names.is_empty() {
            return Ok(());
        }
        let permit =
            guard_namespace(context, &repository.storage_namespace).permit(FileUsage::Unreferenced).await?;
        permit.delete_files(Folder::Filters, &names).await
    }
}

fn checksum(name: &str, message: &[u8]) -> [u8; 8] {
    xxh3_64_with_seed(message, xxh3_64(name.as_bytes())).to_be_bytes()
}
