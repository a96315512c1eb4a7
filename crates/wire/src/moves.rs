//! Moves among the entries of a diff. No move is recorded, so they are told by content.

use std::collections::{HashMap, VecDeque};

use crate::{DiffEntry, Object};

/// A removed object, and an added one with the same content and attributes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moved<'a> {
    /// The path that was removed.
    pub from: &'a str,
    /// The path that was added.
    pub to: &'a str,
}

/// Returns the moves among `entries`. Each path is in at most one, and equal objects are paired in the order of their paths. Empty
/// objects are all alike, so none counts as moved.
pub fn find_moves(entries: &[DiffEntry]) -> Vec<Moved<'_>> {
    let identity_of_only = |side: &Option<Object>, other: &Option<Object>| {
        let only = side.as_ref().filter(|object| other.is_none() && object.entry.size > 0);
        only.map(|object| object.entry.identity())
    };
    let mut removed: HashMap<_, VecDeque<&str>> = HashMap::new();
    for entry in entries {
        if let Some(identity) = identity_of_only(&entry.left, &entry.right) {
            removed.entry(identity).or_default().push_back(entry.path.as_str());
        }
    }
    let mut moves = Vec::new();
    for entry in entries {
        let alike =
            identity_of_only(&entry.right, &entry.left).and_then(|identity| removed.get_mut(&identity));
        moves.extend(alike.and_then(VecDeque::pop_front).map(|from| Moved { from, to: entry.path.as_str() }));
    }
    moves
}

impl<'a> Moved<'a> {
    /// Returns the path that a selection leaves out, if it has only the other one.
    pub fn path_left_out(self, is_selected: impl Fn(&str) -> bool) -> Option<&'a str> {
        match (is_selected(self.from), is_selected(self.to)) {
            (true, false) => Some(self.to),
            (false, true) => Some(self.from),
            _ => None,
        }
    }
}
