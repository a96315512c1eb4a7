//! Choosing the next witness of a prefix row.
//!
//! Any commit with a route is correct. A good one shares most of the directory, and has successors itself, so the choice follows the
//! default branch where it can.

use braid_types::MetarangeId;

use crate::{Graph, Leg, Position};

/// What becomes of a commit's tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// GC keeps it.
    Kept,
    /// It can still be read, but GC is going to delete it.
    Expiring,
    /// The repository does not have the commit, as after the restore of an earlier dump. So nothing keeps its tree.
    Foreign,
    /// It may be gone.
    Collected,
}

impl Fate {
    /// Returns whether a witness must be replaced now.
    pub fn is_leaving(self) -> bool {
        matches!(self, Self::Expiring | Self::Foreign)
    }
}

/// A new witness.
#[derive(Debug, Clone)]
pub struct Witness {
    /// The way to it from the old one.
    pub legs: Vec<Leg>,
    /// Its tree.
    pub tree: MetarangeId,
}

/// A way across a merge, a squash or a cherry-pick. It holds for a directory that is the same on both sides of the gap between the legs.
#[derive(Debug, Clone, Copy)]
pub struct Crossing {
    /// From the old witness to the commit that was merged.
    pub before: Leg,
    /// From the merge to the new witness.
    pub after: Leg,
}

/// The commits that can replace others as witnesses.
pub struct Successors<'a> {
    graph: &'a Graph,
    /// For each commit, the nearest one that is kept among itself and its descendants by first parents.
    nearest: Vec<Option<Position>>,
    /// The commits that were merged, each with the way on from its merge. Those of the default branch are first.
    merges: Vec<(Position, Leg)>,
}

impl<'a> Successors<'a> {
    /// `fates` are by position, and `default_head` has the newest packed commit of the default branch.
    pub fn new(graph: &'a Graph, fates: &[Fate], default_head: &[Position]) -> Self {
        let is_on_default = graph.reachable(default_head, true);
        let is_readable =
            |position: Position| matches!(fates[position as usize], Fate::Kept | Fate::Expiring);
        let mut nearest = vec![None; fates.len()];
        let mut merges = Vec::new();
        for position in graph.positions().rev() {
            let index = position as usize;
            if fates[index] == Fate::Kept {
                nearest[index] = Some(position);
            }
            let Some(kept) = nearest[index] else { continue };
            let Some((first, others)) = graph.parents(position).split_first() else { continue };
            if is_on_default[index] || nearest[*first as usize].is_none() {
                nearest[*first as usize] = Some(kept);
            }
            let linked = graph.link(position).and_then(|link| graph.position(&link.target));
            for source in others.iter().copied().chain(linked) {
                if is_readable(source) && is_readable(position) {
                    merges.push((source, Leg { from: position, to: kept }));
                }
            }
        }
        merges.sort_unstable_by_key(|(_, after)| (!is_on_default[after.from as usize], after.from));
        Self { graph, nearest, merges }
    }

    /// Returns the way to a kept descendant by first parents.
    pub fn descendant(&self, witness: Position) -> Option<Leg> {
        Some(Leg { from: witness, to: self.nearest[witness as usize]? })
    }

    /// Returns the ways out of a line that ends, the best first.
    pub fn crossings(&self, witness: Position, limit: usize) -> Vec<Crossing> {
        let merges =
            self.merges.iter().filter(|(source, _)| self.graph.first_parents().descends(*source, witness));
        merges
            .take(limit)
            .map(|&(source, after)| Crossing { before: Leg { from: witness, to: source }, after })
            .collect()
    }
}
