//! Durable copies of files that commits wrote only to the fast store.

use braid_kv::ScanOptions;
use braid_types::{Error, RefExpression, RepositoryName, Result, Time};

use crate::attempt::finish;
use crate::context::Context;
use crate::lease::Task;
use crate::load::load_repository;
use crate::record::pending_copy::{self, PendingCopy};
use crate::resolve::resolve;

/// Number of rows read at once.
const BATCH: usize = 100;

/// The result of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CopyReport {
    /// Files that were made durable.
    pub copied: usize,
    /// Files that could not be copied yet.
    pub pending: usize,
    /// The publish time of the oldest pending files.
    pub oldest: Option<Time>,
    /// The error of the first file that could not be copied.
    pub failure: Option<Error>,
}

impl Context {
    /// Makes the files that commits wrote to the [fast ranges](crate::Storage::fast_ranges) durable. Returns
    /// `None` if another node has this task.
    ///
    /// # Errors
    /// [`braid_types::Code::Conflict`] when another node took over meanwhile.
    pub async fn copy_committed(&self) -> Result<Option<CopyReport>> {
        let mut range = pending_copy::range(None);
        let mut report = CopyReport::default();
        // Usually there is nothing to do, so check before taking the lease.
        if self.snapshot().await?.scan(&range, ScanOptions::first(1)).await?.is_empty() {
            return Ok(Some(report));
        }
        let Some(mut lease) = self.take_lease(Task::Copies).await? else {
            return Ok(None);
        };
        loop {
            let rows = self.snapshot().await?.scan(&range, ScanOptions::first(BATCH)).await?;
            let Some((last, _)) = rows.last() else {
                return Ok(Some(report));
            };
            range = range.after(last);
            for (key, value) in &rows {
                lease.keep(self).await?;
                let pending = PendingCopy::decode(value)?;
                let made = self.parts.storage.make_durable(&pending.namespace, &pending.files).await;
                if let Err(error) = made {
                    report.failure.get_or_insert(error);
                    report.pending += pending.files.len();
                    report.oldest =
                        Some(report.oldest.map_or(pending.published, |at| at.min(pending.published)));
                    continue;
                }
                let mut txn = self.begin().await?;
                lease.check(&mut *txn).await?;
                txn.delete(key.clone());
                finish(txn, Task::Copies.name()).await?.into_result()?;
                report.copied += pending.files.len();
            }
        }
    }

    /// Returns whether all data of a commit and its ancestors is durable.
    pub async fn is_durable(&self, repository: &RepositoryName, reference: &RefExpression) -> Result<bool> {
        let snapshot = self.snapshot().await?;
        let repository = load_repository(&snapshot, repository).await?;
        let id = resolve(self, &snapshot, &repository, reference).await?.commit;
        let rows =
            snapshot.scan(&pending_copy::range(Some(&repository.id)), ScanOptions::first(BATCH)).await?;
        if rows.is_empty() {
            return Ok(true);
        }
        let commit = self.load_commit(&snapshot, &repository, &id).await?;
        for (_, value) in rows {
            let pending = PendingCopy::decode(&value)?;
            // Files published earlier may belong to an ancestor.
            if pending.commits.contains(&id) || pending.published <= commit.time {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
