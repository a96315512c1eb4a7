//! Moves among the entries of a diff. No move is recorded, so they are told by what a move leaves as it is.

use std::collections::HashMap;
use std::hash::Hash;

use crate::{DiffEntry, Object};

/// A removed object, and an added one with the same data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moved<'a> {
    /// The path that was removed.
    pub from: &'a str,
    /// The path that was added.
    pub to: &'a str,
    /// Whether its attributes or its content type have changed too.
    pub has_other_attributes: bool,
}

/// Returns the moves among `entries`. Each path is in at most one.
///
/// Objects with equal data are paired by their addresses, times and names. Those that nothing tells apart do not count as moved,
/// and neither do empty ones.
pub fn find_moves<'a>(entries: &'a [DiffEntry]) -> Vec<Moved<'a>> {
    let only = |side: &'a Option<Object>, other: &Option<Object>| {
        side.as_ref().filter(|object| other.is_none() && object.entry.size > 0)
    };
    let mut pairing = Pairing {
        removed: entries.iter().filter_map(|entry| only(&entry.left, &entry.right)).collect(),
        added: entries.iter().filter_map(|entry| only(&entry.right, &entry.left)).collect(),
        moves: Vec::new(),
    };
    pairing.pair_by(|Object { entry, .. }| (&entry.address, &entry.checksum, entry.mtime));
    pairing.pair_by(|Object { entry, .. }| (&entry.address, &entry.checksum));
    pairing.pair_by(|object| object.entry.identity());
    pairing.moves.sort_by_key(|moved| moved.to);
    pairing.moves
}

/// The objects that are not paired yet, in the order of their paths, and the pairs.
struct Pairing<'a> {
    removed: Vec<&'a Object>,
    added: Vec<&'a Object>,
    moves: Vec<Moved<'a>>,
}

impl<'a> Pairing<'a> {
    fn pair_by<K: Hash + Eq>(&mut self, key: impl Fn(&'a Object) -> K) {
        let name = |object: &'a Object| object.path.as_str().rsplit('/').next();
        // A moved directory keeps the names and the order of its files.
        self.pair_groups(|object| (key(object), name(object)), usize::MAX);
        self.pair_groups(&key, 1);
    }

    /// Pairs the objects of each key in order, if as many were added as removed, and no more than `most`.
    fn pair_groups<K: Hash + Eq>(&mut self, key: impl Fn(&'a Object) -> K, most: usize) {
        let mut groups: HashMap<K, [Vec<&'a Object>; 2]> = HashMap::new();
        for (side, objects) in [&mut self.removed, &mut self.added].into_iter().enumerate() {
            objects.drain(..).for_each(|object| groups.entry(key(object)).or_default()[side].push(object));
        }
        for [removed, added] in groups.into_values() {
            if removed.len() == added.len() && added.len() <= most {
                self.moves.extend(removed.into_iter().zip(added).map(|(from, to)| Moved {
                    from: from.path.as_str(),
                    to: to.path.as_str(),
                    has_other_attributes: from.entry.identity() != to.entry.identity(),
                }));
            } else {
                self.removed.extend(removed);
                self.added.extend(added);
            }
        }
        for objects in [&mut self.removed, &mut self.added] {
            objects.sort_by_key(|&object| object.path.as_str());
        }
    }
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
