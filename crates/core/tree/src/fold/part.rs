//! Partial results of folds and merges.

use std::ops::Range;

use futures::future::{BoxFuture, try_join_all};

use super::piece::{Piece, Written};
use super::unit::Effect;
use crate::{Conflict, RangeStore, TreeError};

/// A part that is being computed.
pub type PartJob = BoxFuture<'static, Result<Part, TreeError>>;

/// The result of a fold or a merge for a subset of a tree's keys.
#[derive(Default)]
pub struct Part {
    /// In key order.
    pub(crate) segments: Vec<Segment>,
    pub(crate) cost: Cost,
}

/// The replacement for some base ranges in the new tree.
#[derive(Default)]
pub(crate) struct Segment {
    /// Indices of the replaced ranges. Ranges between segments are reused.
    pub(crate) base: Range<usize>,
    pub(crate) pieces: Vec<Piece>,
    pub(crate) effect: Effect,
    /// If there are any, there is no new tree.
    pub(crate) conflicts: Vec<Conflict>,
}

/// The cost of a part so far, excluding pending writes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Cost {
    pub(crate) ranges_read: u64,
    pub(crate) ranges_written: u64,
    pub(crate) bytes_written: u64,
}

impl From<Segment> for Part {
    fn from(segment: Segment) -> Self {
        Self { segments: vec![segment], cost: Cost::default() }
    }
}

impl Part {
    /// Appends the next part.
    pub(crate) fn extend(&mut self, next: Self) {
        self.segments.extend(next.segments);
        self.cost.ranges_read += next.cost.ranges_read;
        self.cost.ranges_written += next.cost.ranges_written;
        self.cost.bytes_written += next.cost.bytes_written;
    }

    /// Writes the ranges that are finished.
    pub(crate) async fn write(&mut self, store: &dyn RangeStore) -> Result<(), TreeError> {
        let mut uploads = Vec::new();
        for piece in self.segments.iter_mut().flat_map(|segment| &mut segment.pieces) {
            if let Piece::Written(Written { range, file }) = piece {
                self.cost.ranges_written += 1;
                self.cost.bytes_written += file.len() as u64;
                let (range, file) = (range.clone(), std::mem::take(file));
                *piece = Piece::Stored(range.clone());
                uploads.push(async move { store.put_range(&range.id, file).await });
            }
        }
        try_join_all(uploads).await.map(|_| ())
    }
}
