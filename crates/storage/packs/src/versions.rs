//! Comparison of commits by their packed changes alone, for commits whose trees are gone.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use crate::{Graph, Position, Touch};

/// The versions that some paths have in each packed commit.
pub struct Versions {
    graph: Arc<Graph>,
    numbers: HashMap<Vec<u8>, usize>,
    /// The changes of each path, by its number.
    changes: Vec<BTreeMap<Position, Option<i64>>>,
    /// The numbers of the paths that each commit changed.
    changed: HashMap<Position, Vec<usize>>,
}

impl Versions {
    /// Starts without any paths.
    pub fn new(graph: &Arc<Graph>) -> Self {
        Self {
            graph: Arc::clone(graph),
            numbers: HashMap::new(),
            changes: Vec::new(),
            changed: HashMap::new(),
        }
    }

    /// Adds a change. All changes of a path must be added, up to the commits that are compared.
    pub fn add(&mut self, touch: &Touch) {
        let number = *self.numbers.entry(touch.path().to_vec()).or_insert(self.changes.len());
        self.changes.resize_with(self.numbers.len(), BTreeMap::new);
        self.changes[number].insert(touch.position, touch.version);
        self.changed.entry(touch.position).or_default().push(number);
    }

    /// Returns whether a commit differs from each of its parents at one of the paths.
    pub fn differs_from_all_parents(&self, position: Position) -> bool {
        self.graph.parents(position).iter().all(|parent| self.differ(position, *parent))
    }

    /// Only paths that changed since the first parents of the two commits meet can differ.
    fn differ(&self, one: Position, other: Position) -> bool {
        let (mut ends, mut compared) = ([Some(one), Some(other)], HashSet::new());
        while ends[0] != ends[1] {
            ends.sort_unstable();
            let newer = ends[1].expect("the greater of two different ends is a commit");
            let paths = self.changed.get(&newer).into_iter().flatten();
            if paths
                .filter(|path| compared.insert(**path))
                .any(|path| self.at(*path, one) != self.at(*path, other))
            {
                return true;
            }
            ends[1] = self.graph.parents(newer).first().copied();
        }
        false
    }

    fn at(&self, path: usize, position: Position) -> Option<i64> {
        let mut earlier = self.changes[path].range(..=position).rev();
        *earlier.find(|(at, _)| self.graph.first_parents().descends(position, **at))?.1
    }
}
