//! The entry point of the tasks that a worker computes for other processes.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::Result;
use bytes::Bytes;

use crate::context::Context;
use crate::features::gc::GcStore;
use crate::operation::parts::job_part::JobPart;

impl Context {
    /// Computes a part of a job, of a tree or of a diff. Jobs list their objects in `store`.
    ///
    /// # Errors
    /// Those of [`compute_part`](Self::compute_part), which also refuses the tasks that this version does not know.
    #[boxed]
    pub async fn compute_task(&self, task: Bytes, store: Arc<dyn GcStore>) -> Result<Bytes> {
        match JobPart::of_task(&task) {
            Some(JobPart::Gc(task)) => self.compute_gc_task(task, &*store).await,
            None => self.compute_part(task).await,
            Some(JobPart::Import(task)) => self.compute_import_task(task, store).await,
        }
    }
}
