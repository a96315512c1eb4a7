//! Iteration over the records of consecutive open ranges.

use std::vec;

use braid_sstable::{Cursor, Table};
use braid_types::RangeId;
use bytes::Bytes;

use crate::arena::Arena;
use crate::value::identity;
use crate::{RangeDescriptor, Record, TreeError, Value, ValueError};

/// A key interval of a tree. `None` means unbounded.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Bounds {
    /// The inclusive lower bound.
    pub from: Option<Bytes>,
    /// The exclusive upper bound.
    pub until: Option<Bytes>,
}

impl Bounds {
    /// Returns whether the range has keys before the bounds.
    pub(crate) fn cut_start_of(&self, range: &RangeDescriptor) -> bool {
        self.from.as_ref().is_some_and(|from| range.min_key < from)
    }

    /// Returns whether the range has keys after the bounds.
    pub(crate) fn cut_end_of(&self, range: &RangeDescriptor) -> bool {
        self.until.as_ref().is_some_and(|until| range.max_key >= until)
    }

    /// Returns only the bounds that cut the range.
    pub(crate) fn within(&self, range: &RangeDescriptor) -> Self {
        let from = self.from.clone().filter(|_| self.cut_start_of(range));
        let until = self.until.clone().filter(|_| self.cut_end_of(range));
        Self { from, until }
    }

    /// Returns whether the bounds cover the whole range.
    pub(crate) fn hold(&self, range: &RangeDescriptor) -> bool {
        !self.cut_start_of(range) && !self.cut_end_of(range)
    }
}

/// A range and its table.
#[derive(Debug, Clone)]
pub(crate) struct Opened {
    pub(crate) range: RangeDescriptor,
    pub(crate) table: Table,
}

/// Iterates over the records of consecutive ranges, within bounds.
pub(crate) struct Run {
    ranges: vec::IntoIter<Opened>,
    bounds: Bounds,
    open: Option<OpenRange>,
}

struct OpenRange {
    id: RangeId,
    cursor: Cursor,
    /// The end of the run, if it is inside the range.
    until: Option<Bytes>,
    /// The identity of the current record.
    identity: Vec<u8>,
}

impl Run {
    /// Creates a run positioned before its first record.
    pub(crate) fn new(ranges: Vec<Opened>, bounds: Bounds) -> Self {
        Self { ranges: ranges.into_iter(), bounds, open: None }
    }

    /// Returns whether both runs are before the first record of the same ranges.
    pub(crate) fn begins_as(&self, other: &Self) -> bool {
        let ids = |run: &Self| run.ranges.as_slice().iter().map(|opened| opened.range.id).collect::<Vec<_>>();
        self.open.is_none() && other.open.is_none() && ids(self) == ids(other)
    }

    /// Advances to the next record, and returns whether there is one.
    #[inline]
    pub(crate) fn advance(&mut self) -> Result<bool, TreeError> {
        loop {
            if let Some(open) = &mut self.open
                && open.advance()?
            {
                return Ok(true);
            }
            if !self.enter()? {
                return Ok(false);
            }
        }
    }

    /// Advances to the first record at or after `key`, and returns whether there is one. If the run is
    /// already past it, advances by one record. Ranges and blocks with only smaller keys are not read.
    pub(crate) fn advance_to(&mut self, key: &[u8]) -> Result<bool, TreeError> {
        loop {
            if let Some(open) = &mut self.open
                && open.advance_to(key)?
            {
                return Ok(true);
            }
            while self.ranges.as_slice().first().is_some_and(|next| &next.range.max_key[..] < key) {
                self.ranges.next();
            }
            if !self.enter()? {
                return Ok(false);
            }
        }
    }

    /// Returns the current record's key; `None` before the first record and at the end.
    #[inline]
    pub(crate) fn key(&self) -> Option<&[u8]> {
        self.open.as_ref()?.cursor.key()
    }

    /// Returns the current record's value.
    ///
    /// # Panics
    /// If there is no current record.
    #[inline]
    pub(crate) fn value(&self) -> Bytes {
        self.open.as_ref().and_then(|open| open.cursor.value()).expect("the run stands at a record")
    }

    /// Returns the current record's value without taking a share of its block.
    #[inline]
    pub(crate) fn stored(&self) -> Option<&[u8]> {
        Some(self.open.as_ref()?.cursor.record()?.1)
    }

