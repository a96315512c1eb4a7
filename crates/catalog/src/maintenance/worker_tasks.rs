//! The entry point of the tasks that a worker computes for other processes.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;

use crate::context::Context;
use crate::features::exchange::import::task::compute_import_task;
use crate::features::gc::GcStore;
use crate::features::gc::tasks::compute_gc_task;
use crate::operation::parts::compute_part;
use crate::operation::parts::job_part::JobPart;

/// Computes a part of a job, of a tree or of a diff. Jobs list their objects in `store`.
///
/// # Errors
/// Those of [`compute_part`](crate::operation::parts::compute_part), which also refuses the tasks that this version does not know.
#[boxed]
pub async fn compute_task(context: &Context, task: Bytes, store: Arc<dyn GcStore>) -> Result<Bytes> {
    match JobPart::of_task(&task) {
        Some(JobPart::Gc(task)) => compute_gc_task(context, task, &*store).await,
        None => compute_part(context, task).await,
        Some(JobPart::Import(task)) => compute_import_task(context, task, store).await,
    }
}
