//! The tree of first parents, along which a path keeps its entry until a commit changes it.

use std::ops::Range;

use crate::{Graph, Position};

/// Numbers the commits depth first, so that the descendants of each have consecutive numbers.
#[derive(Debug)]
pub(crate) struct FirstParents {
    descendants: Vec<Range<u32>>,
}

impl FirstParents {
    pub(crate) fn of(graph: &Graph) -> Self {
        let parent = |position| graph.parents(position).first().map(|parent| *parent as usize);
        let mut sizes = vec![1; graph.positions().len()];
        for position in graph.positions().rev() {
            if let Some(parent) = parent(position) {
                sizes[parent] += sizes[position as usize];
            }
        }
        let (mut descendants, mut next_child, mut next_root) = (Vec::new(), Vec::new(), 0);
        for (position, size) in graph.positions().zip(sizes) {
            let next = parent(position).map_or(&mut next_root, |parent| &mut next_child[parent]);
            let start = std::mem::replace(next, *next + size);
            descendants.push(start..start + size);
            next_child.push(start + 1);
        }
        Self { descendants }
    }

    /// Returns the numbers of a commit, which is first, and of its descendants.
    pub(crate) fn descendants(&self, position: Position) -> Range<u32> {
        self.descendants[position as usize].clone()
    }

    /// Returns whether `position` is `ancestor` or descends from it.
    pub(crate) fn descends(&self, position: Position, ancestor: Position) -> bool {
        self.descendants(ancestor).contains(&self.descendants(position).start)
    }
}
