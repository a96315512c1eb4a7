//! A worker's read-through cache of tree files.

use std::fmt;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_cache::{
    CacheOptions, CopyState, FileCache, FileCacheFigures, RangeCache, RangeMemory, TreeFile, Use, Worker,
    Workers,
};
use braid_objects::{ByteRange, StorageUri, Stores};
use braid_resources::memory_budget::{CacheKind, budget};
use braid_resources::memory_cache::Cache;
use braid_tree::{FileId, TreeError, Value, lookup};
use braid_types::{Code, Error, MetarangeId};
use bytes::Bytes;
use tonic::Status;

/// Maximum number of open storage namespaces.
const OPEN_NAMESPACES: u64 = 10_000;

/// Returns the capacities for decoded metaranges and range indexes.
fn decoded_capacities() -> CacheOptions {
    let bytes = budget().scale_cache(64 << 20);
    CacheOptions {
        metarange_bytes: budget().cache_bytes(CacheKind::Metaranges) / 2,
        index_bytes: bytes,
        ..CacheOptions::none()
    }
}

/// Files by storage namespace.
pub(crate) struct Files {
    stores: Arc<dyn Stores>,
    cache: FileCache,
    /// The source of each namespace's files.
    sources: Cache<Arc<str>, RangeCache, String>,
    /// Decoded indexes for locating a path in the files.
    memory: Arc<RangeMemory>,
    copies: Arc<CopyState>,
}

impl Files {
    pub(crate) fn new(stores: Arc<dyn Stores>, cache: FileCache) -> Self {
        Self {
            stores,
            cache,
            sources: Cache::new(OPEN_NAMESPACES),
            memory: Arc::new(RangeMemory::new(decoded_capacities())),
            copies: Arc::default(),
        }
    }

    /// Loads a whole file into the cache.
    pub(crate) async fn fetch(&self, file: &TreeFile) -> Result<(), Status> {
        let source = self.source(&file.namespace)?;
        self.cache.read(&source, file.id, Use::Lookup).await.map(drop).map_err(|error| status(&error))
    }

    /// Reads part of a file, or all of it.
    pub(crate) async fn read(&self, file: &TreeFile, part: Option<ByteRange>) -> Result<Bytes, Status> {
        let source = self.source(&file.namespace)?;
        let content = match (part, file.id) {
            (Some(part), _) => self.cache.read_part(&source, file.id, part).await,
            (None, FileId::Range(_)) => self.cache.read(&source, file.id, Use::Scan).await.map(Some),
            (None, FileId::Metarange(_)) => self.cache.read(&source, file.id, Use::Lookup).await.map(Some),
        };
        content
            .map_err(|error| status(&error))?
            .ok_or_else(|| Status::out_of_range(format!("{} ends before that", file.id)))
    }

    /// Caches a file that was just written.
    pub(crate) async fn keep(&self, file: FileId, content: Bytes) -> Result<(), Status> {
        self.cache.keep(file, content).await.map_err(|error| status(&error))
    }

    /// Returns the cache's size and request statistics.
    pub(crate) async fn figures(&self) -> FileCacheFigures {
        self.cache.figures().await
    }

    /// Flushes the cache to disk.
    pub(crate) async fn close(&self) {
        self.cache.close().await;
    }

    fn source(&self, namespace: &Arc<str>) -> Result<RangeCache, Status> {
        let source = self.sources.try_get_with(namespace, || self.open(namespace));
        source.map_err(Status::failed_precondition)
    }

    fn open(&self, namespace: &str) -> Result<RangeCache, String> {
        let uri: StorageUri = namespace.parse().map_err(|error| format!("{error}"))?;
        RangeCache::open(&self.memory, &*self.stores, &uri, &self.copies).map_err(|error| error.to_string())
    }
}

/// Trees that are read through a worker's files.
pub(crate) struct Trees {
    files: Arc<Files>,
    opened: Cache<Arc<str>, RangeCache, String>,
    this_worker: Arc<Workers>,
}

impl Trees {
    pub(crate) fn new(files: &Arc<Files>) -> Self {
        let this: Arc<dyn Worker> = Arc::new(ThisWorker(Arc::clone(files)));
        Self {
            files: Arc::clone(files),
            opened: Cache::new(OPEN_NAMESPACES),
            this_worker: Arc::new(Workers::new([("this".to_owned(), this)])),
        }
    }

    /// Looks up a path in a tree.
    pub(crate) async fn find(
        &self,
        namespace: &Arc<str>,
        tree: MetarangeId,
        path: &[u8],
    ) -> Result<Option<Value>, Status> {
        let trees = self.opened.try_get_with(namespace, || {
            let trees = self.files.open(namespace)?;
            Ok(trees.with_workers(Arc::clone(namespace), Arc::clone(&self.this_worker)))
        });
        let trees = trees.map_err(Status::failed_precondition)?;
        let found = lookup(&trees, Some(tree), path).await.map_err(|error| status(&error))?;
        Ok(found.map(|record| record.value))
    }
}

/// This worker as a node would see it.
struct ThisWorker(Arc<Files>);

impl fmt::Debug for ThisWorker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ThisWorker")
    }
}

#[boxed]
impl Worker for ThisWorker {
    async fn read(&self, file: &TreeFile, part: Option<ByteRange>) -> Result<Option<Bytes>, Error> {
        Ok(self.0.read(file, part).await.ok())
    }

    async fn fetch(&self, _: &TreeFile) -> Result<bool, Error> {
        Err(not_asked())
    }

    async fn find(&self, _: &TreeFile, _: &[u8]) -> Result<Option<Value>, Error> {
        Err(not_asked())
    }

    async fn keep(&self, file: &TreeFile, content: Bytes) -> Result<(), Error> {
        self.0.keep(file.id, content).await.map_err(|_| not_asked())
    }

    async fn compute(&self, _: Bytes) -> Result<Bytes, Error> {
        Err(not_asked())
    }
}

fn not_asked() -> Error {
    Error::new(Code::Unavailable, "worker", "a worker asks itself for files only")
}

fn status(error: &TreeError) -> Status {
    match error {
        TreeError::Missing { .. } => Status::not_found(error.to_string()),
        TreeError::Corrupt { .. } => Status::data_loss(error.to_string()),
        _ => Status::unavailable(error.to_string()),
    }
}
