//! The steps of a collection, in their order.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_catalog::extend::{
    CommitExpiry, Context, DeletionGuard, GcKey, GcPhase, GcRun, Row, check_owner, check_run,
    delete_retired_files, packs, refuse_held, reload_repository,
};
use braid_catalog::{FileUsage, Folder, RequestContext};
use braid_feature_feed::catch_up_feed;
use braid_files::is_damage;
use braid_gc::{Ledger, Manifest, with_steps};
use braid_types::{Code, CommitId, Error, RangeId, RepositoryName, Result};
use bytes::Bytes;

use crate::GcStore;
use crate::idle_branches::{IdleBranch, OnExpiry};
use crate::job::{BATCH_ROWS, LeasedCollection};
use crate::mark::Marker;
use crate::roots::Roots;
use crate::sweep::{BATCH, Sweep};

/// Runs the collection that was started for a repository, unless another process is running it. Returns
/// whether it ended here. The outcome is in the [status](crate::load_gc_status). It calls `on_expiry` with each idle
/// branch that it has deleted, and the request that did it.
///
/// # Errors
/// Transient errors, after which a later run goes on.
#[boxed]
pub(crate) async fn run_gc(
    context: &Context,
    name: &RepositoryName,
    store: &dyn GcStore,
    on_expiry: &(dyn for<'e> Fn(&'e IdleBranch, &'e RequestContext) + Sync),
) -> Result<bool> {
    let Some(job) = LeasedCollection::claim(context, name).await? else { return Ok(false) };
    let ended = Box::pin(run_to_end(&job, store, on_expiry)).await;
    match ended.inspect_err(|_| job.lease.abandon(context))? {
        Some(postponed) => Err(postponed),
        None => Ok(true),
    }
}

/// Collects, and stores how that has ended. Returns the error for which the rest is left to a later run.
async fn run_to_end(
    job: &LeasedCollection<'_>,
    store: &dyn GcStore,
    on_expiry: OnExpiry<'_>,
) -> Result<Option<Error>> {
    let context = job.context;
    if job.repository.is_deleting_files {
        job.lease.inherit_deletions(context, &job.repository).await?;
    }
    let mut ended = Box::pin(collect(job, store, on_expiry)).await;
    if let Err(error) = &ended
        && is_damage(error)
    {
        tracing::warn!(repository = %job.repository.name, %error, "garbage collection is recounting all references");
        job.change_record(|_, record| record.ledger = Manifest::default()).await?;
        ended = Box::pin(collect(job, store, on_expiry)).await;
    }
    let phase = match ended {
        Ok(()) => GcPhase::Finished,
        Err(error) => {
            let run = job.run.lock().clone();
            let trouble = |stored: &mut GcRun| {
                let note = Some(format!("it will be tried again: {error}"));
                // What a sweep has deleted counts only together with the ledger.
                let GcRun { is_pause_requested, deleted_objects, deleted_files, deleted_bytes, .. } = *stored;
                *stored = GcRun {
                    note,
                    is_pause_requested,
                    deleted_objects,
                    deleted_files,
                    deleted_bytes,
                    ..run.clone()
                };
            };
            if job.lease.postpone(context, &error, &trouble).await? {
                return Ok(Some(error));
            }
            if job.is_paused() {
                GcPhase::Paused
            } else {
                job.run.lock().note = Some(failure_note(&error));
                GcPhase::Failed
            }
        }
    };
    job.release_files().await?;
    job.end(phase).await.map(|()| None)
}

fn failure_note(error: &Error) -> String {
    let is_about_tree_file = error.code() == Code::Corrupt && error.subject().parse::<RangeId>().is_ok();
    match is_about_tree_file {
        true => format!(
            "{error}; put an intact copy of the file back if you have one. A corrupted file that no kept commit has can also be deleted"
        ),
        false => error.to_string(),
    }
}

async fn collect(job: &LeasedCollection<'_>, store: &dyn GcStore, on_expiry: OnExpiry<'_>) -> Result<()> {
    check_run(job.lease.runs_since_progress(), "garbage collection")?;
    job.confirm_caller().await?;
    job.run.lock().set_phase(GcPhase::Marking);
    check_owner(job.context, &job.repository.storage_namespace).await?;
    job.release_files().await?;
    refuse_held(&job.context.snapshot().await?, &job.repository).await?;
    let (marker, ledger) = Marker::open(job.context, &job.repository, store, job).await?;
    marker.check_clock().await?;
    job.expire_idle_branches(on_expiry).await?;
    let GcRun { quarantine_seconds, full, .. } = *job.run.lock();
    let cutoff = marker.now.saturating_sub(quarantine_seconds);
    let mut collection = Collection { job, marker, ledger, cutoff };
    collection.spare_backups(&job.guard()).await?;
    let mut roots = Box::pin(collection.expire()).await?;
    collection.mark(&mut roots, full).await?;
    let has_due_commits = !roots.quarantined(collection.cutoff).is_empty();
    let packed = if has_due_commits { Box::pin(collection.pack(&roots)).await? } else { 0 };
    drop(roots);
    if has_due_commits || collection.ledger.manifest.has_due(collection.cutoff) {
        Box::pin(collection.sweep(packed)).await?;
    }
    Box::pin(job.collect_table_files(&collection.marker)).await?;
    match Box::pin(job.shrink_packs()).await {
        Err(error) if is_damage(&error) => tracing::warn!(%error, "packs are left at their size"),
        shrunk => shrunk?,
    }
    if full || collection.marker.is_first_run || collection.ledger.is_worth_listing() {
        collection.delete_unused_files().await?;
    }
    delete_retired_files(job.context, &job.repository).await?;
    if !job.failures.lock().is_empty() {
        job.save_progress().await?;
    }
    job.report_failures()
}

struct Collection<'a> {
    job: &'a LeasedCollection<'a>,
    marker: Marker<'a>,
    ledger: Ledger,
    /// Anything expired or condemned by this time is deleted.
    cutoff: i64,
}

