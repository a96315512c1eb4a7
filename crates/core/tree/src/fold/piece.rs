//! Parts of the new tree.

use std::sync::Arc;

use braid_sstable::Table;
use bytes::Bytes;

use crate::checkpoints::Checkpoints;
use crate::range_builder::RangeBuilder;
use crate::run::Bounds;
use crate::{RangeDescriptor, TreeError, TreeFormat};

/// A part of the new tree, computed on the assumption that it starts at a range boundary.
pub(crate) enum Piece {
    /// An unchanged range of another tree, or a part of one.
    Reused(Reused),
    /// A range that still has to be written.
    Written(Written),
    /// A new range that is already in the store.
    Stored(RangeDescriptor),
    /// A forced end of the preceding range, because a foreign range ended here.
    End,
    /// The records of an unfinished range.
    Open(Box<RangeBuilder>),
}

/// A range of another tree, or a part of it.
#[derive(Debug, Clone)]
pub(crate) struct Reused {
    pub(crate) range: RangeDescriptor,
    /// Whether it is that tree's last range, which may end only because the tree does.
    pub(crate) is_last: bool,
    /// Whether it comes from the source of a merge.
    pub(crate) is_taken: bool,
    /// Only the records within these bounds; without bounds, the whole range.
    pub(crate) part: Bounds,
}

impl Reused {
    /// Refers to a whole range.
    pub(crate) fn whole(range: RangeDescriptor, is_last: bool) -> Self {
        Self { range, is_last, is_taken: false, part: Bounds::default() }
    }

    /// Returns whether this covers the whole range.
    pub(crate) fn is_whole(&self) -> bool {
        self.part == Bounds::default()
    }

    /// Joins two parts if they are adjacent parts of one range.
    pub(crate) fn joined(&self, next: &Self) -> Option<Self> {
        let meet =
            self.range.id == next.range.id && self.part.until.is_some() && self.part.until == next.part.from;
        let part = Bounds { from: self.part.from.clone(), until: next.part.until.clone() };
        meet.then(|| Self { part, ..self.clone() })
    }

    /// Returns whether the following records belong in this range.
    pub(crate) fn goes_on(&self, format: &TreeFormat) -> bool {
        self.is_last && !format.is_closed(&self.range)
    }
}

/// A finished range that is not yet in the store.
#[derive(Debug, Clone)]
pub(crate) struct Written {
    pub(crate) range: RangeDescriptor,
    pub(crate) file: Bytes,
}

impl Written {
    /// Finishes a range, and caches its block boundaries.
    pub(crate) fn of(mut builder: RangeBuilder, known: &Checkpoints) -> Result<Self, TreeError> {
        let (format, checkpoints) = (builder.format(), builder.take_checkpoints());
        let (range, file) = builder.finish()?;
        known.remember(range.id, format, checkpoints);
        Ok(Self { range, file })
    }
}

/// Builds pieces from records and ranges in key order.
pub(crate) struct Pieces {
    format: TreeFormat,
    known: Arc<Checkpoints>,
    done: Vec<Piece>,
    open: Option<RangeBuilder>,
}

impl Pieces {
    /// Starts at a range boundary, or inside the range `open`.
    pub(crate) fn new(format: TreeFormat, known: &Arc<Checkpoints>, open: Option<RangeBuilder>) -> Self {
        Self { format, known: Arc::clone(known), done: Vec::new(), open }
    }

    /// Starts a range by copying the leading blocks of another, up to its last checkpoint before block
    /// `before`. Returns the number of blocks copied and the bytes of their records.
    pub(crate) fn begin_with(
        &mut self,
        range: &RangeDescriptor,
        table: &Table,
        before: usize,
    ) -> Result<Option<(usize, u64)>, TreeError> {
        assert!(self.is_at_boundary(), "a range that is being written would be cut short");
        let Some(known) = self.known.of(&range.id, self.format) else {
            return Ok(None);
        };
        let count = known.partition_point(|checkpoint| checkpoint.table.blocks() <= before);
        let resumed = RangeBuilder::resume(self.format, &range.min_key, table, &known[..count]);
        self.open = resumed.map_err(|corruption| TreeError::corruption(range.id, &corruption))?;
        let last = self.open.as_ref().and(known[..count].last());
        Ok(last.map(|last| (last.table.blocks(), last.table.raw_bytes())))
    }

    /// Returns whether the next record starts a range.
    pub(crate) fn is_at_boundary(&self) -> bool {
        self.open.is_none()
    }

    /// Adds a record.
    #[inline]
    pub(crate) fn add(&mut self, key: &[u8], value: &[u8]) -> Result<(), TreeError> {
        let range = self.open.get_or_insert_with(|| RangeBuilder::new(self.format, key));
        match range.add(key, value)? {
            true => self.close(),
            false => Ok(()),
        }
    }

    /// Copies a stored block of a range if the result is the same as adding its records. Returns whether it
    /// did.
    #[inline]
    pub(crate) fn add_block(
        &mut self,
        range: &RangeDescriptor,
        table: &Table,
        block: usize,
        each: impl FnMut(&[u8], &[u8]),
    ) -> Result<bool, TreeError> {
        // A new range needs its first key, which is known without reading only for the first block.
        if self.open.is_none() && block > 0 {
            return Ok(false);
        }
        let open = self.open.get_or_insert_with(|| RangeBuilder::new(self.format, &range.min_key));
        let added = open.add_block(table, block, each);
        match added.map_err(|corruption| TreeError::corruption(range.id, &corruption))? {
            Some(true) => self.close()?,
            Some(false) => {}
            None if open.is_empty() => {
                self.open = None;
                return Ok(false);
            }
            None => return Ok(false),
        }
        Ok(true)
    }

    /// Adds an unchanged range at a boundary.
    pub(crate) fn reuse(&mut self, range: Reused) {
        assert!(self.is_at_boundary(), "a range that is being written would be cut short");
        self.done.push(Piece::Reused(range));
    }

    /// Ends the range being written, if any, and marks a forced end for any range that takes its place.
    pub(crate) fn end(&mut self) -> Result<(), TreeError> {
        self.close()?;
        self.done.push(Piece::End);
        Ok(())
    }

    /// Returns the pieces. The last one may be open.
    pub(crate) fn finish(mut self) -> Vec<Piece> {
        self.done.extend(self.open.map(|open| Piece::Open(Box::new(open))));
        self.done
    }

    fn close(&mut self) -> Result<(), TreeError> {
        if let Some(range) = self.open.take() {
            self.done.push(Piece::Written(Written::of(range, &self.known)?));
        }
        Ok(())
    }
}
