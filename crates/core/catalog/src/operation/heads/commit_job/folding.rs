//! A fold that can move from its request to another task, and its progress.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_types::{BranchName, Result};
use bytes::Bytes;
use futures::future::BoxFuture;

use crate::context::Context;
use crate::operation::heads::tree_files::Uploads;
use crate::operation::layers::fold::{FoldedLayers, fold_layers};
use crate::ports::part_workers::PartWorkers;
use crate::record::{BranchRecord, RepositoryRecord};

/// A fold of a branch's sealed layers. Dropping it stops the work.
pub(crate) struct Folding {
    /// The repository as it was before any file was written.
    pub(super) repository: RepositoryRecord,
    pub(super) name: BranchName,
    pub(super) branch: BranchRecord,
    pub(super) progress: Progress,
    pub(crate) work: BoxFuture<'static, Result<FoldedLayers>>,
}

/// What a fold has done so far. Clones share it.
#[derive(Clone, Default)]
pub(super) struct Progress {
    pub(super) uploads: Uploads,
    pub(super) worker_parts: Arc<AtomicU64>,
}

impl Folding {
    /// Creates the fold, which writes through `uploads`.
    pub(crate) async fn new(
        context: &Context,
        uploads: &Uploads,
        (repository, name): (&RepositoryRecord, &BranchName),
        branch: &BranchRecord,
        snapshot: Arc<dyn Snapshot>,
    ) -> Result<Self> {
        let ranges = uploads.ranges(context, repository).await?;
        let progress = Progress { uploads: uploads.clone(), worker_parts: Arc::default() };
        let mut context = context.clone();
        if let Some(inner) = context.parts.part_workers.take() {
            let computed = Arc::clone(&progress.worker_parts);
            context.parts.part_workers = Some(Arc::new(CountingWorkers { inner, computed }));
        }
        let work = {
            let (repository, name, branch) = (repository.clone(), name.clone(), branch.clone());
            Box::pin(
                async move { fold_layers(&context, &ranges, &repository, &name, &branch, &snapshot).await },
            )
        };
        Ok(Self {
            repository: repository.clone(),
            name: name.clone(),
            branch: branch.clone(),
            progress,
            work,
        })
    }

    /// Makes the work include the uploads of its files.
    pub(crate) fn with_uploads(self) -> Self {
        let (work, idle) = (self.work, self.progress.uploads.idle());
        let work = Box::pin(async move {
            let folded = work.await?;
            idle.await;
            Ok(folded)
        });
        Self { work, ..self }
    }

    /// Takes the uploads away from the plan that shared them, which can then no longer be published.
    pub(super) fn detached(mut self) -> Self {
        self.progress.uploads = self.progress.uploads.take();
        self
    }
}

struct CountingWorkers {
    inner: Arc<dyn PartWorkers>,
    computed: Arc<AtomicU64>,
}

#[boxed]
impl PartWorkers for CountingWorkers {
    fn parts(&self) -> usize {
        self.inner.parts()
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes> {
        let part = self.inner.compute(task).await?;
        self.computed.fetch_add(1, Ordering::Relaxed);
        Ok(part)
    }

    fn have_task(&self, task: &str) -> bool {
        self.inner.have_task(task)
    }
}
