//! Path intervals: a partition of all paths such that those of one interval go through the same layers with
//! the same translations.

use braid_search::SearchedRows;
use braid_tree::{Bounds, TreeId, prefix_end};
use braid_types::{MetarangeId, StagingToken};
use bytes::{BufMut, Bytes, BytesMut};

use crate::record::{Layer, Moves};

/// An interval of paths that go through the same layers: those with the prefix `at` whose remainder is in
/// `lo..hi`. In each layer it maps to an interval with another prefix in place of `at`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PathInterval {
    at: Bytes,
    lo: Bytes,
    hi: Option<Bytes>,
    /// Staged layers, newest first, each with the prefix that replaces `at` there.
    staged: Vec<(StagingToken, Bytes)>,
    /// Deltas, which are below all staged layers, each with the prefix that replaces `at` there.
    deltas: Vec<(MetarangeId, Bytes)>,
    /// The tree below them, if any, with the prefix that replaces `at` there.
    bottom: Option<(TreeId, Bytes)>,
}

/// An interval of paths in one layer, and its translation to the paths that readers see.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct LayerInterval {
    /// The paths' prefix as readers see it.
    top: Bytes,
    /// The paths' prefix in the layer.
    there: Bytes,
    /// Whether the two prefixes differ.
    is_moved: bool,
    /// The inclusive start of the interval in the layer; `until` is the exclusive end.
    from: Bytes,
    until: Option<Bytes>,
}

impl PathInterval {
    /// Returns the inclusive lower bound.
    pub(crate) fn start(&self) -> Bytes {
        joined(&self.at, &self.lo)
    }

    /// Returns the exclusive upper bound; `None` if unbounded.
    pub(crate) fn end(&self) -> Option<Bytes> {
        end_of(&self.at, self.hi.as_ref())
    }

    /// Returns the staged layers, newest first.
    pub(crate) fn staged(&self) -> impl Iterator<Item = (StagingToken, LayerInterval)> {
        self.staged.iter().map(|(token, there)| (*token, self.shift(there)))
    }

    /// Returns the deltas, newest first.
    pub(crate) fn deltas(&self) -> impl Iterator<Item = (MetarangeId, LayerInterval)> {
        self.deltas.iter().map(|(tree, there)| (*tree, self.shift(there)))
    }

    /// Returns its part within `bounds`; `None` if that is empty.
    pub(crate) fn within(&self, bounds: &Bounds) -> Option<Self> {
        let from = self.start().max(bounds.from.clone().unwrap_or_default());
        let until = self.end().into_iter().chain(bounds.until.clone()).min();
        if until.as_ref().is_some_and(|until| *until <= from) {
            return None;
        }
        let hi = until.filter(|until| until.starts_with(&self.at)).map(|until| until.slice(self.at.len()..));
        Some(Self { lo: from.slice(self.at.len()..), hi, ..self.clone() })
    }

    /// Returns its bounds as readers see them.
    pub(crate) fn bounds(&self) -> Bounds {
        self.as_on_top().bounds()
    }

    /// Returns the tree below its layers if that has its paths under another prefix.
    pub(crate) fn moved_tree(&self) -> Option<(TreeId, LayerInterval)> {
        self.tree().filter(|(tree, shift)| tree.is_some() && shift.is_moved)
    }

    /// Returns the tree below its layers if that has its paths as readers see them, and otherwise the empty tree.
    pub(crate) fn unmoved_tree(&self) -> TreeId {
        self.bottom.as_ref().filter(|(_, there)| *there == self.at).and_then(|(tree, _)| *tree)
    }

    /// Returns the tree below the staged layers and the deltas.
    pub(crate) fn tree(&self) -> Option<(TreeId, LayerInterval)> {
        self.bottom.as_ref().map(|(tree, there)| (*tree, self.shift(there)))
    }

    /// Returns whether its staged layers lie on `tree` without any translation of paths.
    pub(crate) fn lies_on(&self, tree: TreeId) -> bool {
        self.bottom.as_ref().is_some_and(|(bottom, there)| *bottom == tree && *there == self.at)
    }

    /// Returns the interval as readers see it.
    pub(crate) fn as_on_top(&self) -> LayerInterval {
        self.shift(&self.at)
    }

    fn shift(&self, there: &Bytes) -> LayerInterval {
        LayerInterval {
            top: self.at.clone(),
            there: there.clone(),
            is_moved: self.at != there,
            from: joined(there, &self.lo),
            until: end_of(there, self.hi.as_ref()),
        }
    }
}

impl LayerInterval {
    /// Returns the exclusive upper bound in the layer.
    pub(crate) fn until(&self) -> Option<&Bytes> {
        self.until.as_ref()
    }

