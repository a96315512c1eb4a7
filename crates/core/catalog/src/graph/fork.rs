//! Where the two sides of a merge have parted: all of their merge bases, and the cherry-picks that they share.
//!
//! A squash counts as a merge of the commit that it links to, until it is [undone](crate::graph::links). Its generation may be lower than that
//! commit's, so the link cannot be followed as a parent is. The target becomes a further tip of its side, and the walk is repeated.
//! A squash whose source is unknown gives no base. The fork lists it, so that the merge can dispute its paths.

mod paint;
mod undone;

use std::collections::HashSet;

use braid_packs::{Graph, LinkKind};
use braid_types::{CommitId, Result};

use self::paint::{Painted, Side, Start, paint};
pub(crate) use self::undone::UndoneMerge;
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
pub struct Fork {
    /// The merge bases, the oldest first. Empty if the sides share no history.
    pub bases: Vec<CommitId>,
    /// The bases by parents alone, as `git merge-base --all` gives them.
    pub common_ancestors: Vec<CommitId>,
    /// The changes that both sides have through a cherry-pick.
    pub(crate) picks: Vec<SharedPick>,
    /// The squashes of the destination and of the source that `bases` do not account for.
    pub(crate) beyond_bases: [Squashes; 2],
    /// Those that `common_ancestors` do not account for.
    pub(crate) beyond_ancestors: [Squashes; 2],
    /// Whether the destination, and whether the source, has a link that the other lacks.
    pub(crate) has_links: [bool; 2],
    pub(crate) undone: Option<UndoneMerge>,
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

/// Whose changes a cherry-pick has.
enum Origin {
    OtherSide,
    /// A third branch, or both sides.
    Elsewhere,
    /// It goes back to a merge, or to a commit that is missing. So it is like a squash of an unknown source.
    Unknown,
}

impl Squashes {
    /// Returns those of a side's `squashes` that are not older than all own commits of the other side, and so may have brought some.
    fn of(painted: &Painted, side: usize, squashes: impl Iterator<Item = CommitId>) -> Self {
        let (own, other) = (&painted.sides[side], &painted.sides[1 - side]);
        let Some(oldest) = other.edits().map(|(_, seconds)| seconds).min() else { return Self::default() };
        let may_have_brought = |id: &CommitId| {
            own.commits.get(id).is_some_and(|node| match node.rank {
                // A later merge has settled what the squash brought, unless it left out older commits.
                (generation, seconds, _) if generation < own.last_merge => seconds > oldest,
                (_, seconds, _) => seconds >= oldest.saturating_sub(CLOCK_SKEW_SECONDS),
            })
        };
        let commits: Vec<_> = squashes.filter(may_have_brought).collect();
        let edits_of_other = other.edits().filter(|_| !commits.is_empty()).map(|(id, _)| id).collect();
        Self { commits, edits_of_other }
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
        let mut start = Start { tips: tips.clone(), ..Start::default() };
        let Some(by_parents) = paint(self, &start).await? else { return Ok(None) };
        let squashes = |side: usize| by_parents.sides[side].linked(LinkKind::Squash).map(|(id, _)| id);
        let mut fork = Fork {
            common_ancestors: by_parents.bases.clone(),
            beyond_ancestors: [0, 1].map(|side| Squashes::of(&by_parents, side, squashes(side))),
            has_links: by_parents.sides.each_ref().map(|side| !side.links.is_empty()),
            ..Fork::default()
        };
        let Some(mut painted) = self.follow_squashes(by_parents, &tips, &mut start).await? else {
            return Ok(None);
        };
        fork.undone = self.undone_merge(&painted, &tips).await?;
        fork.bases.clone_from(&painted.bases);
        if fork.bases != fork.common_ancestors && !self.drop_squashed(&mut fork.bases).await? {
            return Ok(None);
        }
        // What follows depends on whose own a commit is. The source of a squash that both sides have is neither side's.
        let picks = painted.sides.iter().flat_map(|side| side.linked(LinkKind::Pick)).count();
        if picks + painted.missing.len() > 0 {
            for (_, source) in painted.common.linked(LinkKind::Squash) {
                start.covered.extend(self.find(source).await?.map(|_| source));
            }
            let Some(covered) = paint(self, &start).await? else { return Ok(None) };
            painted = Painted { missing: painted.missing, ..covered };
        }
        for (index, side) in painted.sides.iter().enumerate() {
            let lost = side.linked(LinkKind::Squash).filter(|(_, source)| painted.missing.contains(source));
            let mut unknown: Vec<_> = lost.map(|(id, _)| id).collect();
            for (commit, origin) in side.linked(LinkKind::Pick) {
                match self.trace(origin, &painted.sides[1 - index], &painted.common).await? {
                    Origin::OtherSide => fork.picks.push(SharedPick { commit, origin }),
                    Origin::Unknown => unknown.push(commit),
                    Origin::Elsewhere => {}
                }
            }
            fork.beyond_bases[index] = Squashes::of(&painted, index, unknown.into_iter());
        }
        Ok(Some(fork))
    }

