//! Background tasks that processes share by repository.
//!
//! A *run* of a task finds a *job* for each repository that may have work. It takes the repository's [lease](crate::jobs::lease)
//! only if there is work, and ends it with the job. It skips what another run is working on, so runs may overlap, also
//! within one process, and a slow or failing job delays no other.

use braid_boxed::boxed;
use braid_resources::memory_budget::budget;
use braid_types::{RepositoryId, Result};
use futures::future::join_all;
use parking_lot::Mutex;

use crate::context::Context;
use crate::context::reservations::{Reservation, Resource};
use crate::jobs::lease::Lease;
use crate::jobs::tasks::{BackgroundTask, take_lease_for};

/// Bounds of the number of jobs that a process does at once for one task. Its memory decides within them.
const FEWEST_SLOTS: u64 = 2;
const MAX_SLOTS: u64 = 4;

/// The work of a task on one repository.
#[boxed]
pub trait RepositoryJob: Send + Sync {
    /// Returns the repository that the job works on.
    fn repository(&self) -> RepositoryId;

    /// Does what is safe without the lease, and returns whether work is left.
    async fn prepare(&self, context: &Context) -> Result<bool>;

    /// Does the work. Another process may have done it since the job was found.
    async fn run(&self, context: &Context, lease: &Lease) -> Result<()>;
}

/// Does the jobs of one run. Returns `false` if it left some to other runs.
///
/// # Errors
/// The failure of one job. The others are still done.
pub async fn share_jobs<J: RepositoryJob>(
    context: &Context,
    task: BackgroundTask,
    jobs: &[J],
) -> Result<bool> {
    let (queue, mut slots) = (Mutex::new(jobs.iter()), Vec::new());
    for slot in 0..budget().scale_cache(MAX_SLOTS).max(FEWEST_SLOTS) {
        if let Some(reserved) = context.reservations.reserve(task.name(), Resource::Slot(slot)) {
            slots.push(drain(context, task, &queue, reserved));
        }
    }
    let results: Result<Vec<_>> = join_all(slots).await.into_iter().flatten().collect();
    Ok(results?.into_iter().filter(|is_done| *is_done).count() == jobs.len())
}

async fn drain<J: RepositoryJob>(
    context: &Context,
    task: BackgroundTask,
    queue: &Mutex<std::slice::Iter<'_, J>>,
    _slot: Reservation<'_>,
) -> Vec<Result<bool>> {
    let mut results = Vec::new();
    loop {
        let Some(job) = queue.lock().next() else { return results };
        results.push(try_job(context, task, job).await);
    }
}

/// Does a job, unless another run has its repository.
#[boxed]
async fn try_job(context: &Context, task: BackgroundTask, job: &dyn RepositoryJob) -> Result<bool> {
    let id = job.repository();
    let Some(_reserved) = context.reservations.reserve(task.name(), Resource::Repository(id)) else {
        return Ok(false);
    };
    if !job.prepare(context).await? {
        return Ok(true);
    }
    let Some(lease) = take_lease_for(context, task, Some(id)).await? else { return Ok(false) };
    let done = job.run(context, &lease).await;
    done.and(lease.end(context).await).map(|()| true)
}
