//! One data block of a table, read on its own.

use bytes::Bytes;

use crate::block::Block;
use crate::block_cursor::{BlockCursor, KeyForm};
use crate::record_cursor::{Blocks, RecordCursor};
use crate::{Corruption, Record};

/// A decoded data block whose first and last keys match the index. Clones share it. Its records are validated
/// when they are read.
#[derive(Debug, Clone)]
pub struct DataBlock {
    block: Block,
}

impl DataBlock {
    pub(crate) fn new(block: Block) -> Self {
        Self { block }
    }

    /// Returns the value for this key, sharing the block's memory, or `None` if the block has no such record.
    ///
    /// # Errors
    /// [`Corruption`].
    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, Corruption> {
        let mut records = BlockCursor::new(self.block.clone(), KeyForm::Record);
        let found = records.seek(key)? && records.user_key() == key;
        Ok(found.then(|| records.value_bytes()))
    }

    /// Returns a cursor before the block's first record. It owns a clone of the block.
    pub fn cursor(&self) -> DataCursor {
        DataCursor { records: RecordCursor::new(OneBlock { block: self.block.clone(), is_read: false }) }
    }

    /// Returns the block's memory use in bytes. An uncompressed block shares the buffer that it was read
    /// from.
    pub fn memory_bytes(&self) -> usize {
        size_of::<Self>() + self.block.contents().len()
    }
}

/// Iterates over a block's records in key order.
///
/// After a corruption it returns the same error until the next seek.
#[derive(Debug, Clone)]
pub struct DataCursor {
    records: RecordCursor<OneBlock>,
}

impl DataCursor {
    /// Moves before the first record, so that [`next`](Self::next) returns it.
    pub fn seek_to_first(&mut self) {
        self.records.seek_to_first();
    }

    /// Moves before the first record whose key is at or after `key`, so that [`next`](Self::next) returns it.
    ///
    /// # Errors
    /// [`Corruption`].
    pub fn seek(&mut self, key: &[u8]) -> Result<(), Corruption> {
        self.records.seek(key)
    }

    /// Advances to the next record and returns its key and value, or `None` at the end of the block.
    ///
    /// # Errors
    /// [`Corruption`].
    #[expect(
        clippy::should_implement_trait,
        reason = "the record borrows from the cursor, which no `Iterator` allows"
    )]
    #[inline]
    pub fn next(&mut self) -> Result<Option<Record<'_>>, Corruption> {
        self.records.next()
    }

    /// Moves before the current record, so that [`next`](Self::next) returns it again.
    pub fn step_back(&mut self) {
        self.records.step_back();
    }

    /// Returns the current key, if the last operation was a [`next`](Self::next) that returned a record.
    pub fn key(&self) -> Option<&[u8]> {
        self.records.key()
    }

    /// Returns the value for the current [`key`](Self::key), sharing the block's memory.
    pub fn value(&self) -> Option<Bytes> {
        self.records.value()
    }
}

#[derive(Debug, Clone)]
struct OneBlock {
    block: Block,
    is_read: bool,
}

impl Blocks for OneBlock {
    fn rewind(&mut self) {
        self.is_read = false;
    }

    fn seek(&mut self, _key: &[u8]) -> Result<Option<Block>, Corruption> {
        self.is_read = true;
        Ok(Some(self.block.clone()))
    }

    fn next(&mut self) -> Result<Option<Block>, Corruption> {
        let next = (!self.is_read).then(|| self.block.clone());
        self.is_read = true;
        Ok(next)
    }
}
