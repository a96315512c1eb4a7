//! The runs of the job that deletes all of a repository's data.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, DeletionGuard, DeletionState, FailedDeletions, GcRun, Lease, check_owner, check_run,
    confirm_caller, gc_run, is_deleting_here, load_any_repository, refuse_overlap,
};
use braid_catalog::{
    DataStore, DeletionPermit, FileUsage, JobAction, OwnedScope, RepositoryRecord, RepositoryState,
    RequestContext, Scope, guard_namespace,
};
use braid_types::{Error, RepositoryName, Result};
use futures::channel::mpsc;
use futures::{SinkExt, Stream, StreamExt};
use parking_lot::Mutex;

use super::DataProgress;
use super::mark::Mark;
use super::references::ReferenceSearch;
use crate::repository_data::refuse_backed_up;

/// Time between two heartbeats, each of which stores the progress and renews the lease.
const HEARTBEAT: Duration = Duration::from_secs(1);
/// Maximum number of deletions between two checks of the lease and of the caller.
const BATCH: usize = 250;

/// One run's work on a repository.
struct Deletion<'a> {
    context: &'a Context,
    repository: &'a RepositoryRecord,
    store: &'a dyn DataStore,
    progress: Mutex<DataProgress>,
    /// The run goes on only when its caller has taken a report.
    reports: Option<mpsc::Sender<DataProgress>>,
}

/// Stops a job when its caller goes away, as after Ctrl-C.
struct StopOnDrop(Option<(Context, Lease<GcRun>)>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        let runtime = tokio::runtime::Handle::try_current();
        if let (Some((context, lease)), Ok(runtime)) = (self.0.take(), runtime) {
            runtime.spawn(async move { end(&context, &lease, DeletionState::Stopped, None).await });
        }
    }
}

/// Ends a job. It keeps its lease, and so the namespace, while a deletion may be in flight.
async fn end(
    context: &Context,
    lease: &Lease<GcRun>,
    state: DeletionState,
    failure: Option<&Error>,
) -> Result<()> {
    let time = if lease.is_deleting() { lease.lifetime(context) } else { Duration::ZERO };
    let end = |run: &mut GcRun| {
        run.set_deletion_state(state);
        run.note = failure.map(Error::to_string);
    };
    lease.release(context, time, &end).await.map(drop)
}

/// Deletes the objects that a repository keeps in its storage namespace. Dropping the stream stops that.
///
/// # Errors
/// [`Code::PreconditionFailed`](braid_types::Code::PreconditionFailed) if a backup or another repository uses any of them;
/// [`Code::ReadOnly`](braid_types::Code::ReadOnly) for a read-only repository without `force`;
/// [`Code::NamespaceInUse`](braid_types::Code::NamespaceInUse) if another installation holds the namespace;
/// [`Code::Busy`](braid_types::Code::Busy) if another run keeps deleting them.
pub fn delete_data(
    context: &Context,
    scope: &dyn Scope,
    name: RepositoryName,
    force: bool,
    store: Arc<dyn DataStore>,
    by: RequestContext,
) -> impl Stream<Item = Result<DataProgress>> + Send + use<> {
    let context = context.clone();
    let scope = OwnedScope { job_credentials: scope.job_credentials(), ..OwnedScope::system() };
    async_stream::try_stream! {
        let repository = load_any_repository(&context.snapshot().await?, &name).await?;
        let (sender, mut reports) = mpsc::channel(0);
        let deletion = Deletion::new(&context, &repository, &*store, Some(sender));
        let mut work = pin!(deletion.start(&scope, force, &by));
        let done = loop {
            let progress = tokio::select! {
                biased;
                Some(progress) = reports.next() => progress,
                done = &mut work => break done,
            };
            yield progress;
        };
        done?;
        let progress = *deletion.progress.lock();
        yield progress;
    }
}

/// Goes on with a deletion of data that has lost its run. Returns whether it ended here.
#[boxed]
pub(crate) async fn resume_deletion(
    context: &Context,
    name: &RepositoryName,
    store: &dyn DataStore,
) -> Result<bool> {
    let repository = load_any_repository(&context.snapshot().await?, name).await?;
    if is_deleting_here(context, repository.id) {
        return Ok(false);
    }
    let taken = Lease::<GcRun>::take(context, gc_run::deletion_key(&repository.id)).await?;
    let Some((lease, run)) = taken else { return Ok(false) };
    if run.deletion_state() != DeletionState::Running {
        return lease.release(context, Duration::ZERO, &|_| {}).await.map(|_| false);
    }
    let deletion = Deletion::new(context, &repository, store, None);
    *deletion.progress.lock() =
        DataProgress { searched: 0, objects: run.deleted_objects, bytes: run.deleted_bytes };
    let search = ReferenceSearch::new(context, &repository, run.places.clone());
    deletion.run(&Mark::resumed(context, &repository, lease, run), search).await.map(|()| true)
}

impl<'a> Deletion<'a> {
    fn new(
        context: &'a Context,
        repository: &'a RepositoryRecord,
        store: &'a dyn DataStore,
        reports: Option<mpsc::Sender<DataProgress>>,
    ) -> Self {
        Self { context, repository, store, progress: Mutex::default(), reports }
    }

    async fn report(&self) {
        let progress = *self.progress.lock();
        if let Some(mut reports) = self.reports.clone() {
            // The receiver outlives the run.
            let _ = reports.send(progress).await;
        }
    }

    fn note_progress(&self, run: &mut GcRun) {
        let progress = self.progress.lock();
        if progress.objects > run.deleted_objects {
            run.note_progress();
        }
        run.deleted_objects = progress.objects;
        run.deleted_bytes = progress.bytes;
    }
}

