//! Commit jobs: the fold of a long commit, which outlives its request and its node.
//!
//! A job only [flattens](crate::operation::layers::flatten) sealed layers, which changes nothing that readers see. The
//! request waits for it, is planned again, and finds nothing left to fold. So a commit is always published by a waiting
//! caller, under that caller's permissions and checks. The lease only avoids duplicate work.

mod folding;
mod run;

use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::Mode;
use braid_types::{BranchName, Code, Error, LayerId, Reason, RepositoryName, Result, Time};
use bytes::Bytes;
use tokio::time::{Instant, sleep};

pub(crate) use self::folding::Folding;
use self::run::Run;
use crate::context::Context;
use crate::guards::ownership::is_standby;
use crate::jobs::lease::{Lease, load_job_rows};
use crate::model::request_context::RequestContext;
use crate::record::commit_job::{self, JobRecord};
use crate::record::{RepositoryRecord, Row};
use crate::transaction::attempt::{Attempt, finish, repeatable, retry};
use crate::transaction::load::{load_branch, load_repository, load_row};
use crate::view::Reads;

/// Time between two reads of a job by a request that waits for it.
const POLL: Duration = Duration::from_millis(100);

/// Time for which an ended job is kept for retries of its request.
const REMEMBERED: Duration = Duration::from_secs(3600);

/// The progress of a long commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommitJob {
    /// The user who started it.
    pub user: String,
    /// When it became a job.
    pub started: Time,
    /// How often it began again because its node was lost.
    pub restarts: u32,
    /// Files of the new tree that its node has written.
    pub files_written: u64,
    /// Parts of the new tree that workers have computed.
    pub worker_parts: u64,
}

/// A job that a request must wait for.
pub(crate) struct AwaitedJob {
    key: Bytes,
    id: u64,
}

/// What becomes of a commit whose fold takes long.
pub(super) enum Handover {
    /// It waits for its own job, or for an earlier one.
    Wait(AwaitedJob),
    /// Its job has already left the layer with this id and number. Newer layers were sealed after the request began, and stay uncommitted:
    /// otherwise steady writers would keep it from ever landing.
    CommitUpTo(LayerId, u64),
}

/// Returns the job that is running on a branch.
#[boxed]
pub async fn get_commit_job(
    context: &Context,
    repository: &RepositoryName,
    branch: &BranchName,
) -> Result<Option<CommitJob>> {
    let found = load_running(&context.snapshot().await?, repository, branch).await?;
    Ok(found.map(|(_, job)| CommitJob {
        user: job.user,
        started: Time::from_seconds(job.started),
        restarts: job.run.saturating_sub(1),
        files_written: job.files_written,
        worker_parts: job.worker_parts,
    }))
}

/// Cancels the job that is running on a branch, and so fails the commits that wait for it. With `of_user`, a job of
/// another user goes on. Returns whether a job was cancelled.
#[boxed]
pub async fn cancel_commit_job(
    context: &Context,
    repository: &RepositoryName,
    branch: &BranchName,
    of_user: Option<&str>,
) -> Result<bool> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let found = load_running(&txn, repository, branch).await?;
        let Some((key, job)) = found.filter(|(_, job)| of_user.is_none_or(|user| user == job.user)) else {
            return Ok(Attempt::Done(false));
        };
        txn.put(
            key,
            JobRecord { ended: Some(context.now().seconds), cancelled: Some(job.id), ..job }.to_row(),
        );
        Ok(txn.finish(branch.as_str()).await?.map(|_| true))
    })
    .await
}

/// Takes over one job whose node was lost, which leaves further ones to other nodes. Also removes those that ended long ago.
#[boxed]
pub async fn resume_commit_job(context: &Context) -> Result<()> {
    for (key, job) in load_job_rows::<JobRecord>(context, commit_job::range(None)).await? {
        // A standby could not publish the commit, which would end its job.
        if is_standby(context).await? || Run::take_over(context, &key, &job).await? {
            break;
        }
        let now = context.now();
        let is_old = job.ended.is_some_and(|ended| Time::from_seconds(ended).plus(REMEMBERED) <= now);
        if is_old && context.check_time(now).await.is_ok() {
            let mut txn = context.begin().await?;
            if load_row(&txn, &key).await?.as_ref() == Some(&job) {
                txn.delete(key);
            }
            // A lost race means a new job.
            let _ = finish(txn, &job.branch).await?;
        }
    }
    Ok(())
}

