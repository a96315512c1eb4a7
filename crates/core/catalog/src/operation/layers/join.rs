//! Joining, which makes room on a full branch while its fold takes long or has not begun.
//!
//! Long folds keep to the oldest layers. A join replaces some of the others with one staged layer, to which it writes their
//! changes entry by entry, as if the directories had been small. Its cost depends only on what those layers change.
//!
//! The new layer has a row for every path that any of them changed, even if a later one undid that. Like every staged layer, it can
//! therefore be applied again to a commit that has some of its changes.

use std::ops::Range;
use std::sync::Arc;

use async_stream::try_stream;
use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_tree::{Change, Cursor, RangeStore};
use braid_types::{BranchName, Result, StagingToken, limits};
use bytes::Bytes;
use futures::TryStreamExt;

use super::replace::{Replaced, job_depth};
use crate::context::Context;
use crate::context::fold_queue::NEARLY_FULL;
use crate::model::branch_address::BranchAddress;
use crate::operation::layers::replace::replace_layers;
use crate::operation::parts::check_moved_path;
use crate::record::branch::build_widest_fence;
use crate::record::pending_deletion::{DroppedToken, PendingDeletion};
use crate::record::{self, BranchRecord, Layer, RepositoryRecord, SealedLayer, staged};
use crate::transaction::attempt::finish;
use crate::transaction::load::{load_branch, load_writable};
use crate::view::{Changes, Composed, Reads, Stack, View, staged_changes};

/// Limits on the rows of one transaction.
const BATCH_ROWS: usize = 1_000;
const BATCH_BYTES: usize = 1 << 20;

/// The cost of any join, in rows. It makes one join of many small layers cheaper than several.
const OVERHEAD: u64 = 5_000;

/// A branch as one snapshot shows it.
struct Join<'a> {
    context: &'a Context,
    repository: RepositoryRecord,
    name: &'a BranchName,
    branch: BranchRecord,
    snapshot: Arc<dyn Snapshot>,
    ranges: Arc<dyn RangeStore>,
}

/// Returns whether a branch can take this many more layers. There is room above a commit job even if that began on a full branch.
pub(crate) async fn has_room(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &BranchName,
    branch: &BranchRecord,
    layers: usize,
) -> Result<bool> {
    let wanted = branch.sealed.len() + layers;
    if wanted <= limits::LAYERS {
        return Ok(true);
    }
    let depth = job_depth(reads, repository, name, branch).await?;
    let above_job = limits::LAYERS - NEARLY_FULL;
    Ok(depth.is_some_and(|depth| wanted <= (depth + above_job).min(2 * limits::LAYERS)))
}

/// Joins some of the layers that no long fold is reading, and returns whether it did. A failure is only logged, because
/// the caller can still wait for the fold.
pub(crate) async fn make_room(context: &Context, at: &BranchAddress) -> bool {
    join_layers(context, at, NEARLY_FULL).await.unwrap_or_else(|error| {
        let BranchAddress { repository, branch } = at;
        tracing::warn!(%repository, %branch, %error, "joining the layers of a full branch failed");
        false
    })
}

/// Joins layers above those of the commit job, or above the `spared` oldest ones if there is no job.
#[boxed]
pub async fn join_layers(context: &Context, at: &BranchAddress, spared: usize) -> Result<bool> {
    let name = &at.branch;
    let snapshot = context.snapshot().await?;
    let repository = load_writable(context, &snapshot, &at.repository).await?;
    let branch = load_branch(&snapshot, &repository, name).await?;
    let spared = job_depth(&snapshot, &repository, name, &branch).await?.unwrap_or(spared);
    let newest_delta = branch.sealed.iter().rposition(|sealed| sealed.layer.is_delta());
    let first = spared.max(newest_delta.map_or(0, |at| at + 1));
    let ranges = context.ranges(&repository).await?;
    let join = Join { context, repository, name, branch, snapshot, ranges };
    let mut costs = Vec::new();
    for index in first..join.branch.sealed.len() {
        costs.push(join.cost(index).await?);
    }
    match cheapest_run(&costs, context.settings.join_entries) {
        Some(run) => join.replace(first + run.start..first + run.end).await,
        None => Ok(false),
    }
}

