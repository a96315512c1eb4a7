//! Checks and updates of a branch's record and layers.

use braid_kv::{ScanOptions, Transaction};
use braid_types::{BranchName, Code, Error, LayerId, Result, StagingToken};
use bytes::Bytes;

use crate::context::Context;
use crate::record::branch::list_sealed_tokens;
use crate::record::pending_deletion::{DroppedToken, PendingDeletion};
use crate::record::{self, BranchRecord, OpenLayer, RepositoryRecord, SealedLayer, staged};
use crate::transaction::load::build_no_branch_error;
use crate::view::Reads;

/// Reads a branch's record and locks it for update.
pub(crate) async fn lock_branch(
    context: &Context,
    txn: &mut dyn Transaction,
    repository: &RepositoryRecord,
    name: &BranchName,
) -> Result<BranchRecord> {
    let key = record::branch::key(&repository.id, name);
    let value = txn.lock_for_update(&key, context.settings.lock_wait).await?;
    BranchRecord::decode(&value.ok_or_else(|| build_no_branch_error(repository, name))?)
}

/// Returns whether an open layer has no staged entries.
pub(crate) async fn is_empty(reads: &dyn Reads, open: &OpenLayer) -> Result<bool> {
    let first = reads.scan(&staged::range(&open.token), ScanOptions::first(1).keys_only()).await?;
    Ok(first.is_empty())
}

/// Returns whether a branch has no uncommitted changes. Reliable only in a transaction that holds the open
/// layer's fence.
pub async fn is_clean(reads: &dyn Reads, record: &BranchRecord) -> Result<bool> {
    Ok(record.sealed.is_empty() && is_empty(reads, &record.open).await?)
}

/// Removes the layers from `current` whose content was folded from the first `folded` layers of `found`, and
/// returns them. `None` if the branch has changed in another way than by newer layers or by flattening older ones.
///
/// The content at a layer never changes while the layer and the base stay, so only the newest one must be there.
/// If compaction has joined it with newer ones, their delta stays: applying its older changes again has no effect.
pub(crate) fn take_folded(
    found: &BranchRecord,
    folded: usize,
    current: &mut BranchRecord,
) -> Option<Vec<SealedLayer>> {
    if (current.incarnation, current.head, current.base) != (found.incarnation, found.head, found.base) {
        return None;
    }
    let folded = &found.sealed[..folded];
    let is_partly_folded = |delta: &SealedLayer| {
        delta.layer.is_delta()
            && folded.iter().any(|layer| layer.oldest() == delta.oldest())
            && folded.iter().all(|layer| layer.id != delta.id)
    };
    let depth = depth(current, folded.last().map(|layer| layer.id))
        .or_else(|| current.sealed.iter().position(is_partly_folded))?;
    Some(current.sealed.drain(..depth).collect())
}

/// Returns the number of a branch's sealed layers up to and including this one.
pub(crate) fn depth(record: &BranchRecord, newest: Option<LayerId>) -> Option<usize> {
    match newest {
        None => Some(0),
        Some(id) => record.sealed.iter().position(|layer| layer.id == id).map(|at| at + 1),
    }
}

/// Returns the error for a branch that must have no uncommitted changes.
pub(crate) fn build_dirty_branch_error(branch: &BranchName) -> Error {
    let message = format!("branch '{branch}' has uncommitted changes: commit or reset them first");
    Error::new(Code::DirtyBranch, branch.as_str(), message)
}

impl Context {
    /// Schedules the tokens of folded layers for clean-up. `branch` is the branch's key.
    pub(crate) fn drop_layers(&self, txn: &mut dyn Transaction, branch: &Bytes, folded: &[SealedLayer]) {
        self.drop_tokens(txn, branch, list_sealed_tokens(folded));
    }

    /// Schedules staging tokens for clean-up. `branch` is the branch's key.
    pub(crate) fn drop_tokens(
        &self,
        txn: &mut dyn Transaction,
        branch: &Bytes,
        tokens: impl IntoIterator<Item = StagingToken>,
    ) {
        let record = DroppedToken::of(branch, self.now());
        for token in tokens {
            PendingDeletion::Token(token).schedule(txn, &record);
        }
    }
}
