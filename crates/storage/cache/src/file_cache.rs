//! A worker's cache of tree files, in memory and on a local disk, shared by all nodes.

use std::fmt;
use std::fs::{File, TryLockError};
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_objects::ByteRange;
use braid_single_flight::Flights;
use braid_tree::{FileId, TableIndex, TreeError};
use braid_types::{Code, Error, RangeId};
use bytes::Bytes;
use foyer::{
    BlockEngineConfig, DeviceBuilder, FsDeviceBuilder, HybridCacheBuilder, HybridCachePolicy, LfuConfig,
    PsyncIoEngineConfig, Spawner,
};

use crate::disk_space::{DiskSpace, FreeBytes, free_bytes};
use crate::error::interrupted;
use crate::file_reads::{FileCacheFigures, ServingTier};
use crate::kept_pieces::{CachedPieces, Part, Wanted};
use crate::open_files::check_open_files;
use crate::pieces::{PieceName, join, pieces};
use crate::range_cache::{RangeCache, check_content};

/// Unit of eviction on disk; the oldest block is evicted first. Also the size limit of a metarange on disk.
const BLOCK_BYTES: usize = 64 << 20;

/// Bounds of the bytes queued for writing to disk. The excess is dropped and cached again on the next read.
const WAITING_BYTES: (usize, usize) = (32 << 20, 256 << 20);

/// Timeout for closing, as the disk may have failed.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(20);

/// Number of memory shards, for concurrent readers.
const SHARDS: usize = 4;

/// Capacity of the cache.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileCacheOptions {
    /// Bytes in memory.
    pub memory_bytes: usize,
    /// The folder on a local disk and its size limit in bytes. If `None`, files are cached in memory only.
    pub disk: Option<(PathBuf, usize)>,
}

/// A cache of files by id. Ids are content hashes, so an entry is valid forever and for every storage
/// namespace.
pub struct FileCache {
    kept: Arc<CachedPieces>,
    /// In-flight reads from the object store, by file and byte range.
    flights: Flights<(FileId, Range<u64>), Part, TreeError>,
    options: FileCacheOptions,
    /// Keeps other processes out of the folder.
    _lock: Option<File>,
}

/// A reader's access pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Use {
    /// Lookups of single paths; further reads of the same file are likely.
    Lookup,
    /// A read of the whole file, perhaps only once. It evicts nothing from the disk.
    Scan,
}

impl FileCache {
    /// Opens the cache, reusing what an earlier process left on the disk. Corrupt entries are skipped.
    ///
    /// # Errors
    /// If the folder cannot be used.
    #[boxed]
    pub async fn open(options: FileCacheOptions) -> Result<Self, Error> {
        Self::open_with(options, free_bytes).await
    }

    /// Like `open`, with a custom source for the free disk space.
    pub(crate) async fn open_with(options: FileCacheOptions, free_bytes: FreeBytes) -> Result<Self, Error> {
        let failed = |error: foyer::Error| Error::new(Code::Internal, "cache", format!("{error}"));
        let builder = HybridCacheBuilder::new()
            .with_name("trees")
            .with_policy(HybridCachePolicy::WriteOnInsertion)
            .memory(options.memory_bytes)
            .with_shards(SHARDS)
            .with_eviction_config(LfuConfig::default())
            .with_weighter(|_: &PieceName, content: &Bytes| PieceName::LEN + content.len())
            .storage();
        let mut lock = None;
        let builder = match options.disk.clone() {
            None => builder,
            Some((folder, bytes)) => {
                let (block, waiting) = (BLOCK_BYTES.min(bytes / 4), waiting_bytes(options.memory_bytes));
                check_open_files(bytes / block.max(1))?;
                lock = Some(take(&folder).await?);
                let device = FsDeviceBuilder::new(folder).with_capacity(bytes).build().map_err(failed)?;
                let engine = BlockEngineConfig::new(device)
                    .with_block_size(block)
                    .with_buffer_pool_size(waiting)
                    .with_submit_queue_size_threshold(waiting)
                    .with_flushers(2);
                builder
                    .with_spawner(disk_runtime()?)
                    .with_io_engine_config(PsyncIoEngineConfig::new())
                    .with_engine_config(engine)
            }
        };
        let kept = builder.build().await.map_err(failed)?;
        let room = options.disk.as_ref().map_or(options.memory_bytes, |(_, bytes)| *bytes);
        let reserve = WAITING_BYTES.1.min(room / 16);
        let disk = options.disk.clone().map(|(folder, _)| DiskSpace::new(folder, reserve, free_bytes));
        let kept = Arc::new(CachedPieces::new(kept, room, disk));
        Ok(Self { kept, flights: Flights::new(interrupted), options, _lock: lock })
    }