    /// Returns its bounds in the layer.
    pub(crate) fn bounds(&self) -> Bounds {
        Bounds { from: Some(self.from.clone()), until: self.until.clone() }
    }

    /// Returns the prefix of its paths in the layer, and the one that readers see.
    pub(crate) fn prefixes(&self) -> [Bytes; 2] {
        [self.there.clone(), self.top.clone()]
    }

    /// Returns the interval as the scope of a search, with these paths hidden.
    pub(crate) fn scope(&self, hidden: Vec<Bytes>) -> SearchedRows {
        let Self { top, there, from, until, .. } = self.clone();
        SearchedRows { from, until, stored_prefix: there, visible_prefix: top, hidden }
    }

    /// Returns whether a path of the layer is in the interval.
    pub(crate) fn has(&self, path: &[u8]) -> bool {
        path >= &self.from[..] && self.ends_after(path)
    }

    /// Returns whether a path of the layer comes before the interval's end.
    pub(crate) fn ends_after(&self, path: &[u8]) -> bool {
        self.until.as_ref().is_none_or(|until| path < &until[..])
    }

    /// Returns the first path in the layer that maps to `key` or later.
    pub(crate) fn down(&self, key: &[u8]) -> Bytes {
        match key.strip_prefix(&self.top[..]) {
            Some(rest) => joined(&self.there, rest).max(self.from.clone()),
            None if key < &self.top[..] => self.from.clone(),
            None => self.until.clone().unwrap_or_else(|| Bytes::copy_from_slice(key)),
        }
    }

    /// Translates a path of the layer to the path that readers see.
    pub(crate) fn up(&self, key: Bytes) -> Bytes {
        if !self.is_moved {
            return key;
        }
        joined(&self.top, &key[self.there.len()..])
    }

    /// As [`up`](Self::up), without an allocation for each path: one that differs is written to `buffer`.
    pub(crate) fn up_in<'a>(&self, key: &'a [u8], buffer: &'a mut Vec<u8>) -> &'a [u8] {
        if !self.is_moved {
            return key;
        }
        buffer.clear();
        buffer.extend_from_slice(&self.top);
        buffer.extend_from_slice(&key[self.there.len()..]);
        buffer
    }
}

/// Partitions the paths under `prefix` into ordered intervals, given layers (newest first) over a tree. Each move,
/// deletion or graft adds at most four intervals.
pub(super) fn cut(layers: &[Layer], base: TreeId, prefix: &[u8]) -> Vec<PathInterval> {
    let mut live = vec![Live::all_under(prefix)];
    let mut ended = Vec::new();
    for layer in layers {
        match layer {
            Layer::Staged(token) => live.iter_mut().for_each(|live| live.pass(*token)),
            Layer::Delta { tree, .. } => {
                live.iter_mut().for_each(|live| live.deltas.push((*tree, live.here.clone())));
            }
            Layer::Moved { from, to } => {
                let mut moved = extract(&mut live, to.as_bytes());
                let hidden = extract(&mut live, from.as_bytes());
                ended.extend(hidden.into_iter().map(|hidden| hidden.end(None)));
                moved.iter_mut().for_each(|moved| moved.translate(to.as_bytes(), from.as_bytes()));
                live.append(&mut moved);
            }
            Layer::Moves(moves) => {
                for piece in std::mem::take(&mut live) {
                    piece.pass_moves(moves, &mut live, &mut ended);
                }
            }
            Layer::Erased(prefix) => {
                let erased = extract(&mut live, prefix.as_bytes());
                ended.extend(erased.into_iter().map(|erased| erased.end(None)));
            }
            Layer::Grafted { prefix, tree } => {
                let grafted = extract(&mut live, prefix.as_bytes());
                ended.extend(grafted.into_iter().map(|grafted| grafted.end(Some(Some(*tree)))));
            }
        }
    }
    ended.extend(live.into_iter().map(|live| live.end(Some(base))));
    ended.sort_by_cached_key(PathInterval::start);
    ended
}

/// An interval whose paths have been traced down to some layer.
#[derive(Debug, Clone)]
struct Live {
    at: Bytes,
    lo: Bytes,
    hi: Option<Bytes>,
    staged: Vec<(StagingToken, Bytes)>,
    deltas: Vec<(MetarangeId, Bytes)>,
    /// The prefix that replaces `at` in that layer.
    here: Bytes,
}

impl Live {
    fn all_under(prefix: &[u8]) -> Self {
        let here = Bytes::copy_from_slice(prefix);
        Self { at: here.clone(), lo: Bytes::new(), hi: None, staged: Vec::new(), deltas: Vec::new(), here }
    }

