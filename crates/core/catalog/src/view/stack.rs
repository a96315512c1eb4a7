//! Stacks of layers over a tree, and path lookup in them. No I/O is needed: the effect of structural layers
//! depends only on paths.
//!
//! A lookup goes down from the newest layer, and the path is *translated* at each [`Layer::Moved`]. `to/` is
//! tested before `from/`, because moved paths hide what was at their destination. A [`Layer::Erased`] or a
//! [`Layer::Grafted`] that covers the path hides the rest of the stack.
//!
//! In the same way, all paths are partitioned into [`PathInterval`]s, whose paths go through the same layers
//! with the same translations. A move maps one contiguous block of paths to another, so an interval is
//! contiguous in every layer.

use std::sync::Arc;

use braid_tree::TreeId;
use braid_types::{MetarangeId, StagingToken};
use bytes::Bytes;

use super::path_interval::{self, PathInterval, joined};
use crate::record::path_change::PathState;
use crate::record::{BranchRecord, Layer};

/// Layers, the newest first, over a tree. Cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stack {
    layers: Arc<[Layer]>,
    /// The tree below all layers. It differs from the branch's if a layer covers all paths.
    pub base: TreeId,
}

/// The places in which one path is looked up.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Trace {
    /// Staged layers that may mention it, the newest first, and the path's name there.
    pub(crate) staged: Vec<(StagingToken, Bytes)>,
    /// Deltas that may mention it, and the path's name there. They are below all staged layers.
    deltas: Vec<(MetarangeId, Bytes)>,
    /// The tree to use if none of them does, and the path's name there; `None` if the path is then absent.
    bottom: Option<(TreeId, Bytes)>,
}

impl Trace {
    /// Returns the state of the traced path if no staged layer mentions it.
    pub(crate) fn below_staged(self, path: &[u8]) -> PathState {
        let renamed = |there: Bytes| (there != path).then_some(there);
        let bottom = self.bottom.map(|(tree, there)| (tree, renamed(there)));
        if self.deltas.is_empty() {
            return bottom.map_or(PathState::Deleted, |(tree, at)| PathState::Committed { tree, at });
        }
        let deltas = self.deltas.into_iter().map(|(tree, there)| (tree, renamed(there))).collect();
        let (tree, at) = bottom.unwrap_or_default();
        PathState::InDeltas { deltas, tree, at }
    }
}

impl Stack {
    /// Creates the stack that a reader of a branch sees.
    pub(crate) fn staged(branch: &BranchRecord) -> Self {
        let open = std::iter::once(Layer::Staged(branch.open.token));
        Self::of(open.chain(sealed(branch)), branch.base)
    }

    /// Like `staged`, without the open layer.
    pub(crate) fn sealed(branch: &BranchRecord) -> Self {
        Self::of(sealed(branch), branch.base)
    }

    /// Creates a stack without layers.
    pub(crate) fn committed(tree: TreeId) -> Self {
        Self { layers: Arc::default(), base: tree }
    }

    /// Creates a stack from layers, newest first, over a tree. The newest layer that hides everything below
    /// it becomes the base.
    pub(crate) fn of(layers: impl IntoIterator<Item = Layer>, base: TreeId) -> Self {
        let mut above = Vec::new();
        for layer in layers {
            match layer {
                Layer::Erased(prefix) if prefix.is_empty() => {
                    return Self { layers: above.into(), base: None };
                }
                Layer::Grafted { prefix, tree } if prefix.is_empty() => {
                    return Self { layers: above.into(), base: Some(tree) };
                }
                layer => above.push(layer),
            }
        }
        Self { layers: above.into(), base }
    }

    /// Returns whether the stack has no layers.
    pub fn is_plain_tree(&self) -> bool {
        self.layers.is_empty()
    }

    /// Returns the number of layers whose entries are rows.
    pub(crate) fn count_staged(&self) -> usize {
        self.layers.iter().filter(|layer| matches!(layer, Layer::Staged(_))).count()
    }

    /// Returns the places in which `path` is looked up.
    pub(crate) fn trace(&self, path: &[u8]) -> Trace {
        let (mut staged, mut deltas, mut path) = (Vec::new(), Vec::new(), Bytes::copy_from_slice(path));
        for layer in &*self.layers {
            match layer {
                Layer::Staged(token) => staged.push((*token, path.clone())),
                Layer::Delta { tree, .. } => deltas.push((*tree, path.clone())),
                Layer::Moved { from, to } => {
                    if let Some(rest) = path.strip_prefix(to.as_bytes()) {
                        path = joined(from.as_bytes(), rest);
                    } else if path.starts_with(from.as_bytes()) {
                        return Trace { staged, deltas, bottom: None };
                    }
                }
                Layer::Moves(moves) => match moves.covering(&path) {
                    Some((to, Some(from))) => path = joined(from, &path[to.len()..]),
                    Some((_, None)) => return Trace { staged, deltas, bottom: None },
                    None => {}
                },
                Layer::Erased(prefix) if path.starts_with(prefix.as_bytes()) => {
                    return Trace { staged, deltas, bottom: None };
                }
                Layer::Grafted { prefix, tree } if path.starts_with(prefix.as_bytes()) => {
                    return Trace { staged, deltas, bottom: Some((Some(*tree), path)) };
                }
                Layer::Erased(_) | Layer::Grafted { .. } => {}
            }
        }
        Trace { staged, deltas, bottom: Some((self.base, path)) }
    }

    /// Partitions all paths into ordered intervals.
    pub(crate) fn pieces(&self) -> Vec<PathInterval> {
        self.pieces_under(&[])
    }

    /// Partitions the paths under a prefix into ordered intervals.
    pub(crate) fn pieces_under(&self, prefix: &[u8]) -> Vec<PathInterval> {
        path_interval::cut(&self.layers, self.base, prefix)
    }
}

fn sealed(branch: &BranchRecord) -> impl Iterator<Item = Layer> {
    branch.sealed.iter().rev().map(|sealed| sealed.layer.clone())
}
