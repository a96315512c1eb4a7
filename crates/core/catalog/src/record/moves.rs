//! Several moves of directories as one layer: a sorted map from each old and new name to what is seen there.
//!
//! No name contains another, so the moves have no order, and at most one name covers a path. The map is used as it is stored, because
//! every request for a branch decodes it.

use std::sync::Arc;

use braid_types::{PathPrefix, Result};
use prost::Message;

use super::value;

/// Maximum size of all names in one layer.
const NAME_BYTES: usize = 4 << 10;

/// Moves of directories of which none touches another. Cheap to clone.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Moves(Arc<StoredMoves>);

#[derive(Clone, PartialEq, Eq, Message)]
pub(super) struct StoredMoves {
    /// The names in order, one after the other.
    #[prost(bytes = "vec", tag = "1")]
    names: Vec<u8>,
    /// The offset at which each ends.
    #[prost(uint32, repeated, tag = "2")]
    ends: Vec<u32>,
    /// For a new name, the position of the old one, from 1. For an old name, 0.
    #[prost(uint32, repeated, tag = "3")]
    sources: Vec<u32>,
}

/// A directory, and the one below the layer that is seen there; `None` if it is empty now.
pub(crate) type Renamed<'a> = (&'a [u8], Option<&'a [u8]>);

impl Moves {
    /// Returns these moves and one more; `None` if that touches one of them, or if the names would take too much room.
    pub(crate) fn with(&self, from: &PathPrefix, to: &PathPrefix) -> Option<Self> {
        let mut all: Vec<Renamed<'_>> = self.iter().collect();
        all.extend([(from.as_bytes(), None), (to.as_bytes(), Some(from.as_bytes()))]);
        all.sort_unstable();
        let mut stored = StoredMoves::default();
        for (name, source) in &all {
            stored.names.extend_from_slice(name);
            stored.ends.push(u32::try_from(stored.names.len()).ok()?);
            let position = source.map_or(0, |source| all.partition_point(|(name, _)| *name <= source));
            stored.sources.push(u32::try_from(position).ok()?);
        }
        let moves = Self(Arc::new(stored));
        (moves.0.names.len() <= NAME_BYTES && moves.are_apart()).then_some(moves)
    }

    /// Returns the number of moves.
    pub(crate) fn count(&self) -> usize {
        self.0.ends.len() / 2
    }

    /// Returns all old and new names, in order.
    pub fn iter(&self) -> impl Iterator<Item = Renamed<'_>> {
        (0..self.0.ends.len()).map(|index| self.at(index))
    }

    /// Returns the name that covers a path.
    pub(crate) fn covering(&self, path: &[u8]) -> Option<Renamed<'_>> {
        self.starting_at(path).next().filter(|(name, _)| path.starts_with(name))
    }

    /// Returns the names that cover `path` or a later one, in order.
    pub(crate) fn starting_at(&self, path: &[u8]) -> impl Iterator<Item = Renamed<'_>> + use<'_> {
        let mut first = 0;
        let mut end = self.0.ends.len();
        while first < end {
            let middle = first.midpoint(end);
            let name = self.name(middle);
            if name < path && !path.starts_with(name) {
                first = middle + 1;
            } else {
                end = middle;
            }
        }
        (first..self.0.ends.len()).map(|index| self.at(index))
    }

    fn at(&self, index: usize) -> Renamed<'_> {
        let source = (self.0.sources[index] as usize).checked_sub(1);
        (self.name(index), source.map(|source| self.name(source)))
    }

    fn name(&self, index: usize) -> &[u8] {
        let start = index.checked_sub(1).map_or(0, |before| self.0.ends[before]);
        &self.0.names[start as usize..self.0.ends[index] as usize]
    }

    /// Returns whether the names are in order, and none contains another.
    fn are_apart(&self) -> bool {
        let mut neighbours = (1..self.0.ends.len()).map(|index| (self.name(index - 1), self.name(index)));
        neighbours.all(|(one, next)| one < next && !next.starts_with(one))
    }

    pub(super) fn stored(&self) -> StoredMoves {
        (*self.0).clone()
    }

    pub(super) fn from_stored(stored: StoredMoves, what: &str) -> Result<Self> {
        let StoredMoves { names, ends, sources } = &stored;
        let is_old_name = |position: u32| sources.get(position as usize - 1) == Some(&0);
        let is_whole = ends.len() == sources.len()
            && ends.is_sorted()
            && ends.last().is_some_and(|end| *end as usize == names.len())
            && sources.iter().all(|source| *source == 0 || is_old_name(*source));
        let moves = Self(Arc::new(stored));
        if is_whole && moves.are_apart() && moves.iter().all(|(name, _)| name.ends_with(b"/")) {
            return Ok(moves);
        }
        Err(value::corrupt(what, "a layer's moves are no sorted map of directories"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(moves: &Moves, from: &str, to: &str) -> Option<Moves> {
        moves.with(&PathPrefix::new(from).unwrap(), &PathPrefix::new(to).unwrap())
    }

    fn two() -> Moves {
        with(&with(&Moves::default(), "d/", "a/b/").unwrap(), "ab/", "c/").unwrap()
    }

    #[test]
    fn a_move_joins_only_those_that_it_does_not_touch() {
        let long = format!("{}/", "x".repeat(1000));
        for (from, to) in [("c/", "e/"), ("e/", "d/"), ("a/", "e/"), ("e/", "a/b/c/"), ("d/e/", "e/")] {
            assert_eq!(with(&two(), from, to), None, "{from} {to}");
        }
        let add = |moves: Moves, at| with(&moves, &format!("{at}-{long}"), &format!("{at}+{long}"));
        assert_eq!((0..2).try_fold(two(), add).map(|moves| moves.count()), Some(4));
        assert_eq!((0..3).try_fold(two(), add), None);
    }

    #[test]
    fn the_stored_form_is_fixed_and_a_damaged_one_is_refused() {
        let stored = StoredMoves {
            names: b"a/b/ab/c/d/".to_vec(),
            ends: vec![4, 7, 9, 11],
            sources: vec![4, 0, 2, 0],
        };
        assert_eq!(Moves::from_stored(stored.clone(), "test"), Ok(two()));
        for damaged in [
            StoredMoves::default(),
            StoredMoves { names: b"a/b/ab/d/c/".to_vec(), ..stored.clone() },
            StoredMoves { names: b"a/b/ab/c/dd".to_vec(), ..stored.clone() },
            StoredMoves { ends: vec![4, 7, 9, 12], ..stored.clone() },
            StoredMoves { ends: vec![4, 20, 9, 11], ..stored.clone() },
            StoredMoves { sources: vec![4, 0, 2], ..stored.clone() },
            StoredMoves { sources: vec![5, 0, 2, 0], ..stored.clone() },
            StoredMoves { sources: vec![3, 0, 2, 0], ..stored },
        ] {
            assert!(Moves::from_stored(damaged.clone(), "test").is_err(), "{damaged:?}");
        }
    }
}
