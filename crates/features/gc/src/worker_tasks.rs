//! The entry point of the tasks that a worker computes for other processes.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::compute_part;
use braid_catalog::extend::{Context, JobPart};
use braid_feature_exchange::compute_import_task;
use braid_types::Result;
use bytes::Bytes;

use crate::GcStore;
use crate::tasks::compute_gc_task;

/// Computes a part of a job, of a tree or of a diff. Jobs list their objects in `store`.
///
/// # Errors
/// The errors of [`compute_part`], which also refuses the tasks that this version does not know.
#[boxed]
pub async fn compute_task(context: &Context, task: Bytes, store: Arc<dyn GcStore>) -> Result<Bytes> {
    match JobPart::of_task(&task) {
        Some(JobPart::Gc(task)) => compute_gc_task(context, task, &*store).await,
        None => compute_part(context, task).await,
        Some(JobPart::Import(task)) => compute_import_task(context, task, store).await,
    }
}
