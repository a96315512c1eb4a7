//! Relocations: paths whose content is equal, but at another address.
//!
//! No diff shows them, but they are never dropped, since the old address may be dead. A relocation from or to
//! storage outside the repository is a change to commit. One within the repository's own storage is not, so that
//! uploading the same files again leaves nothing to commit. It stays in the branch's base, which then differs from
//! the head's tree in addresses only, and goes into the next commit or merge. A relocation between erased and readable data is a
//! change too, because readers notice it.

use std::sync::Arc;

use braid_gc::Address;
use braid_tree::{Change, Diff, Difference, Record, TreeError, TreeId, open_tree};
use braid_types::{BranchName, Result, inline};
use futures::{StreamExt, stream};

use super::plan::PublishPlan;
use crate::guards::gc::{TreeAdmission, admit_trees, release_deleted};
use crate::operation::layers::fold::FoldedLayers;
use crate::operation::merge::disputes::erased_data::ErasedRecords;
use crate::operation::merge::scan::changed_ranges::{ChangedRanges, Reading, Searches};
use crate::operation::merge::sides::Sides;
use crate::ports::table_merge::Trees;
use crate::record::{self, BranchRecord, RepositoryRecord};
use crate::transaction::attempt::finish;
use crate::transaction::branch_state::take_folded;
use crate::transaction::load::load_branch;

impl PublishPlan<'_> {
    /// Returns whether the folded layers of a branch have anything to commit.
    pub(crate) async fn has_changes(
        &self,
        repository: &RepositoryRecord,
        branch: &BranchRecord,
        folded: &FoldedLayers,
    ) -> Result<bool> {
        if folded.is_known_to_differ {
            return Ok(true);
        }
        self.differs(repository, branch.base, folded.tree).await
    }

    /// Returns whether two trees differ by more than relocations within the repository's own storage.
    pub(crate) async fn differs(
        &self,
        repository: &RepositoryRecord,
        old: TreeId,
        new: TreeId,
    ) -> Result<bool> {
        let ranges = self.ranges(repository).await?;
        if old != new && open_tree(&*ranges, old).await?.count() != open_tree(&*ranges, new).await?.count() {
            return Ok(true);
        }
        let erased = ErasedRecords::of(self.context, repository);
        let mut diff = Diff::with_relocations(ranges, self.context.pool(), old, new);
        while let Some(found) = diff.next().await? {
            if erased.is_noticed(&found) || !is_within(repository, &found)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Replaces sealed layers that have nothing to commit with their folded tree, as the branch's base.
    pub(crate) async fn settle_layers(
        &self,
        repository: &RepositoryRecord,
        branch: &BranchName,
        folded_from: &BranchRecord,
        tree: TreeId,
    ) -> Result<()> {
        let (context, is_new) = (self.context, tree != folded_from.base);
        if is_new {
            self.uploads.make_durable(context).await?;
        }
        let mut txn = context.begin().await?;
        let mut record = load_branch(&txn, repository, branch).await?;
        let folded = take_folded(folded_from, folded_from.sealed.len(), &mut record).unwrap_or_default();
        if folded.is_empty() {
            return Ok(());
        }
        if is_new {
            let row = txn.get(&record::repository::key(&repository.name)).await?;
            if let TreeAdmission::Outdated(deleted) =
                admit_trees(context, &mut *txn, repository, row.as_ref(), record.base, tree.as_slice())
                    .await?
            {
                drop(txn);
                return release_deleted(context, repository, deleted).await;
            }
        }
        let key = record::branch::key(&repository.id, branch);
        context.drop_layers(&mut *txn, &key, &folded);
        txn.put(key, BranchRecord { base: tree, ..record }.encode());
        // Losing this race is harmless: the layers stay for a later commit.
        finish(txn, branch.as_str()).await.map(drop)
    }

    /// Changes the sides of a revert so that it leaves the commit's relocations in place, unless the commit has
    /// nothing else to revert. One that has replaced readable data with erased data is reverted.
    pub(crate) async fn without_relocations(
        &self,
        repository: &RepositoryRecord,
        sides: Sides,
    ) -> Result<Sides> {
        let ranges = self.ranges(repository).await?;
        let pool = &self.context.merge_pool;
        let memory = self.context.merge_memory();
        // The diff would fetch these step by step, and the merge its other ranges after that.
        let changed = ChangedRanges::new(&*ranges, sides.trees, &memory).await?;
        let searches = Searches { replaced: true, ..Searches::default() };
        let reading = Reading::new(changed, searches, sides.trees, &ranges, pool, &memory).await?;
        let _fetches = reading.fetch_ahead(&*ranges);
        let mut relocations =
            Diff::of_relocations(Arc::clone(&ranges), pool, sides.trees.source, sides.trees.base);
        let Some(first) = relocations.next().await? else { return Ok(sides) };
        if Diff::new(Arc::clone(&ranges), pool, sides.trees.source, sides.trees.base).next().await?.is_none()
        {
            return Ok(sides);
        }
        let rest = stream::try_unfold(relocations, async |mut diff| {
            Ok(diff.next().await?.map(|found| (found, diff)))
        });
        let erased = ErasedRecords::of(self.context, repository);
        let put = move |found: Result<Difference, TreeError>| {
            found.map(|Difference { key, left, right, .. }| {
                let kept = if erased.is_restored(right.as_ref(), left.as_ref()) { left } else { right };
                Change { key, value: kept.map(|record| record.value) }
            })
        };
        let (format, puts) =
            (self.context.tree_format(repository)?, stream::iter([Ok(first)]).chain(rest).map(put));
        let source = braid_tree::fold(&ranges, pool, &format, sides.trees.source, puts.boxed()).await?.tree;
        Ok(Sides { trees: Trees { source, ..sides.trees }, ..sides })
    }
}

/// Returns whether both addresses of a relocation are in the repository's own storage.
fn is_within(repository: &RepositoryRecord, found: &Difference) -> Result<bool> {
    let [old, new] = [&found.left, &found.right]
        .map(|side| side.as_ref().map_or(Ok(false), |record| is_own(repository, record)));
    Ok(old? && new?)
}

fn is_own(repository: &RepositoryRecord, record: &Record) -> Result<bool> {
    let entry = record.entry_view()?;
    // A place for Express data ends with the bucket and the prefix of its storage namespace.
    let namespace = repository.storage_namespace.split_once(":/").map_or("", |(_, rest)| rest);
    let place = Address::parse(entry.address).and_then(|(place, _)| place.strip_suffix('/'));
    Ok(!entry.address_type.is_whole(entry.address)
        || inline::data(entry.address).is_some()
        || place.is_some_and(|place| place.ends_with(namespace)))
}
