//! One walk down from the tips of two sides, which marks each commit with the sides that reach it.
//!
//! A commit that both reach is a merge base, unless it is below another. The walk ends as soon as no further base can follow. It goes
//! on where links need that: to the end of a side if the other has a link, which may lead into it, and to the end of a side whose
//! merges [say](crate::model::commit_text::LINKS_KEY) that they have joined a line with links.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, HashMap, HashSet};

use braid_packs::{Link, LinkKind, Rank};
use braid_types::{Code, CommitId, Result};

use super::Search;
use crate::graph::{rank, undone_commits};
use crate::model::commit_text::LINKS_KEY;

/// The marks of commits that only the destination reaches, and only the source.
const ONLY: [usize; 2] = [1, 2];
const BOTH: usize = 3;
/// Added to the mark of an ancestor of a base.
const COVERED: usize = 4;

/// Where a walk begins.
#[derive(Default)]
pub(super) struct Start {
    /// The tips of the destination and of the source.
    pub(super) tips: [Vec<CommitId>; 2],
    /// Commits that a base is known to have through a squash.
    pub(super) covered: Vec<CommitId>,
    /// The sides' own commits are visited down to this generation, even below the last base.
    pub(super) floor: Option<u32>,
}

/// The result of a walk.
#[derive(Default)]
pub(super) struct Painted {
    /// The oldest first.
    pub(super) bases: Vec<CommitId>,
    /// What only the destination has, and what only the source has.
    pub(super) sides: [Side; 2],
    pub(super) common: Side,
    /// The sources of squashes that the repository does not have.
    pub(super) missing: HashSet<CommitId>,
}

/// Commits with the same mark, as far as the walk went.
#[derive(Default)]
pub(super) struct Side {
    pub(super) commits: BTreeMap<CommitId, Node>,
    /// The links that still count. Each commit comes before its parents.
    pub(super) links: Vec<(CommitId, Link)>,
    /// The generation of the newest commit that has merged a base into the side, or 0.
    pub(super) last_merge: u32,
}

/// What a walk needs of a commit.
pub(super) struct Node {
    pub(super) rank: Rank,
    pub(super) parents: Vec<CommitId>,
    pub(super) link: Option<Link>,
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

impl Side {
    /// Returns the commits with a link of this kind, and their targets.
    pub(super) fn linked(&self, kind: LinkKind) -> impl Iterator<Item = (CommitId, CommitId)> {
        self.links.iter().filter(move |(_, link)| link.kind == kind).map(|(id, link)| (*id, link.target))
    }

    /// Returns the commits with one parent, and their times in seconds.
    pub(super) fn edits(&self) -> impl Iterator<Item = (CommitId, i64)> {
        self.commits.iter().filter(|(_, node)| node.parents.len() == 1).map(|(id, node)| (*id, node.rank.1))
    }

    fn finish(&mut self, bases: &HashSet<CommitId>) {
        let node = |id: &CommitId| self.commits.get(id).map(|node| (node.rank.0, &node.parents[..]));
        let undone = undone_commits(&self.links, node);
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
    pub(super) fn merged(&self) -> Option<CommitId> {
        let squashed = self.link.filter(|link| link.kind == LinkKind::Squash).map(|link| link.target);
        self.parents.get(1).copied().or(squashed)
    }
}

impl Search<'_> {
    pub(super) async fn node(self, id: CommitId) -> Result<Node> {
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
    pub(super) async fn find(self, id: CommitId) -> Result<Option<Node>> {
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

    async fn add(&mut self, search: Search<'_>, id: CommitId, mark: usize) -> Result<()> {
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
pub(super) async fn paint(search: Search<'_>, start: &Start) -> Result<Option<Painted>> {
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