    /// Returns whether any of its paths is under `prefix` in this layer.
    fn overlaps(&self, prefix: &[u8]) -> bool {
        let Some(inner) = prefix.strip_prefix(&self.here[..]) else { return self.here.starts_with(prefix) };
        (&self.lo[..] < inner || self.lo.starts_with(inner))
            && self.hi.as_ref().is_none_or(|hi| inner < &hi[..])
    }

    fn pass(&mut self, token: StagingToken) {
        self.staged.push((token, self.here.clone()));
    }

    /// Cuts it at the directories that a layer moves. Adds the parts that go on below the layer to `live`, and the others to `ended`.
    fn pass_moves(self, moves: &Moves, live: &mut Vec<Self>, ended: &mut Vec<PathInterval>) {
        let end = end_of(&self.here, self.hi.as_ref());
        let names = moves.starting_at(&joined(&self.here, &self.lo));
        let mut rest = vec![self];
        for (name, source) in names.take_while(|(name, _)| end.as_ref().is_none_or(|end| *name < &end[..])) {
            for mut inside in extract(&mut rest, name) {
                match source {
                    Some(source) => {
                        inside.translate(name, source);
                        live.push(inside);
                    }
                    None => ended.push(inside.end(None)),
                }
            }
        }
        live.append(&mut rest);
    }

    /// Replaces the prefix `to`, which all its paths have in this layer, with `from` for the layer below.
    fn translate(&mut self, to: &[u8], from: &[u8]) {
        let rest = self.here.strip_prefix(to).expect("only what is under `to` is translated");
        self.here = joined(from, rest);
    }

    fn end(self, tree: Option<TreeId>) -> PathInterval {
        let Self { at, lo, hi, staged, deltas, here } = self;
        PathInterval { at, lo, hi, staged, deltas, bottom: tree.map(|tree| (tree, here)) }
    }

    /// Splits it into the part under `prefix` in this layer, which it must overlap, and the parts before and after that.
    fn split(self, prefix: &[u8]) -> (Option<Self>, Vec<Self>) {
        if self.here.starts_with(prefix) {
            return (Some(self), Vec::new());
        }
        let inner = Bytes::copy_from_slice(&prefix[self.here.len()..]);
        let end = prefix_end(&inner);
        let before = self.clipped(&[], Some(&inner));
        let after = end.as_ref().and_then(|end| self.clipped(end, None));
        let inside = self.clipped(&inner, end.as_ref()).map(|inside| inside.under(&inner));
        (inside, before.into_iter().chain(after).collect())
    }

    /// Returns its intersection with `lo..hi`.
    fn clipped(&self, lo: &[u8], hi: Option<&Bytes>) -> Option<Self> {
        let lo = self.lo.clone().max(Bytes::copy_from_slice(lo));
        let hi = match (&self.hi, hi) {
            (Some(one), Some(other)) => Some(one.min(other).clone()),
            (one, other) => one.as_ref().or(other).cloned(),
        };
        let is_empty = hi.as_ref().is_some_and(|hi| *hi <= lo);
        (!is_empty).then(|| Self { lo, hi, ..self.clone() })
    }

    /// Appends `inner` to `at`. All its paths must continue with `inner` after `at`.
    fn under(self, inner: &[u8]) -> Self {
        let within = |bound: &Bytes| bound.strip_prefix(inner).map(Bytes::copy_from_slice);
        Self {
            at: joined(&self.at, inner),
            lo: within(&self.lo).expect("it begins under `inner`"),
            hi: self.hi.as_ref().and_then(within),
            staged: self.staged.into_iter().map(|(token, there)| (token, joined(&there, inner))).collect(),
            deltas: self.deltas.into_iter().map(|(tree, there)| (tree, joined(&there, inner))).collect(),
            here: joined(&self.here, inner),
        }
    }
}

/// Removes and returns the parts under `prefix` in the current layer.
fn extract(live: &mut Vec<Live>, prefix: &[u8]) -> Vec<Live> {
    let mut inside = Vec::new();
    let overlapping: Vec<_> = live.extract_if(.., |piece| piece.overlaps(prefix)).collect();
    for piece in overlapping {
        let (within, outside) = piece.split(prefix);
        inside.extend(within);
        live.extend(outside);
    }
    inside
}

pub(super) fn joined(prefix: &[u8], rest: &[u8]) -> Bytes {
    let mut path = BytesMut::with_capacity(prefix.len() + rest.len());
    path.put_slice(prefix);
    path.put_slice(rest);
    path.freeze()
}

fn end_of(prefix: &[u8], hi: Option<&Bytes>) -> Option<Bytes> {
    match hi {
        Some(hi) => Some(joined(prefix, hi)),
        None => prefix_end(prefix),
    }
}
