//! A table whose whole file is in memory.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;

use crate::block::Block;
use crate::block_cursor::{BlockCursor, KeyForm};
use crate::file_tail::{FileTail, Unread};
use crate::index::IndexCursor;
use crate::open::{self, Opened};
use crate::properties::Totals;
use crate::{BlockHandle, Corruption, Cursor, DataBlock, TableIndex, stored_block};

/// A table whose whole file is in memory; clones share it.
///
/// It reads tables of format version 2 with CRC32C checksums; blocks that are uncompressed or use snappy or
/// Zstandard; an index of one or two levels; and one plain value per key. This covers files from this crate's
/// `Writer`, from lakeFS, and from RocksDB's external file writer with matching options.
#[derive(Debug, Clone)]
pub struct Table {
    inner: Arc<Inner>,
    /// The data blocks that cursors have decoded, if they are kept.
    decoded: Option<Arc<[OnceLock<Block>]>>,
}

#[derive(Debug)]
struct Inner {
    file: FileTail,
    opened: Opened,
}

impl Table {
    /// Opens a table. Its footer, properties and index are checked here, data blocks whenever they are read.
    pub fn open(file: Bytes) -> Result<Self, Corruption> {
        let file = FileTail::whole(file)?;
        match open::open(&file) {
            Ok(opened) => Ok(Self { inner: Arc::new(Inner { file, opened }), decoded: None }),
            Err(Unread::Corrupted(corruption)) => Err(corruption),
            Err(Unread::Short { .. }) => unreachable!("a whole file has all that it has a place for"),
        }
    }

    /// Returns the same table, but its cursors and those of its clones decode each data block only once.
    #[must_use]
    pub fn keeping_blocks(&self) -> Self {
        let decoded = std::iter::repeat_with(OnceLock::new).take(self.index().blocks()).collect();
        Self { inner: Arc::clone(&self.inner), decoded: Some(decoded) }
    }

    /// Returns the most memory in bytes that [`keeping_blocks`](Self::keeping_blocks) takes besides the file.
    pub fn decoded_bytes(&self) -> usize {
        let bytes = |block| self.stored_data(block).map_or(0, stored_block::decoded_bytes);
        (0..self.index().blocks()).map(|block| size_of::<OnceLock<Block>>() + bytes(block)).sum()
    }

    /// Returns the value for this key, sharing the memory of its block, or `None` if the table has no such
    /// record.
    pub fn get(&self, key: &[u8]) -> Result<Option<Bytes>, Corruption> {
        let Some(block) = self.index().find(key) else {
            return Ok(None);
        };
        let mut records = BlockCursor::new(self.read_data(block)?, KeyForm::Record);
        let found = records.seek(key)? && records.user_key() == key;
        Ok(found.then(|| records.value_bytes()))
    }

    /// Returns a cursor before the first record.
    pub fn cursor(&self) -> Cursor {
        Cursor::new(self.clone())
    }

    /// Returns the index, which allows reading single blocks without the rest of the file.
    pub fn index(&self) -> &TableIndex {
        &self.inner.opened.index
    }

    /// Reads a data block. `block` must be less than [`TableIndex::blocks`].
    pub fn data_block(&self, block: usize) -> Result<DataBlock, Corruption> {
        let index = self.index();
        index.read(block, &self.inner.file.stored(index.handle(block))?)
    }

    /// Returns all properties, raw: the format's own, whose names begin with `rocksdb.`, and the user
    /// properties.
    pub fn properties(&self) -> &BTreeMap<String, Vec<u8>> {
        &self.inner.opened.properties
    }

    /// Returns the record count that the table declares. Only [`verify`](crate::verify()) counts the records.
    pub fn count(&self) -> u64 {
        self.index().count()
    }

    /// Returns the whole file.
    pub fn file(&self) -> &Bytes {
        self.inner.file.bytes()
    }

    /// Returns the stored index block; the top level if there are two.
    pub(crate) fn index_block(&self) -> &Block {
        &self.inner.opened.index_block
    }

    /// Returns a cursor before the first entry of the stored index.
    pub(crate) fn index_cursor(&self) -> IndexCursor {
        IndexCursor::new(self.index_block().clone(), self.has_two_levels())
    }

    /// Advances a cursor over the stored index.
    pub(crate) fn next_entry(&self, cursor: &mut IndexCursor) -> Result<Option<BlockHandle>, Corruption> {
        cursor.advance(&self.inner.file)
    }

    pub(crate) fn has_two_levels(&self) -> bool {
        self.inner.opened.two_levels
    }

    /// Returns the offset of the properties block in the file.
    pub(crate) fn properties_offset(&self) -> u64 {
        self.inner.opened.properties_offset
    }

    /// Returns the totals of the table's range deletions.
    pub(crate) fn range_deletions(&self) -> Totals {
        self.inner.opened.range_deletions
    }

    pub(crate) fn read_block(&self, handle: BlockHandle) -> Result<Block, Corruption> {
        self.inner.file.read(handle)
    }

    /// Returns a data block in both decoded and stored form.
    pub(crate) fn read_whole(&self, block: usize) -> Result<(Block, &[u8]), Corruption> {
        Ok((self.read_data(block)?, self.stored_data(block)?))
    }

    /// Returns the stored bytes of a data block, unverified.
    pub(crate) fn stored_data(&self, block: usize) -> Result<&[u8], Corruption> {
        self.inner.file.stored_slice(self.index().handle(block))
    }

    /// Verifies the checksum of the stored bytes of a data block.
    pub(crate) fn check_checksum(&self, block: usize, stored: &[u8]) -> Result<(), Corruption> {
        let offset = self.index().handle(block).offset;
        stored_block::check(stored).map(drop).map_err(|what| Corruption::new(offset, what))
    }

    /// Reads a data block without checking its keys against the index.
    #[inline]
    pub(crate) fn read_data(&self, block: usize) -> Result<Block, Corruption> {
        let read = || self.read_block(self.index().handle(block));
        let Some(decoded) = &self.decoded else { return read() };
        if let Some(kept) = decoded[block].get() {
            return Ok(kept.clone());
        }
        read().map(|read| decoded[block].get_or_init(|| read).clone())
    }
}
