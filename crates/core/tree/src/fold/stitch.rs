//! Stitching of pieces into the ranges of a tree.
//!
//! Each unit is folded as if it started at a range boundary. That is wrong if the preceding pieces end in an
//! open range. The open range then continues through the following pieces, record by record, until one of its
//! boundaries matches one of theirs.

use std::mem;
use std::sync::Arc;

use super::piece::{Piece, Reused, Written};
use super::unit::{Passed, pass_over};
use crate::descriptor::Child;
use crate::range_builder::RangeBuilder;
use crate::range_file::open_described;
use crate::run::Bounds;
use crate::{PageDescriptor, Pool, RangeStore, TreeError, TreeFormat, open_range};

/// Joins pieces in key order.
pub(crate) struct Stitcher {
    store: Arc<dyn RangeStore>,
    pool: Pool,
    format: TreeFormat,
    /// The new tree's ranges so far, some of them in pages of the base.
    ranges: Vec<Child>,
    /// The range after them, which may continue.
    last: Last,
    /// Finished ranges that are not yet in the store.
    finished: Vec<Written>,
    stitched: Stitched,
}

enum Last {
    /// The records of an unfinished range.
    Open(Box<RangeBuilder>),
    /// Either another tree's last range, which following records belong in, or the first part of a range. The
    /// former is reused if nothing follows, the latter if the rest of the range follows.
    Reused(Reused),
    /// No range is open. The next piece starts one.
    None,
}

/// Counts of how other trees' ranges were used.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Stitched {
    /// Ranges read in order to continue an open range through them.
    pub(crate) read: u64,
    /// Ranges reused in the new tree.
    pub(crate) reused: u64,
    /// Ranges of a merge's source reused in the new tree.
    pub(crate) taken: u64,
}

impl Stitcher {
    pub(crate) fn new(store: Arc<dyn RangeStore>, pool: Pool, format: TreeFormat) -> Self {
        let (ranges, finished, stitched) = (Vec::new(), Vec::new(), Stitched::default());
        Self { store, pool, format, ranges, last: Last::None, finished, stitched }
    }

    /// Adds a range of another tree. Returns it to the caller if adding it would require reading it.
    pub(crate) fn try_reuse(&mut self, reused: Reused) -> Option<Reused> {
        match self.last {
            Last::None => {
                self.settle(Piece::Reused(reused));
                None
            }
            _ => Some(reused),
        }
    }

    /// Adds a whole page of the base, unless an open range continues into it. Returns whether it did.
    pub(crate) fn try_reuse_page(&mut self, page: &PageDescriptor) -> bool {
        let is_at_boundary = matches!(self.last, Last::None);
        if is_at_boundary {
            self.stitched.reused += page.totals.ranges as u64;
            self.ranges.push(Child::Page(page.clone()));
        }
        is_at_boundary
    }

    /// Adds a piece.
    pub(crate) async fn push(&mut self, piece: Piece) -> Result<(), TreeError> {
        match (mem::replace(&mut self.last, Last::None), piece) {
            (Last::None, Piece::Reused(reused)) if reused.part.from.is_some() => {
                let passed = self.open(reused).await?;
                self.go_through(None, passed).await?;
            }
            (Last::None, piece) => self.settle(piece),
            (Last::Reused(first), Piece::Reused(next)) if first.joined(&next).is_some() => {
                self.last = first.joined(&next).map_or(Last::None, Last::Reused);
                self.reuse_if_complete();
            }
            (Last::Reused(reused), Piece::End) if reused.is_whole() => self.last = Last::Reused(reused),
            (Last::Reused(reused), piece) => {
                let reopened = self.open(reused).await?;
                self.go_through(None, reopened).await?;
                Box::pin(self.push(piece)).await?;
            }
            (Last::Open(open), Piece::End) => {
                let written = Written::of(*open, self.pool.checkpoints())?;
                self.write(written);
            }
            (Last::Open(open), piece) => {
                let passed = self.passed(piece).await?;
                self.go_through(Some(*open), passed).await?;
            }
        }
        Ok(())
    }