    /// Returns a file, reading it from `trees` on a miss. Concurrent callers share one read.
    ///
    /// # Errors
    /// Any error from `trees`.
    #[boxed]
    pub async fn read(&self, trees: &RangeCache, file: FileId, used: Use) -> Result<Bytes, TreeError> {
        match self.kept.file(trees, file).await {
            Some(content) => Ok(content),
            None => Ok(self.fetch(trees, file, Wanted::File, used).await?.content),
        }
    }

    /// Returns a part of a file, or `None` if the part starts beyond the end of the file.
    ///
    /// A miss reads the whole file. While the cache is short of space, a miss on a range reads only this
    /// part.
    ///
    /// # Errors
    /// Any error from `trees`.
    #[boxed]
    pub async fn read_part(
        &self,
        trees: &RangeCache,
        file: FileId,
        part: ByteRange,
    ) -> Result<Option<Bytes>, TreeError> {
        let FileId::Range(id) = file else {
            let content = self.read(trees, file, Use::Lookup).await?;
            let span = part.within(content.len() as u64);
            return Ok(span.map(|span| Part { at: 0, content, index: None }.slice(&span)));
        };
        if let Some(index) = self.kept.index(trees, &id).await {
            let Some(span) = part.within(index.file_len()) else { return Ok(None) };
            return self.read_span(trees, &id, &index, &span).await.map(Some);
        }
        let wanted = if self.kept.is_short() { Wanted::End } else { Wanted::File };
        let fetched = self.fetch(trees, file, wanted, Use::Lookup).await?;
        let index = fetched.index.as_ref().expect("a part of a range has its index");
        let Some(span) = part.within(index.file_len()) else { return Ok(None) };
        if fetched.at <= span.start {
            return Ok(Some(fetched.slice(&span)));
        }
        self.read_span(trees, &id, index, &span).await.map(Some)
    }

    /// Returns the bytes `span` of a range.
    async fn read_span(
        &self,
        trees: &RangeCache,
        id: &RangeId,
        index: &Arc<TableIndex>,
        span: &Range<u64>,
    ) -> Result<Bytes, TreeError> {
        let file = FileId::from(*id);
        let pieces = pieces(file, index, span);
        let mut found = self.kept.find(id, index, &pieces).await;
        let Some(first) = found.iter().position(Option::is_none) else {
            return Ok(self.kept.answer(&pieces, found.into_iter().flatten(), span));
        };
        if !self.kept.is_short() {
            return Ok(self.fetch(trees, file, Wanted::File, Use::Lookup).await?.slice(span));
        }
        let last = found.iter().rposition(Option::is_none).unwrap_or(first);
        let missing = &pieces[first..=last];
        let wanted = Wanted::Pieces(Arc::clone(index), missing.to_vec());
        let fetched = self.fetch(trees, file, wanted, Use::Lookup).await?;
        let read = missing.iter().map(|piece| Some((fetched.slice(&piece.span), ServingTier::Store)));
        found.splice(first..=last, read);
        Ok(join(&pieces, found.into_iter().flatten().map(|(content, _)| content), span))
    }

