//! Clean-up of dropped staging tokens, deleted repositories, interrupted restores and expired request
//! records.
//!
//! Each step is idempotent and may stop anywhere: the next run finds what is left. One node at a time runs
//! it, under a [lease](crate::lease) that each of its transactions checks.
//!
//! A staging token is removed in steps. First its [change log](change_log) is moved out. Its staged entries
//! are destroyed once no snapshot can see them. Before that, the store resolves all locks left by dead
//! transactions, since the key that decides one of them may be in that range. The fence stays longer: a late
//! writer must find the token sealed.

mod change_log;
mod checks;
mod requests;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::{Code, RepositoryId, Result, StagingToken};
use bytes::Bytes;

use crate::attempt::finish;
use crate::context::Context;
use crate::lease::{Lease, Task};
use crate::record::pending_deletion::{self, DroppedToken, PendingDeletion};
use crate::record::{self, BranchRecord, staged};

/// Number of rows read in one transaction or scan.
const BATCH: usize = 1000;

/// The subject of errors from the clean-up's own transactions.
const SUBJECT: &str = "clean-up";

/// Statistics of a clean-up run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CleanUpReport {
    /// Rows of change logs moved out of staging tokens.
    pub changes: usize,
    /// Staging tokens whose content was destroyed.
    pub tokens: usize,
    /// Fences destroyed, each some time after the data that it guarded.
    pub fences: usize,
    /// Deleted repositories whose records were removed.
    pub repositories: usize,
    /// Request records removed.
    pub requests: usize,
}

impl Context {
    /// Cleans up everything that is due. Where there are many request records, expired ones wait for up to an eighth of their
    /// lifetime. Returns `None` if another node has this task.
    ///
    /// # Errors
    /// [`Code::Conflict`] if another node took over; nothing was done after that. [`Code::Unavailable`] if
    /// the store could not destroy a range; the rest was cleaned up.
    #[boxed]
    pub async fn clean_up(&self) -> Result<Option<CleanUpReport>> {
        match self.take_lease(Task::CleanUp).await? {
            Some(lease) => self.clean_up_under(lease).await.map(Some),
            None => Ok(None),
        }
    }

    /// Cleans up what is due while `lease` holds.
    pub(crate) async fn clean_up_under(&self, lease: Lease) -> Result<CleanUpReport> {
        let mut run = Run { context: self, lease };
        let mut report = CleanUpReport::default();
        let mut unreachable = None;
        let mut range = pending_deletion::range();
        loop {
            let rows = self.snapshot().await?.scan(&range, ScanOptions::first(BATCH)).await?;
            let Some((last, _)) = rows.last() else {
                break;
            };
            range = range.after(last);
            for (key, value) in &rows {
                let dropped = PendingDeletion::parse_key(key)?;
                let is_range = matches!(dropped, PendingDeletion::Token(_) | PendingDeletion::Fence(_));
                if is_range && unreachable.is_some() {
                    continue;
                }
                run.lease.keep(self).await?;
                match run.clean_up(dropped, value, &mut report).await {
                    // Destroying a range needs every part of the store; the rest of the clean-up does not.
                    Err(error) if is_range && error.code() == Code::Unavailable => unreachable = Some(error),
                    done => done?,
                }
            }
        }
        run.lease.keep(self).await?;
        report.requests = run.expire_requests().await?;
        run.expire_checks().await?;
        unreachable.map_or(Ok(report), Err)
    }
}

/// A run of the clean-up, for as long as its lease holds.
struct Run<'a> {
    context: &'a Context,
    lease: Lease,
}

impl Run<'_> {
    async fn clean_up(
        &mut self,
        dropped: PendingDeletion,
        value: &[u8],
        report: &mut CleanUpReport,
    ) -> Result<()> {
        let (settings, now, at) =
            (&self.context.settings, self.context.now(), pending_deletion::decode(value)?);
        match dropped {
            PendingDeletion::Token(token) if now >= at.plus(settings.destroy_delay) => {
                self.context.check_time(now).await?;
                // No snapshot is as old as the token's last writer, so all rows are visible.
                report.changes += self.move_changes(token, DroppedToken::decode(value)?).await?;
                // That of a backup may be. A backup that begins after this check has the moved rows.
                if !self.context.backup_records().await?.iter().any(|backup| backup.is_running(now)) {
                    self.destroy_content(token).await?;
                    report.tokens += 1;
                }
            }
            PendingDeletion::Fence(token) if now >= at.plus(settings.fence_delay) => {
                self.context.check_time(now).await?;
                self.destroy_fence(token).await?;
                report.fences += 1;
            }
            PendingDeletion::Token(_) | PendingDeletion::Fence(_) => {}
            PendingDeletion::Restore(id) => self.context.clean_up_restore(id, &self.lease).await?,
            PendingDeletion::Repository(id) => {
                self.remove_repository(&id).await?;
                report.repositories += 1;
            }
        }
        Ok(())
    }

    /// Destroys a token's staged entries, which no snapshot can see any more. Its fence stays.
    async fn destroy_content(&self, token: StagingToken) -> Result<()> {
        self.destroy(staged::content_range(&token)).await?;
        let mut txn = self.begin().await?;
        txn.delete(PendingDeletion::Token(token).key());
        txn.put(PendingDeletion::Fence(token).key(), pending_deletion::encode(self.context.now()));
        self.commit(txn).await
    }

    /// Destroys a token's fence, and its staged entries again: a lagging replica may have brought some back.
    async fn destroy_fence(&self, token: StagingToken) -> Result<()> {
        self.destroy(staged::whole_range(&token)).await?;
        self.forget(PendingDeletion::Fence(token)).await
    }

    /// Destroys a range if the lease still holds. A paused holder may destroy it late, which is safe: nothing
    /// will ever refer to the range.
    async fn destroy(&self, range: KeyRange) -> Result<()> {
        self.commit(self.begin().await?).await?;
        Ok(self.context.parts.kv.destroy(range).await?)
    }

    /// Removes a deleted repository's refs and commits; the tokens of its branches are dropped in the transactions
    /// that remove the branches.
    async fn remove_repository(&self, id: &RepositoryId) -> Result<()> {
        let now = self.context.now();
        self.remove_rows(&record::branch::range(id, ""), |txn, value| {
            for token in BranchRecord::decode(value)?.tokens() {
                txn.put(PendingDeletion::Token(token).key(), pending_deletion::encode(now));
            }
            Ok(())
        })
        .await?;
        let mut txn = self.begin().await?;
        for (key, _) in crate::load::load_pending_copies(&txn, id).await? {
            txn.delete(key);
        }
        self.commit(txn).await?;
        // Remove these after the branches: while a branch exists, rows may be added.
        for range in [
            record::tag::range(id, ""),
            record::commit::range(id),
            record::repository::fence_range(id),
            KeyRange::prefix(&record::packs::key(id)),
            KeyRange::prefix(&record::gc_run::key(id)),
            record::gc::range(id),
            record::setting::range(id),
            record::import::range(Some(id)),
            record::commit_job::range(Some(id)),
            record::pull::range(id, ""),
            record::attributes::range(id),
            record::webhook::range(Some(id)),
            record::check::range(id),
            KeyRange::prefix(&record::check::checked_key(id)),
            record::ref_change::range(id),
            record::pending_changes::range(id),
            record::feed::range(id),
            record::moved_change::range(id),
        ] {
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