    /// Ends the tree.
    pub(crate) async fn end(&mut self) -> Result<(), TreeError> {
        match mem::replace(&mut self.last, Last::None) {
            Last::Reused(reused) if reused.is_whole() => self.reuse(reused),
            // The rest of that range was removed.
            Last::Reused(reused) => {
                let reopened = self.open(reused).await?;
                self.go_through(None, reopened).await?;
            }
            last => self.last = last,
        }
        if let Last::Open(open) = mem::replace(&mut self.last, Last::None) {
            let written = Written::of(*open, self.pool.checkpoints())?;
            self.write(written);
        }
        Ok(())
    }

    /// Returns the ranges finished since the last call.
    pub(crate) fn take_finished(&mut self) -> Vec<Written> {
        mem::take(&mut self.finished)
    }

    /// Returns the tree's ranges, and the counts for other trees' ranges.
    pub(crate) fn into_ranges(self) -> (Vec<Child>, Stitched) {
        (self.ranges, self.stitched)
    }

    /// Adds a piece at a boundary.
    fn settle(&mut self, piece: Piece) {
        match piece {
            Piece::Reused(reused) => {
                self.last = Last::Reused(reused);
                self.reuse_if_complete();
            }
            Piece::Written(written) => self.write(written),
            Piece::Stored(range) => self.ranges.push(Child::Range(range)),
            Piece::Open(open) => self.last = Last::Open(open),
            Piece::End => {}
        }
    }

    /// Reuses the pending range if it is whole and no following records belong in it.
    fn reuse_if_complete(&mut self) {
        match mem::replace(&mut self.last, Last::None) {
            Last::Reused(reused) if reused.is_whole() && !reused.goes_on(&self.format) => self.reuse(reused),
            last => self.last = last,
        }
    }

    fn reuse(&mut self, reused: Reused) {
        match reused.is_taken {
            true => self.stitched.taken += 1,
            false => self.stitched.reused += 1,
        }
        self.ranges.push(Child::Range(reused.range));
    }

    fn write(&mut self, written: Written) {
        self.ranges.push(Child::Range(written.range.clone()));
        self.finished.push(written);
    }

    async fn go_through(&mut self, open: Option<RangeBuilder>, passed: Passed) -> Result<(), TreeError> {
        let (format, checkpoints) = (self.format, Arc::clone(self.pool.checkpoints()));
        let pieces = self.pool.run(move || pass_over(format, &checkpoints, open, &passed)).await?;
        pieces.into_iter().for_each(|piece| self.settle(piece));
        Ok(())
    }

    /// Opens the records of a piece.
    async fn passed(&mut self, piece: Piece) -> Result<Passed, TreeError> {
        let written = match piece {
            Piece::Reused(reused) => return self.open(reused).await,
            Piece::Written(written) => written,
            Piece::Stored(range) => {
                self.stitched.read += 1;
                let table = open_described(&*self.store, &range).await?;
                return Ok(Passed { range, table, part: Bounds::default(), keeps_end: false });
            }
            Piece::Open(open) => {
                let checkpoints = Arc::clone(self.pool.checkpoints());
                self.pool.run(move || Written::of(*open, &checkpoints)).await?
            }
            Piece::End => unreachable!("an end has no records"),
        };
        let table = open_range(&written.range.id, written.file)?;
        Ok(Passed { range: written.range, table, part: Bounds::default(), keeps_end: false })
    }

    async fn open(&mut self, reused: Reused) -> Result<Passed, TreeError> {
        self.stitched.read += 1;
        let table = open_described(&*self.store, &reused.range).await?;
        Ok(Passed { range: reused.range, table, part: reused.part, keeps_end: !reused.is_last })
    }
}
