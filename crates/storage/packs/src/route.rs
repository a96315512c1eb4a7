//! The way from the commit that had a directory to the witness that has what is left of it.

use std::ops::RangeInclusive;

use crate::{Graph, Position};

/// The commits on a line of first parents after `from`, up to and including `to`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Leg {
    /// The commit before the first.
    pub from: Position,
    /// The last commit. If it is `from`, the leg is empty.
    pub to: Position,
}

impl Leg {
    pub(crate) fn has(self, graph: &Graph, position: Position) -> bool {
        position > self.from && graph.first_parents().descends(self.to, position)
    }

    /// Returns `false` only if it has none of these positions.
    pub(crate) fn may_have(self, positions: &RangeInclusive<Position>) -> bool {
        (self.from + 1).max(*positions.start()) <= self.to.min(*positions.end())
    }
}

/// One or more legs. The directory has the same content at the end of each as at the start of the next.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Route(Vec<Leg>);

impl Route {
    pub(crate) fn at(origin: Position) -> Self {
        Self(vec![Leg { from: origin, to: origin }])
    }

    pub(crate) fn decode(ends: &[i64]) -> Option<Self> {
        let (pairs @ [_, ..], []) = ends.as_chunks::<2>() else { return None };
        Some(Self(
            pairs.iter().map(|[from, to]| Leg { from: *from as Position, to: *to as Position }).collect(),
        ))
    }

    pub(crate) fn encode(&self) -> Vec<i64> {
        self.0.iter().flat_map(|leg| [leg.from, leg.to]).map(i64::from).collect()
    }

    pub(crate) fn legs(&self) -> &[Leg] {
        &self.0
    }

    /// Returns the commit that had the whole directory.
    pub(crate) fn origin(&self) -> Position {
        self.0[0].from
    }

    pub(crate) fn end(&self) -> Position {
        self.0[self.0.len() - 1].to
    }

    pub(crate) fn extend(&mut self, legs: &[Leg]) {
        for leg in legs {
            match self.0.last_mut() {
                Some(last) if last.to == leg.from => last.to = leg.to,
                _ => self.0.push(*leg),
            }
        }
    }
}
