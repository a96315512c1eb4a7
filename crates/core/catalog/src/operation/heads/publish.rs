//! Publishing of plans. Heads move in one transaction, provided that no branch has changed since planning.

use std::collections::{BTreeMap, BTreeSet};

use braid_kv::{HeldFence, LaneGuard, Mode, Prefetch, Transaction};
use braid_types::{Code, Error, MetarangeId, RepositoryId, Result};
use bytes::Bytes;

use super::plan::{BranchUpdate, PlannedMove, PlannedTag, PublishPlan};
use super::tags;
use crate::context::Context;
use crate::guards::gc::{TreeAdmission, admit_trees_of_commits, release_deleted};
use crate::guards::reuse::note_uncommitted_trees;
use crate::model::branch_address::BranchAddress;
use crate::operation::layers::deferred_seal::DeferredSeal;
use crate::ports::checker::write_rows;
use crate::record::branch_owner::Term;
use crate::record::gc::GcKey;
use crate::record::reflog::ReflogDate;
use crate::record::request::StoredRequestResult;
use crate::record::{self, BranchRecord, RepositoryRecord, SealedLayer, staged};
use crate::transaction::attempt::{Attempt, Attempts, build_lost_race_error};
use crate::transaction::branch_state::{is_clean, take_folded};
use crate::transaction::load::load_writable;
use crate::transaction::reflog::{LoggedMove, load_newest_date};
use crate::transaction::whole_fence::take_whole_fence;
use crate::transaction::write::{RequestTransaction, WriteRequest, log_move};

/// Outcome of a publish that did not fail.
#[derive(Debug)]
pub(crate) enum PublishOutcome {
    /// The whole plan was published.
    Published,
    /// No effect: a branch whose content would change has uncommitted changes.
    Dirty(BranchAddress),
    /// No effect, and the plan is obsolete: a branch has changed since planning, or one of the requests has
    /// already completed.
    Outdated(Error),
}

fn outdated(subject: &str) -> Attempt<PublishOutcome> {
    Attempt::Done(PublishOutcome::Outdated(build_lost_race_error(subject)))
}

/// How a publish is retried.
pub(crate) struct Retries<'a> {
    pub(crate) attempts: &'a mut Attempts,
    /// Set when an attempt has an unknown outcome.
    pub(crate) in_doubt: &'a mut bool,
    /// Whether the branches are locked after an unknown outcome, as they are after a lost race.
    pub(crate) locks_in_doubt: bool,
}

/// A request that a publish completes.
pub(crate) struct Completion<'a> {
    pub(crate) request: WriteRequest<'a>,
    pub(crate) answer: StoredRequestResult,
    /// The term under which another process forwarded the request. It must last.
    pub(crate) term: Option<&'a Term>,
}

/// Lanes of the fences of repositories; held until the transaction ends.
type Lanes = BTreeMap<RepositoryId, LaneGuard>;

/// The dates of the newest entries in the reflog that have the names of new tags.
type TagDates<'a> = BTreeMap<(RepositoryId, &'a str), ReflogDate>;

/// Acquires lanes in order, to avoid deadlocks. Call it before the transaction begins, whose snapshot must include the lanes'
/// last writes.
pub(super) async fn acquire_lanes(context: &Context, repositories: Vec<&RepositoryRecord>) -> Lanes {
    let fences: BTreeMap<RepositoryId, u16> =
        repositories.into_iter().map(|repository| (repository.id, repository.fence_lanes)).collect();
    let mut lanes = Lanes::new();
    for (id, count) in fences {
        lanes.insert(id, context.lanes(id.as_bytes(), count).acquire().await);
    }
    lanes
}