    /// Reads from `trees` and caches the result, or joins an identical read in flight.
    async fn fetch(
        &self,
        trees: &RangeCache,
        file: FileId,
        wanted: Wanted,
        used: Use,
    ) -> Result<Part, TreeError> {
        let (span, kept, trees) = (wanted.span(), Arc::clone(&self.kept), trees.clone());
        let work = async move { kept.fill(&trees, file, wanted, used).await };
        let (flight, is_new) = self.flights.start((file, span), work);
        let part = flight.await;
        if !is_new {
            self.kept.reads.count(ServingTier::Memory);
        }
        part
    }

    /// Caches a file that was just written.
    ///
    /// # Errors
    /// [`TreeError::Corrupt`] if the content does not match the file's id.
    #[boxed]
    pub async fn keep(&self, file: FileId, content: Bytes) -> Result<(), TreeError> {
        let index = check_content(file, content.clone()).await?;
        self.kept.keep(file, &Part { at: 0, content, index }, Use::Lookup);
        Ok(())
    }

    /// Returns the cache's size and read counts.
    #[boxed]
    pub async fn figures(&self) -> FileCacheFigures {
        let (folder, disk_limit) = self.options.disk.clone().unzip();
        let disk_bytes = match folder {
            Some(folder) => tokio::task::spawn_blocking(move || bytes_in(&folder)).await.unwrap_or_default(),
            None => 0,
        };
        FileCacheFigures {
            memory_bytes: self.kept.pieces.memory().usage() as u64,
            memory_limit: self.options.memory_bytes as u64,
            disk_bytes,
            disk_limit: disk_limit.unwrap_or_default() as u64,
            ..self.kept.reads.figures()
        }
    }

    /// Flushes pending writes to the disk, for the next process.
    #[boxed]
    pub async fn close(&self) {
        match tokio::time::timeout(CLOSE_TIMEOUT, self.kept.pieces.close()).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::warn!(%error, "the cache was not written to the disk"),
            Err(_) => tracing::warn!("the cache was not written to the disk in time"),
        }
    }
}

/// Starts a runtime for the disk's tasks, which lives as long as any of them.
///
/// foyer spawns tasks while it holds locks that their destructors take. A runtime that is shutting down drops a new task at
/// once, so on the caller's runtime that thread would wait for itself.
fn disk_runtime() -> Result<Spawner, Error> {
    let runtime = tokio::runtime::Builder::new_multi_thread().thread_name("tree-cache").enable_time().build();
    runtime.map(Spawner::from).map_err(|error| {
        Error::new(Code::Internal, "cache", format!("cannot start the threads of the disk cache: {error}"))
    })
}

/// Returns the bytes of the queue to the disk. foyer takes twice as many again for its buffers.
fn waiting_bytes(memory_bytes: usize) -> usize {
    (memory_bytes / 8).clamp(WAITING_BYTES.0, WAITING_BYTES.1)
}

/// Returns the disk space allocated to the files of a folder. Their lengths are no guide: they are created at
/// their maximum length.
fn bytes_in(folder: &Path) -> u64 {
    let files = std::fs::read_dir(folder).into_iter().flatten().flatten();
    files.filter_map(|file| file.metadata().ok()).map(|metadata| metadata.blocks() * 512).sum()
}

/// Creates the folder if needed and locks it against other processes.
async fn take(folder: &Path) -> Result<File, Error> {
    let failed = |error: std::io::Error| Error::new(Code::Internal, "cache", error.to_string());
    tokio::fs::create_dir_all(folder).await.map_err(failed)?;
    let lock = tokio::fs::File::create(folder.join("lock")).await.map_err(failed)?.into_std().await;
    match lock.try_lock() {
        Ok(()) => Ok(lock),
        Err(TryLockError::WouldBlock) => {
            Err(Error::new(Code::Internal, "cache", "another worker uses this folder"))
        }
        Err(TryLockError::Error(error)) => Err(failed(error)),
    }
}

impl fmt::Debug for FileCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FileCache").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_buffers_of_the_disk_follow_the_memory() {
        assert_eq!([64, 512, 1024, 65_536].map(|mib| waiting_bytes(mib << 20) >> 20), [32, 64, 128, 256]);
    }
}
