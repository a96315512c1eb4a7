//! The differences from the unmoved tree of an interval to what readers see there.

use std::sync::Arc;

use braid_tree::{Bounds, Cursor, Difference, Pending, TreeCursor, TreeError, Wanted, prefix_end};
use bytes::Bytes;

use super::Sides;
use crate::view::{Changes, Composed, PathInterval, staged_changes};

/// Number of moved paths under a common prefix that are read before the rest is counted by descriptors.
const READ_FIRST: u64 = 64;

/// One or more paths that differ.
pub(super) enum Differing {
    Path(Difference),
    /// Paths under one common prefix that neither the left tree nor the base has.
    Added {
        first: Bytes,
        paths: u64,
    },
}

impl Differing {
    pub(super) fn key(&self) -> &Bytes {
        match self {
            Self::Path(difference) => &difference.key,
            Self::Added { first, .. } => first,
        }
    }
}

pub(super) enum Above {
    /// Staged changes, compared with the entries that they hide.
    Staged(Box<Pending<Changes>>),
    /// The visible paths of a moved interval, which are all added.
    Moved(Box<MovedPaths>),
}

pub(super) struct MovedPaths {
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
    pub(super) fn new(sides: &Sides, piece: PathInterval) -> Self {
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

    pub(super) async fn next(&mut self) -> Result<Option<Differing>, TreeError> {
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
