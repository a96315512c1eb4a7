//! Clean-up of dropped staging tokens, deleted repositories, interrupted restores, expired request
//! records and old entries of the reflog.
//!
//! Each step is idempotent and may stop anywhere: the next run finds what is left. Nodes
//! share the work by repository, under a lease that each of a job's transactions checks.

mod checks;
mod due;
mod generations;
mod reflog;
mod tokens;

use braid_boxed::boxed;
use braid_catalog::extend::{
    BackgroundTask, BranchRecord, Context, DroppedToken, Lease, PendingDeletion, RepositoryJob, finish,
    record, removed_ranges, share_jobs,
};
use braid_catalog::load_backup_records;
use braid_feature_exchange::clean_up_restore;
use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::{RepositoryId, Result, Time};
use bytes::Bytes;
use parking_lot::Mutex;

use self::due::DueDeletion;
use crate::clean_up::checks::expire_checks;
use crate::clean_up::due::find_due_deletions;
use crate::clean_up::generations::advance_generation;
use crate::clean_up::reflog::expire_reflogs;

/// Number of rows read in one transaction or scan.
const BATCH: usize = 1000;

/// The subject of errors from the clean-up's own transactions.
const SUBJECT: &str = "clean-up";

/// Statistics of a clean-up run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CleanUpReport {
    /// Staging tokens whose content was removed.
    pub tokens: usize,
    /// Fences removed, each some time after the data that it guarded.
    pub fences: usize,
    /// Deleted repositories whose records were removed.
    pub repositories: usize,
    /// Generations of request records destroyed.
    pub generations: usize,
}

/// Cleans up everything that is due. Returns `None` if other runs have all the work.
///
/// # Errors
/// One failure; the other repositories were cleaned up. It is [`Conflict`](braid_types::Code::Conflict) if another node took over, and
/// [`Unavailable`](braid_types::Code::Unavailable) if the store could not destroy a range.
#[boxed]
pub async fn clean_up(context: &Context) -> Result<Option<CleanUpReport>> {
    let report = &Mutex::default();
    let (jobs, read) = find_clean_up_jobs(context, report).await?;
    let worked = share_jobs(context, BackgroundTask::CleanUp, &jobs).await;
    let mut report: CleanUpReport = *report.lock();
    let expired = advance_generation(context).await.map(|destroyed| report.generations = destroyed);
    let expired = expired.and(expire_checks(context).await);
    let expired = expired.and(expire_reflogs(context).await);
    let is_all = worked?;
    read.and(expired).map(|()| (is_all || report != CleanUpReport::default()).then_some(report))
}

/// Returns a job for each repository in which deletions are due, and the error of a row that could not be read.
pub(crate) async fn find_clean_up_jobs<'a>(
    context: &Context,
    report: &'a Mutex<CleanUpReport>,
) -> Result<(Vec<CleanUpJob<'a>>, Result<()>)> {
    let (due, read) = find_due_deletions(context).await?;
    Ok((due.into_iter().map(|(repository, due)| CleanUpJob { repository, due, report }).collect(), read))
}

/// Returns whether a backup is reading a snapshot, which may be older than any other.
async fn has_running_backup(context: &Context, now: Time) -> Result<bool> {
    Ok(load_backup_records(context).await?.iter().any(|backup| backup.is_running(now)))
}

/// The deletions that are due in one repository.
pub(crate) struct CleanUpJob<'a> {
    repository: RepositoryId,
    due: Vec<DueDeletion>,
    report: &'a Mutex<CleanUpReport>,
}

#[boxed]
impl RepositoryJob for CleanUpJob<'_> {
    fn repository(&self) -> RepositoryId {
        self.repository
    }

    async fn prepare(&self, _: &Context) -> Result<bool> {
        Ok(true)
    }

    async fn run(&self, context: &Context, lease: &Lease) -> Result<()> {
        let cleaner = Cleaner { context, lease, report: self.report };
        let mut tokens = Vec::new();
        for due in &self.due {
            match due.what {
                PendingDeletion::Token(_) | PendingDeletion::Fence(_) => tokens.push(due.clone()),
                PendingDeletion::Restore(id) => clean_up_restore(context, id, lease).await?,
                PendingDeletion::Repository(id) => {
                    if context.snapshot().await?.get(&due.key).await?.is_some() {
                        cleaner.remove_repository(&id).await?;
                        self.report.lock().repositories += 1;
                    }
                }
            }
        }
        cleaner.remove_tokens(&self.repository, &tokens).await
    }
}

/// Deletes for as long as its lease holds.
struct Cleaner<'a> {
    context: &'a Context,
    lease: &'a Lease,
    report: &'a Mutex<CleanUpReport>,
}

impl Cleaner<'_> {
    /// Removes a deleted repository's refs and commits; the tokens of its branches are dropped in the transactions
    /// that remove the branches.
    async fn remove_repository(&self, id: &RepositoryId) -> Result<()> {
        let dropped = DroppedToken { at: self.context.now(), branch: None, is_destroyed: None };
        self.remove_rows(&record::branch::range(id, ""), |txn, value| {
            for token in BranchRecord::decode(value)?.tokens() {
                PendingDeletion::Token(token).schedule(txn, &dropped);
            }
            Ok(())
        })
        .await?;
        let mut txn = self.begin().await?;
        for (key, _) in braid_catalog::extend::load_pending_copies(&txn, id).await? {
            txn.delete(key);
        }
        self.commit(txn).await?;
        // Remove these after the branches: while a branch exists, rows may be added.
        for range in [removed_ranges(id), BackgroundTask::removed_lease_ranges(id)].concat() {
            self.remove_rows(&range, |_, _| Ok(())).await?;
        }
        self.forget(PendingDeletion::Repository(*id)).await
    }

    async fn remove_rows(
        &self,
        range: &KeyRange,
        also: impl Fn(&mut dyn Transaction, &Bytes) -> Result<()> + Send + Sync,
    ) -> Result<()> {
        loop {
            self.lease.keep(self.context).await?;
            let mut txn = self.begin().await?;
            let rows = txn.scan(range, ScanOptions::first(BATCH)).await?;
            if rows.is_empty() {
                return Ok(());
            }
            for (key, value) in rows {
                also(&mut *txn, &value)?;
                txn.delete(key);
            }
            self.commit(txn).await?;
        }
    }

    async fn forget(&self, dropped: PendingDeletion) -> Result<()> {
        let mut txn = self.begin().await?;
        txn.delete(dropped.key());
        self.commit(txn).await
    }

    /// Begins a transaction that commits only while the lease holds.
    async fn begin(&self) -> Result<Box<dyn Transaction>> {
        let mut txn = self.context.begin().await?;
        self.lease.check(&mut *txn).await?;
        Ok(txn)
    }

    async fn commit(&self, txn: Box<dyn Transaction>) -> Result<()> {
        finish(txn, SUBJECT).await?.into_result()
    }
}