#[boxed]
impl Deletion<'_> {
    /// Marks the repository if nothing uses its data, and runs the job.
    async fn start(&self, scope: &dyn Scope, force: bool, by: &RequestContext) -> Result<()> {
        let Self { context, repository, store, .. } = *self;
        let namespace = &repository.storage_namespace;
        let is_marked = repository.state == RepositoryState::Deleting;
        store.check_holder(namespace).await?;
        check_owner(context, namespace).await?;
        if !is_marked {
            refuse_backed_up(context, repository, store).await?;
        }
        refuse_overlap(context, &context.snapshot().await?, namespace).await?;
        let places = store.own_places(namespace)?;
        let mut search = ReferenceSearch::new(context, repository, places.clone());
        if !is_marked {
            self.search(&mut search).await?;
        }
        let mark = Mark::set(context, scope, repository, &places, force, by).await?;
        let mut stop = StopOnDrop(Some((context.clone(), mark.lease.clone())));
        let done = self.run(&mark, search).await;
        stop.0 = None;
        done
    }

    async fn search(&self, search: &mut ReferenceSearch) -> Result<()> {
        while let Some(searched) = search.next().await? {
            self.progress.lock().searched = searched;
            self.report().await;
        }
        Ok(())
    }

    /// Runs the job under its lease, and stores how that has ended.
    async fn run(&self, mark: &Mark<'_>, search: ReferenceSearch) -> Result<()> {
        let Mark { context, lease, .. } = mark;
        let progress = |run: &mut GcRun| self.note_progress(run);
        let done =
            lease.while_held(HEARTBEAT, self.delete(mark, search), || lease.save(context, &progress)).await;
        let error = match done {
            Ok(Some(())) => return end(context, lease, DeletionState::Finished, None).await,
            Ok(None) => return Err(lease.lost()),
            Err(error) => error,
        };
        lease.withdraw_notice(context, self.repository).await;
        let trouble = |run: &mut GcRun| run.note = Some(format!("it will be tried again: {error}"));
        if !lease.postpone(context, &error, &trouble).await? {
            end(context, lease, DeletionState::Stopped, Some(&error)).await?;
            return Err(error);
        }
        let name = &self.repository.name;
        let message = format!(
            "{error}. The server goes on deleting the data of '{name}' after a pause: repeat the deletion to finish it, or stop \
             it with `braid job cancel delete:{name}`"
        );
        Err(Error::new(error.code(), error.subject(), message).that_may_have_happened())
    }

    async fn delete(&self, mark: &Mark<'_>, mut search: ReferenceSearch) -> Result<()> {
        let Self { context, repository, store, .. } = *self;
        check_run(mark.lease.runs_since_progress(), "deletion")?;
        if mark.run.runs > 1 {
            store.check_holder(&repository.storage_namespace).await?;
        }
        mark.lease.inherit_deletions(context, repository).await?;
        let is_revocable = mark.run.is_irrevocable == Some(false);
        if is_revocable {
            search.include_links();
        }
        let mut unused = self.search(&mut search).await;
        // A backup may have begun before the mark was set.
        if is_revocable && unused.is_ok() {
            unused = refuse_backed_up(context, repository, store).await;
        }
        if unused.is_err() {
            mark.revoke().await?;
        }
        unused?;
        mark.confirm().await?;
        context.read_leases.wait_out().await;
        // Any later backup has the mark, so its restore never reads the data.
        let guard = guard_namespace(context, &repository.storage_namespace);
        let (mut after, mut failures) = (None::<String>, FailedDeletions::default());
        let report = |failures: &FailedDeletions| {
            failures.report(mark.lease.runs_since_progress(), "repeat the deletion")
        };
        loop {
            let page = store.own_objects(&repository.storage_namespace, after.as_deref()).await?;
            if page.is_empty() && after.is_none() {
                break;
            }
            // After the last page, list again from the start to find objects written meanwhile.
            after = page.last().map(|last| last.key.clone());
            for batch in page.chunks(BATCH) {
                let keys = batch.iter().map(|object| object.key.clone()).collect();
                let permit = self.permit(mark, &guard).await?;
                let deletions =
                    mark.lease.delete(context, repository.id, permit.delete_objects(store, keys)).await?;
                let (failed, mut gone) = (deletions.failed_keys(), batch.to_vec());
                gone.retain(|object| !failed.contains(object.key.as_str()));
                self.progress.lock().add(&gone);
                self.report().await;
                if !failures.add(&deletions.failed) {
                    return report(&failures);
                }
            }
            if after.is_none() && !failures.is_empty() {
                self.confirm(mark).await?;
                return report(&failures);
            }
        }
        let permit = self.permit(mark, &guard).await?;
        mark.lease.delete(context, repository.id, permit.release(store)).await?.all_gone()?;
        // The next repository in the namespace could write the same names. The heartbeats renew the lease meanwhile.
        mark.lease.settle(context, repository, || async { Ok(()) }).await
    }

    async fn permit<'g>(&self, mark: &Mark<'_>, guard: &DeletionGuard<'g>) -> Result<DeletionPermit<'g>> {
        mark.lease.announce_deletion(self.context, self.repository).await?;
        let permit = guard.permit(FileUsage::Unreferenced).await?;
        self.confirm(mark).await.map(|()| permit)
    }

    /// Stores the progress. Fails if the run has lost the job, or its caller a permission.
    async fn confirm(&self, mark: &Mark<'_>) -> Result<()> {
        let Self { context, repository, .. } = *self;
        confirm_caller(context, mark.run.caller.as_ref(), &repository.name, JobAction::DeleteData).await?;
        let is_held = mark.lease.save(context, &|run| self.note_progress(run)).await?;
        if is_held { Ok(()) } else { Err(mark.lease.lost()) }
    }
}
