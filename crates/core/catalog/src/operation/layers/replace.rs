//! The transaction that replaces consecutive sealed layers with one that shows the same content.
//!
//! Neither readers nor later commits see a difference, so no fence is needed and no writer blocks. Of two that want the same
//! layers, the second detects by their ids that they are gone.

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::{BranchName, Result};

use crate::context::Context;
use crate::context::fold_queue::Urgency;
use crate::guards::gc::{TreeAdmission, admit_trees, release_deleted};
use crate::model::branch_address::BranchAddress;
use crate::record::commit_job::{self, JobRecord};
use crate::record::pending_deletion::PendingDeletion;
use crate::record::{self, BranchRecord, RepositoryRecord, SealedLayer};
use crate::transaction::attempt::finish;
use crate::transaction::branch_state::{lock_branch, take_folded};
use crate::transaction::load::load_row;
use crate::transaction::stagers::load_stagers;
use crate::view::Reads;

/// The layers that give way to a new one.
#[derive(Clone, Copy)]
pub(super) enum Replaced<'a> {
    /// The sealed layers of this record, or those that have replaced its older ones.
    AllOf(&'a BranchRecord),
    /// Exactly these layers, unless a commit job is reading them.
    Run(&'a [SealedLayer]),
}

/// Puts `new`, with their stagers, in the place of some layers; nothing if they made no change. Returns whether it did.
#[boxed]
pub(super) async fn replace_layers(
    context: &Context,
    repository: &RepositoryRecord,
    name: &BranchName,
    replaced: Replaced<'_>,
    mut new: Option<SealedLayer>,
) -> Result<bool> {
    // Structural changes queue for this lock, so an optimistic transaction would lose to them every time.
    let mut txn = context.begin_exclusive().await?;
    let mut record = lock_branch(context, &mut *txn, repository, name).await?;
    let (at, base, taken) = match replaced {
        Replaced::AllOf(found) => (0, found.base, take_folded(found, found.sealed.len(), &mut record)),
        Replaced::Run(run) => {
            let first = job_depth(&txn, repository, name, &record).await?.unwrap_or(0);
            let is_same =
                |(one, other): (&SealedLayer, &SealedLayer)| one.id == other.id && one.layer == other.layer;
            let found =
                record.sealed.windows(run.len()).position(|layers| layers.iter().zip(run).all(is_same));
            let Some(at) = found.filter(|at| *at >= first) else { return Ok(false) };
            (at, run[0].layer.tree(), Some(record.sealed.drain(at..at + run.len()).collect()))
        }
    };
    let Some(taken) = taken else { return Ok(false) };
    let tree = new.as_ref().and_then(|new| new.layer.tree());
    if tree.is_some() {
        let row = txn.get(&record::repository::key(&repository.name)).await?;
        if let TreeAdmission::Outdated(deleted) =
            admit_trees(context, &mut *txn, repository, row.as_ref(), base, tree.as_slice()).await?
        {
            drop(txn);
            return release_deleted(context, repository, deleted).await.map(|()| false);
        }
    }
    if !keep_rows(&mut *txn, new.as_ref()).await? {
        return Ok(false);
    }
    if let Some(new) = &mut new {
        new.stagers = load_stagers(&txn, &taken).await?;
    }
    record.sealed.splice(at..at, new);
    // A join and a compaction at the same time could break the order of the layers.
    if record.has_rows_below_delta() {
        return Ok(false);
    }
    let key = record::branch::key(&repository.id, name);
    context.drop_layers(&mut *txn, &key, &taken);
    txn.put(key, record.encode());
    let is_done = finish(txn, name.as_str()).await?.is_done();
    if is_done {
        note_new_layers(context, repository, name, None, &record);
    }
    Ok(is_done)
}

/// Notes a record that this process has written, and takes on its fold if that is more urgent than `before`.
pub(crate) fn note_new_layers(
    context: &Context,
    repository: &RepositoryRecord,
    branch: &BranchName,
    before: Option<Urgency>,
    record: &BranchRecord,
) {
    context.hints().note(repository, branch, record);
    if let Some(urgency) = Urgency::of(record, context.settings.fold_layers).filter(|now| Some(*now) > before)
    {
        let at = BranchAddress::new(&repository.name, branch);
        context.hints().fold_queue().note_layers(&at, record, urgency);
    }
}

/// Returns the number of a branch's layers that a running commit job folds. Replacing any of them would waste its work.
pub(super) async fn job_depth(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &BranchName,
    branch: &BranchRecord,
) -> Result<Option<usize>> {
    let job = load_row::<JobRecord>(reads, &commit_job::key(&repository.id, name)).await?;
    Ok(job.filter(JobRecord::is_running).and_then(|job| job.depth(branch)))
}

/// Withdraws the clean-up of a new staged layer. Returns `false` if it is too late for that.
async fn keep_rows(txn: &mut dyn Transaction, new: Option<&SealedLayer>) -> Result<bool> {
    let Some(token) = new.and_then(|new| new.layer.token()) else { return Ok(true) };
    let key = PendingDeletion::Token(token).key();
    let is_pending = txn.get(&key).await?.is_some();
    txn.delete(key);
    Ok(is_pending)
}
