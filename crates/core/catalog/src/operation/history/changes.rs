//! The input of packs, read from the key-value store and from trees.

use std::sync::Arc;

use braid_packs::{Graph, PathChange, PathSpan, Position, Rank};
use braid_tree::{Diff, Difference, Pool, RangeStore, Record, TreeId, lookup};
use braid_types::{Commit, CommitId, Result};
use bytes::Bytes;
use futures::TryStreamExt;

use crate::context::Context;
use crate::graph::rank;
use crate::guards::gc::load_compared_trees;
use crate::record::{self, RepositoryRecord};
use crate::transaction::lazy_snapshot::LazySnapshot;
use crate::view::{Reads, scan_rows};

/// The changes of one commit, by path.
pub(super) struct CommitChanges {
    pub(super) commit: Arc<Commit>,
    pub(super) diff: Diff,
    pub(super) trees: ComparedTrees,
}

/// The trees of a commit and of its parents.
pub(super) struct ComparedTrees {
    pub(super) ranges: Arc<dyn RangeStore>,
    pub(super) old: TreeId,
    pub(super) new: TreeId,
    pub(super) other_parents: Vec<TreeId>,
}

/// Opens the changes that a commit made in `span`. Commits never change, so long work needs no single snapshot.
pub(super) async fn open_changes(
    context: &Context,
    repository: &RepositoryRecord,
    id: CommitId,
    span: PathSpan,
) -> Result<CommitChanges> {
    open_differences(context, repository, id, span, Diff::new).await
}

/// Like [`open_changes`], with any kind of diff.
pub(super) async fn open_differences(
    context: &Context,
    repository: &RepositoryRecord,
    id: CommitId,
    span: PathSpan,
    new_diff: NewDiff,
) -> Result<CommitChanges> {
    let snapshot = LazySnapshot::new(context);
    let commit = context.load_commit(&snapshot, repository, &id).await?;
    let (tree, parents) =
        load_compared_trees(context, &snapshot, repository, &id, &commit).await?.unwrap_or_default();
    let (ranges, mut parents) = (context.ranges(repository).await?, parents.into_iter());
    let old = parents.next().flatten();
    let diff = new_diff(Arc::clone(&ranges), context.pool(), old, tree);
    let diff = diff.between(span.start, span.end);
    Ok(CommitChanges {
        commit,
        diff,
        trees: ComparedTrees { ranges, old, new: tree, other_parents: parents.collect() },
    })
}

impl CommitChanges {
    pub(super) async fn next(&mut self) -> Result<Option<PathChange>> {
        let Some(found) = self.diff.next().await? else { return Ok(None) };
        self.trees.change(found).await.map(Some)
    }
}

/// A constructor of [`Diff`], which decides whether it has relocations.
pub(super) type NewDiff = fn(Arc<dyn RangeStore>, &Pool, TreeId, TreeId) -> Diff;

impl ComparedTrees {
    pub(super) async fn change(&self, found: Difference) -> Result<PathChange> {
        let mut is_merged = false;
        for tree in &self.other_parents {
            let there = lookup(&*self.ranges, *tree, &found.key).await?;
            is_merged |= there.as_ref().map(Record::identity) == found.right.as_ref().map(Record::identity);
        }
        let entry = |side: Option<Record>| side.as_ref().map(Record::entry).transpose();
        Ok(PathChange {
            path: found.key.to_vec(),
            old: entry(found.left)?,
            new: entry(found.right)?,
            is_merged,
        })
    }
}

/// Returns all commits of a repository that are not in `graph`, parents first, including those that no ref
/// reaches. `visit_packed` gets the positions, ids and rows of the others.
pub(super) async fn unpacked_commits(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    graph: Option<&Graph>,
    mut visit_packed: impl FnMut(Position, &CommitId, &Bytes) -> Result<()>,
) -> Result<Vec<Rank>> {
    let (mut rows, mut found) = (scan_rows(reads, record::commit::range(&repository.id)), Vec::new());
    while let Some((key, row)) = rows.try_next().await? {
        let id = record::commit::parse_key(&repository.id, &key)?;
        match graph.and_then(|graph| graph.position(&id)) {
            Some(position) => visit_packed(position, &id, &row)?,
            None => found.push(rank(id, &record::commit::decode(&id, &row)?)),
        }
    }
    found.sort_unstable();
    Ok(found)
}
