//! Access to tree files in the object store: whole files, tails and parts.

use std::ops::Range;
use std::sync::Arc;

use braid_objects::{ByteRange, ObjectError, ObjectStore, PutOptions};
use braid_stopwatch::Part;
use braid_tree::{DataBlock, FileId, TableIndex, Tail, TreeError, Value, open_range_index, read_range_block};
use braid_types::{MetarangeId, RangeId};
use bytes::Bytes;
use tokio::time::timeout;
use tracing::Instrument;

use crate::counters::Counters;
use crate::error::tree_error;
use crate::fast_copy::FastCopy;
use crate::workers::{TreeFile, Workers};

/// Bytes read from the end of a range for its index. Enough for the index and properties of the files that
/// Braid writes, and hardly slower than a smaller read.
pub(crate) const TAIL_BYTES: u64 = 64 << 10;

/// Maximum number of requests to a worker to prefetch a file. The worker keeps loading the file after it has
/// referred the caller to the store.
const PREFETCH_READS: usize = 10;

/// Maximum number of tail reads for an index: the footer locates the index, and its top level locates the
/// rest.
const TAIL_READS: usize = 4;

/// The files of a storage namespace.
#[derive(Debug, Clone)]
pub(crate) struct Source {
    durable: Arc<dyn ObjectStore>,
    copy: Option<FastCopy>,
    /// Whether a file that is in the copy counts as written.
    is_copy_enough: bool,
    /// The workers that cache the files of this namespace.
    workers: Option<NamespaceWorkers>,
}

#[derive(Debug, Clone)]
struct NamespaceWorkers {
    namespace: Arc<str>,
    workers: Arc<Workers>,
}

impl NamespaceWorkers {
    fn file(&self, id: FileId) -> TreeFile {
        TreeFile { namespace: Arc::clone(&self.namespace), id }
    }
}

impl Source {
    pub(crate) fn new(durable: Arc<dyn ObjectStore>) -> Self {
        Self { durable, copy: None, is_copy_enough: false, workers: None }
    }

    /// Puts a fast copy in front of the durable store.
    pub(crate) fn with_copy(self, copy: FastCopy) -> Self {
        Self { copy: Some(copy), ..self }
    }

    /// Reads through `workers`, which cache the files under `namespace`.
    pub(crate) fn with_workers(self, namespace: Arc<str>, workers: Arc<Workers>) -> Self {
        Self { workers: Some(NamespaceWorkers { namespace, workers }), ..self }
    }

    /// Returns a source whose writes complete once a file is in the copy.
    pub(crate) fn answered_by_copy(&self) -> Self {
        Self { is_copy_enough: true, ..self.clone() }
    }

    /// Writes a file to the durable store. An existing object of that name must have the same content.
    pub(crate) async fn put_durable(&self, file: FileId, content: Bytes) -> Result<(), TreeError> {
        self.put(&file.key(), content).await.map_err(|error| tree_error(file, &error))
    }

