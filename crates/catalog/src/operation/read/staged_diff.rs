//! The diff of a tree against another tree with staged changes on top.
//!
//! Two diffs are composed: from the left tree to the tree below the staged changes, which skips equal parts,
//! and from there to the staged changes. A path in both takes its left value from the first and its right
//! value from the second. A common prefix without staged changes is taken from the tree diff as is; one with
//! staged changes is examined path by path. In a three-dot diff, each staged path is also looked up in the
//! base and the left tree.

use std::cmp::Ordering;
use std::sync::Arc;

use braid_tree::{
    Changed, Difference, DirectoryDiff, DirectoryQuery, MergeLookup, Pending, RollUp, TreeError,
};
use bytes::Bytes;

use crate::operation::parts::DiffTrees;
use crate::view::Changes;

/// Differences from a tree to staged changes over another tree, rolled up.
pub(crate) struct StagedDiff {
    /// The right tree is the one below the staged changes.
    trees: DiffTrees,
    prefix: Bytes,
    below: DirectoryDiff,
    above: Above,
    /// Set for a three-dot diff.
    merge: Option<MergeLookup>,
    next_below: Option<Changed>,
    /// Rolls up the differences that are only staged.
    rolled: RollUp,
    /// Completed items, in reverse order.
    ready: Vec<Changed>,
}

/// The staged changes, compared with the entries that they hide.
struct Above {
    /// `None` if no item can come from it.
    pending: Option<Pending<Changes>>,
    next: Option<Difference>,
}

impl StagedDiff {
    /// Creates the diff for `query`. `changes` returns the staged changes from a given path on.
    pub(crate) fn new(
        trees: DiffTrees,
        query: &DirectoryQuery,
        changes: impl FnOnce(&[u8]) -> Changes,
    ) -> Self {
        let rolled = RollUp::new(query);
        let pending =
            rolled.start().map(|start| Pending::new(Arc::clone(&trees.ranges), trees.right, changes(&start)));
        let below = trees.diff(query);
        let merge =
            (trees.base != trees.left).then(|| MergeLookup::new(&trees.ranges, trees.base, trees.left));
        let (prefix, above) = (query.prefix.clone(), Above { pending, next: None });
        Self { trees, prefix, below, above, merge, next_below: None, rolled, ready: Vec::new() }
    }

    /// Returns the next item.
    pub(crate) async fn next(&mut self) -> Result<Option<Changed>, TreeError> {
        loop {
            if let Some(ready) = self.ready.pop() {
                return Ok(Some(ready));
            }
            if self.next_below.is_none() {
                self.next_below = self.below.next().await?;
            }
            let staged = self.above.peek(&self.prefix).await?;
            match (self.next_below.take(), staged) {
                (None, None) => return Ok(self.rolled.finish()),
                (None, Some(_)) => self.roll_staged().await?,
                (Some(below), Some(key)) if place(&key, &below) == Place::Before => {
                    self.next_below = Some(below);
                    self.roll_staged().await?;
                }
                (Some(below), Some(key)) if place(&key, &below) == Place::In => {
                    let before = self.rolled.finish();
                    let composed = self.compose(below).await?;
                    self.ready.extend(composed.into_iter().chain(before));
                }
                (Some(below), _) => {
                    let before = self.rolled.finish();
                    self.ready.extend(std::iter::once(below).chain(before));
                }
            }
        }
    }

    /// Rolls up a staged change at a path where the trees do not differ.
    async fn roll_staged(&mut self) -> Result<(), TreeError> {
        let staged = self.above.take();
        if let Some(difference) = self.difference(None, staged).await? {
            let items = self.rolled.add(difference);
            self.ready.extend(items.into_iter().flatten().rev());
        }
        Ok(())
    }

    /// Returns the net difference, if any, of a path with a staged change. `below` is the trees' difference
    /// there.
    async fn difference(
        &mut self,
        below: Option<Difference>,
        staged: Difference,
    ) -> Result<Option<Difference>, TreeError> {
        match (&mut self.merge, below) {
            (Some(merge), _) => merge.difference(&staged.key, staged.right).await,
            (None, Some(below)) => Ok(Difference::between(below.left, staged.right)),
            (None, None) => Ok(Some(staged)),
        }
    }

    /// Combines an item of the tree diff with the staged changes in it.
    async fn compose(&mut self, below: Changed) -> Result<Option<Changed>, TreeError> {
        match below {
            Changed::Path(below) => {
                let staged = self.above.take();
                Ok(self.difference(Some(below), staged).await?.map(Changed::Path))
            }
            Changed::CommonPrefix(changes) => self.compose_under(changes.prefix).await,
        }
    }

    /// Counts the paths under a common prefix one by one.
    async fn compose_under(&mut self, prefix: Bytes) -> Result<Option<Changed>, TreeError> {
        let mut below = self.trees.diff(&DirectoryQuery { prefix: prefix.clone(), ..Default::default() });
        let mut next_below = next_path(&mut below).await?;
        loop {
            let staged = self.above.peek(&prefix).await?;
            let order = match (&next_below, &staged) {
                (None, None) => return Ok(self.rolled.finish()),
                (Some(_), None) => Ordering::Less,
                (None, Some(_)) => Ordering::Greater,
                (Some(below), Some(staged)) => below.key.cmp(staged),
            };
            let above = order.is_ge().then(|| self.above.take());
            let taken = if order.is_le() { next_below.take() } else { None };
            if taken.is_some() {
                next_below = next_path(&mut below).await?;
            }
            let difference = match above {
                Some(staged) => self.difference(taken, staged).await?,
                None => taken,
            };
            // They all share one prefix, so none completes an item.
            difference.map(|difference| self.rolled.add(difference));
        }
    }
}

/// Returns the next item of a diff without roll-up.
async fn next_path(diff: &mut DirectoryDiff) -> Result<Option<Difference>, TreeError> {
    match diff.next().await? {
        Some(Changed::Path(difference)) => Ok(Some(difference)),
        Some(Changed::CommonPrefix(_)) => unreachable!("without a delimiter there are no common prefixes"),
        None => Ok(None),
    }
}

impl Above {
    /// Returns the path of the next difference, if it begins with `prefix`.
    async fn peek(&mut self, prefix: &[u8]) -> Result<Option<Bytes>, TreeError> {
        if self.next.is_none()
            && let Some(pending) = &mut self.pending
        {
            self.next = pending.next().await?;
        }
        Ok(self.next.as_ref().map(|next| next.key.clone()).filter(|key| key.starts_with(prefix)))
    }

    fn take(&mut self) -> Difference {
        self.next.take().expect("it was peeked at")
    }
}

#[derive(PartialEq)]
enum Place {
    Before,
    In,
    After,
}

/// Returns the position of a path relative to an item of the tree diff.
fn place(key: &Bytes, item: &Changed) -> Place {
    let is_in = match item {
        Changed::Path(difference) => difference.key == *key,
        Changed::CommonPrefix(changes) => key.starts_with(&changes.prefix),
    };
    match is_in {
        true => Place::In,
        false if key < item.name() => Place::Before,
        false => Place::After,
    }
}
