//! Removal of dropped staging tokens.
//!
//! A token goes in two steps. Its content goes once no snapshot can see it, and the feed has its change log. Its fence
//! stays longer, because a late writer must find the token sealed, and so do the notes on its uploads.
//!
//! Small tokens are deleted by transaction, many at once. A large one is destroyed as a range, which costs every store of a
//! cluster a call and bypasses snapshots. Before that, the store resolves all locks left by dead transactions, since the key
//! that decides one of them may be in that range.

use std::collections::HashSet;

use braid_catalog::extend::{DroppedToken, PendingDeletion, staged};
use braid_feature_feed::sequence_dropped;
use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::{Code, RepositoryId, Result, StagingToken};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::due::DueDeletion;
use super::{BATCH, Cleaner};
use crate::clean_up::has_running_backup;

/// The number of tokens whose keys are in memory together.
const GROUP: usize = 64;

/// The number of tokens that are read concurrently.
const READ_AT_ONCE: usize = 8;

/// A step of a token's removal that is due.
struct TokenRemovalStep {
    /// The key of `record`.
    key: Bytes,
    record: DroppedToken,
    token: StagingToken,
    is_fence: bool,
    /// The keys to delete, or `None` if the range must be destroyed.
    rows: Option<Vec<Bytes>>,
}

impl TokenRemovalStep {
    fn range(&self) -> KeyRange {
        if self.is_fence { staged::whole_range(&self.token) } else { staged::content_range(&self.token) }
    }
}

impl Cleaner<'_> {
    /// Takes the next step for each of these tokens of a repository.
    pub(super) async fn remove_tokens(&self, repository: &RepositoryId, due: &[DueDeletion]) -> Result<()> {
        let with_content = due.iter().filter(|due| matches!(due.what, PendingDeletion::Token(_)));
        let with_content: HashSet<_> = with_content.filter_map(|due| due.what.token()).collect();
        if !with_content.is_empty() {
            sequence_dropped(self.context, repository, &with_content).await?;
        }
        let mut reachable = Ok(());
        for group in due.chunks(GROUP) {
            self.lease.keep(self.context).await?;
            self.context.checked_now().await?;
            let steps = self.plan_steps(group).await?;
            let (small, large): (Vec<_>, Vec<_>) = steps.into_iter().partition(|step| step.rows.is_some());
            self.delete_small(&small).await?;
            if reachable.is_ok() {
                match self.destroy_large(large).await {
                    // Destroying a range needs every part of the store, but deleting rows does not.
                    Err(error) if error.code() == Code::Unavailable => reachable = Err(error),
                    destroyed => destroyed?,
                }
            }
        }
        reachable
    }

    /// No snapshot is as old as the last writer of a token that is due, so its rows no longer change.
    async fn plan_steps(&self, group: &[DueDeletion]) -> Result<Vec<TokenRemovalStep>> {
        let txn = self.context.begin().await?;
        let keys: Vec<_> = group.iter().map(|due| due.key.clone()).collect();
        let mut plans = Vec::new();
        for (due, row) in group.iter().zip(txn.get_many(&keys).await?) {
            if let Some((token, row)) = due.what.token().zip(row) {
                plans.push(self.plan_step(&*txn, due, token, DroppedToken::decode(&row)?));
            }
        }
        stream::iter(plans).buffered(READ_AT_ONCE).try_collect().await
    }

    async fn plan_step(
        &self,
        txn: &dyn Transaction,
        due: &DueDeletion,
        token: StagingToken,
        record: DroppedToken,
    ) -> Result<TokenRemovalStep> {
        let is_fence = matches!(due.what, PendingDeletion::Fence(_));
        let mut step = TokenRemovalStep { key: due.key.clone(), record, token, is_fence, rows: None };
        // A range that looks empty after it was destroyed may still have rows on a replica that lagged or was down. Earlier
        // releases have destroyed the content behind each of their fences.
        if !step.record.is_destroyed.unwrap_or(is_fence) {
            let most = self.context.settings.small_token_rows;
            let rows = txn.scan(&step.range(), ScanOptions::first(most + 1).keys_only()).await?;
            step.rows = (rows.len() <= most).then(|| rows.into_iter().map(|(key, _)| key).collect());
        }
        Ok(step)
    }

    /// Deletes in transactions of about [`BATCH`] rows.
    async fn delete_small(&self, steps: &[TokenRemovalStep]) -> Result<()> {
        let mut rows = 0;
        let mut first = 0;
        for (index, step) in steps.iter().enumerate() {
            rows += step.rows.as_ref().map_or(0, Vec::len);
            if rows >= BATCH || index + 1 == steps.len() {
                self.complete(&steps[first..=index]).await?;
                rows = 0;
                first = index + 1;
            }
        }
        Ok(())
    }

    async fn destroy_large(&self, mut steps: Vec<TokenRemovalStep>) -> Result<()> {
        // A backup's snapshot may still see the content. One that begins after this check has its changes in the feed.
        if steps.iter().any(|step| !step.is_fence)
            && has_running_backup(self.context, self.context.checked_now().await?).await?
        {
            steps.retain(|step| step.is_fence);
        }
        if steps.is_empty() {
            return Ok(());
        }
        self.lease.keep(self.context).await?;
        let mut txn = self.begin().await?;
        let keys: Vec<_> = steps.iter().map(|step| step.key.clone()).collect();
        let mut records = txn.get_many(&keys).await?.into_iter();
        steps.retain(|_| records.next().flatten().is_some());
        for step in steps.iter().filter(|step| step.record.is_destroyed != Some(true)) {
            txn.put(
                step.key.clone(),
                DroppedToken { is_destroyed: Some(true), ..step.record.clone() }.encode(),
            );
        }
        self.commit(txn).await?;
        for step in &steps {
            self.lease.keep(self.context).await?;
            // A paused holder may destroy the range late, which is safe: nothing will ever refer to it.
            self.context.parts.kv.destroy(step.range()).await?;
        }
        self.complete(&steps).await
    }

    /// Deletes the rows and the records of steps, and schedules the removal of the fences that are left.
    async fn complete(&self, steps: &[TokenRemovalStep]) -> Result<()> {
        let now = self.context.now();
        let mut txn = self.begin().await?;
        for step in steps {
            step.rows.iter().flatten().for_each(|key| txn.delete(key.clone()));
            txn.delete(step.key.clone());
            if !step.is_fence {
                let branch = step.record.branch.clone();
                let fence = DroppedToken { at: now, branch, is_destroyed: Some(step.rows.is_none()) };
                PendingDeletion::Fence(step.token).schedule(&mut *txn, &fence);
            }
        }
        self.commit(txn).await?;
        let fences = steps.iter().filter(|step| step.is_fence).count();
        let mut report = self.report.lock();
        report.fences += fences;
        report.tokens += steps.len() - fences;
        Ok(())
    }
}
