//! Where the two sides of a merge have parted: all of their merge bases, and the cherry-picks that they share.
//!
//! A squash counts as a merge of the commit that it [links](Link) to, until it is reverted. Its generation may be lower than that
//! commit's, so the link cannot be followed as a parent is. The target becomes a further tip of its side, and the walk is repeated.
//! A squash whose source is unknown gives no base. The fork lists it, so that the merge can dispute its paths.

mod paint;

use std::collections::HashSet;

use braid_packs::{Graph, Link, LinkKind};
use braid_types::{CommitId, Result};

use self::paint::{Painted, Side, paint};
use super::Commits;

/// The number of seconds by which a squash may seem older than a commit that it brought, because clocks differ.
const CLOCK_SKEW_SECONDS: i64 = 60;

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
    /// The squashes of the destination and of the source that `bases` do not account for.
    pub(crate) beyond_bases: [Squashes; 2],
    /// Those that `common_ancestors` do not account for.
    pub(crate) beyond_ancestors: [Squashes; 2],
    /// Whether the destination, and whether the source, has a squash or a cherry-pick that the other lacks.
    pub(crate) has_links: [bool; 2],
}

/// A cherry-pick on one side, whose origin the other side has or has picked too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SharedPick {
    pub(crate) commit: CommitId,
    pub(crate) origin: CommitId,
}

/// Squashes on one side, which may have brought changes of the other.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Squashes {
    pub(crate) commits: Vec<CommitId>,
    /// The other side's own commits, without its merges. Empty if there is no squash.
    pub(crate) edits_of_other: Vec<CommitId>,
}

/// The cherry-picks that may have brought changes of the other side.
#[derive(Default)]
struct Picks {
    shared: Vec<SharedPick>,
    /// Those of the destination and of the source whose origin is [`Origin::Unknown`].
    squashing: [Vec<CommitId>; 2],
}

/// Whose changes a cherry-pick has.
enum Origin {
    OtherSide,
    Elsewhere,
    /// It goes back to a merge, or to a commit that is missing. So it is like a squash of an unknown source.
    Unknown,
}

impl Squashes {
    /// Returns for each side the squashes whose sources `is_unknown` accepts.
    fn of(painted: &Painted, is_unknown: impl Fn(&CommitId) -> bool) -> [Self; 2] {
        [0, 1].map(|index| {
            let standing = standing_links(&painted.sides[index], LinkKind::Squash).into_iter();
            let unknown = standing.filter(|(_, source)| is_unknown(source)).map(|(commit, _)| commit);
            let mut squashes = Self::default();
            squashes.extend(unknown, painted, index);
            squashes
        })
    }

    /// Adds squashes of one side. Those that are older than all own commits of the other side cannot have brought any.
    fn extend(&mut self, commits: impl Iterator<Item = CommitId>, painted: &Painted, side: usize) {
        let own = &painted.sides[side].edits;
        let other = &painted.sides[1 - side].edits;
        let Some(oldest) = other.values().min() else { return };
        let since = oldest.saturating_sub(CLOCK_SKEW_SECONDS);
        self.commits.extend(commits.filter(|commit| own.get(commit).is_some_and(|time| *time >= since)));
        if !self.commits.is_empty() && self.edits_of_other.is_empty() {
            self.edits_of_other.extend(other.keys());
        }
    }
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
        let mut beyond_ancestors = Squashes::of(&by_parents, |_| true);
        let Some(painted) = self.follow_squashes(by_parents, tips).await? else { return Ok(None) };
        let Picks { shared: picks, squashing } = self.picks(&painted).await?;
        let mut beyond_bases = Squashes::of(&painted, |source| painted.missing.contains(source));
        for (index, commits) in squashing.iter().enumerate() {
            for squashes in [&mut beyond_bases[index], &mut beyond_ancestors[index]] {
                squashes.extend(commits.iter().copied(), &painted, index);
            }
        }
        let bases = match painted.bases == common_ancestors {
            true => Some(painted.bases),
            false => self.without_squashed(painted.bases).await?,
        };
        Ok(bases.map(|bases| Fork {
            bases,
            common_ancestors,
            picks,
            beyond_bases,
            beyond_ancestors,
            has_links,
        }))
    }

    /// Repeats the walk from `tips` with the sources of each side's squashes as further tips, until there are no new ones.
    async fn follow_squashes(
        self,
        mut painted: Painted,
        mut tips: [Vec<CommitId>; 2],
    ) -> Result<Option<Painted>> {
        let mut followed = [HashSet::new(), HashSet::new()];
        let mut missing = HashSet::new();
        while !painted.has_side_within_other(&tips) {
            let known = tips.each_ref().map(Vec::len);
            for (index, side) in painted.sides.iter().enumerate() {
                for (_, target) in standing_links(side, LinkKind::Squash) {
                    if !followed[index].insert(target) {
                        continue;
                    }
                    if self.find(target).await?.is_some() {
                        tips[index].push(target);
                    } else {
                        missing.insert(target);
                    }
                }
            }
            if known == tips.each_ref().map(Vec::len) {
                break;
            }
            let Some(again) = paint(self, &tips).await? else { return Ok(None) };
            painted = again;
        }
        Ok(Some(Painted { missing, ..painted }))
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

    async fn picks(self, painted: &Painted) -> Result<Picks> {
        let picks = painted.sides.each_ref().map(|side| standing_links(side, LinkKind::Pick));
        let mut found = Picks::default();
        for (index, own) in picks.iter().enumerate().filter(|(_, own)| !own.is_empty()) {
            let other = 1 - index;
            let picked_by_other = picks[other].iter().map(|(_, origin)| origin);
            let of_other = painted.sides[other].commits.iter().chain(picked_by_other).copied().collect();
            for &(commit, origin) in own {
                match self.trace(origin, &of_other).await? {
                    Origin::OtherSide => found.shared.push(SharedPick { commit, origin }),
                    Origin::Unknown => found.squashing[index].push(commit),
                    Origin::Elsewhere => {}
                }
            }
        }
        Ok(found)
    }

    /// Follows the squashes and cherry-picks from a commit, until one of the other side's commits is reached.
    async fn trace(self, mut id: CommitId, of_other: &HashSet<CommitId>) -> Result<Origin> {
        while !of_other.contains(&id) {
            let Some(node) = self.find(id).await? else { return Ok(Origin::Unknown) };
            match node.link {
                Some(link) if link.kind != LinkKind::Revert => id = link.target,
                _ if node.parents.len() > 1 => return Ok(Origin::Unknown),
                _ => return Ok(Origin::Elsewhere),
            }
        }
        Ok(Origin::OtherSide)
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
        for (seed, graph) in (0..).zip(random_graphs(braid_test_inputs::short_or_full(1_000, 10_000))) {
            let (left, right) = graph.pick_two(seed);
            let search = Search { commits: &graph, packed: None, most_steps: u32::MAX };
            let fork = search.fork([vec![left], vec![right]]).await.unwrap().unwrap();
            let found: BTreeSet<_> = fork.bases.iter().copied().collect();
            assert_eq!(found, graph.best_common_ancestors(left, right), "graph {seed}: {graph:?}");
            assert_eq!(found.len(), fork.bases.len());
            with_several += usize::from(found.len() > 1);
        }
        assert!(
            !braid_test_inputs::is_full_run() || with_several > 100,
            "only {with_several} graphs had several bases"
        );
    }

    mod long {
        braid_test_inputs::full_runs!(all_best_common_ancestors_are_found);
    }
}
