//! Directories that a merge hides behind files of their names.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Diff, NameClashes, RangeStore, TreeId, hides_directory, key_after};
use braid_types::{Commit, RepositoryName, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::operation::merge::Merger;
use crate::operation::merge::scan::changed_ranges::end_of;
use crate::ports::table_merge::Trees;
use crate::transaction::load::load_repository;

/// Number of a commit's changes in which names are looked for.
const SEARCHED_CHANGES: usize = 1_000_000;

async fn becomes_hidden(
    ranges: &Arc<dyn RangeStore>,
    [before, after]: [TreeId; 2],
    name: &[u8],
) -> Result<bool> {
    Ok(hides_directory(ranges, after, name).await? && !hides_directory(ranges, before, name).await?)
}

#[boxed]
impl Merger<'_> {
    /// Returns whether the step from one tree to the other hides a directory of one of these names.
    pub(super) async fn hides_any(&self, trees: [TreeId; 2], names: &BTreeSet<Bytes>) -> Result<bool> {
        for name in names {
            if becomes_hidden(&self.ranges(), trees, name).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns those of the names that a merge which is not made yet would hide.
    pub(super) async fn would_hide(&self, trees: Trees, names: &BTreeSet<Bytes>) -> Result<Vec<String>> {
        let mut hidden = Vec::new();
        for name in names {
            let directory = Bytes::from([name, &b"/"[..]].concat());
            if self.would_have(trees, name, key_after(name)).await?
                && self.would_have(trees, &directory, end_of(&directory)).await?
                && !hides_directory(&self.ranges(), trees.destination, name).await?
            {
                hidden.push(String::from_utf8_lossy(name).into_owned());
            }
        }
        Ok(hidden)
    }

    /// Returns whether the source writes a path in an interval, or the destination has one that the source does not delete.
    async fn would_have(&self, trees: Trees, from: &Bytes, until: Bytes) -> Result<bool> {
        let [mut ours, mut changes] =
            [(None, trees.destination), (trees.base, trees.source)].map(|(left, right)| {
                Diff::new(self.ranges(), &self.bases.context.merge_pool, left, right)
                    .between(from.clone(), Some(until.clone()))
            });
        let mut kept = ours.next().await?;
        while let Some(change) = changes.next().await? {
            match &kept {
                _ if change.right.is_some() => return Ok(true),
                Some(path) if path.key < change.key => break,
                Some(path) if path.key == change.key => kept = ours.next().await?,
                _ => {}
            }
        }
        Ok(kept.is_some())
    }
}

impl Context {
    /// Returns the names of the directories that a commit hides, and its first parent does not.
    #[boxed]
    pub(super) async fn hidden_directories(
        &self,
        repository: &RepositoryName,
        commit: &Commit,
    ) -> Result<Vec<String>> {
        let Some(&parent) = commit.parents.first() else { return Ok(Vec::new()) };
        let snapshot = self.snapshot().await?;
        let repository = load_repository(&snapshot, repository).await?;
        let (before, after) =
            (self.load_commit(&snapshot, &repository, &parent).await?.metarange, commit.metarange);
        let ranges = self.ranges(&repository).await?;
        let mut changes = Diff::new(Arc::clone(&ranges), self.pool(), before, after);
        let (mut clashes, mut names) = (NameClashes::new(&ranges, self.pool(), before), Vec::new());
        for _ in 0..SEARCHED_CHANGES {
            let Some(change) = changes.next().await? else { break };
            if change.left.is_none() {
                clashes.add(change.key).await?;
            }
        }
        for key in clashes.finish().await? {
            let name = String::from_utf8_lossy(&key);
            if names.len() <= super::NAMED
                && self.visible.contains(&name)
                && becomes_hidden(&ranges, [before, after], &key).await?
            {
                names.push(name.into_owned());
            }
        }
        Ok(names)
    }
}
