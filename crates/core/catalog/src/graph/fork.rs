//! Where the two sides of a merge have parted: all of their merge bases, and the cherry-picks that they share.
//!
//! A squash counts as a merge of the commit that it links to, until it is [undone](crate::graph::links). Its generation may be lower than that
//! commit's, so the link cannot be followed as a parent is. The target becomes a further tip of its side, and the walk is repeated.
//! A squash whose source is unknown gives no base. The fork lists it, so that the merge can dispute its paths.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, HashMap, HashSet};

use braid_packs::{Graph, Link, LinkKind, Rank};
use braid_types::{Code, CommitId, Result};

use super::Commits;
use crate::graph::{find_undone_commits, rank};
use crate::model::commit_text::LINKS_KEY;

/// The number of seconds by which a squash may seem older than a commit that it brought, because clocks differ.
const CLOCK_SKEW_SECONDS: i64 = 60;

/// The source of the commits that a search reads.
#[derive(Clone, Copy)]
pub(crate) struct ForkSearch<'a> {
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
    /// The squashes of the destination and of the source that `common_ancestors` do not account for.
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
enum PickOrigin {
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

impl ForkSearch<'_> {
    /// Returns the fork of the destination and the source, each given by its tips. `None` if the search gave up.
    pub(crate) async fn fork(self, tips: [Vec<CommitId>; 2]) -> Result<Option<Fork>> {
        let mut start = WalkStart { tips: tips.clone(), ..WalkStart::default() };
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
        // Tracing picks and missing sources needs to know which side each commit belongs to. The source of a squash that both
        // sides have belongs to neither, so the walk is repeated with those sources covered.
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
                    PickOrigin::OtherSide => fork.picks.push(SharedPick { commit, origin }),
                    PickOrigin::Unknown => unknown.push(commit),
                    PickOrigin::Elsewhere => {}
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
        start: &mut WalkStart,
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
            let mut start = WalkStart { tips: tips.clone(), ..WalkStart::default() };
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
    async fn trace(self, mut id: CommitId, other: &PaintedSide, common: &PaintedSide) -> Result<PickOrigin> {
        let mut is_shared = false;
        let last = loop {
            if common.commits.contains_key(&id) {
                return Ok(PickOrigin::Elsewhere);
            }
            is_shared |= other.commits.contains_key(&id)
                || other.linked(LinkKind::Pick).any(|(_, origin)| origin == id);
            let Some(node) = self.find(id).await? else { break PickOrigin::Unknown };
            match node.link {
                Some(link) if matches!(link.kind, LinkKind::Squash | LinkKind::Pick) => id = link.target,
                _ if node.parents.len() > 1 => break PickOrigin::Unknown,
                _ => break PickOrigin::Elsewhere,
            }
        };
        Ok(if is_shared { PickOrigin::OtherSide } else { last })
    }
}

// One walk down from the tips of two sides, which marks each commit with the sides that reach it.
//
// A commit that both reach is a merge base, unless it is below another. The walk ends as soon as no further base can follow. It goes
// on where links need that: to the end of a side if the other has a link, which may lead into it, and to the end of a side whose
// merges say that they have joined a line with links.

/// The marks of commits that only the destination reaches, and only the source.
const ONLY: [usize; 2] = [1, 2];
const BOTH: usize = 3;
/// Added to the mark of an ancestor of a base.
const COVERED: usize = 4;

/// Where a walk begins.
#[derive(Default)]
struct WalkStart {
    /// The tips of the destination and of the source.
    tips: [Vec<CommitId>; 2],
    /// Commits that a base is known to have through a squash.
    covered: Vec<CommitId>,
    /// The sides' own commits are visited down to this generation, even below the last base.
    floor: Option<u32>,
}

/// The result of a walk.
#[derive(Default)]
struct Painted {
    /// The oldest first.
    bases: Vec<CommitId>,
    /// What only the destination has, and what only the source has.
    sides: [PaintedSide; 2],
    common: PaintedSide,
    /// The sources of squashes that the repository does not have.
    missing: HashSet<CommitId>,
}

/// Commits with the same mark, as far as the walk went.
#[derive(Default)]
struct PaintedSide {
    commits: BTreeMap<CommitId, Node>,
    /// The links that still count. Each commit comes before its parents.
    links: Vec<(CommitId, Link)>,
    /// The generation of the newest commit that has merged a base into the side, or 0.
    last_merge: u32,
}

/// What a walk needs of a commit.
struct Node {
    rank: Rank,
    parents: Vec<CommitId>,
    link: Option<Link>,
    /// Whether there may be links further down.
    leads_to_links: bool,
}

/// The commits that wait to be visited.
#[derive(Default)]
struct Frontier {
    order: BinaryHeap<Rank>,
    nodes: HashMap<CommitId, (Node, usize)>,
    /// Their number for each mark.
    counts: [usize; 2 * COVERED],
    /// Whether all commits that only the destination has must be visited, and all that only the source has.
    is_exhaustive: [bool; 2],
    floor: Option<u32>,
}

impl PaintedSide {
    /// Returns the commits with a link of this kind, and their targets.
    fn linked(&self, kind: LinkKind) -> impl Iterator<Item = (CommitId, CommitId)> {
        self.links.iter().filter(move |(_, link)| link.kind == kind).map(|(id, link)| (*id, link.target))
    }

