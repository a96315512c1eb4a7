//! The barrier: a new epoch, and a conflict for every writer that has not seen it. Writers wait for one short transaction at most.

use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    Attempt, BranchRecord, Context, finish, record, reload_repository, repeat_if_unknown, retry, scan_all,
    take_whole_fence,
};
use braid_gc::Progress;
use braid_types::Result;
use bytes::Bytes;
use futures::future::try_join_all;

use crate::job::LeasedCollection;

/// Number of branches fenced concurrently.
const AT_ONCE: usize = 16;

impl LeasedCollection<'_> {
    /// Ensures that every change decided earlier has either committed or never will, and that every reader sees the
    /// commits that have expired.
    pub(super) async fn barrier(&self, is_deleting_files: bool) -> Result<()> {
        self.next_epoch(is_deleting_files).await?;
        let branches = record::branch::range(&self.repository.id, "");
        let branches = scan_all(&self.context.snapshot().await?, branches, |key, _| Ok(key.clone())).await?;
        for branches in branches.chunks(AT_ONCE) {
            try_join_all(branches.iter().map(|key| retry(self.context, || self.fence_branch(key)))).await?;
            self.step(0).await?;
        }
        self.context.read_leases.wait_out().await;
        Ok(())
    }

    pub(super) async fn next_epoch(&self, is_deleting_files: bool) -> Result<()> {
        advance_epoch(self.context, &self.repository, Some(self), is_deleting_files).await
    }

    /// Aborts the transactions that are staging on a branch or moving its head.
    async fn fence_branch(&self, key: &Bytes) -> Result<Attempt<()>> {
        let (mut txn, wait) = (self.context.begin_exclusive().await?, self.context.settings.lock_wait);
        let Some(row) = txn.lock_for_update(key, wait).await? else { return Ok(Attempt::Done(())) };
        let open = BranchRecord::decode(&row)?.open;
        take_whole_fence(&mut *txn, key.clone(), open).lock(wait).await?.keep_open(&mut *txn);
        // The lock alone only makes others wait. A write also aborts those that have read the row before, and commit later.
        txn.put(key.clone(), row);
        repeat_if_unknown(finish(txn, self.repository.name.as_str()).await)
    }
}

/// Aborts planned commits and in-flight creations of branches and tags. With a `job`, it checks that one's lease.
pub(super) async fn advance_epoch(
    context: &Context,
    repository: &RepositoryRecord,
    job: Option<&LeasedCollection<'_>>,
    is_deleting_files: bool,
) -> Result<()> {
    let (name, wait) = (&repository.name, context.settings.lock_wait);
    retry(context, || async {
        let (mut txn, key) = (context.begin_exclusive().await?, record::repository::key(name));
        txn.lock_for_update(&key, wait).await?;
        repository.fence().exclusive(&mut *txn, wait).await?.keep_open(&mut *txn);
        let current = match job {
            Some(job) => job.join(&mut txn).await?,
            None => reload_repository(&txn, repository).await?,
        };
        txn.put(
            key,
            RepositoryRecord { gc_epoch: current.gc_epoch + 1, is_deleting_files, ..current }.encode(),
        );
        repeat_if_unknown(finish(txn, name.as_str()).await)
    })
    .await
}