impl Collection<'_> {
    fn expiry_row(&self, id: &CommitId, expiry: Option<CommitExpiry>) -> (Bytes, Option<Bytes>) {
        (GcKey::Expiry.key(&self.job.repository.id, id.as_bytes()), expiry.as_ref().map(Row::to_row))
    }

    /// Deletes the files of earlier ledgers, and those that lost tasks have left.
    async fn delete_unused_files(&self) -> Result<()> {
        let unused = with_steps(self.job, self.ledger.unused_files(self.marker.now)).await?;
        for names in unused.chunks(BATCH) {
            // A run that has lost its lease may have listed the files of the next.
            self.job.save_progress().await?;
            let permit = self.job.guard().permit(FileUsage::Unreferenced).await?;
            permit.delete_files(Folder::Gc, names).await?;
        }
        Ok(())
    }

    /// Keeps what became garbage after the oldest backup began.
    async fn spare_backups(&mut self, guard: &DeletionGuard<'_>) -> Result<()> {
        if let Some(hold) = guard.oldest_hold().await?.filter(|hold| hold.cutoff < self.cutoff) {
            self.cutoff = hold.cutoff;
            self.job.run.lock().note =
                Some(format!("what became garbage since backup '{}' stays while that is kept", hold.backup));
        }
        Ok(())
    }

    /// Reads the roots and the retained commits, and takes those out of quarantine.
    async fn read_roots(&self) -> Result<(Roots, HashSet<CommitId>)> {
        let LeasedCollection { context, repository, .. } = self.job;
        let mut roots = Roots::read(context, repository).await?;
        let retained = roots.retained(context, repository, self.marker.now).await?;
        self.job.write(roots.restore(&retained).iter().map(|id| self.expiry_row(id, None)).collect()).await?;
        Ok((roots, retained))
    }

    /// Puts the commits that the rules do not keep into quarantine, once they are packed. A backup does not keep their
    /// trees, so its packs must know what they and their children changed.
    async fn expire(&self) -> Result<Roots> {
        let (mut roots, retained) = self.read_roots().await?;
        let expired: HashSet<_> = roots.expire(&retained, self.marker.now).into_iter().collect();
        if expired.is_empty() {
            self.job.pack_after_restore().await?;
            return Ok(roots);
        }
        // In epoch 0, readers and writers spare themselves the look at expiry rows.
        if self.job.repository.gc_epoch == 0 {
            self.job.next_epoch(false).await?;
        }
        match self.job.pack_before_expiry(expired.clone()).await {
            Err(error) if error.code() == Code::Corrupt => {
                // A commit that has lost a file cannot be packed until its quarantine has ended.
                let incomplete = self.find_incomplete(&roots, i64::MAX).await?;
                roots = self.quarantine(&incomplete.iter().map(|(id, _)| *id).collect()).await?;
                if incomplete.iter().any(|(_, expiry)| expiry.since > self.cutoff) {
                    self.job.add_note(&format!(
                        "{error}, so other commits expire only once those that have lost files have left the quarantine"
                    ));
                    return Ok(roots);
                }
                self.pack_without(&incomplete).await?;
            }
            packed => drop(packed?),
        }
        drop((roots, retained));
        self.quarantine(&expired).await
    }

    /// Puts these commits into quarantine, unless they have got a ref, and returns the roots after that.
    async fn quarantine(&self, commits: &HashSet<CommitId>) -> Result<Roots> {
        let (mut roots, retained) = self.read_roots().await?;
        let expired = roots.expire(&retained, self.marker.now).into_iter().filter(|id| commits.contains(id));
        let rows = expired.map(|id| self.expiry_row(&id, Some(roots.expired[&id]))).collect();
        drop((roots, retained));
        self.write_expiries(rows).await?;
        // A ref to one of them may have been created meanwhile.
        self.job.barrier(false).await?;
        Ok(self.read_roots().await?.0)
    }

    async fn write_expiries(&self, rows: Vec<(Bytes, Option<Bytes>)>) -> Result<()> {
        let LeasedCollection { context, repository, .. } = self.job;
        if repository.gc_epoch == 0 {
            let epoch = reload_repository(&context.snapshot().await?, repository).await?.gc_epoch;
            assert!(epoch > 0, "nobody would see the expiry of a commit in epoch 0");
        }
        self.job.write(rows).await
    }

    /// Returns the commits that were quarantined by `cutoff` and whose trees lack a file.
    async fn find_incomplete(&self, roots: &Roots, cutoff: i64) -> Result<Vec<(CommitId, CommitExpiry)>> {
        let mut commits = roots.quarantined(cutoff);
        let trees = commits.iter().filter_map(|(id, _)| Some((*id, roots.graph.get(id)?.tree?))).collect();
        let incomplete = self.job.find_incomplete(trees).await?;
        commits.retain(|(id, _)| incomplete.contains(id));
        Ok(commits)
    }

    async fn mark(&mut self, roots: &mut Roots, full: bool) -> Result<()> {
        let done = self.marker.mark(&mut self.ledger, roots, full).await?;
        let quarantined = roots.quarantined(i64::MAX).len() as u64;
        self.job
            .change_record(|_, record| {
                (record.ledger, record.quarantined) = (self.ledger.manifest.clone(), quarantined);
            })
            .await?;
        self.job.write(done.into_iter().map(|key| (key, None)).collect()).await
    }

    /// Packs the changes of expired commits while their trees still exist, so that path logs and blame still
    /// include them. Returns the number of packed commits.
    async fn pack(&self, roots: &Roots) -> Result<u64> {
        match self.job.pack().await {
            Err(error) if error.code() == Code::Corrupt => {}
            packed => return packed,
        }
        self.pack_without(&self.find_incomplete(roots, self.cutoff).await?).await
    }

    /// Packs all commits but these, which are due and have lost files. Their changes count as their children's from now on.
    async fn pack_without(&self, incomplete: &[(CommitId, CommitExpiry)]) -> Result<u64> {
        self.make_final(incomplete, 0).await?;
        self.job.pack().await
    }

    /// `packed` is the number of commits that the packs must still have.
    async fn sweep(&mut self, packed: u64) -> Result<()> {
        let job = self.job;
        job.run.lock().places = self.marker.places.to_vec();
        job.run.lock().set_phase(GcPhase::Deleting);
        // A writer may publish a tree that has a garbage file, since equal content has the same name. One that commits before the
        // barrier is seen by the second mark. One that commits after it finds the condemnation, and takes it back or waits.
        job.condemn(&self.ledger.due_files(self.cutoff).await?).await?;
        job.barrier(true).await?;
        let (mut roots, _) = self.read_roots().await?;
        self.mark(&mut roots, false).await?;
        // A backup that begins later has nothing that this mark found to be garbage.
        let guard = job.guard();
        self.spare_backups(&guard).await?;
        let mut spared =
            job.spare_imports(&roots.imports, &self.marker.borrowed, &self.ledger, self.cutoff).await?;
        // Queued changes refer to trees for their old entries.
        catch_up_feed(job.context, &job.repository).await?;
        refuse_held(&job.context.snapshot().await?, &job.repository).await?;
        self.end_quarantine(roots, packed).await?;
        spared.files.extend(&self.marker.dump.files);
        spared.files.extend(Box::pin(job.spare_witnesses()).await?);
        Sweep {
            job,
            guard: &guard,
            store: self.marker.store,
            ledger: &mut self.ledger,
            cutoff: self.cutoff,
            pinned: &spared.files,
            imported: &spared.objects,
        }
        .run(&self.marker.places)
        .await
    }

    /// Ends the quarantine of the commits that are due.
    async fn end_quarantine(&self, roots: Roots, packed: u64) -> Result<()> {
        let due = roots.quarantined(self.cutoff);
        self.make_final(&due, packed).await?;
        let left = (roots.quarantined(i64::MAX).len() - due.len()) as u64;
        self.job.change_record(|_, record| record.quarantined = left).await
    }

    /// Permanently expires commits, except those that a publish has recreated, if the packs still have `packed` commits.
    async fn make_final(&self, due: &[(CommitId, CommitExpiry)], packed: u64) -> Result<()> {
        let packs_key = packs::key(&self.job.repository.id);
        for due in due.chunks(BATCH_ROWS) {
            let keys: Vec<_> =
                due.iter().map(|(id, _)| self.expiry_row(id, None).0).chain([packs_key.clone()]).collect();
            let change = self.job.change(&keys, |txn, mut rows| {
                if packs::decode(rows.pop().flatten())?.manifest.commits() < packed {
                    return Err(Error::new(Code::Busy, "packs", "the packs are being rebuilt"));
                }
                txn.lock(packs_key.clone());
                for ((key, (_, expiry)), _) in keys.iter().zip(due).zip(rows).filter(|(_, row)| row.is_some())
                {
                    txn.put(key.clone(), CommitExpiry { is_final: true, ..*expiry }.to_row());
                }
                Ok(())
            });
            change.await?;
        }
        self.job.run.lock().deleted_commits += due.len() as u64;
        Ok(())
    }
}
