//! Commit jobs: the fold of a long commit, which outlives its request and its node.
//!
//! A job only [flattens](crate::operation::layers::flatten) sealed layers, which changes nothing that readers see. The
//! request waits for it, is planned again, and finds nothing left to fold. So a commit is always published by a waiting
//! caller, under that caller's permissions and checks. The lease only avoids duplicate work.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{Mode, Snapshot};
use braid_tree::TreeId;
use braid_types::{BranchName, Code, Error, LayerId, Reason, RepositoryName, Result, Time};
use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use crate::context::{Context, Settings};
use crate::guards::gc::is_stored;
use crate::guards::ownership::{check_writable, is_standby};
use crate::jobs::lease::{JobRow, Lease, build_taken_over_error, load_job_rows};
use crate::jobs::retries::{check_run, choose_retry_pause};
use crate::model::request_context::RequestContext;
use crate::operation::heads::tree_files::TreeUploads;
use crate::operation::layers::flatten::publish_flat;
use crate::operation::layers::fold::{FoldedLayers, fold_layers};
use crate::ports::part_workers::PartWorkers;
use crate::record::commit_job::{self, JobRecord};
use crate::record::lease::LeaseHolder;
use crate::record::{BranchRecord, RepositoryRecord, Row};
use crate::transaction::attempt::{
    Attempt, Attempts, build_lost_race_error, finish, repeat_if_unknown, retry,
};
use crate::transaction::load::{load_branch, load_repository, load_row, load_writable};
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
        Ok(repeat_if_unknown(finish(txn, &new.branch).await)?.map(|()| wait(new.id)))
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

// A fold that can move from its request to another task, and its progress.

/// A fold of a branch's sealed layers. Dropping it stops the work.
pub(crate) struct Folding {
    /// The repository as it was before any file was written.
    repository: RepositoryRecord,
    name: BranchName,
    branch: BranchRecord,
    progress: Progress,
    pub(crate) work: BoxFuture<'static, Result<FoldedLayers>>,
}

/// What a fold has done so far. Clones share it.
#[derive(Clone, Default)]
struct Progress {
    uploads: TreeUploads,
    worker_parts: Arc<AtomicU64>,
}

