//! Compaction, which replaces a branch's sealed staged layers with deltas. The branch's tree is neither read nor written.
//!
//! A new delta takes in the deltas directly below it until the next one is more than twice its size. The number of deltas, and
//! how often an entry is rewritten, therefore grow with the logarithm of the number of entries.

use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_tree::{Change, RangeStore, TreeId, Value, open_tree};
use braid_types::{BranchName, Result};
use futures::{StreamExt, TryStreamExt};

use super::replace::Replaced;
use crate::context::Context;
use crate::operation::layers::replace::replace_layers;
use crate::record::{self, BranchRecord, Layer, RepositoryRecord, SealedLayer};
use crate::view::sealed_rows::Renewal;
use crate::view::{Stack, View, staged_changes};

/// A delta is left alone if it has more than this many times the entries of the layers above it.
const TIER_RATIO: u64 = 2;

/// Returns whether to compact instead of flattening. A flat branch is faster to read and to commit, so that is only if
/// flattening would rewrite much more than was staged, and is not needed to get rid of structural layers. A branch with deltas
/// gets more of them, unless it `has_deletions` that slow down reads: a delta keeps its deletions.
#[boxed]
pub(super) async fn prefers_deltas(
    context: &Context,
    repository: &RepositoryRecord,
    branch: &BranchRecord,
    snapshot: &Arc<dyn Snapshot>,
    has_deletions: bool,
) -> Result<bool> {
    let mut left = branch.clone();
    left.sealed.retain(|sealed| sealed.layer.token().is_none());
    // Versions that lack deltas must be able to read a repository without pages.
    if context.tree_format(repository)?.pages.is_none() || left.has_many_layers(context.settings.fold_layers)
    {
        return Ok(false);
    }
    if branch.has_deltas() && !has_deletions {
        return Ok(true);
    }
    let view = View::sealed(branch, context.ranges(repository).await?);
    let (most, mut rewritten) = (context.settings.flatten_entries, 0);
    let copied = view.copied_ranges().map_ok(|(_, entries)| entries);
    let mut counts = copied.chain(view.touched_ranges(snapshot).map_ok(|range| range.count)).boxed();
    while rewritten <= most
        && let Some(entries) = counts.try_next().await?
    {
        rewritten += entries;
    }
    Ok(rewritten > most)
}

/// Replaces the staged layers among the sealed ones of `branch`, which `snapshot` has. Stops at layers that the
/// branch has lost, and returns whether it replaced any.
#[boxed]
pub async fn compact_layers(
    context: &Context,
    repository: &RepositoryRecord,
    name: &BranchName,
    mut branch: BranchRecord,
    snapshot: &Arc<dyn Snapshot>,
) -> Result<bool> {
    let (ranges, mut has_replaced) = (context.ranges(repository).await?, false);
    // The oldest layers come first, so that no staged layer is ever below a delta.
    while let Some(first) = branch.sealed.iter().position(|sealed| sealed.layer.token().is_some()) {
        let key = record::branch::key(&repository.id, name);
        let rows = Renewal::new(&context.parts.kv, key, &branch).rows(snapshot);
        let tier = tier(&*ranges, &*rows, &branch, first).await?;
        let replaced = &branch.sealed[tier.clone()];
        let newest = replaced[replaced.len() - 1].id;
        let tree = write_delta(context, &ranges, repository, &rows, replaced).await?;
        let delta =
            tree.map(|tree| SealedLayer::new(newest, Layer::Delta { tree, oldest: replaced[0].oldest() }));
        if !replace_layers(context, repository, name, Replaced::Run(replaced), delta.clone()).await? {
            break;
        }
        branch.sealed.splice(tier, delta);
        has_replaced = true;
    }
    Ok(has_replaced)
}

/// Writes the tree of consecutive deltas and staged layers. Untouched ranges of the oldest delta are reused.
async fn write_delta(
    context: &Context,
    ranges: &Arc<dyn RangeStore>,
    repository: &RepositoryRecord,
    rows: &Arc<dyn Snapshot>,
    layers: &[SealedLayer],
) -> Result<TreeId> {
    let base = layers[0].layer.tree();
    let above = &layers[usize::from(base.is_some())..];
    let pieces = Stack::of(above.iter().rev().map(|sealed| sealed.layer.clone()), None).pieces();
    let [all_paths] = &pieces[..] else { unreachable!("only structural layers divide the paths") };
    let put = |Change { key, value }| Change { key, value: Some(value.unwrap_or_else(Value::tombstone)) };
    let puts = staged_changes(rows, ranges, all_paths).map_ok(put).boxed();
    Ok(braid_tree::fold(ranges, context.pool(), &context.tree_format(repository)?, base, puts).await?.tree)
}

/// Returns the layers that become one delta: the consecutive staged ones from `first` on, and the small deltas below them.
async fn tier(
    ranges: &dyn RangeStore,
    rows: &dyn Snapshot,
    branch: &BranchRecord,
    first: usize,
) -> Result<Range<usize>> {
    let (mut tier, mut entries) = (first..first, 0);
    while let Some(token) = branch.sealed.get(tier.end).and_then(|sealed| sealed.layer.token()) {
        entries += record::branch::build_widest_fence(token).numbers_given(rows).await?;
        tier.end += 1;
    }
    while let Some(below) = branch.sealed[..tier.start].last().filter(|sealed| sealed.layer.is_delta()) {
        let count = open_tree(ranges, below.layer.tree()).await?.count();
        if count > TIER_RATIO * entries {
            break;
        }
        (tier.start, entries) = (tier.start - 1, entries + count);
    }
    Ok(tier)
}
