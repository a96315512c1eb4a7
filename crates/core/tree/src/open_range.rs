//! A range that is read block by block.

use std::ops::Range;
use std::sync::Arc;

use braid_sstable::{Corruption, DataBlock, DataCursor, Table, TableIndex};
use braid_types::RangeId;
use bytes::Bytes;

use crate::arena::Arena;
use crate::{RangeDescriptor, Record, TreeError, Value, value};

/// A range with some or all of its blocks in memory.
pub(crate) struct OpenRange {
    id: RangeId,
    max_key: Bytes,
    blocks: Blocks,
    /// The block that the reader is in or before.
    at: usize,
    /// The key at which to start in that block, once it is loaded.
    from: Option<Bytes>,
    /// The remaining records of that block.
    records: Option<DataCursor>,
    /// Whether the range's greatest key was reached.
    met_max_key: bool,
    /// The arena for copies of keys.
    keys: Arena,
}

/// The source of blocks.
enum Blocks {
    /// The whole file.
    Whole(Table),
    /// The most recently read blocks. They are consecutive, starting at index `first`.
    Read { index: Arc<TableIndex>, first: usize, run: Vec<DataBlock> },
}

/// The result of a step in a range.
pub(crate) enum Stepped {
    /// A record.
    Record(Record),
    /// The block with the next record is not loaded.
    Unread,
    /// There are no more records.
    End,
}

impl OpenRange {
    /// Opens a range whose file is in memory.
    pub(crate) fn whole(range: &RangeDescriptor, table: Table) -> Self {
        Self::new(range, Blocks::Whole(table))
    }

    /// Opens a range of which only the index has been read.
    pub(crate) fn indexed(range: &RangeDescriptor, index: Arc<TableIndex>) -> Self {
        Self::new(range, Blocks::Read { index, first: 0, run: Vec::new() })
    }

    fn new(range: &RangeDescriptor, blocks: Blocks) -> Self {
        Self {
            id: range.id,
            max_key: range.max_key.clone(),
            blocks,
            at: 0,
            from: None,
            records: None,
            met_max_key: false,
            keys: Arena::default(),
        }
    }

    pub(crate) fn index(&self) -> &TableIndex {
        match &self.blocks {
            Blocks::Whole(table) => table.index(),
            Blocks::Read { index, .. } => index,
        }
    }

    /// Returns the id and index needed to read its blocks.
    pub(crate) fn source(&self) -> (RangeId, Arc<TableIndex>) {
        match &self.blocks {
            Blocks::Whole(_) => unreachable!("of a whole file nothing is read any more"),
            Blocks::Read { index, .. } => (self.id, Arc::clone(index)),
        }
    }

    /// Returns the index of the block that is needed next.
    pub(crate) fn at(&self) -> usize {
        self.at
    }

    /// Returns the indices of the loaded blocks.
    pub(crate) fn at_hand(&self) -> Range<usize> {
        match &self.blocks {
            Blocks::Whole(table) => 0..table.index().blocks(),
            Blocks::Read { first, run, .. } => *first..*first + run.len(),
        }
    }

    /// Moves to just before the first record at or after `from`, or to the start if it is `None`. `from` must
    /// not exceed the range's greatest key.
    pub(crate) fn seek(&mut self, from: Option<Bytes>) -> Result<(), TreeError> {
        self.at = match &from {
            Some(key) => self.index().find(key).ok_or_else(|| TreeError::ends_early(self.id))?,
            None => 0,
        };
        self.records = None;
        self.from = from;
        Ok(())
    }

    /// Replaces the loaded blocks with `blocks`, the first of which has index `start`.
    pub(crate) fn load(&mut self, start: usize, blocks: Vec<DataBlock>) {
        let Blocks::Read { first, run, .. } = &mut self.blocks else {
            unreachable!("of a whole file nothing is read any more");
        };
        (*first, *run) = (start, blocks);
    }

    /// Steps to the next record. After an error, seek before calling again.
    #[inline]
    pub(crate) fn step(&mut self) -> Result<Stepped, TreeError> {
        loop {
            if let Some(records) = &mut self.records {
                if let Some((key, _)) =
                    records.next().map_err(|found| TreeError::corruption(self.id, &found))?
                {
                    self.met_max_key = self.max_key == key;
                    let key = self.keys.copy(key);
                    let value = records.value().expect("the cursor is at a record");
                    return record(self.id, key, value).map(Stepped::Record);
                }
                self.records = None;
                self.at += 1;
            }
            if self.at == self.index().blocks() {
                return if self.met_max_key { Ok(Stepped::End) } else { Err(TreeError::ends_early(self.id)) };
            }
            if !self.enter().map_err(|found| TreeError::corruption(self.id, &found))? {
                return Ok(Stepped::Unread);
            }
        }
    }

    /// Passes the remaining records of the current block to `take`, until it refuses one, which stays the next. Stops before a
    /// record that is damaged: [`step`](Self::step) reports it.
    #[inline]
    pub(crate) fn take_from_block(&mut self, mut take: impl FnMut(&[u8], &[u8]) -> bool) {
        let Some(records) = &mut self.records else { return };
        while let Ok(Some((key, value))) = records.next() {
            if value::data(value).is_err() || !take(key, value) {
                return records.step_back();
            }
            self.met_max_key = self.max_key == key;
        }
    }

    /// Enters the block that is needed next, if it is loaded.
    fn enter(&mut self) -> Result<bool, Corruption> {
        let block = match &self.blocks {
            Blocks::Whole(table) => table.data_block(self.at)?,
            Blocks::Read { first, run, .. } => {
                let Some(block) = self.at.checked_sub(*first).and_then(|offset| run.get(offset)) else {
                    return Ok(false);
                };
                block.clone()
            }
        };
        let mut records = block.cursor();
        if let Some(key) = &self.from {
            records.seek(key)?;
        }
        self.from = None;
        self.records = Some(records);
        Ok(true)
    }
}

fn record(range: RangeId, key: Bytes, value: Bytes) -> Result<Record, TreeError> {
    match Value::from_bytes(value) {
        Ok(value) => Ok(Record { key, value }),
        Err(error) => Err(TreeError::corrupt(range, format!("value of '{}': {error}", key.escape_ascii()))),
    }
}