    /// Returns the current record's identity, by which contents are compared.
    ///
    /// # Panics
    /// If there is no current record.
    #[inline]
    pub(crate) fn identity(&self) -> &[u8] {
        &self.open.as_ref().expect("the run stands at a record").identity
    }

    /// Returns the corruption error for the current record.
    fn corrupt(&self, what: &ValueError) -> TreeError {
        let open = self.open.as_ref().expect("the run stands at a record");
        corrupt_value(open.id, open.cursor.key().unwrap_or_default(), what)
    }

    /// Returns the current range, initially the first.
    fn at_hand(&mut self) -> Result<Option<&mut OpenRange>, TreeError> {
        if self.open.is_none() {
            self.enter()?;
        }
        Ok(self.open.as_mut())
    }

    /// Moves to just before the first record of the next range.
    fn enter(&mut self) -> Result<bool, TreeError> {
        self.open = None;
        let Some(Opened { range, table }) = self.ranges.next() else {
            return Ok(false);
        };
        let mut cursor = table.cursor();
        let Bounds { from, until } = self.bounds.within(&range);
        if let Some(from) = from {
            cursor.seek(&from).map_err(|corruption| TreeError::corruption(range.id, &corruption))?;
        }
        self.open = Some(OpenRange { id: range.id, cursor, until, identity: Vec::new() });
        Ok(true)
    }
}

impl OpenRange {
    #[inline]
    fn advance(&mut self) -> Result<bool, TreeError> {
        self.cursor.next().map_err(|corruption| TreeError::corruption(self.id, &corruption))?;
        self.stand()
    }

    fn advance_to(&mut self, key: &[u8]) -> Result<bool, TreeError> {
        self.cursor.step_to(key).map_err(|corruption| TreeError::corruption(self.id, &corruption))?;
        self.stand()
    }

    /// Makes the cursor's record the current one, and returns whether there is one within the bounds.
    #[inline]
    fn stand(&mut self) -> Result<bool, TreeError> {
        let Some((key, value)) = self.cursor.record() else {
            return Ok(false);
        };
        if self.until.as_ref().is_some_and(|until| key >= &until[..]) {
            return Ok(false);
        }
        let identity = identity(value).map_err(|error| corrupt_value(self.id, key, &error))?;
        self.identity.clear();
        self.identity.extend_from_slice(identity);
        Ok(true)
    }
}

/// Skips blocks that two runs have in common. Both must have visited all records up to their positions.
pub(crate) fn skip_equal(one: &mut Run, other: &mut Run) -> Result<(), TreeError> {
    let (Some(one), Some(other)) = (one.at_hand()?, other.at_hand()?) else {
        return Ok(());
    };
    // A block may reach beyond the end of the run.
    if one.until.is_none() && other.until.is_none() {
        braid_sstable::skip_equal_blocks(&mut one.cursor, &mut other.cursor)
            .map_err(|corruption| TreeError::corruption(one.id, &corruption))?;
    }
    Ok(())
}

/// Skips the records that follow the current one of both runs within their blocks, and are stored identically. The runs
/// must advance before they are read again.
pub(crate) fn skip_equal_records(one: &mut Run, other: &mut Run) -> Result<(), TreeError> {
    let (Some(one), Some(other)) = (&mut one.open, &mut other.open) else {
        return Ok(());
    };
    one.cursor
        .skip_equal_records(&mut other.cursor)
        .map_err(|corruption| TreeError::corruption(one.id, &corruption))
}

fn corrupt_value(id: RangeId, key: &[u8], what: &ValueError) -> TreeError {
    TreeError::corrupt(id, format!("value of '{}': {what}", key.escape_ascii()))
}

/// Creates owned copies of the current records of runs.
#[derive(Debug, Default)]
pub(crate) struct Recorder(Arena);

impl Recorder {
    /// Copies the key of a run's current record.
    pub(crate) fn key(&mut self, run: &Run) -> Bytes {
        self.0.copy(run.key().expect("the run stands at a record"))
    }

    /// Returns a run's current record, whose key was copied before.
    pub(crate) fn record(&mut self, key: &Bytes, run: &Run) -> Result<Record, TreeError> {
        let stored = run.stored().expect("the run stands at a record");
        let value = Value::from_bytes(self.0.copy(stored)).map_err(|error| run.corrupt(&error))?;
        Ok(Record { key: key.clone(), value })
    }
}
