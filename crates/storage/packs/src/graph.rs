//! The packed commits in memory. Parents come before their children, so each query is one pass over an array.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::OnceLock;

use braid_files::Group;
use braid_types::{CommitId, Result};

use crate::Link;
use crate::commit_row::{GraphColumns, read_links};
use crate::first_parents::FirstParents;

/// The number of a packed commit.
pub type Position = u32;

/// The sort key of commits in a log: generation, then time in seconds, then the smaller id.
pub type Rank = (u32, i64, Reverse<CommitId>);

const LEFT: u8 = 1;
const RIGHT: u8 = 2;
/// An ancestor of a common ancestor.
const COVERED: u8 = 4;

/// A set of commits with all their ancestors.
#[derive(Debug)]
pub struct Graph {
    ranks: Vec<Rank>,
    /// The start of each commit's parents in `parents`, followed by the end of the last commit's.
    starts: Vec<u32>,
    parents: Vec<Position>,
    /// Sorted by the first bytes of the id.
    by_id: Vec<(u32, Position)>,
    /// Sorted by position.
    links: Vec<(Position, Link)>,
    first_parents: OnceLock<FirstParents>,
}

fn short(id: &CommitId) -> u32 {
    u32::from_be_bytes(*id.as_bytes().first_chunk().expect("an id has 32 bytes"))
}

/// The commits of one row group.
pub(crate) struct GraphPart {
    ranks: Vec<Rank>,
    /// The end of each commit's parents in `parents`.
    ends: Vec<u32>,
    parents: Vec<Position>,
    /// As in a graph, with positions counted from the part's first commit.
    by_id: Vec<(u32, Position)>,
    links: Vec<(Position, Link)>,
}

impl GraphPart {
    pub(crate) fn read(mut group: Group) -> Result<Self> {
        let (columns, rows) = (GraphColumns::read(&mut group)?, group.rows());
        let (mut ranks, mut ends, mut parents) =
            (Vec::with_capacity(rows), Vec::with_capacity(rows), Vec::new());
        let mut by_id = Vec::with_capacity(rows);
        for (row, id) in columns.ids.iter().enumerate() {
            let id = CommitId::from_slice(id.data()).ok_or_else(|| group.damaged("an id is malformed"))?;
            by_id.push((short(&id), row as Position));
            ranks.push((columns.generations[row] as u32, columns.times[row], Reverse(id)));
            parents.extend(columns.parent_positions.row(row).iter().map(|parent| *parent as Position));
            ends.push(parents.len() as u32);
        }
        by_id.sort_unstable_by_key(|(short, _)| *short);
        let links = (0..).zip(read_links(&mut group)?).filter_map(|(row, link)| Some((row, link?))).collect();
        Ok(Self { ranks, ends, parents, by_id, links })
    }
}

impl Graph {
    /// Joins the row groups of all graph packs, which are in order.
    pub(crate) fn of(parts: Vec<GraphPart>) -> Self {
        let commits = parts.iter().map(|part| part.ranks.len()).sum();
        let (mut ranks, mut starts, mut parents) = (Vec::with_capacity(commits), vec![0], Vec::new());
        let mut by_id = Vec::with_capacity(commits);
        let mut links = Vec::new();
        for part in parts {
            links.extend(part.links.iter().map(|(row, link)| (ranks.len() as Position + row, *link)));
            by_id.extend(part.by_id.iter().map(|(short, row)| (*short, ranks.len() as Position + row)));
            starts.extend(part.ends.iter().map(|end| parents.len() as u32 + end));
            ranks.extend(part.ranks);
            parents.extend(part.parents);
        }
        // A stable sort merges the sorted runs.
        by_id.sort_by_key(|(short, _)| *short);
        Self { ranks, starts, parents, by_id, links, first_parents: OnceLock::new() }
    }

    pub(crate) fn first_parents(&self) -> &FirstParents {
        self.first_parents.get_or_init(|| FirstParents::of(self))
    }

    /// Returns the approximate size in memory, in bytes.
    pub(crate) fn weight(&self) -> usize {
        self.ranks.len() * (size_of::<Rank>() + 24) + size_of_val(&self.links[..])
    }

    /// Returns the positions of all commits.
    pub fn positions(&self) -> Range<Position> {
        0..self.ranks.len() as Position
    }

    /// Returns the position of a commit, if it is packed.
    pub fn position(&self, id: &CommitId) -> Option<Position> {
        let wanted = short(id);
        let from = self.by_id.partition_point(|(short, _)| *short < wanted);
        let alike = self.by_id[from..].iter().take_while(|(short, _)| *short == wanted);
        alike.map(|(_, position)| *position).find(|position| self.id(*position) == *id)
    }

    /// Returns the id of a commit.
    pub fn id(&self, position: Position) -> CommitId {
        self.rank(position).2.0
    }

    /// Returns the rank of a commit.
    pub fn rank(&self, position: Position) -> Rank {
        self.ranks[position as usize]
    }

    /// Returns the parents of a commit.
    pub fn parents(&self, position: Position) -> &[Position] {
        &self.parents[self.starts[position as usize] as usize..self.starts[position as usize + 1] as usize]
    }

    /// Returns the link of a commit.
    pub fn link(&self, position: Position) -> Option<Link> {
        let index = self.links.binary_search_by_key(&position, |(position, _)| *position).ok()?;
        Some(self.links[index].1)
    }

    /// Returns whether any commit has a link.
    pub fn has_links(&self) -> bool {
        !self.links.is_empty()
    }

    /// Returns for each position whether it is one of `heads` or an ancestor of one. Follows only first
    /// parents if `first_parent` is set.
    pub fn reachable(&self, heads: &[Position], first_parent: bool) -> Vec<bool> {
        let mut reached = vec![false; self.ranks.len()];
        heads.iter().for_each(|head| reached[*head as usize] = true);
        let followed = if first_parent { 1 } else { usize::MAX };
        for position in self.positions().rev() {
            if reached[position as usize] {
                self.parents(position)
                    .iter()
                    .take(followed)
                    .for_each(|parent| reached[*parent as usize] = true);
            }
        }
        reached
    }

    /// Returns the commit of the highest rank that is reachable from both sides.
    pub fn merge_base(&self, left: &[Position], right: &[Position]) -> Option<Position> {
        let mut marks = vec![0; self.ranks.len()];
        left.iter().for_each(|head| marks[*head as usize] |= LEFT);
        right.iter().for_each(|head| marks[*head as usize] |= RIGHT);
        // Every reachable commit below this position is covered.
        let mut lowest = *left.iter().chain(right).min()?;
        let mut best = Vec::new();
        for position in self.positions().rev() {
            if position < lowest {
                break;
            }
            let mut mark = marks[position as usize];
            if mark == 0 {
                continue;
            }
            if mark == LEFT | RIGHT {
                best.push(position);
                mark |= COVERED;
            }
            for &parent in self.parents(position) {
                marks[parent as usize] |= mark;
                if mark & COVERED == 0 {
                    lowest = lowest.min(parent);
                }
            }
        }
        best.into_iter().max_by_key(|position| self.rank(*position))
    }
}
