//! Sealing: the open layer becomes immutable and a fresh one takes the writes.

use std::sync::Arc;

use braid_kv::{Snapshot, Timestamp, Transaction};
use braid_types::{BranchName, LayerId, Result};
use futures::try_join;

use crate::context::Context;
use crate::record::{self, BranchRecord, Layer, RepositoryRecord, SealedLayer};
use crate::transaction::attempt::{Attempt, Attempts, finish_at, repeat_if_unknown};
use crate::transaction::branch_state::is_empty;
use crate::transaction::load::load_branch;
use crate::transaction::whole_fence::hold_branch;

/// Seals the open layer of a branch if anything is staged in it. Afterwards, everything that was acknowledged
/// before the call is in a sealed layer or in the base.
pub async fn seal_branch(
    context: &Context,
    repository: &RepositoryRecord,
    branch: &BranchName,
) -> Result<()> {
    seal_after(context, &context.snapshot().await?, repository, branch).await.map(|_| ())
}

/// Like `seal`, for a caller that has just read `seen`. Returns the time of the seal, if anything was
/// sealed.
pub(crate) async fn seal_after(
    context: &Context,
    seen: &Arc<dyn Snapshot>,
    repository: &RepositoryRecord,
    branch: &BranchName,
) -> Result<Option<Timestamp>> {
    let (mut attempts, mut newest) = (Attempts::new(context), None);
    loop {
        let snapshot = newest.as_ref().unwrap_or(seen);
        let open = load_branch(snapshot, repository, branch).await?.open;
        let (is_empty, txn) = try_join!(is_empty(snapshot, &open), context.begin_exclusive())?;
        if !is_empty {
            // After an unknown outcome, the retry seals the layer that is open then, or finds it empty.
            match repeat_if_unknown(seal_open(context, txn, repository, branch).await)? {
                Attempt::Done(at) => return Ok(Some(at)),
                Attempt::LostRace(lost) => attempts.again(context, lost).await?,
            }
        } else if newest.is_some() {
            // `seen` may be older than a write that was acknowledged before this call, which a commit must include.
            return Ok(None);
        }
        newest = Some(context.snapshot().await?);
    }
}

async fn seal_open(
    context: &Context,
    mut txn: Box<dyn Transaction>,
    repository: &RepositoryRecord,
    branch: &BranchName,
) -> Result<Attempt<Timestamp>> {
    // Lock the branch record first, so that concurrent seals and head updates wait here.
    let (record, held) = hold_branch(context, &mut *txn, repository, branch).await?;
    assert!(!held.was_sealed(), "the open layer of a locked branch is sealed already");
    let record = seal_open_layer(context, record, held.lanes_used());
    held.seal(&mut *txn);
    txn.put(record::branch::key(&repository.id, branch), record.encode());
    let sealed = finish_at(txn, branch.as_str()).await?;
    if sealed.is_done() {
        context.hints().note(repository, branch, &record);
    }
    Ok(sealed)
}

/// Returns the record with its open layer sealed and replaced by a fresh one.
pub(crate) fn seal_open_layer(
    context: &Context,
    mut record: BranchRecord,
    lanes_used: usize,
) -> BranchRecord {
    record.sealed.push(create_sealed_layer(context, Layer::Staged(record.open.token)));
    record.last_layer += 1;
    context.open_next_layer(&mut record, lanes_used);
    record
}

/// Gives a layer a new random id, so that it can join a branch's sealed layers.
pub fn create_sealed_layer(context: &Context, layer: Layer) -> SealedLayer {
    SealedLayer::new(LayerId::random(context.random()), layer)
}
