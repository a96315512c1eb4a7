//! Background uploads of tree files. Until a file is stored, it is read from memory.
//!
//! In a chain of merges, each tree is built from the previous one without waiting. All files are awaited
//! together, before anything refers to them. A file is written only once, however often the work is retried.
//!
//! A storage may write files to a fast store first. They are then published as [pending](TreeUploads::pending)
//! and made durable later.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use braid_boxed::boxed;
use braid_stopwatch::Part;
use braid_tree::{FileId, RangeStore, TreeError};
use braid_types::{RepositoryId, Result};
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tracing::Instrument;

use crate::context::Context;
use crate::operation::held_files::{HeldFiles, TreeFile, overlay};
use crate::record::RepositoryRecord;

/// Maximum total size of in-flight files, in bytes; further writes wait.
const MAX_IN_FLIGHT_BYTES: usize = 64 << 20;
/// Minimum size that a file is counted as, which limits the number of in-flight files.
const LEAST_BYTES: usize = 256 << 10;
/// The unit in which sizes are counted, in bytes.
const UNIT: usize = 4 << 10;
/// Maximum number of files published before they are durable: their names share one row.
const MAX_PENDING: usize = 4096;

type Stores = HashMap<(RepositoryId, u64), Arc<UploadStore>>;

/// The files that an operation writes to repository storage, over all its attempts. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct TreeUploads {
    /// By repository and epoch: files written in an earlier epoch may have been collected since.
    stores: Arc<Mutex<Stores>>,
}

impl TreeUploads {
    /// Returns the range store of a repository, including in-flight ranges.
    pub(crate) async fn ranges(
        &self,
        context: &Context,
        repository: &RepositoryRecord,
    ) -> Result<Arc<dyn RangeStore>> {
        let key = (repository.id, repository.gc_epoch);
        self.stores.lock().retain(|other, _| other.0 != repository.id || *other == key);
        if let Some(store) = self.stores.lock().get(&key) {
            return Ok(overlay(store.clone()));
        }
        let namespace = &repository.storage_namespace;
        let store = match context.parts.storage.fast_ranges(namespace).await? {
            Some(fast) => UploadStore { namespace: Some(namespace.clone()), ..UploadStore::new(fast) },
            None => UploadStore::new(context.ranges(repository).await?),
        };
        let store = Arc::new(store);
        Ok(overlay(self.stores.lock().entry(key).or_insert(store).clone()))
    }

    /// Waits until everything that was written is durable, or is in [`Self::pending`].
    pub(crate) async fn finish(&self, context: &Context) -> Result<()> {
        let stores: Vec<_> = self.stores.lock().values().cloned().collect();
        for store in stores {
            store.finish().await?;
            if let Some(namespace) = &store.namespace {
                let written = store.written();
                if written.len() > MAX_PENDING {
                    context.parts.storage.make_durable(namespace, &written).await?;
                    store.durable.store(written.len(), Ordering::Relaxed);
                }
            }
        }
        Ok(())
    }

    /// Waits until everything that was written is durable.
    pub(crate) async fn make_durable(&self, context: &Context) -> Result<()> {
        self.finish(context).await?;
        for (_, namespace, files) in self.pending() {
            context.parts.storage.make_durable(&namespace, &files).await?;
        }
        Ok(())
    }

    /// Returns a future that waits until no file is in flight. Unlike [`finish`](Self::finish), it can be dropped at any time.
    pub(crate) fn idle(&self) -> impl Future<Output = ()> + use<> {
        let rooms: Vec<_> = self.stores.lock().values().map(|store| Arc::clone(&store.room)).collect();
        async move {
            let _activity = Part::Bucket.begin();
            for room in rooms {
                drop(room.acquire_many((MAX_IN_FLIGHT_BYTES / UNIT) as u32).await);
            }
        }
    }

    /// Takes all files away from the clones.
    pub(crate) fn take(&self) -> Self {
        Self { stores: Arc::new(Mutex::new(std::mem::take(&mut *self.stores.lock()))) }
    }

    /// Returns the number of files that are written or in flight.
    pub(crate) fn count(&self) -> u64 {
        self.stores.lock().values().map(|store| store.files.lock().len() as u64).sum()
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

/// Holds each file until its upload completes, so that a put need not wait for it.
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
    InFlight(TreeFile),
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

    async fn finish(&self) -> Result<(), TreeError> {
        let _activity = Part::Bucket.begin();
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

#[boxed]
impl HeldFiles for UploadStore {
    fn stored(&self) -> &dyn RangeStore {
        &*self.inner
    }

    fn held(&self, file: FileId) -> Result<Option<TreeFile>, TreeError> {
        match self.files.lock().get(&file) {
            Some(Upload::InFlight(content)) => Ok(Some(content.clone())),
            Some(Upload::Failed(error)) => Err(error.clone()),
            Some(Upload::Written) | None => Ok(None),
        }
    }

    async fn put(&self, content: TreeFile) -> Result<(), TreeError> {
        let file = content.id();
        let (TreeFile::Range(_, bytes) | TreeFile::Metarange(_, bytes, _)) = &content;
        let units = bytes.len().clamp(LEAST_BYTES, MAX_IN_FLIGHT_BYTES).div_ceil(UNIT);
        let units = u32::try_from(units).expect("what may be under way is counted in few units");
        let room = Part::Bucket.wait_for(Arc::clone(&self.room).acquire_many_owned(units)).await;
        let room = room.expect("the semaphore is never closed");
        {
            let mut files = self.files.lock();
            if matches!(files.get(&file), Some(Upload::InFlight(_) | Upload::Written)) {
                return Ok(());
            }
            files.insert(file, Upload::InFlight(content.clone()));
        }
        let (inner, files) = (Arc::clone(&self.inner), Arc::clone(&self.files));
        let upload = async move {
            let written = content.write(&*inner).await;
            let state = written.map_or_else(Upload::Failed, |()| Upload::Written);
            files.lock().insert(file, state);
            drop(room);
        };
        let mut tasks = self.tasks.lock();
        while let Some(ended) = tasks.try_join_next() {
            ended.expect("an upload neither panics nor is stopped");
        }
        tasks.spawn(upload.in_current_span());
        Ok(())
    }
}
