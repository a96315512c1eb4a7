//! One run of a commit job, on the node that holds its lease.

use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_boxed::boxed;
use braid_tree::TreeId;
use braid_types::{BranchName, Error, RepositoryName, Result, Time};
use bytes::Bytes;
use parking_lot::Mutex;

use super::folding::{Folding, Progress};
use crate::context::{Context, Settings};
use crate::guards::gc::is_stored;
use crate::guards::ownership::check_writable;
use crate::jobs::lease::{JobRow, Lease, taken_over};
use crate::jobs::retries::{check_run, pause_after};
use crate::operation::layers::flatten::publish_flat;
use crate::record::commit_job::{self, JobRecord};
use crate::record::lease::Holder;
use crate::record::{BranchRecord, RepositoryRecord};
use crate::transaction::attempt::{Attempts, lost_race};
use crate::transaction::load::{load_branch, load_writable};
use crate::view::Reads;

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

    fn begin_run(&mut self, _: Holder, _: u64) {
        self.run += 1;
    }

    fn leased_until(&self) -> Time {
        Time::from_seconds(self.leased_until)
    }

    fn set_leased_until(&mut self, until: Time, _: Time) {
        self.leased_until = until.seconds;
    }

    fn lost(_: &[u8]) -> Error {
        taken_over("commit")
    }
}

pub(super) struct Run {
    context: Context,
    lease: Lease<JobRecord>,
    /// The job as it was when this run got it.
    job: JobRecord,
    progress: Mutex<Progress>,
}

impl Run {
    /// Runs a job here if it has no run, and returns whether it does.
    pub(super) async fn take_over(context: &Context, key: &Bytes, job: &JobRecord) -> Result<bool> {
        if !job.is_free(key, context) {
            return Ok(false);
        }
        let Some((lease, job)) = Lease::take(context, key.clone()).await? else { return Ok(false) };
        Self::spawn(context, lease, job, None);
        Ok(true)
    }

    /// Runs a job in a task of its own, which goes on with the fold that a request has `begun`.
    pub(super) fn spawn(context: &Context, lease: Lease<JobRecord>, job: JobRecord, begun: Option<Folding>) {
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
            let Some(pause) = pause_after(failures, &error) else { return Err(error) };
            self.lease.save(&self.context, &|job| job.failure = Some((&error).into())).await.ok();
            tokio::time::sleep(pause).await;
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
                    lost_race("the garbage collection")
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
                Err(error) if error.is_retryable() => tokio::time::sleep(HEARTBEAT).await,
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
            false => Err(lost_race(name.as_str())),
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