impl Folding {
    /// Creates the fold, which writes through `uploads`.
    pub(crate) async fn new(
        context: &Context,
        uploads: &TreeUploads,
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
    fn detached(mut self) -> Self {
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

// One run of a commit job, on the node that holds its lease.

/// Time between two heartbeats, each of which stores the progress and renews the lease.
const HEARTBEAT: Duration = Duration::from_secs(1);

impl JobRow for JobRecord {
    fn lifetime(_: &[u8], _: &Settings) -> Duration {
        Duration::from_secs(30)
    }

    fn is_open(&self) -> bool {
        self.is_running()
    }

    fn fence(&self) -> u64 {
        self.id.wrapping_add(self.run.into())
    }

    fn begin_run(&mut self, _: LeaseHolder, _: u64) {
        self.run += 1;
    }

    fn leased_until(&self) -> Time {
        Time::from_seconds(self.leased_until)
    }

    fn set_leased_until(&mut self, until: Time, _: Time) {
        self.leased_until = until.seconds;
    }

    fn lost(_: &[u8]) -> Error {
        build_taken_over_error("commit")
    }
}

struct Run {
    context: Context,
    lease: Lease<JobRecord>,
    /// The job as it was when this run got it.
    job: JobRecord,
    progress: Mutex<Progress>,
}

impl Run {
    /// Runs a job here if it has no run, and returns whether it does.
    async fn take_over(context: &Context, key: &Bytes, job: &JobRecord) -> Result<bool> {
        if !job.is_free(key, context) {
            return Ok(false);
        }
        let Some((lease, job)) = Lease::take(context, key.clone()).await? else { return Ok(false) };
        Self::spawn(context, lease, job, None);
        Ok(true)
    }

    /// Runs a job in a task of its own, which goes on with the fold that a request has `begun`.
    fn spawn(context: &Context, lease: Lease<JobRecord>, job: JobRecord, begun: Option<Folding>) {
        let run = Self { context: context.clone(), lease, job, progress: Mutex::default() };
        let begun = begun.map(Folding::detached);
        tokio::spawn(async move {
            let result =
                run.lease.while_held(HEARTBEAT, run.flatten(begun), || run.heartbeat()).await.map(drop);
            let ended = run.end(result.as_ref().err()).await;
            if let Err(error) = result.and(ended) {
                let JobRecord { repository, branch, .. } = &run.job;
                tracing::warn!(%repository, %branch, %error, "a commit job failed");
            }
        });
    }

    /// Replaces the job's layers with their tree, unless they are gone.
    #[boxed]
    async fn flatten(&self, mut begun: Option<Folding>) -> Result<()> {
        check_run(self.job.run.into(), "commit")?;
        let mut failures = 0;
        loop {
            let Err(error) = self.try_flatten(begun.take()).await else { return Ok(()) };
            failures += 1;
            // This run stays, because it knows which files are written.
            let Some(pause) = choose_retry_pause(failures, &error) else { return Err(error) };
            self.lease.save(&self.context, &|job| job.failure = Some((&error).into())).await.ok();
            sleep(pause).await;
        }
    }

    async fn try_flatten(&self, mut begun: Option<Folding>) -> Result<()> {
        let context = &self.context;
        let mut attempts = Attempts::new(context);
        loop {
            let snapshot = context.snapshot().await?;
            let Some((repository, name, branch)) = self.load(&snapshot).await? else { return Ok(()) };
            let mut folding = match begun.take() {
                Some(folding) => {
                    drop(snapshot);
                    folding
                }
                None => {
                    let uploads = self.progress.lock().uploads.clone();
                    Folding::new(context, &uploads, (&repository, &name), &branch, snapshot).await?
                }
            };
            *self.progress.lock() = folding.progress.clone();
            let error = match (&mut folding.work).await {
                Ok(folded) => {
                    folding.progress.uploads.make_durable(context).await?;
                    if self.publish(folding.repository.gc_epoch, folded.tree).await? {
                        return Ok(());
                    }
                    *self.progress.lock() = Progress::default();
                    build_lost_race_error("the garbage collection")
                }
                // A fold also fails if another has replaced its older layers.
                Err(error) => match self.load(&context.snapshot().await?).await? {
                    Some((_, _, current)) if current.sealed == folding.branch.sealed => return Err(error),
                    _ => error,
                },
            };
            attempts.again(context, error).await?;
        }
    }

    /// Publishes a tree whose files were written in `epoch`. Returns `false` if a collection has deleted one of them.
    ///
    /// A short commit writes its files again after a collection. A job that did so would never end if it is longer than the
    /// time between two collections. Finding the files in the new epoch is as good as writing them in it.
    async fn publish(&self, mut epoch: u64, tree: TreeId) -> Result<bool> {
        loop {
            match self.try_publish(&mut epoch, tree).await {
                Err(error) if error.is_retryable() => sleep(HEARTBEAT).await,
                result => return result,
            }
        }
    }

    async fn try_publish(&self, epoch: &mut u64, tree: TreeId) -> Result<bool> {
        let context = &self.context;
        let found = self.load(&context.snapshot().await?).await?;
        let Some((repository, name, branch)) = found else { return Ok(true) };
        if repository.gc_epoch != *epoch && !is_stored(context, &repository, branch.base, tree).await? {
            return Ok(false);
        }
        *epoch = repository.gc_epoch;
        let id = branch.sealed.last().map(|layer| layer.id);
        match publish_flat(context, &repository, &name, &branch, tree, id).await? {
            true => Ok(true),
            false => Err(build_lost_race_error(name.as_str())),
        }
    }

    /// Loads the branch without the layers that are newer than the job's; `None` if those of the job are gone.
    async fn load(&self, reads: &dyn Reads) -> Result<Option<(RepositoryRecord, BranchName, BranchRecord)>> {
        check_writable(&self.context).await?;
        let (repository, name) =
            (RepositoryName::new(&self.job.repository)?, BranchName::new(&self.job.branch)?);
        let repository = load_writable(&self.context, reads, &repository).await?;
        if commit_job::key(&repository.id, &name) != self.lease.key() {
            return Ok(None);
        }
        let mut branch = load_branch(reads, &repository, &name).await?;
        let Some(depth) = self.job.depth(&branch) else { return Ok(None) };
        branch.sealed.truncate(depth);
        Ok(Some((repository, name, branch)))
    }

    /// Stores the progress. Returns `false` once the job is cancelled or taken over, or its layers are gone.
    async fn heartbeat(&self) -> Result<bool> {
        let is_held = self.lease.save(&self.context, &|job| self.note_progress(job)).await?;
        Ok(is_held && self.load(&self.context.snapshot().await?).await?.is_some())
    }

    async fn end(&self, failure: Option<&Error>) -> Result<()> {
        let end = |job: &mut JobRecord| {
            self.note_progress(job);
            job.failure = failure.map(Into::into);
            job.ended = Some(self.context.now().seconds);
        };
        self.lease.release(&self.context, self.lease.lifetime(&self.context), &end).await.map(drop)
    }

    fn note_progress(&self, job: &mut JobRecord) {
        let progress = self.progress.lock();
        job.files_written = progress.uploads.count();
        job.worker_parts = progress.worker_parts.load(Ordering::Relaxed);
    }
}