impl Join<'_> {
    /// Returns the view of the oldest `depth` layers.
    fn view(&self, depth: usize) -> View {
        let layers = self.branch.sealed[..depth].iter().rev().map(|sealed| sealed.layer.clone());
        View::new(Stack::of(layers, self.branch.base), Arc::clone(&self.ranges))
    }

    /// Returns an upper bound of the number of a layer's [changes](Self::changes), unless that is too many for any join.
    async fn cost(&self, index: usize) -> Result<u64> {
        let layer = &self.branch.sealed[index].layer;
        if let Some(token) = layer.token() {
            return Ok(build_widest_fence(token).numbers_given(&*self.snapshot).await?);
        }
        let mut cost = 0;
        for prefix in prefixes(layer) {
            for view in [self.view(index), self.view(index + 1)] {
                let Some(left) = self.context.settings.join_entries.checked_sub(cost) else { break };
                cost += view.stored_under(&self.snapshot, &prefix, left).await?;
            }
        }
        Ok(cost)
    }

    /// Returns the effect of a layer on those below it. Of two changes of a path, the later one counts.
    fn changes(&self, index: usize) -> Changes {
        let layer = &self.branch.sealed[index].layer;
        if layer.token().is_some() {
            return staged_changes(
                &self.snapshot,
                &self.ranges,
                &Stack::of([layer.clone()], None).pieces()[0],
            );
        }
        let cursor = |depth, prefix: &[u8]| {
            let pieces = self.view(depth).stack.pieces_under(prefix);
            Composed::new(Arc::clone(&self.snapshot), Arc::clone(&self.ranges), pieces)
        };
        let sides: Vec<_> =
            prefixes(layer).iter().map(|prefix| (cursor(index, prefix), cursor(index + 1, prefix))).collect();
        Box::pin(try_stream! {
            for (mut hidden, mut seen) in sides {
                while let Some(record) = hidden.next().await? {
                    yield Change::delete(record.key);
                }
                while let Some(record) = seen.next().await? {
                    yield Change::from(record);
                }
            }
        })
    }

    async fn replace(&self, run: Range<usize>) -> Result<bool> {
        let token = StagingToken::random(self.context.random());
        self.schedule_clean_up(token).await?;
        let mut batch = Vec::new();
        let mut bytes = 0;
        for index in run.clone() {
            let mut changes = self.changes(index);
            while let Some(Change { key, value }) = changes.try_next().await? {
                check_moved_path(&key)?;
                let row = value.as_ref().map_or_else(staged::encode_tombstone, staged::encode_put);
                bytes += key.len() + row.len();
                batch.push((key, row));
                if batch.len() == BATCH_ROWS || bytes >= BATCH_BYTES {
                    if !self.write(token, std::mem::take(&mut batch)).await? {
                        return Ok(false);
                    }
                    bytes = 0;
                }
            }
        }
        let run = &self.branch.sealed[run];
        let joined = SealedLayer::new(run[run.len() - 1].id, Layer::Staged(token));
        Ok(self.write(token, batch).await?
            && replace_layers(self.context, &self.repository, self.name, Replaced::Run(run), Some(joined))
                .await?)
    }

    /// Has a token's rows destroyed unless they are published. That is due long after the join's snapshot has expired.
    async fn schedule_clean_up(&self, token: StagingToken) -> Result<()> {
        let key = record::branch::key(&self.repository.id, self.name);
        let mut txn = self.context.begin().await?;
        let record = DroppedToken::of(&key, self.context.now().plus(self.context.settings.fence_delay));
        // The key has no time, so that the transaction that publishes the rows finds it.
        txn.put(PendingDeletion::Token(token).key(), record.encode());
        finish(txn, self.name.as_str()).await?.into_result()
    }

    /// Writes rows by their paths. Returns `false` if another has made room meanwhile.
    async fn write(&self, token: StagingToken, rows: Vec<(Bytes, Bytes)>) -> Result<bool> {
        let mut txn = self.context.begin().await?;
        if !load_branch(&txn, &self.repository, self.name).await?.sealed.starts_with(&self.branch.sealed) {
            return Ok(false);
        }
        // Folds take the size of a layer from its fence.
        build_widest_fence(token).shared_many(&mut *txn, 0, rows.len() as u64).await?;
        for (path, row) in rows {
            txn.put(staged::key(&token, &path), row);
        }
        Ok(finish(txn, self.name.as_str()).await?.is_done())
    }
}

/// Returns the prefixes under which a structural layer replaces everything.
fn prefixes(layer: &Layer) -> Vec<Bytes> {
    let prefixes = match layer {
        Layer::Moved { from, to } => vec![from.as_bytes(), to.as_bytes()],
        Layer::Moves(moves) => moves.iter().map(|(name, _)| name).collect(),
        Layer::Erased(prefix) | Layer::Grafted { prefix, .. } => vec![prefix.as_bytes()],
        Layer::Staged(_) | Layer::Delta { .. } => Vec::new(),
    };
    prefixes.into_iter().map(Bytes::copy_from_slice).collect()
}

/// Returns the consecutive layers that cost least for each layer that their join removes, and at most `most` in all.
fn cheapest_run(costs: &[u64], most: u64) -> Option<Range<usize>> {
    let total = |run: &Range<usize>| costs[run.clone()].iter().sum::<u64>();
    let runs = (0..costs.len()).flat_map(|start| (start + 2..=costs.len()).map(move |end| start..end));
    runs.filter(|run| total(run) <= most).min_by_key(|run| (total(run) + OVERHEAD) / (run.len() as u64 - 1))
}

#[cfg(test)]
mod tests {
    use super::cheapest_run;

    #[test]
    fn large_layers_are_joined_last_and_huge_ones_never() {
        let run = |costs: &[u64]| cheapest_run(costs, 1_000_000);
        assert_eq!(run(&[80, 1, 80, 900]), Some(0..4));
        assert_eq!(run(&[80, 80, 50_000, 80, 80, 80]), Some(3..6));
        assert_eq!(run(&[400_000, 50_000, 60_000, 400_000]), Some(1..3));
        assert_eq!(run(&[80, 2_000_000, 80]), None);
        assert_eq!(run(&[80]), None);
    }
}
