//! Plans that wait for checks: their commits are stored without a ref, and later plans are made on top of them.

use std::time::Duration;

use braid_types::Result;

use super::plan::PublishPlan;
use super::publish::acquire_lanes;
use crate::context::Context;
use crate::guards::checks::turn_hooks_on;
use crate::guards::gc::{TreeAdmission, admit_trees, release_deleted};
use crate::guards::hook_files::has_hook_files;
use crate::record::check::{CheckKey, CheckedRepository, PreparedCommit, checked_key};
use crate::record::pending_copy::{self, PendingCopy};
use crate::record::{self, BranchRecord, HookMode, RepositoryRecord, Row};
use crate::transaction::attempt::{Attempt, finish, repeat_if_unknown, retry};
use crate::transaction::load::load_branch;
use crate::view::Reads;

/// Time for which a prepared commit can be read, and is safe from collections.
const LIFETIME: Duration = Duration::from_secs(2 * 3600);

impl PublishPlan<'_> {
    /// Makes an empty plan see a branch as `earlier` leaves it. That must have no other branch, and commit no layers.
    pub(super) async fn continue_after(&mut self, earlier: &mut Self) -> Result<()> {
        for (key, update) in &earlier.updates {
            let stored = load_branch(&self.draft, &update.repository, &update.name).await?;
            let (head, base) = (update.planned.head, update.planned.base);
            self.draft.put(key.clone(), BranchRecord { head, base, ..stored }.encode());
        }
        self.set_known_ancestors(earlier.take_known_ancestors());
        Ok(())
    }

    /// Lets the plan read the commits of another.
    pub(super) fn see_commits_of(&mut self, other: &Self) {
        other.commits.iter().for_each(|(key, row)| self.draft.put(key.clone(), row.clone()));
    }

    /// Returns whether a plan that [continues](Self::continue_after) this one can be published with it.
    pub(super) fn can_append(&self, later: &Self) -> bool {
        later.rows.keys().all(|key| !self.rows.contains_key(key))
    }

    /// Adds such a plan, which must share this one's uploads.
    pub(super) fn append(&mut self, later: Self) {
        for (update, later) in self.updates.values_mut().zip(later.updates.into_values()) {
            (update.planned, update.foreign) = (later.planned, update.foreign || later.foreign);
            update.made.extend(later.made);
        }
        self.commits.extend(later.commits);
        self.rows.extend(later.rows);
        self.log.extend(later.log);
        self.verdicts.extend(later.verdicts);
    }

    /// Makes the publish delete the prepared rows of its commits.
    pub(super) fn end_preparation(&mut self) {
        for update in self.updates.values() {
            let key = |(id, _): &(braid_types::CommitId, _)| {
                CheckKey::Prepared.key(&update.repository.id, &[id.as_bytes()])
            };
            self.verdicts.extend(update.made.iter().map(|made| (key(made), None)));
        }
    }

    /// Turns on the hooks of the repositories whose first hook files the plan brings. Returns whether it did, and is outdated.
    pub(super) async fn turn_hooks_on(&self) -> Result<bool> {
        let mut is_outdated = false;
        for update in self.updates.values().filter(|update| update.repository.checks.hooks == HookMode::Auto)
        {
            let Some(by) = self.log.first().map(|planned| &planned.by) else { continue };
            match has_hook_files(self.ranges(&update.repository).await?, update.planned.base).await {
                Ok(true) => {
                    turn_hooks_on(self.context, &update.repository, by).await?;
                    is_outdated = true;
                }
                Err(error) if error.is_retryable() => return Err(error),
                // A tree that is damaged there has no hook that could run.
                Ok(false) | Err(_) => {}
            }
        }
        Ok(is_outdated)
    }
}

/// Stores the commits of plans that share their uploads as prepared. Returns `false` if a collection has made their trees unsafe.
///
/// The transaction passes the repositories' fences, so the barrier of a collection either stops it or sees the commits.
pub(super) async fn store_prepared(context: &Context, plans: &[&PublishPlan<'_>]) -> Result<bool> {
    for plan in plans {
        plan.finish_uploads().await?;
    }
    retry(context, || async { repeat_if_unknown(Box::pin(try_store(context, plans)).await) }).await
}

async fn try_store(context: &Context, plans: &[&PublishPlan<'_>]) -> Result<Attempt<bool>> {
    let mut repositories: Vec<&RepositoryRecord> =
        plans.iter().flat_map(|plan| plan.repositories()).collect();
    repositories.sort_by_key(|repository| repository.id);
    repositories.dedup_by_key(|repository| repository.id);
    let lanes = acquire_lanes(context, repositories.clone()).await;
    let (mut txn, expires) = (context.begin().await?, context.now().plus(LIFETIME).seconds);
    let mut rows = std::collections::BTreeMap::new();
    for repository in repositories {
        repository.fence().shared(&mut *txn, lanes[&repository.id].lane()).await?;
        // The clean-up looks for expired commits only in repositories that have this row.
        let listed = checked_key(&repository.id);
        if repository.checks.revision == 0 && txn.get(&listed).await?.is_none() {
            txn.put(
                listed,
                CheckedRepository { name: repository.name.to_string(), ..Default::default() }.to_row(),
            );
        }
        rows.insert(repository.id, txn.get(&record::repository::key(&repository.name)).await?);
    }
    for plan in plans {
        for update in plan.updates.values() {
            let (repository, trees) = (&update.repository, update.trees());
            let current = rows[&repository.id].as_ref();
            if let TreeAdmission::Outdated(deleted) =
                admit_trees(context, &mut *txn, repository, current, update.found.base, &trees).await?
            {
                drop(txn);
                release_deleted(context, repository, deleted).await?;
                return Ok(Attempt::Done(false));
            }
            for (id, _) in &update.made {
                let row = plan.draft.get(&record::commit::key(&repository.id, id)).await?.unwrap_or_default();
                txn.put(
                    CheckKey::Prepared.key(&repository.id, &[id.as_bytes()]),
                    PreparedCommit { row, expires }.to_row(),
                );
            }
        }
    }
    // Other commits can take these files, even if the plans are never published.
    for pending in plans.last().map(|plan| plan.pending_copies()).unwrap_or_default() {
        let key = pending_copy::queue_key(txn.timestamp(), context.random().bytes());
        txn.put(key, PendingCopy { commits: Vec::new(), ..pending }.encode());
    }
    Ok(finish(txn, "prepared commits").await?.map(|()| true))
}
