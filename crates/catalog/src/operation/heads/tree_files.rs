//! Background uploads of tree files. Until a file is stored, it is read from memory.
//!
//! In a chain of merges, each tree is built from the previous one without waiting. All files are awaited
//! together, before anything refers to them. A file is written only once, however often the work is retried.
//!
//! A storage may write files to a fast store first. They are then published as [pending](Uploads::pending)
//! and made durable later.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use braid_boxed::boxed;
use braid_tree::{
    DataBlock, FileId, Metarange, RangeStore, Table, TableIndex, TreeError, open_range, range_blocks,
};
use braid_types::{MetarangeId, RangeId, RepositoryId, Result};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tracing::Instrument;

use crate::context::Context;
use crate::record::RepositoryRecord;

/// Maximum total size of in-flight files, in bytes; further writes wait.
const MAX_IN_FLIGHT_BYTES: usize = 64 << 20;
/// Minimum size that a file is counted as, which limits the number of in-flight files.
const LEAST_BYTES: usize = 256 << 10;
/// The unit in which sizes are counted, in bytes.
const UNIT: usize = 4 << 10;
/// Maximum number of files published before they are durable: their names share one row.
const MOST_PENDING: usize = 4096;

type Stores = HashMap<(RepositoryId, u64), Arc<UploadStore>>;

/// The files that an operation writes to repository storage, over all its attempts. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Uploads {
    /// By repository and epoch: files written in an earlier epoch may have been collected since.
    stores: Arc<Mutex<Stores>>,
}

impl Uploads {
    /// Returns the range store of a repository, including in-flight ranges.
    pub(crate) async fn ranges(
        &self,
        context: &Context,
        repository: &RepositoryRecord,
    ) -> Result<Arc<dyn RangeStore>> {
        let key = (repository.id, repository.gc_epoch);
        self.stores.lock().retain(|other, _| other.0 != repository.id || *other == key);
        if let Some(store) = self.stores.lock().get(&key) {
            return Ok(store.clone());
        }
        let namespace = &repository.storage_namespace;
        let store = match context.parts.storage.fast_ranges(namespace).await? {
            Some(fast) => UploadStore { namespace: Some(namespace.clone()), ..UploadStore::new(fast) },
            None => UploadStore::new(context.ranges(repository).await?),
        };
        let store = Arc::new(store);
        Ok(self.stores.lock().entry(key).or_insert(store).clone())
    }

    /// Waits until everything that was written is durable, or is in [`Self::pending`].
    pub(crate) async fn finish(&self, context: &Context) -> Result<()> {
        let stores: Vec<_> = self.stores.lock().values().cloned().collect();
        for store in stores {
            store.finish().await?;
            if let Some(namespace) = &store.namespace {
                let written = store.written();
                if written.len() > MOST_PENDING {
                    context.parts.storage.make_durable(namespace, &written).await?;
                    store.durable.store(written.len(), Ordering::Relaxed);
                }
            }
        }
        Ok(())
    }

    /// Returns the written files that are not durable yet, with their repositories and storage namespaces.
    pub(crate) fn pending(&self) -> Vec<(RepositoryId, Arc<str>, Vec<FileId>)> {
        let stores = self.stores.lock();
        let pending = stores.iter().filter_map(|((repository, _), store)| {
            let (namespace, files) = (store.namespace.clone()?, store.written());
            let is_durable = files.len() == store.durable.load(Ordering::Relaxed);
            (!is_durable).then_some((*repository, namespace, files))
        });
        pending.collect()
    }
}

/// A range store whose puts return before the upload completes.
struct UploadStore {
    inner: Arc<dyn RangeStore>,
    files: Arc<Mutex<HashMap<FileId, Upload>>>,
    tasks: Mutex<JoinSet<()>>,
    room: Arc<Semaphore>,
    /// Set if written files are not durable yet.
    namespace: Option<Arc<str>>,
    /// Number of files at the time when all were last made durable.
    durable: AtomicUsize,
}

/// The upload state of a file.
#[derive(Clone)]
enum Upload {
    InFlight(Bytes),
    Written,
    Failed(TreeError),
}

impl UploadStore {
    fn new(inner: Arc<dyn RangeStore>) -> Self {
        let room = Arc::new(Semaphore::new(MAX_IN_FLIGHT_BYTES / UNIT));
        let (files, tasks, durable) = (Arc::default(), Mutex::default(), AtomicUsize::new(0));
        Self { inner, files, tasks, room, namespace: None, durable }
    }