    /// Repeats a walk with the sources of each side's squashes as further tips, until those stay the same. They do, because only
    /// newer commits can end a link.
    async fn follow_squashes(
        self,
        mut painted: Painted,
        heads: &[Vec<CommitId>; 2],
        start: &mut Start,
    ) -> Result<Option<Painted>> {
        // If one side has all of the other's history by parents, no link can add anything.
        if heads.contains(&painted.bases) {
            return Ok(Some(painted));
        }
        let mut missing = HashSet::new();
        loop {
            let mut tips = heads.clone();
            for (tips, side) in tips.iter_mut().zip(&painted.sides) {
                for (id, link) in &side.links {
                    let generation = side.commits[id].rank.0;
                    start.floor = Some(start.floor.map_or(generation, |floor| floor.min(generation)));
                    let Some(source) = link.merged().filter(|source| !missing.contains(source)) else {
                        continue;
                    };
                    match self.find(source).await? {
                        Some(_) => tips.push(source),
                        None => drop(missing.insert(source)),
                    }
                }
            }
            if tips == start.tips {
                return Ok(Some(Painted { missing, ..painted }));
            }
            start.tips = tips;
            let Some(again) = paint(self, start).await? else { return Ok(None) };
            painted = again;
        }
    }

    /// Drops the bases that another one has through a squash. They add nothing, and GC does not keep them. Halves are compared, and
    /// then their halves, so that many bases need few walks each. Returns `false` if the search gave up.
    async fn drop_squashed(self, bases: &mut Vec<CommitId>) -> Result<bool> {
        let (mut groups, mut dropped) = (vec![&bases[..]], HashSet::new());
        while let Some(group) = groups.pop() {
            let (older, newer) = group.split_at(group.len() / 2);
            if older.is_empty() {
                continue;
            }
            let tips = [older.to_vec(), newer.to_vec()];
            let mut start = Start { tips: tips.clone(), ..Start::default() };
            let Some(by_parents) = paint(self, &start).await? else { return Ok(false) };
            let Some(painted) = self.follow_squashes(by_parents, &tips, &mut start).await? else {
                return Ok(false);
            };
            dropped.extend(painted.bases);
            groups.extend([older, newer]);
        }
        bases.retain(|base| !dropped.contains(base));
        Ok(true)
    }

    /// Follows the squashes and cherry-picks from the origin of a cherry-pick. Its link ends once both sides have one of them.
    async fn trace(self, mut id: CommitId, other: &Side, common: &Side) -> Result<Origin> {
        let mut is_shared = false;
        let last = loop {
            if common.commits.contains_key(&id) {
                return Ok(Origin::Elsewhere);
            }
            is_shared |= other.commits.contains_key(&id)
                || other.linked(LinkKind::Pick).any(|(_, origin)| origin == id);
            let Some(node) = self.find(id).await? else { break Origin::Unknown };
            match node.link {
                Some(link) if matches!(link.kind, LinkKind::Squash | LinkKind::Pick) => id = link.target,
                _ if node.parents.len() > 1 => break Origin::Unknown,
                _ => break Origin::Elsewhere,
            }
        };
        Ok(if is_shared { Origin::OtherSide } else { last })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::graph::testing::random_graphs;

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
