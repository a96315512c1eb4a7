//! The diff of a tree against a stack of layers, interval by interval.
//!
//! In each interval two diffs are composed. The one *below* leads from the left tree to the tree under the interval's layers,
//! which is empty where paths were erased or moved. It skips equal ranges and counts others by their descriptors. The one
//! *above* leads from there to what readers see. Each of its paths replaces what the diff below has for that path.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{
    Bounds, Changed, Cursor, Difference, DifferenceKind, DirectoryDiff, DirectoryQuery, MergeLookup, Pending,
    PrefixChanges, RollUp, TreeCursor, TreeError, Wanted, prefix_end,
};
use bytes::Bytes;

use crate::operation::parts::DiffTrees;
use crate::view::{Changes, Composed, PathInterval, View, staged_changes};

/// Differences from a tree to a view, rolled up.
pub(crate) struct StagedDiff {
    sides: Sides,
    /// The intervals that are not begun yet.
    pieces: VecDeque<PathInterval>,
    current: Option<IntervalDiff>,
    /// Joins the parts of a common prefix that spans intervals.
    rolled: RollUp,
    ready: VecDeque<Changed>,
}

/// What is compared. Of the trees, only the base and the left one count.
#[derive(Clone)]
struct Sides {
    trees: DiffTrees,
    view: View,
    snapshot: Arc<dyn Snapshot>,
    query: DirectoryQuery,
}

impl StagedDiff {
    /// Creates the diff for `query`, with `view` in place of the right tree.
    pub(crate) fn new(
        trees: DiffTrees,
        view: View,
        snapshot: &Arc<dyn Snapshot>,
        query: &DirectoryQuery,
    ) -> Self {
        let rolled = RollUp::new(query);
        let bounds = rolled.start().map(|from| Bounds { from: Some(from), until: prefix_end(&query.prefix) });
        let pieces = view.stack.pieces().iter().filter_map(|piece| piece.within(bounds.as_ref()?)).collect();
        let sides = Sides { trees, view, snapshot: Arc::clone(snapshot), query: query.clone() };
        Self { sides, pieces, current: None, rolled, ready: VecDeque::new() }
    }

    /// Returns the next item.
    pub(crate) async fn next(&mut self) -> Result<Option<Changed>, TreeError> {
        while self.ready.is_empty() {
            let Some(current) = &mut self.current else {
                let Some(piece) = self.pieces.pop_front() else { return Ok(self.rolled.finish()) };
                self.current = Some(IntervalDiff::new(&self.sides, piece));
                continue;
            };
            let Some(item) = current.next(&self.sides.query).await? else {
                self.current = None;
                continue;
            };
            let may_go_on = self.pieces.front().is_some_and(|next| next.start().starts_with(item.name()));
            self.ready.extend(self.rolled.merge(item).into_iter().flatten());
            if !may_go_on {
                self.ready.extend(self.rolled.finish());
            }
        }
        Ok(self.ready.pop_front())
    }
}

/// The items of one interval.
struct IntervalDiff {
    below: DirectoryDiff,
    next_below: Option<Changed>,
    above: Above,
    next_above: Option<Differing>,
    lookup: MergeLookup,
    is_three_dot: bool,
}

impl IntervalDiff {
    fn new(sides: &Sides, piece: PathInterval) -> Self {
        let mut trees = sides.trees.clone();
        trees.right = piece.unmoved_tree();
        Self {
            below: trees.diff(&sides.query).between(piece.bounds()),
            next_below: None,
            above: Above::new(sides, piece),
            next_above: None,
            lookup: MergeLookup::new(&trees.ranges, trees.base, trees.left),
            is_three_dot: trees.base != trees.left,
        }
    }

    async fn next(&mut self, query: &DirectoryQuery) -> Result<Option<Changed>, TreeError> {
        loop {
            if self.next_below.is_none() {
                self.next_below = self.below.next().await?;
            }
            if self.next_above.is_none() {
                self.next_above = self.above.next().await?;
            }
            let Some(key) = self.next_above.as_ref().map(Differing::key) else {
                return Ok(self.next_below.take());
            };
            let prefix = query.common_prefix(key);
            let name = prefix.as_ref().unwrap_or(key);
            let item = match (self.next_below.take_if(|below| below.name() <= name), &prefix) {
                (Some(below), _) if below.name() < name => Some(below),
                (Some(Changed::Path(below)), _) => self.compose_path(Some(below)).await?,
                (Some(Changed::CommonPrefix(below)), _) => self.compose_prefix(below).await?,
                (None, None) => self.compose_path(None).await?,
                (None, Some(prefix)) => {
                    self.compose_prefix(PrefixChanges::of(prefix.clone(), DifferenceKind::Added, 0)).await?
                }
            };
            if item.is_some() {
                return Ok(item);
            }
        }
    }

    /// Returns the net difference, if any, of the next path above. `below` is the trees' difference there.
    async fn compose_path(&mut self, below: Option<Difference>) -> Result<Option<Changed>, TreeError> {
        let Some(Differing::Path(above)) = self.next_above.take() else {
            unreachable!("paths are counted only under a common prefix");
        };
        let difference = match below {
            _ if self.is_three_dot => self.lookup.difference(&above.key, above.right).await?,
            Some(below) => Difference::between(below.left, above.right),
            None => Some(above),
        };
        Ok(difference.map(Changed::Path))
    }