    /// Returns the commits with one parent, and their times in seconds.
    fn edits(&self) -> impl Iterator<Item = (CommitId, i64)> {
        self.commits.iter().filter(|(_, node)| node.parents.len() == 1).map(|(id, node)| (*id, node.rank.1))
    }

    fn finish(&mut self, bases: &HashSet<CommitId>) {
        let node = |id: &CommitId| self.commits.get(id).map(|node| (node.rank.0, &node.parents[..]));
        let undone = find_undone_commits(&self.links, node);
        self.links.retain(|(id, _)| !undone.contains(id));
        let merges = self.commits.iter().filter(|(id, node)| {
            node.merged().is_some_and(|source| {
                bases.contains(&source) && (node.link.is_none() || !undone.contains(id))
            })
        });
        self.last_merge = merges.map(|(_, node)| node.rank.0).max().unwrap_or(0);
    }
}

impl Node {
    /// Returns the source of a merge or a squash.
    fn merged(&self) -> Option<CommitId> {
        let squashed = self.link.filter(|link| link.kind == LinkKind::Squash).map(|link| link.target);
        self.parents.get(1).copied().or(squashed)
    }
}

impl ForkSearch<'_> {
    async fn node(self, id: CommitId) -> Result<Node> {
        if let Some(graph) = self.packed
            && let Some(position) = graph.position(&id)
        {
            return Ok(Node {
                rank: graph.rank(position),
                parents: graph.parents(position).iter().map(|parent| graph.id(*parent)).collect(),
                link: graph.link(position),
                leads_to_links: graph.has_links(),
            });
        }
        let commit = self.commits.commit(&id).await?;
        Ok(Node {
            rank: rank(id, &commit),
            parents: commit.parents.clone(),
            link: Link::of(&commit),
            leads_to_links: commit.metadata.contains_key(LINKS_KEY),
        })
    }

    /// Returns a commit, if the repository has it. A dump need not have the targets of links.
    async fn find(self, id: CommitId) -> Result<Option<Node>> {
        if id == Link::UNKNOWN {
            return Ok(None);
        }
        match self.node(id).await {
            Err(error) if error.code() == Code::CommitNotFound => Ok(None),
            node => node.map(Some),
        }
    }
}

impl Frontier {
    /// Adds a mark to a commit that waits. Returns `false` if it does not.
    fn mark(&mut self, id: &CommitId, added: usize) -> bool {
        let Some((_, mark)) = self.nodes.get_mut(id) else { return false };
        self.counts[*mark] -= 1;
        *mark |= added;
        self.counts[*mark] += 1;
        true
    }