    async fn put(&self, key: &str, content: Bytes) -> Result<(), ObjectError> {
        match self
            .durable
            .put(key, content, PutOptions { is_tree_file: true, ..PutOptions::if_absent() })
            .await
        {
            Ok(_) | Err(ObjectError::AlreadyExists { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Reads a file from the copy in order to make it durable. Returns `None` if the durable store turns out to have it.
    pub(crate) async fn copied_unless_durable(&self, file: FileId) -> Result<Option<Bytes>, TreeError> {
        let key = file.key();
        let read = match &self.copy {
            Some(copy) => copy.read_unless_in(&self.durable, &key).await,
            None => self.durable.head(&key).await.map(|_| None),
        };
        read.map_err(|error| tree_error(file, &error))
    }

    /// Checks that the durable store or the copy has a file.
    pub(crate) async fn check(&self, file: FileId) -> Result<(), ObjectError> {
        let key = file.key();
        match (self.durable.head(&key).await, &self.copy) {
            (Err(ObjectError::NotFound { .. }), Some(copy)) => copy.check(&key).await,
            (found, _) => found.map(drop),
        }
    }

    pub(crate) fn fast_copy(&self) -> Option<&FastCopy> {
        self.copy.as_ref()
    }

    /// Reads a file from the copy. Returns `None` if it is not there.
    pub(crate) async fn copied(&self, file: FileId) -> Result<Option<Bytes>, TreeError> {
        let Some(copy) = &self.copy else { return Ok(None) };
        match copy.get(&file.key(), None).await {
            Ok(content) => Ok(Some(content)),
            Err(ObjectError::NotFound { .. }) => Ok(None),
            Err(error) => Err(tree_error(file, &error)),
        }
    }

    /// Returns a source that reads from the durable store only.
    pub(crate) fn without_copy(&self) -> Self {
        Self::new(Arc::clone(&self.durable))
    }

    async fn get(&self, file: FileId, range: Option<ByteRange>) -> Result<Bytes, ObjectError> {
        if let Some(shared) = &self.workers
            && let Some(content) = shared.workers.read(&shared.file(file), range).await
        {
            return Ok(content);
        }
        let key = file.key();
        match &self.copy {
            Some(copy) => copy.read(&self.durable, &key, range).await,
            None => self.durable.get(&key, range).await,
        }
    }

    /// Awaits a read that runs in a task of its own, which requests share.
    pub(crate) fn wait_for<F: Future>(&self, read: F) -> impl Future<Output = F::Output> + use<F> {
        let part = if self.workers.is_some() { Part::Trees } else { Part::Bucket };
        part.wait_for(read)
    }

    /// Reads a whole file.
    pub(crate) async fn whole(&self, file: FileId, counters: Option<&Counters>) -> Result<Bytes, TreeError> {
        let read = self.get(file, None).await;
        let bytes = read.map_err(|error| tree_error(file, &error))?;
        if let Some(counters) = counters {
            counters.read(bytes.len());
        }
        Ok(bytes)
    }

    /// Asks a worker to cache a file. Returns whether one has it.
    pub(crate) async fn prefetch(&self, file: FileId) -> bool {
        let Some(shared) = &self.workers else { return false };
        let _activity = Part::Trees.begin();
        for _ in 0..PREFETCH_READS {
            if shared.workers.fetch(&shared.file(file)).await {
                return true;
            }
        }
        false
    }

    /// Looks up a path in a tree on a worker. Returns `None` if no worker responds.
    pub(crate) async fn find(&self, tree: MetarangeId, key: &[u8]) -> Option<Option<Value>> {
        let shared = self.workers.as_ref()?;
        let _activity = Part::Trees.begin();
        shared.workers.find(&shared.file(tree.into()), key).await
    }

    /// Reads a range's index. Also returns the tail bytes that were read for it.
    pub(crate) async fn index(
        &self,
        id: &RangeId,
        counters: &Counters,
    ) -> Result<(TableIndex, Bytes), TreeError> {
        let mut wanted = TAIL_BYTES;
        for _ in 0..TAIL_READS {
            let tail = self.part(id, ByteRange::Last(wanted), counters).await?;
            let len = tail.len() as u64;
            let file_len = (len < wanted).then_some(len);
            match open_range_index(id, tail.clone(), file_len)? {
                Tail::Opened(index) => return Ok((index, tail)),
                Tail::Short { needed } => wanted = needed.max(wanted + 1),
            }
        }
        let what = format!("its index is not within its last {wanted} bytes");
        Err(TreeError::Corrupt { file: (*id).into(), what, offset: None })
    }

    /// Reads one or more blocks of a range.
    pub(crate) async fn blocks(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        blocks: Range<usize>,
        counters: &Counters,
    ) -> Result<Vec<DataBlock>, TreeError> {
        let span = index.span(blocks.clone());
        let bytes = self.part(id, span.clone().into(), counters).await?;
        let (id, index) = (*id, Arc::clone(index));
        off_the_runtime(bytes.len(), move || {
            blocks.map(|block| read_block(&id, &index, block, &bytes, span.start)).collect()
        })
        .await
    }

    /// Writes a file and sends it to the worker that owns it.
    pub(crate) async fn write(
        &self,
        file: FileId,
        body: Bytes,
        counters: &Counters,
    ) -> Result<(), TreeError> {
        let Some(shared) = &self.workers else {
            return self.store(file, body, counters).await;
        };
        let (kept, workers, content) = (shared.file(file), Arc::clone(&shared.workers), body.clone());
        let mut keeping = tokio::spawn(async move { workers.keep(&kept, &content).await }.in_current_span());
        self.store(file, body, counters).await?;
        // After the timeout, the transfer continues in the background.
        let _ = timeout(shared.workers.handing_over, &mut keeping).await;
        Ok(())
    }

    async fn store(&self, file: FileId, body: Bytes, counters: &Counters) -> Result<(), TreeError> {
        let len = body.len();
        let key = file.key();
        let durable = self.put(&key, body.clone());
        let written = match self.copy.as_ref().filter(|copy| copy.admits_write()) {
            Some(copy) if self.is_copy_enough => Box::pin(copy.write_or(&key, body, durable)).await,
            Some(copy) => {
                copy.fill(&self.durable, &key, Some(body));
                durable.await
            }
            None => durable.await,
        };
        written.map_err(|error| tree_error(file, &error))?;
        counters.written(len);
        Ok(())
    }

    /// Reads a part of a range.
    pub(crate) async fn part(
        &self,
        id: &RangeId,
        part: ByteRange,
        counters: &Counters,
    ) -> Result<Bytes, TreeError> {
        let file = FileId::from(*id);
        match self.get(file, Some(part)).await {
            Ok(bytes) => {
                counters.read(bytes.len());
                Ok(bytes)
            }
            Err(ObjectError::InvalidRange { .. }) => Err(TreeError::Corrupt {
                file,
                what: "it ends before the requested range".to_owned(),
                offset: None,
            }),
            Err(error) => Err(tree_error(file, &error)),
        }
    }
}

/// A read that is retried once, from the durable store, if the data is corrupt. It may have been corrupted in
/// transit, or only in the copy.
pub(crate) struct SoundRead {
    file: FileId,
    all: Source,
    durable: Option<Source>,
}

impl SoundRead {
    pub(crate) fn new(source: &Source, file: FileId) -> Self {
        Self { file, all: source.clone(), durable: None }
    }

    /// Returns the source for the current attempt.
    pub(crate) fn source(&self) -> &Source {
        self.durable.as_ref().unwrap_or(&self.all)
    }

    /// Returns the result of the read, or `None` if it must be retried.
    pub(crate) fn accept<T>(&mut self, read: Result<T, TreeError>) -> Option<Result<T, TreeError>> {
        if self.durable.is_none() && matches!(read, Err(TreeError::Corrupt { .. })) {
            self.durable = Some(self.all.without_copy());
            return None;
        }
        if let (Some(_), Some(copy), Ok(_)) = (&self.durable, &self.all.copy, &read) {
            copy.fill(&self.all.durable, &self.file.key(), None);
        }
        Some(read)
    }
}

/// Decodes a block out of bytes of the file that start at the offset `at`.
pub(crate) fn read_block(
    id: &RangeId,
    index: &TableIndex,
    block: usize,
    bytes: &Bytes,
    at: u64,
) -> Result<DataBlock, TreeError> {
    let Some(stored) = index.stored(block, bytes, at) else {
        let what = format!("it ends before the end of block {block}");
        return Err(TreeError::Corrupt { file: (*id).into(), what, offset: None });
    };
    // Copy, because an uncompressed block shares its input buffer and must not pin the memory of its
    // neighbours.
    read_range_block(id, index, block, &Bytes::copy_from_slice(&stored))
}

/// Decoding this many bytes takes a few hundred microseconds.
const SHORT_WORK_BYTES: usize = 64 << 10;

/// Runs work on an input of the given size. Large inputs are handled on another thread, so that other tasks
/// are not blocked.
pub(crate) async fn off_the_runtime<T: Send + 'static>(
    bytes: usize,
    work: impl FnOnce() -> Result<T, TreeError> + Send + 'static,
) -> Result<T, TreeError> {
    if bytes <= SHORT_WORK_BYTES {
        return work();
    }
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result,
        Err(failure) => match failure.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            Err(failure) => {
                let message = format!("a file check was interrupted: {failure}");
                Err(braid_types::Error::new(braid_types::Code::Unavailable, "range cache", message).into())
            }
        },
    }
}