    /// Corrects the counts of the diff below by the paths above that have its prefix.
    async fn compose_prefix(&mut self, mut counts: PrefixChanges) -> Result<Option<Changed>, TreeError> {
        let none = PrefixChanges::of(counts.prefix.clone(), DifferenceKind::Added, 0);
        let needs_lookups = self.is_three_dot || counts != none;
        while let Some(above) = self.next_above.take_if(|above| above.key().starts_with(&counts.prefix)) {
            match above {
                Differing::Added { paths, .. } => counts.added += paths,
                Differing::Path(above) if !needs_lookups => counts.count_path(above.kind, false),
                Differing::Path(Difference { key, left, right, .. }) => {
                    if let Some(hidden) = self.lookup.difference(&key, left).await? {
                        counts.discount_path(hidden.kind, hidden.conflict);
                    }
                    if let Some(seen) = self.lookup.difference(&key, right).await? {
                        counts.count_path(seen.kind, seen.conflict);
                    }
                }
            }
            self.next_above = self.above.next().await?;
        }
        Ok((counts != none).then_some(Changed::CommonPrefix(counts)))
    }
}

// The differences from the unmoved tree of an interval to what readers see there.

/// Number of moved paths under a common prefix that are read before the rest is counted by descriptors.
const READ_FIRST: u64 = 64;

/// One or more paths that differ.
enum Differing {
    Path(Difference),
    /// Paths under one common prefix that neither the left tree nor the base has.
    Added {
        first: Bytes,
        paths: u64,
    },
}

impl Differing {
    fn key(&self) -> &Bytes {
        match self {
            Self::Path(difference) => &difference.key,
            Self::Added { first, .. } => first,
        }
    }
}

enum Above {
    /// Staged changes, compared with the entries that they hide.
    Staged(Box<Pending<Changes>>),
    /// The visible paths of a moved interval, which are all added.
    Moved(Box<MovedPaths>),
}

struct MovedPaths {
    sides: Sides,
    piece: PathInterval,
    cursor: Composed,
    /// The common prefix of the last path, and the number of paths under it that were read since the last count.
    prefix: Option<Bytes>,
    read: u64,
    /// The number at which the next count is made. It doubles whenever a count saves little.
    read_first: u64,
}

impl Above {
    fn new(sides: &Sides, piece: PathInterval) -> Self {
        let ranges = Arc::clone(&sides.view.ranges);
        if piece.moved_tree().is_none() {
            let changes = staged_changes(&sides.snapshot, &ranges, &piece);
            return Self::Staged(Box::new(Pending::new(ranges, piece.unmoved_tree(), changes)));
        }
        let (sides, cursor) =
            (sides.clone(), Composed::new(Arc::clone(&sides.snapshot), ranges, [piece.clone()]));
        Self::Moved(Box::new(MovedPaths {
            sides,
            piece,
            cursor,
            prefix: None,
            read: 0,
            read_first: READ_FIRST,
        }))
    }

    async fn next(&mut self) -> Result<Option<Differing>, TreeError> {
        match self {
            Self::Staged(pending) => Ok(pending.next().await?.map(Differing::Path)),
            Self::Moved(moved) => moved.next().await,
        }
    }
}

impl MovedPaths {
    async fn next(&mut self) -> Result<Option<Differing>, TreeError> {
        let Some(record) = self.cursor.next().await? else { return Ok(None) };
        match &self.prefix {
            Some(prefix) if record.key.starts_with(prefix) => self.read += 1,
            _ => (self.prefix, self.read) = (self.sides.query.common_prefix(&record.key), 0),
        }
        if self.read == self.read_first {
            let paths = Box::pin(self.skip_new_paths(&record.key)).await?;
            self.read = 0;
            if paths < self.read_first {
                self.read_first *= 2;
            }
            if paths > 0 {
                return Ok(Some(Differing::Added { first: record.key, paths }));
            }
        }
        Ok(Difference::between(None, Some(record)).map(Differing::Path))
    }

    /// Counts and skips the paths from `first` to the end of the common prefix, or to the next path of the left tree or the base.
    async fn skip_new_paths(&mut self, first: &Bytes) -> Result<u64, TreeError> {
        let Sides { trees, view, snapshot, .. } = &self.sides;
        let Some(mut until) = self.prefix.as_deref().and_then(prefix_end) else { return Ok(0) };
        for tree in [trees.left, trees.base] {
            let mut cursor = TreeCursor::new(Arc::clone(&view.ranges), tree);
            cursor.expect(Wanted::one_before(Some(until.clone())));
            cursor.seek(first).await?;
            if let Some(next) = cursor.next().await? {
                until = until.min(next.key);
            }
        }
        let bounds = Bounds { from: Some(first.clone()), until: Some(until.clone()) };
        let Some(skipped) = self.piece.within(&bounds) else { return Ok(0) };
        self.cursor.seek(&until).await?;
        Ok(view.count_in(snapshot, &skipped).await?)
    }
}