    fn written(&self) -> Vec<FileId> {
        self.files.lock().keys().copied().collect()
    }

    /// Returns the bytes of an in-flight file; `None` if it is already stored or unknown.
    fn under_way(&self, file: FileId) -> Result<Option<Bytes>, TreeError> {
        match self.files.lock().get(&file) {
            Some(Upload::InFlight(bytes)) => Ok(Some(bytes.clone())),
            Some(Upload::Failed(error)) => Err(error.clone()),
            Some(Upload::Written) | None => Ok(None),
        }
    }

    async fn put(&self, file: FileId, bytes: Bytes) -> Result<(), TreeError> {
        let units = bytes.len().clamp(LEAST_BYTES, MAX_IN_FLIGHT_BYTES).div_ceil(UNIT);
        let units = u32::try_from(units).expect("what may be under way is counted in few units");
        let room = Arc::clone(&self.room).acquire_many_owned(units).await;
        let room = room.expect("the semaphore is never closed");
        {
            let mut files = self.files.lock();
            if matches!(files.get(&file), Some(Upload::InFlight(_) | Upload::Written)) {
                return Ok(());
            }
            files.insert(file, Upload::InFlight(bytes.clone()));
        }
        let (inner, files) = (Arc::clone(&self.inner), Arc::clone(&self.files));
        let upload = async move {
            let written = write(&*inner, file, bytes).await;
            let state = written.map_or_else(Upload::Failed, |()| Upload::Written);
            files.lock().insert(file, state);
            drop(room);
        };
        self.tasks.lock().spawn(upload.in_current_span());
        Ok(())
    }

    async fn finish(&self) -> Result<(), TreeError> {
        let mut tasks = std::mem::take(&mut *self.tasks.lock());
        while let Some(ended) = tasks.join_next().await {
            ended.expect("an upload neither panics nor is stopped");
        }
        let mut files = self.files.lock();
        let failed = files.values().find_map(|upload| match upload {
            Upload::Failed(error) => Some(error.clone()),
            _ => None,
        });
        files.retain(|_, upload| matches!(upload, Upload::Written));
        failed.map_or(Ok(()), Err)
    }
}

async fn write(store: &dyn RangeStore, file: FileId, bytes: Bytes) -> Result<(), TreeError> {
    match file {
        FileId::Range(id) => store.put_range(&id, bytes).await,
        FileId::Metarange(id) => store.put_metarange(&id, bytes).await,
    }
}

#[boxed]
impl RangeStore for UploadStore {
    async fn range(&self, id: &RangeId) -> Result<Table, TreeError> {
        match self.under_way((*id).into())? {
            Some(bytes) => open_range(id, bytes),
            None => self.inner.range(id).await,
        }
    }

    async fn index(&self, id: &RangeId) -> Result<Arc<TableIndex>, TreeError> {
        match self.under_way((*id).into())? {
            Some(bytes) => Ok(Arc::new(open_range(id, bytes)?.index().clone())),
            None => self.inner.index(id).await,
        }
    }

    async fn blocks(
        &self,
        id: &RangeId,
        index: &Arc<TableIndex>,
        blocks: Range<usize>,
    ) -> Result<Vec<DataBlock>, TreeError> {
        match self.under_way((*id).into())? {
            Some(bytes) => range_blocks(id, &open_range(id, bytes)?, blocks),
            None => self.inner.blocks(id, index, blocks).await,
        }
    }

    async fn metarange(&self, id: &MetarangeId) -> Result<Arc<Metarange>, TreeError> {
        match self.under_way((*id).into())? {
            Some(bytes) => Metarange::decode(id, bytes).map(Arc::new),
            None => self.inner.metarange(id).await,
        }
    }

    async fn file(&self, file: FileId) -> Result<Bytes, TreeError> {
        self.inner.file(file).await
    }

    async fn put_range(&self, id: &RangeId, file: Bytes) -> Result<(), TreeError> {
        self.put((*id).into(), file).await
    }

    async fn put_metarange(&self, id: &MetarangeId, file: Bytes) -> Result<(), TreeError> {
        self.put((*id).into(), file).await
    }
}
