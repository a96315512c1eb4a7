//! Flattening, which replaces a branch's sealed layers with one layer that shows their folded tree, without a
//! commit.
//!
//! The new layer lies on the head's tree like any other: the changes stay uncommitted. A concurrent commit that includes
//! newer layers goes on.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_tree::TreeId;
use braid_types::{BranchName, Code, LayerId, PathPrefix, RepositoryName, Result};

use super::replace::{Replaced, job_depth};
use crate::context::Context;
use crate::context::fold_queue::NEARLY_FULL;
use crate::model::branch_address::BranchAddress;
use crate::operation::layers::compact::{compact_layers, prefers_deltas};
use crate::operation::layers::fold::fold_layers;
use crate::operation::layers::replace::replace_layers;
use crate::operation::layers::seal::seal_branch;
use crate::record::{self, BranchRecord, Layer, RepositoryRecord, SealedLayer};
use crate::transaction::load::{load_branch, load_writable};
use crate::view::{DeletionAlarm, Stack};

/// Waits for a branch whose uncommitted changes slow down reads. Each is returned once until it is
/// detected again.
#[boxed]
pub async fn wait_for_branch_to_flatten(context: &Context) -> BranchAddress {
    context.hints().fold_queue().next().await
}

/// Flattens or compacts a branch's uncommitted changes if it has more layers than
/// [`fold_layers`](crate::Settings::fold_layers), or about as many staged entries as
/// [`fold_entries`](crate::Settings::fold_entries), or if a read had to skip
/// [many deletions](crate::Settings::fold_deletions). Returns whether it did. A deleted branch needs nothing.
///
/// # Errors
/// Store errors. The content that readers see never changes.
#[boxed]
pub async fn fold_if_needed(
    context: &Context,
    repository: &RepositoryName,
    branch: &BranchName,
) -> Result<bool> {
    match fold_existing(context, repository, branch).await {
        Err(error) if matches!(error.code(), Code::BranchNotFound | Code::RepositoryNotFound) => Ok(false),
        folded => folded,
    }
}

/// Returns an alarm that has a branch folded.
pub(crate) fn create_deletion_alarm(
    context: &Context,
    repository: &RepositoryName,
    branch: &BranchName,
) -> DeletionAlarm {
    let fold_queue = Arc::clone(context.hints().fold_queue());
    let at = BranchAddress::new(repository, branch);
    DeletionAlarm {
        limit: context.settings.fold_deletions,
        raise: Arc::new(move || fold_queue.note_deletions(&at)),
    }
}

async fn fold_existing(context: &Context, repository: &RepositoryName, branch: &BranchName) -> Result<bool> {
    let has_deletions = context.hints().fold_queue().take_deletions(&BranchAddress::new(repository, branch));
    let snapshot = context.snapshot().await?;
    let repository = load_writable(context, &snapshot, repository).await?;
    let record = load_branch(&snapshot, &repository, branch).await?;
    if job_depth(&snapshot, &repository, branch, &record).await?.is_some() {
        return Ok(false);
    }
    // Deletions that a delta holds may raise the alarm again and again, which must not seal a few writes each time.
    let enough =
        if has_deletions { context.settings.fold_deletions / 2 } else { context.settings.fold_entries };
    if record.open.fence().numbers_given(&*snapshot).await? >= enough.min(context.settings.fold_entries) {
        seal_branch(context, &repository, branch).await?;
    } else if !has_deletions
        && !record.has_many_layers(context.settings.fold_layers)
        && !is_heavy(context, &snapshot, &record).await?
    {
        return Ok(false);
    }
    let snapshot = context.snapshot().await?;
    let mut record = load_branch(&snapshot, &repository, branch).await?;
    // Newer layers may be joined while this fold runs.
    record.sealed.truncate(NEARLY_FULL);
    match prefers_deltas(context, &repository, &record, &snapshot, has_deletions).await? {
        true => compact_layers(context, &repository, branch, record, &snapshot).await,
        false => flatten_layers(context, &repository, branch, record, &snapshot).await,
    }
}

/// Returns whether a sealed layer has about enough staged entries to be folded.
async fn is_heavy(context: &Context, snapshot: &Arc<dyn Snapshot>, branch: &BranchRecord) -> Result<bool> {
    for layer in &branch.sealed {
        let Some(token) = layer.layer.token() else {
            continue;
        };
        let writes = record::branch::build_widest_fence(token).numbers_given(&**snapshot).await?;
        if writes >= context.settings.fold_entries {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Replaces the sealed layers of `record`, which `snapshot` has, with one. Returns whether it did.
pub(crate) async fn flatten_layers(
    context: &Context,
    repository: &RepositoryRecord,
    branch: &BranchName,
    record: BranchRecord,
    snapshot: &Arc<dyn Snapshot>,
) -> Result<bool> {
    if Stack::sealed(&record).is_plain_tree() && record.sealed.len() <= 1 {
        return Ok(false);
    }
    let ranges = context.ranges(repository).await?;
    let tree = fold_layers(context, &ranges, repository, branch, &record, snapshot).await?.tree;
    publish_flat(context, repository, branch, &record, tree, None).await
}

/// Replaces the folded layers with one that shows `tree`, under `id` or a new one. Returns whether they still existed.
pub(crate) async fn publish_flat(
    context: &Context,
    repository: &RepositoryRecord,
    branch: &BranchName,
    folded_from: &BranchRecord,
    tree: TreeId,
    id: Option<LayerId>,
) -> Result<bool> {
    let flat = (tree != folded_from.base)
        .then(|| SealedLayer::new(id.unwrap_or_else(|| LayerId::random(context.random())), whole(tree)));
    replace_layers(context, repository, branch, Replaced::AllOf(folded_from), flat).await
}

/// Returns a layer that shows `tree` and hides everything below.
pub(crate) fn whole(tree: TreeId) -> Layer {
    match tree {
        Some(tree) => Layer::Grafted { prefix: PathPrefix::default(), tree },
        None => Layer::Erased(PathPrefix::default()),
    }
}
