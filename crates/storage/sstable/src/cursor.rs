//! The records of a table in key order.

use bytes::Bytes;

use crate::block::Block;
use crate::record_cursor::{BlockStart, Blocks, RecordCursor};
use crate::{Corruption, Table};

/// Iterates over a table's records in key order, starting at the first unless it seeks. It owns a clone of
/// its table.
///
/// After a corruption it returns the same error until the next seek, so that a partial read cannot be
/// mistaken for the whole table.
#[derive(Debug, Clone)]
pub struct Cursor {
    records: RecordCursor<TableBlocks>,
}

/// The key and the value of a record.
pub type Record<'a> = (&'a [u8], &'a [u8]);

impl Cursor {
    pub(crate) fn new(table: Table) -> Self {
        Self { records: RecordCursor::new(TableBlocks { table, next: 0 }) }
    }

    /// Moves before the first record, so that [`next`](Self::next) returns it.
    pub fn seek_to_first(&mut self) {
        self.records.seek_to_first();
    }

    /// Moves before the first record whose key is at or after `key`, so that [`next`](Self::next) returns it.
    pub fn seek(&mut self, key: &[u8]) -> Result<(), Corruption> {
        self.records.seek(key)
    }

    /// Advances to the first record whose key is at or after `key`, and returns whether there is one. If the
    /// cursor is already at or past that record, advances by one. Skips the blocks whose separators show that
    /// they hold only smaller keys.
    pub fn step_to(&mut self, key: &[u8]) -> Result<bool, Corruption> {
        loop {
            if let Some(here) = self.next_block() {
                self.pass_blocks(here, key);
            }
            match self.next()? {
                None => return Ok(false),
                Some((here, _)) if here >= key => return Ok(true),
                Some(_) => {}
            }
        }
    }

    /// Advances to the next record and returns its key and value, or `None` at the end.
    #[expect(
        clippy::should_implement_trait,
        reason = "the record borrows from the cursor, which no `Iterator` allows"
    )]
    #[inline]
    pub fn next(&mut self) -> Result<Option<Record<'_>>, Corruption> {
        self.records.next()
    }

    /// Returns the current key, if the last operation was a [`next`](Self::next) that returned a record.
    pub fn key(&self) -> Option<&[u8]> {
        self.records.key()
    }

    /// Returns the value for the current [`key`](Self::key), sharing the memory of its block.
    pub fn value(&self) -> Option<Bytes> {
        self.records.value()
    }

    /// Returns the current record, under the same conditions as [`key`](Self::key).
    #[inline]
    pub fn record(&self) -> Option<Record<'_>> {
        self.records.record()
    }

    /// Advances both cursors over the following records of their current blocks that are stored identically. Each is then
    /// at the last of them. Does nothing unless both are at records with the same key.
    pub fn skip_equal_records(&mut self, other: &mut Self) -> Result<(), Corruption> {
        self.records.skip_equal(&mut other.records)
    }

    /// Skips from the start of block `here` to the block that may hold the first record at or after `key`, if
    /// that is a later block.
    fn pass_blocks(&mut self, here: usize, key: &[u8]) {
        let index = self.table().index();
        let target = index.find(key).unwrap_or(index.blocks());
        if target > here {
            self.skip_to(target);
        }
    }

    /// Returns the block at whose start the cursor is, or the number of blocks if it is after the last.
    /// Returns `None` within a block.
    pub fn next_block(&self) -> Option<usize> {
        let next = self.records.blocks().next;
        match self.records.block_start()? {
            BlockStart::OfLast => Some(next - 1),
            BlockStart::OfNext => Some(next),
        }
    }

    /// Skips to the start of `block`, which must not be the first. Its keys must be greater than those of the
    /// skipped blocks.
    pub fn skip_to(&mut self, block: usize) {
        let separator = self.table().index().separator(block - 1);
        self.records.pass(&separator).next = block;
    }

    pub(crate) fn table(&self) -> &Table {
        &self.records.blocks().table
    }
}

#[derive(Debug, Clone)]
struct TableBlocks {
    table: Table,
    /// The block after the one read last.
    next: usize,
}

impl Blocks for TableBlocks {
    fn rewind(&mut self) {
        self.next = 0;
    }

    fn seek(&mut self, key: &[u8]) -> Result<Option<Block>, Corruption> {
        self.next = self.table.index().find(key).unwrap_or(self.table.index().blocks());
        self.next()
    }

    fn next(&mut self) -> Result<Option<Block>, Corruption> {
        if self.next == self.table.index().blocks() {
            return Ok(None);
        }
        let block = self.table.read_data(self.next)?;
        self.next += 1;
        Ok(Some(block))
    }
}
