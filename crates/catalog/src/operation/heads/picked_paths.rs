//! The paths that both sides of a merge have changed through a cherry-pick, and that one side has changed back.
//!
//! Compared with the base, that side has done nothing, so a merge by path would drop its deletion or its revert without a word. These
//! paths are disputed. Tables have their own way to tell which files both sides have.

use std::sync::Arc;

use braid_tree::{Diff, Record, TreeId, lookup};
use braid_types::{Code, CommitId, Result};

use super::changed_ranges::next_from;
use super::tables::MergeSite;
use crate::graph::SharedPick;

impl MergeSite<'_> {
    /// Returns the paths that a pick changed, in which exactly one side differs from the base. `trees` are the base, the destination
    /// and the source.
    pub(super) async fn picked_paths(&self, pick: SharedPick, trees: [TreeId; 3]) -> Result<Vec<String>> {
        let change = match self.change_of(pick.commit).await? {
            None => self.change_of(pick.origin).await?,
            change => change,
        };
        let Some(change) = change else { return Ok(Vec::new()) };
        let diff =
            |[left, right]: [TreeId; 2]| Diff::new(Arc::clone(self.ranges), self.context.pool(), left, right);
        let mut diffs = [diff(change), diff([trees[1], trees[2]])];
        let Some(first) = next_from(&mut diffs[0], b"").await? else { return Ok(Vec::new()) };
        diffs[1].seek(first.as_bytes());
        let mut paths = [Some(first), next_from(&mut diffs[1], b"").await?];
        let mut found = Vec::new();
        while let [Some(picked), Some(differing)] = &paths {
            if picked == differing && !picked.ends_with('/') && self.is_one_sided(picked, trees).await? {
                found.push(picked.clone());
            }
            let behind = usize::from(differing < picked);
            let ahead = picked.max(differing).clone();
            paths[behind] = next_from(&mut diffs[behind], ahead.as_bytes()).await?;
        }
        Ok(found)
    }

    /// Returns the trees before and after a commit with one parent, unless one of them has expired.
    async fn change_of(&self, id: CommitId) -> Result<Option<[TreeId; 2]>> {
        let Self { context, reads, repository, .. } = *self;
        let change = async {
            let commit = context.load_commit(reads, repository, &id).await?;
            let [parent] = commit.parents[..] else { return Ok(None) };
            let before = context.live_tree(reads, repository, &parent).await?;
            Ok(Some([before, context.live_tree(reads, repository, &id).await?]))
        };
        let change: Result<_> = change.await;
        match change {
            Err(error) if matches!(error.code(), Code::DataNotFound | Code::CommitNotFound) => Ok(None),
            change => change,
        }
    }

    async fn is_one_sided(&self, path: &str, trees: [TreeId; 3]) -> Result<bool> {
        let mut records = Vec::new();
        for tree in trees {
            records.push(lookup(&**self.ranges, tree, path.as_bytes()).await?);
        }
        let identities: Vec<_> = records.iter().map(|record| record.as_ref().map(Record::identity)).collect();
        Ok(identities[1..].contains(&identities[0]))
    }
}