/// Makes a job of a fold, unless the branch has one. With `can_cut`, the request may commit fewer layers than were folded.
pub(super) async fn hand_over_fold(
    context: &Context,
    folding: Folding,
    by: &RequestContext,
    can_cut: bool,
) -> Result<Handover> {
    let key = commit_job::key(&folding.repository.id, &folding.name);
    let new = build_commit_job(context, &folding, by);
    let branch = &folding.branch;
    let wait = |id| Handover::Wait(AwaitedJob { key: key.clone(), id });
    let handover = retry(context, || async {
        let mut txn = context.begin().await?;
        let found = load_row::<JobRecord>(&txn, &key).await?;
        if let Some(job) = &found {
            if holds_up(job, by) {
                return Ok(Attempt::Done(wait(job.id)));
            }
            if is_started_by(job, by) && can_cut && job.failure.is_none() && job.depth(branch) == Some(1) {
                return Ok(Attempt::Done(Handover::CommitUpTo(branch.sealed[0].id, job.layer_number)));
            }
        }
        let cancelled = found.and_then(|job| job.cancelled);
        Lease::grant(context, &mut *txn, key.clone(), &mut JobRecord { cancelled, ..new.clone() });
        Ok(repeatable(finish(txn, &new.branch).await)?.map(|()| wait(new.id)))
    })
    .await?;
    if matches!(&handover, Handover::Wait(job) if job.id == new.id) {
        let first_run = JobRecord { run: 1, ..new };
        Run::spawn(context, Lease::of(key, &first_run), first_run, Some(folding));
    }
    Ok(handover)
}

fn build_commit_job(context: &Context, folding: &Folding, by: &RequestContext) -> JobRecord {
    let newest = folding.branch.sealed.last().expect("only a fold of layers becomes a job");
    JobRecord {
        id: u64::from_be_bytes(context.random().bytes()),
        repository: folding.repository.name.to_string(),
        branch: folding.name.to_string(),
        layer: newest.id.as_bytes().to_vec(),
        layer_number: folding.branch.last_layer,
        user: by.principal.clone(),
        request: by.request.to_string(),
        started: context.now().seconds,
        ..JobRecord::default()
    }
}

fn is_started_by(job: &JobRecord, by: &RequestContext) -> bool {
    job.user == by.principal && job.request == by.request.to_string()
}

/// Returns whether a request must take a job's outcome. If it folded by itself, it would escape the job's cancellation.
fn holds_up(job: &JobRecord, by: &RequestContext) -> bool {
    job.is_running() || (job.cancelled == Some(job.id) && is_started_by(job, by))
}

impl AwaitedJob {
    /// Returns the job of a branch, if a request must take its outcome.
    pub(super) async fn find(
        reads: &dyn Reads,
        (repository, branch): (&RepositoryRecord, &BranchName),
        by: &RequestContext,
    ) -> Result<Option<Self>> {
        let key = commit_job::key(&repository.id, branch);
        let job = load_row::<JobRecord>(reads, &key).await?;
        Ok(job.filter(|job| holds_up(job, by)).map(|job| Self { key, id: job.id }))
    }

    /// Waits until the job has ended, and takes it over if its node is lost. The request arrived at `asked`.
    ///
    /// # Errors
    /// The job's own; those with [`Reason::CommitCancelled`] and [`Reason::CommitRunning`].
    #[boxed]
    pub(super) async fn wait(&self, context: &Context, asked: Instant) -> Result<()> {
        while let Some(job) = load_row::<JobRecord>(&context.snapshot().await?, &self.key).await? {
            if job.cancelled == Some(self.id) {
                return Err(cancelled(&job.branch));
            }
            if job.id != self.id {
                break;
            }
            if !job.is_running() {
                return job.failure.map_or(Ok(()), |failure| Err(failure.into()));
            }
            Run::take_over(context, &self.key, &job).await?;
            if asked.elapsed() >= context.settings.commit_job_wait {
                return Err(still_running(&job.branch));
            }
            sleep(POLL).await;
        }
        Ok(())
    }
}

async fn load_running(
    reads: &dyn Reads,
    repository: &RepositoryName,
    branch: &BranchName,
) -> Result<Option<(Bytes, JobRecord)>> {
    let repository = load_repository(reads, repository).await?;
    load_branch(reads, &repository, branch).await?;
    let key = commit_job::key(&repository.id, branch);
    Ok(load_row(reads, &key).await?.filter(JobRecord::is_running).map(|job| (key, job)))
}

pub(super) fn still_running(branch: &str) -> Error {
    let message = format!(
        "the tree of branch '{branch}' is still being written: repeat the commit to go on waiting for it"
    );
    Error::new(Code::Busy, branch, message).with_reason(Reason::CommitRunning)
}

fn cancelled(branch: &str) -> Error {
    let message = format!("the commit of branch '{branch}' was cancelled: its changes are still uncommitted");
    Error::new(Code::PreconditionFailed, branch, message).with_reason(Reason::CommitCancelled)
}