    async fn add(&mut self, search: ForkSearch<'_>, id: CommitId, mark: usize) -> Result<()> {
        if !self.mark(&id, mark) {
            let node = search.node(id).await?;
            self.order.push(node.rank);
            self.nodes.insert(id, (node, mark));
            self.counts[mark] += 1;
        }
        Ok(())
    }

    fn take(&mut self) -> Option<(CommitId, Node, usize)> {
        let (_, _, Reverse(id)) = self.order.pop()?;
        let (node, mark) = self.nodes.remove(&id)?;
        self.counts[mark] -= 1;
        Some((id, node, mark))
    }

    fn is_finished(&self) -> bool {
        let is_open = ONLY.map(|mark| self.counts[mark] > 0);
        let is_high = self.order.peek().zip(self.floor).is_some_and(|(next, floor)| next.0 >= floor);
        let is_needed =
            |side: usize| is_open[side] && (is_open[1 - side] || self.is_exhaustive[side] || is_high);
        self.counts[BOTH] == 0 && !is_needed(0) && !is_needed(1)
    }
}

/// Walks down from the tips of the destination and of the source. Returns `None` if that takes too many steps.
async fn paint(search: ForkSearch<'_>, start: &WalkStart) -> Result<Option<Painted>> {
    let mut frontier = Frontier { floor: start.floor, ..Frontier::default() };
    for (tips, mark) in start.tips.iter().zip(ONLY).chain([(&start.covered, BOTH | COVERED)]) {
        for tip in tips {
            frontier.add(search, *tip, mark).await?;
        }
    }
    let mut painted = Painted::default();
    let mut bases = Vec::new();
    let mut steps = 0..search.most_steps;
    while !frontier.is_finished()
        && let Some((id, node, mut mark)) = frontier.take()
    {
        if steps.next().is_none() {
            return Ok(None);
        }
        let (generation, seconds, _) = node.rank;
        if mark == BOTH {
            bases.push((seconds, generation, id));
            mark |= COVERED;
        }
        let side = ONLY.iter().position(|only| *only == mark);
        if let Some(side) = side {
            frontier.is_exhaustive[side] |= node.leads_to_links;
            frontier.is_exhaustive[1 - side] |= node.link.is_some();
        }
        // The parents of the last base are not read.
        let unread: Vec<_> = node.parents.iter().filter(|parent| !frontier.mark(parent, mark)).collect();
        if mark & COVERED == 0 || !frontier.is_finished() {
            for parent in unread {
                frontier.add(search, *parent, mark).await?;
            }
        }
        let side = side.map_or(&mut painted.common, |side| &mut painted.sides[side]);
        side.links.extend(node.link.map(|link| (id, link)));
        side.commits.insert(id, node);
    }
    bases.sort_unstable();
    painted.bases = bases.into_iter().map(|(_, _, id)| id).collect();
    let bases = painted.bases.iter().copied().collect();
    painted.sides.iter_mut().chain([&mut painted.common]).for_each(|side| side.finish(&bases));
    Ok(Some(painted))
}

// Finding a merge that one side has undone, and whose changes merging does not bring again.
//
// That is Git's rule: the source of the merge stays an ancestor. It also holds for a squash on which a later one builds, or that
// the squashed branch has merged back.

/// A merge or a squash, and the revert or the rollback that has undone it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct UndoneMerge {
    pub(crate) merge: CommitId,
    pub(crate) undo: CommitId,
}

impl ForkSearch<'_> {
    /// Returns one that was undone since the sides last merged. Only the other side's own work counts: a branch that has merely
    /// inherited the merge misses nothing.
    async fn undone_merge(self, painted: &Painted, tips: &[Vec<CommitId>; 2]) -> Result<Option<UndoneMerge>> {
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
            let search = ForkSearch { commits: &graph, packed: None, most_steps: u32::MAX };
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