impl PublishPlan<'_> {
    /// Publishes the plan, retrying lost races while it is still valid. The next attempt resolves an unknown
    /// outcome: all attempts write the results of the same requests, so at most one commits, and later ones find
    /// its results.
    pub(crate) async fn publish(
        &self,
        completions: &[Completion<'_>],
        retries: Retries<'_>,
    ) -> Result<PublishOutcome> {
        let (context, mut has_lost) = (self.context, false);
        loop {
            let attempt = self.try_publish(completions, has_lost).await;
            if self.deferred_seal.is_some()
                && matches!(attempt, Ok(Attempt::LostRace(_) | Attempt::Done(PublishOutcome::Outdated(_))))
            {
                self.updates
                    .values()
                    .for_each(|update| context.hints().note_lost(&update.address(), context.now()));
            }
            let lost = match attempt {
                Ok(Attempt::Done(outcome)) => return Ok(outcome),
                Ok(Attempt::LostRace(lost)) => {
                    has_lost = true;
                    lost
                }
                Err(unknown) if unknown.code() == Code::OutcomeUnknown => {
                    *retries.in_doubt = true;
                    has_lost |= retries.locks_in_doubt;
                    unknown
                }
                Err(error) => return Err(error),
            };
            retries.attempts.again(context, lost).await?;
        }
    }

    /// Makes one attempt to publish the plan atomically with the results of its requests.
    ///
    /// A branch whose own layers were committed looks unchanged to readers, so it needs no fence, and layers
    /// sealed since then stay. For every other branch the fence is taken once, however many steps there are.
    ///
    /// A plan that `has_lost` a race always locks its branches: structural changes queue for that lock, and would win
    /// every time.
    pub(crate) async fn try_publish(
        &self,
        completions: &[Completion<'_>],
        has_lost: bool,
    ) -> Result<Attempt<PublishOutcome>> {
        self.finish_uploads().await?;
        let lanes = acquire_lanes(self.context, self.tags.iter().map(|tag| &tag.repository).collect()).await;
        let mut keys: Vec<Bytes> = completions.iter().map(|done| done.request.key()).collect();
        let mut terms: Vec<&Term> = completions.iter().filter_map(|done| done.term).collect();
        terms.dedup_by_key(|term| term.number);
        keys.extend(terms.iter().map(|term| term.key.clone()));
        keys.extend(self.updates.values().map(|update| record::repository::key(&update.repository.name)));
        let locks = has_lost || !self.is_compared_only();
        let mut txn = self.begin(&keys, locks).await?;
        // Lock these before the branches: a later lock would advance the read timestamp past the branch
        // reads.
        let mut rows = Vec::with_capacity(self.rows.len());
        for (key, row) in &self.rows {
            let found = txn.lock_for_update(key, self.context.settings.lock_wait).await?;
            match row.changed(found.as_ref()) {
                Some(changed) => rows.push((key.clone(), changed)),
                None => return Ok(outdated(&row.subject)),
            }
        }
        for key in BTreeSet::from_iter(self.reviews.iter().flat_map(|reviews| &reviews.status_lock)) {
            txn.lock_for_update(key, self.context.settings.lock_wait).await?;
        }
        // Whoever changes an approval locks the pull request, which is among the rows.
        for reviews in &self.reviews {
            if !Box::pin(reviews.are_in(&txn)).await? {
                return Ok(outdated("the review"));
            }
        }
        let mut records = Vec::with_capacity(self.updates.len());
        for update in self.updates.values() {
            match update.enter(self.context, &mut txn, locks, self.deferred_seal.as_ref()).await? {
                BranchCheck::As(record, folded) => records.push((*record, folded)),
                BranchCheck::Another => return Ok(outdated(update.name.as_str())),
                BranchCheck::Dirty => return Ok(Attempt::Done(PublishOutcome::Dirty(update.address()))),
            }
        }
        let mut tag_dates = TagDates::new();
        for tag in &self.tags {
            if !tag.enter(self.context, &lanes, &mut txn).await? {
                return Ok(outdated(tag.name.as_str()));
            }
            let name = tag.name.as_str();
            let newest = load_newest_date(&txn, &tag.repository.id, name).await?;
            tag_dates.extend(newest.map(|date| ((tag.repository.id, name), date)));
        }
        // Read last: the locks have advanced the read timestamp, and all earlier commits must be visible.
        let read = txn.get_many(&keys).await?;
        let (results, rest) = read.split_at(completions.len());
        let (owners, repositories) = rest.split_at(terms.len());
        for (term, owner) in terms.iter().zip(owners) {
            if !term.lasts(owner.as_ref())? {
                return Ok(outdated("the owner"));
            }
        }
        if results.iter().any(Option::is_some) && self.is_answered(completions, &txn).await? {
            return Ok(outdated("the request"));
        }
        for (update, repository) in self.updates.values().zip(repositories) {
            if !update.has_rules_of(repository.as_ref())? {
                return Ok(outdated(update.name.as_str()));
            }
            if let TreeAdmission::Outdated(deleted) =
                update.admit(self.context, &mut *txn, repository.as_ref()).await?
            {
                drop(txn);
                release_deleted(self.context, &update.repository, deleted).await?;
                return Ok(outdated(update.name.as_str()));
            }
        }
        self.log_moves(&mut txn, &mut records, &tag_dates);
        self.write(&mut txn, &records);
        for (key, row) in rows {
            txn.put(key, row);
        }
        for Completion { request, answer, .. } in completions {
            request.record(self.context, &mut txn, answer.clone());
        }
        terms.iter().for_each(|term| term.rely_on(&mut *txn));
        let ended = txn.finish(&self.subject()).await?;
        self.updates.values().for_each(|update| self.context.tails.wake(&update.repository.id));
        for (update, (record, _)) in self.updates.values().zip(&records).filter(|_| ended.is_done()) {
            self.context.hints().note(&update.repository, &update.name, record);
        }
        Ok(ended.map(|()| PublishOutcome::Published))
    }

    async fn begin(&self, requests: &[Bytes], locks: bool) -> Result<RequestTransaction> {
        if locks {
            return self.context.begin_write(Mode::Pessimistic).await;
        }
        let mut reads = Prefetch::keys(requests.iter().chain(self.updates.keys()).cloned());
        for update in self.updates.values() {
            reads = reads.scans(match &self.deferred_seal {
                Some(seal) => Some((seal.before.open.fence().range(), usize::from(u16::MAX))),
                None => update.foreign.then(|| staged::start(&update.found.open, 1)),
            });
        }
        self.context.begin_write_with(Mode::Optimistic, reads).await
    }

    /// A single branch is only compared, unless flattening or writers compete for it.
    fn is_compared_only(&self) -> bool {
        let is_quiet = |update: &BranchUpdate| {
            update.folded <= self.context.settings.fold_layers
                && (!update.foreign || self.context.is_optimistic(&update.address()))
        };
        self.updates.len() == 1
            && self.tags.is_empty()
            && self.rows.is_empty()
            && self.reviews.is_empty()
            && self.updates.values().all(is_quiet)
    }

    /// Returns whether any of the requests has a stored result that has not expired.
    async fn is_answered(&self, completions: &[Completion<'_>], txn: &RequestTransaction) -> Result<bool> {
        for Completion { request, .. } in completions {
            // A request id reused by another request is detected during replanning.
            match request.replay(self.context, txn).await {
                Ok(None) => {}
                Ok(Some(_)) => return Ok(true),
                Err(error) if error.code() == Code::RequestIdReused => return Ok(true),
                Err(error) => return Err(error),
            }
        }
        Ok(false)
    }

    fn write(&self, txn: &mut RequestTransaction, records: &[(BranchRecord, Vec<SealedLayer>)]) {
        for (key, commit) in &self.commits {
            txn.put(key.clone(), commit.clone());
        }
        for (key, (record, folded)) in self.updates.keys().zip(records) {
            txn.put(key.clone(), record.encode());
            self.context.drop_layers(&mut **txn, key, folded);
        }
        write_rows(&mut **txn, &self.verdicts);
        for pending in self.pending_copies() {
            let key = record::pending_copy::queue_key(txn.timestamp(), self.context.random().bytes());
            txn.put(key, pending.encode());
        }
        for tag in &self.tags {
            txn.insert(record::tag::key(&tag.repository.id, &tag.name), record::tag::encode(&tag.commit));
        }
    }

    /// Writes the change log and the reflog, and dates the records of the branches that move.
    fn log_moves(
        &self,
        txn: &mut RequestTransaction,
        records: &mut [(BranchRecord, Vec<SealedLayer>)],
        tag_dates: &TagDates<'_>,
    ) {
        let mut branches: BTreeMap<_, _> = self.updates.keys().zip(records).collect();
        for (place, PlannedMove { repository, by, action, what, .. }) in (0..).zip(&self.log) {
            let action = *action;
            if let Some((branch, _)) = branches.get_mut(&record::branch::key_of(repository, &what.name)) {
                let moved = LoggedMove::of_branch(what.clone(), action, branch);
                branch.moved = Some(log_move(self.context, txn, repository, place, by, moved));
            } else {
                let previous = tag_dates.get(&(*repository, what.name.as_str())).copied();
                log_move(
                    self.context,
                    txn,
                    repository,
                    place,
                    by,
                    LoggedMove::of_tag(what.clone(), action, previous),
                );
            }
        }
    }

    /// Returns the subject of errors: the first branch or tag.
    fn subject(&self) -> String {
        let branch = self.updates.values().next().map(|update| update.name.to_string());
        branch.or_else(|| self.tags.first().map(|tag| tag.name.to_string())).unwrap_or_default()
    }
}

impl BranchUpdate {
    /// Adds the branch to a transaction. If the transaction locks anything, `locks` is set for every branch,
    /// because each lock advances the read timestamp.
    async fn enter(
        &self,
        context: &Context,
        txn: &mut RequestTransaction,
        locks: bool,
        seal: Option<&DeferredSeal>,
    ) -> Result<BranchCheck> {
        let key = record::branch::key(&self.repository.id, &self.name);
        let current = match locks {
            true => txn.lock_for_update(&key, context.settings.lock_wait).await?,
            false => txn.get(&key).await?,
        };
        let Some(mut left) = current.map(|row| BranchRecord::decode(&row)).transpose()? else {
            return Ok(BranchCheck::Another);
        };
        if let Some(seal) = seal {
            if left != seal.before || !seal.apply(hold(context, txn, &key, &left, locks).await?, &mut **txn) {
                return Ok(BranchCheck::Another);
            }
            left = seal.after.clone();
        }
        let Some(folded) = take_folded(&self.found, self.folded, &mut left) else {
            return Ok(BranchCheck::Another);
        };
        left.sealed.splice(..0, self.kept.clone());
        if self.foreign {
            let held = hold(context, txn, &key, &left, locks).await?;
            if !is_clean(txn, &left).await? {
                return Ok(BranchCheck::Dirty);
            }
            context.release_empty_layer(&mut **txn, held, &key, &mut left);
        }
        left.reset_at = left.reset_at.max(self.planned.reset_at);
        Ok(BranchCheck::As(
            Box::new(BranchRecord { head: self.planned.head, base: self.planned.base, ..left }),
            folded,
        ))
    }

    /// Protects the new commits from garbage collection.
    async fn admit(
        &self,
        context: &Context,
        txn: &mut dyn Transaction,
        repository: Option<&Bytes>,
    ) -> Result<TreeAdmission> {
        if self.repository.gc_epoch > 0 {
            // With an explicit date, a commit can be recreated after it has expired.
            self.made
                .iter()
                .for_each(|(id, _)| txn.delete(GcKey::Expiry.key(&self.repository.id, id.as_bytes())));
        }
        let kept = self.kept.as_ref().and_then(|kept| kept.layer.tree());
        note_uncommitted_trees(txn, &self.repository.id, kept.as_slice());
        admit_trees_of_commits(context, txn, &self.repository, repository, self.found.base, &self.trees())
            .await
    }

    /// Returns the trees that it brings.
    pub(super) fn trees(&self) -> Vec<MetarangeId> {
        let kept = self.kept.as_ref().and_then(|kept| kept.layer.tree());
        self.made.iter().filter_map(|(_, tree)| *tree).chain(kept).collect()
    }

    /// Returns whether the repository's row has the checks, protection and state that the update was planned under.
    /// A missing row counts as unchanged, because a new plan would not help. The fences decide whether the repository still exists.
    fn has_rules_of(&self, row: Option<&Bytes>) -> Result<bool> {
        let current =
            row.map(|row| RepositoryRecord::decode(self.repository.name.clone(), row)).transpose()?;
        let RepositoryRecord { checks, state, protection, .. } = &self.repository;
        Ok(current
            .is_none_or(|now| (&now.checks, &now.state, &now.protection) == (checks, state, protection)))
    }

    fn address(&self) -> BranchAddress {
        BranchAddress::new(&self.repository.name, &self.name)
    }
}

/// Takes the fence of a branch's open layer exclusively.
async fn hold(
    context: &Context,
    txn: &mut RequestTransaction,
    key: &Bytes,
    branch: &BranchRecord,
    locks: bool,
) -> Result<HeldFence> {
    let fence = take_whole_fence(&mut **txn, key.clone(), branch.open);
    match locks {
        true => fence.lock(context.settings.lock_wait).await,
        false => fence.read().await,
    }
}

/// Whether a branch can still be published to.
enum BranchCheck {
    /// This record can be published, in place of these layers.
    As(Box<BranchRecord>, Vec<SealedLayer>),
    /// The branch has changed since planning.
    Another,
    /// The branch must be clean but has uncommitted changes.
    Dirty,
}

impl PlannedTag {
    /// Returns whether the tag can still be created, and ensures that this holds at commit time.
    async fn enter(&self, context: &Context, lanes: &Lanes, txn: &mut RequestTransaction) -> Result<bool> {
        let repository = match load_writable(context, txn, &self.repository.name).await {
            Ok(repository)
                if (repository.id, repository.gc_epoch, repository.checks)
                    == (self.repository.id, self.repository.gc_epoch, self.repository.checks) =>
            {
                repository
            }
            // Replanning finds the reason.
            Err(error) if error.is_retryable() => return Err(error),
            _ => return Ok(false),
        };
        repository.fence().shared(&mut **txn, lanes[&repository.id].lane()).await?;
        match tags::refuse_taken_name(txn, &repository, &self.name).await {
            Ok(()) => {}
            Err(error) if error.is_retryable() => return Err(error),
            Err(_) => return Ok(false),
        }
        tags::keep_from_branches(&mut **txn, &repository, &self.name);
        Ok(true)
    }
}
