//! Where the two sides of a merge have parted: all of their merge bases, and the cherry-picks that they share.
//!
//! A squash counts as a merge of the commit that it [links](Link) to, until it is reverted. Its generation may be lower than that
//! commit's, so the link cannot be followed as a parent is. The target becomes a further tip of its side, and the walk is repeated.

mod paint;

use std::collections::HashSet;

use braid_packs::{Graph, Link, LinkKind};
use braid_types::{CommitId, Result};

use self::paint::{Painted, Side, paint};
use super::Commits;

/// The source of the commits that a search reads.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    pub(crate) commits: &'a dyn Commits,
    /// These commits are not read one by one.
    pub(crate) packed: Option<&'a Graph>,
    /// Number of commits after which a walk gives up.
    pub(crate) most_steps: u32,
}

/// How the destination and the source of a merge are related.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Fork {
    /// The merge bases, the oldest first. Empty if the sides share no history.
    pub(crate) bases: Vec<CommitId>,
    /// The bases by parents alone, as `git merge-base --all` gives them.
    pub(crate) common_ancestors: Vec<CommitId>,
    /// The changes that both sides have through a cherry-pick.
    pub(crate) picks: Vec<SharedPick>,
    /// Whether the destination, and whether the source, has a squash or a cherry-pick that the other lacks.
    pub(crate) has_links: [bool; 2],
}

/// A cherry-pick on one side, whose origin the other side has or has picked too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SharedPick {
    pub(crate) commit: CommitId,
    pub(crate) origin: CommitId,
}

impl Fork {
    /// Returns the fork of two sides with one base and no links.
    pub(crate) fn at(base: CommitId) -> Self {
        Self { bases: vec![base], common_ancestors: vec![base], ..Self::default() }
    }
}

impl Search<'_> {
    /// Returns the fork of the destination and the source, each given by its tips. `None` if the search gave up.
    pub(crate) async fn fork(self, tips: [Vec<CommitId>; 2]) -> Result<Option<Fork>> {
        let Some(by_parents) = paint(self, &tips).await? else { return Ok(None) };
        let common_ancestors = by_parents.bases.clone();
        let has_links = by_parents.sides.each_ref().map(Side::has_links);
        let Some(painted) = self.follow_squashes(by_parents, tips).await? else { return Ok(None) };
        let picks = self.shared_picks(&painted).await?;
        let bases = match painted.bases == common_ancestors {
            true => Some(painted.bases),
            false => self.without_squashed(painted.bases).await?,
        };
        Ok(bases.map(|bases| Fork { bases, common_ancestors, picks, has_links }))
    }

    /// Repeats the walk from `tips` with the sources of each side's squashes as further tips, until there are no new ones.
    async fn follow_squashes(
        self,
        mut painted: Painted,
        mut tips: [Vec<CommitId>; 2],
    ) -> Result<Option<Painted>> {
        let mut followed = [HashSet::new(), HashSet::new()];
        while !painted.has_side_within_other(&tips) {
            let known = tips.each_ref().map(Vec::len);
            for (index, side) in painted.sides.iter().enumerate() {
                for (_, target) in standing_links(side, LinkKind::Squash) {
                    if followed[index].insert(target) && self.find(target).await?.is_some() {
                        tips[index].push(target);
                    }
                }
            }
            if known == tips.each_ref().map(Vec::len) {
                break;
            }
            let Some(again) = paint(self, &tips).await? else { return Ok(None) };
            painted = again;
        }
        Ok(Some(painted))
    }

    /// Drops the bases that another one has through a squash. They add nothing, and GC does not keep them.
    async fn without_squashed(self, mut bases: Vec<CommitId>) -> Result<Option<Vec<CommitId>>> {
        for base in bases.clone() {
            let others: Vec<_> = bases.iter().copied().filter(|other| *other != base).collect();
            if others.is_empty() {
                break;
            }
            let tips = [others, vec![base]];
            let Some(by_parents) = paint(self, &tips).await? else { return Ok(None) };
            let Some(painted) = self.follow_squashes(by_parents, tips).await? else { return Ok(None) };
            if painted.bases.contains(&base) {
                bases.retain(|other| *other != base);
            }
        }
        Ok(Some(bases))
    }

    async fn shared_picks(self, painted: &Painted) -> Result<Vec<SharedPick>> {
        let picks = painted.sides.each_ref().map(|side| standing_links(side, LinkKind::Pick));
        let mut shared = Vec::new();
        for (index, own) in picks.iter().enumerate().filter(|(_, own)| !own.is_empty()) {
            let other = 1 - index;
            let picked_by_other = picks[other].iter().map(|(_, origin)| origin);
            let of_other = painted.sides[other].commits.iter().chain(picked_by_other).copied().collect();
            for &(commit, origin) in own {
                if self.is_copy_of_any(origin, &of_other).await? {
                    shared.push(SharedPick { commit, origin });
                }
            }
        }
        Ok(shared)
    }

    /// Returns whether a commit is one of these, or a squash or a cherry-pick of one, also by way of others.
    async fn is_copy_of_any(self, mut id: CommitId, commits: &HashSet<CommitId>) -> Result<bool> {
        while !commits.contains(&id) {
            match self.find(id).await?.and_then(|node| node.link) {
                Some(link) if link.kind != LinkKind::Revert => id = link.target,
                _ => return Ok(false),
            }
        }
        Ok(true)
    }
}

/// Returns a side's commits with a link of this kind, and their targets, except those that the side has reverted.
fn standing_links(side: &Side, kind: LinkKind) -> Vec<(CommitId, CommitId)> {
    let mut reverted = HashSet::new();
    let mut standing = Vec::new();
    // A revert comes before what it undoes, so a reverted revert has no effect.
    for &(commit, Link { kind: found, target }) in &side.links {
        if reverted.contains(&commit) {
            continue;
        }
        if found == LinkKind::Revert {
            reverted.insert(target);
        } else if found == kind {
            standing.push((commit, target));
        }
    }
    standing
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::super::testing::random_graphs;
    use super::*;

    #[tokio::test]
    async fn all_best_common_ancestors_are_found() {
        let mut with_several = 0;
        for (seed, graph) in (0..).zip(random_graphs(10_000)) {
            let (left, right) = graph.pick_two(seed);
            let search = Search { commits: &graph, packed: None, most_steps: u32::MAX };
            let fork = search.fork([vec![left], vec![right]]).await.unwrap().unwrap();
            let found: BTreeSet<_> = fork.bases.iter().copied().collect();
            assert_eq!(found, graph.best_common_ancestors(left, right), "graph {seed}: {graph:?}");
            assert_eq!(found.len(), fork.bases.len());
            with_several += usize::from(found.len() > 1);
        }
        assert!(with_several > 100, "only {with_several} graphs had several bases");
    }
}
