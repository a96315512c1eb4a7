//! Finding a merge that one side has undone, and whose changes merging does not bring again.
//!
//! That is Git's rule: the source of the merge stays an ancestor. It also holds for a squash on which a later one builds, or that
//! the squashed branch has merged back.

use std::collections::HashMap;

use braid_packs::LinkKind;
use braid_types::{CommitId, Result};

use super::Search;
use super::paint::{Node, Painted};

/// A merge or a squash, and the revert or the rollback that has undone it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct UndoneMerge {
    pub(crate) merge: CommitId,
    pub(crate) undo: CommitId,
}

impl Search<'_> {
    /// Returns one that was undone since the sides last merged. Only the other side's own work counts: a branch that has merely
    /// inherited the merge misses nothing.
    pub(super) async fn undone_merge(
        self,
        painted: &Painted,
        tips: &[Vec<CommitId>; 2],
    ) -> Result<Option<UndoneMerge>> {
        for (index, side) in painted.sides.iter().enumerate() {
            let (mut by_source, mut lowest) = (HashMap::new(), u32::MAX);
            for &(undo, link) in side.links.iter().filter(|(id, _)| side.commits[id].rank.0 > side.last_merge)
            {
                let is_undo = matches!(link.kind, LinkKind::Revert | LinkKind::Rollback);
                let Some(target) = (if is_undo { self.find(link.target).await? } else { None }) else {
                    continue;
                };
                let undone = match link.kind {
                    LinkKind::Revert => vec![(link.target, target)],
                    _ => self.line(undo, target.rank.0 + 1).await?,
                };
                for (merge, node) in undone {
                    let source =
                        node.merged().filter(|source| !painted.sides[1 - index].commits.contains_key(source));
                    let Some(source) = source else { continue };
                    lowest = self.find(source).await?.map_or(lowest, |node| lowest.min(node.rank.0));
                    by_source.insert(source, UndoneMerge { merge, undo });
                }
            }
            if lowest < u32::MAX
                && let line = self.line(tips[1 - index][0], lowest).await?
                && let Some(found) = line.iter().find_map(|(id, _)| by_source.get(id))
            {
                return Ok(Some(*found));
            }
        }
        Ok(None)
    }

    /// Returns a commit and its first parents, down to a generation.
    async fn line(self, from: CommitId, lowest: u32) -> Result<Vec<(CommitId, Node)>> {
        let (mut line, mut next) = (Vec::new(), Some(from));
        while let Some(id) = next
            && let node = self.node(id).await?
            && node.rank.0 >= lowest
        {
            next = node.parents.first().copied();
            line.push((id, node));
        }
        Ok(line)
    }
}
