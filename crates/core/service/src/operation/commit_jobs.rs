//! The progress and the cancellation of long commits.

use braid_catalog::CommitJob;
use braid_types::Error;
use braid_wire as wire;

use crate::service::Service;
use crate::service::caller::Caller;

/// Returns the progress of a branch's long commit, if one is running.
pub(crate) async fn get_commit_job(
    service: &Service,
    _: &Caller,
    request: wire::GetCommitJob,
) -> Result<Option<wire::CommitJob>, Error> {
    Ok(braid_catalog::get_commit_job(&service.catalog, &request.repository, &request.branch)
        .await?
        .map(progress))
}

/// Cancels a branch's long commit, and returns whether one was running.
pub(crate) async fn cancel_commit_job(
    service: &Service,
    caller: &Caller,
    request: wire::CancelCommitJob,
) -> Result<bool, Error> {
    let of_user = request.only_own.then_some(caller.principal.user.as_str());
    braid_catalog::cancel_commit_job(&service.catalog, &request.repository, &request.branch, of_user).await
}

fn progress(job: CommitJob) -> wire::CommitJob {
    let mut shown = wire::CommitJob::new(job.user, job.started);
    (shown.restarts, shown.files_written, shown.worker_parts) =
        (job.restarts, job.files_written, job.worker_parts);
    shown
}
