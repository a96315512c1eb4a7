//! The tasks that a run gives to workers. Their results count only once the run has stored them, so any process may compute one
//! any number of times.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_catalog::extend::{Context, JobBytes, JobPart, JobRow, Row, compute_on_worker, load_repository};
use braid_catalog::{ImportStore, InventoryFile};
use braid_types::{Code, Error, RepositoryName, Result};
use bytes::Bytes;
use prost::Message;

use super::builder::{Builder, BuiltInterval, Input};
use super::memory::{LISTING_MIB, Memory, SORTING_MIB, reserve};
use super::order::OrderedStore;
use super::path_interval::PathInterval;
use super::record::{self, ImportRecord};

/// Number of pages that a task lists ahead. Those beyond its limit are listed in vain.
const PAGES_AHEAD: usize = 4;

#[derive(Clone, PartialEq, Message)]
struct Task {
    #[prost(string, tag = "1")]
    repository: String,
    /// The key of the import's record.
    #[prost(bytes = "bytes", tag = "2")]
    key: Bytes,
    #[prost(oneof = "Work", tags = "3, 4")]
    work: Option<Work>,
}

impl Row for Task {
    const WHAT: &str = "task of an import";
}

#[derive(Clone, PartialEq, prost::Oneof)]
pub(super) enum Work {
    #[prost(message, tag = "3")]
    Build(IntervalWork),
    #[prost(message, tag = "4")]
    Sort(InventoryFile),
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct IntervalWork {
    #[prost(message, required, tag = "1")]
    pub(super) input: Input,
    #[prost(message, required, tag = "2")]
    pub(super) interval: PathInterval,
    /// Number of objects after which the rest is left to other tasks.
    #[prost(uint64, tag = "3")]
    pub(super) limit: u64,
}

impl Input {
    /// Waits for the memory to build intervals from it.
    pub(super) async fn reserve(&self) -> Memory {
        reserve(if self.is_listing() { LISTING_MIB } else { SORTING_MIB }).await
    }
}

#[boxed]
impl Builder<'_> {
    /// Has a worker do some work, or else does it in this process.
    pub(super) async fn delegate(&self, work: Work) -> Result<BuiltInterval> {
        let task = Task {
            repository: self.repository.name.to_string(),
            key: record::key(&self.repository.id, &self.record.id),
            work: Some(work.clone()),
        };
        let reply = compute_on_worker(self.context, JobPart::Import(task.to_row())).await;
        let Some(built) = reply.and_then(|reply| BuiltInterval::from_row(&reply).ok()) else {
            return self.compute(work).await;
        };
        if !matches!(&work, Work::Build(work) if !work.input.is_listing()) {
            self.found.fetch_add(built.objects(), Ordering::Relaxed);
        }
        Ok(built)
    }

    async fn compute(&self, work: Work) -> Result<BuiltInterval> {
        match work {
            Work::Build(IntervalWork { input, interval, limit }) => {
                let _memory = input.reserve().await;
                let mut records = self.open(&input, &interval, PAGES_AHEAD).await?;
                self.build_interval(&input, &mut records, interval, limit).await
            }
            Work::Sort(file) => {
                let _memory = reserve(SORTING_MIB).await;
                Ok(BuiltInterval {
                    interval: PathInterval::default(),
                    fragment: self.sort_file(&file).await?,
                })
            }
        }
    }
}

/// Computes a task for the run of an import in another process.
///
/// An error counts against this worker's health. So the reply is empty if the fault is the import's, and the run then finds it itself.
#[boxed]
pub async fn compute_import_task(
    context: &Context,
    task: Bytes,
    store: Arc<dyn ImportStore>,
) -> Result<Bytes> {
    match compute_decoded(context, Task::from_row(&task)?, &store).await {
        Ok(built) => Ok(built.to_row()),
        Err(error) if error.is_retryable() || error.code() == Code::PermissionDenied => Err(error),
        Err(error) => {
            tracing::debug!(%error, "a task of an import is left to its node");
            Ok(Bytes::new())
        }
    }
}

#[boxed]
async fn compute_decoded(
    context: &Context,
    task: Task,
    store: &Arc<dyn ImportStore>,
) -> Result<BuiltInterval> {
    let unknown = || Error::new(Code::UnsupportedFormat, "task", "this version does not know the task");
    let work = task.work.ok_or_else(unknown)?;
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, &RepositoryName::new(task.repository)?).await?;
    let row = snapshot.get(&task.key).await?.ok_or_else(|| ImportRecord::lost(&task.key))?;
    drop(snapshot);
    let record = ImportRecord::read(&task.key, &row)?;
    if !record.is_running() || record::key(&repository.id, &record.id) != task.key {
        return Err(ImportRecord::lost(&task.key));
    }
    let builder = Builder {
        context,
        repository: &repository,
        record: &record,
        store: Arc::new(OrderedStore::checking(store)),
        ranges: context.ranges(&repository).await?,
        found: &AtomicU64::new(0),
    };
    builder.compute(work).await
}
