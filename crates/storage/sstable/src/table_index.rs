//! The decoded index of a table, to read its blocks one by one.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;

use crate::block::Block;
use crate::block_cursor::{BlockCursor, KeyForm};
use crate::file_tail::{FileTail, Unread};
use crate::places::Places;
use crate::properties::Properties;
use crate::separators::Separators;
use crate::{BlockHandle, Corruption, DataBlock, Defect, TRAILER_LEN, decode_block, open};

/// The position and key range of each data block, enough to read any block on its own. A two-level index is
/// flattened to one level.
#[derive(Debug, Clone)]
pub struct TableIndex {
    file_len: u64,
    count: u64,
    properties: Properties,
    separators: Separators,
    places: Places,
}

/// The result of parsing the tail of a file.
#[derive(Debug, Clone)]
pub enum Tail {
    /// The complete index.
    Opened(TableIndex),
    /// The index or the properties start before the tail.
    Short {
        /// The minimum tail length to read next. That read may turn out to be short once more.
        needed: u64,
    },
}

impl TableIndex {
    /// Reads the index and the properties from the last bytes of a file, or from all of it.
    ///
    /// If the file's length is not given, it is derived from the footer and confirmed by checksums. Pass it
    /// if a read returned fewer bytes than requested, and so the whole file; otherwise a corrupt footer could
    /// ask for more forever. If the length is neither given nor derivable, offsets in errors are relative to
    /// the tail.
    ///
    /// # Errors
    /// [`Corruption`], as for [`Table::open`](crate::Table::open), or in any partition of the index.
    pub fn from_tail(tail: Bytes, file_len: Option<u64>) -> Result<Tail, Corruption> {
        match FileTail::new(tail, file_len).and_then(|tail| open::open(&tail)) {
            Ok(opened) => Ok(Tail::Opened(opened.index)),
            Err(Unread::Short { needed }) => Ok(Tail::Short { needed }),
            Err(Unread::Corrupted(corruption)) => Err(corruption),
        }
    }

    pub(crate) fn new(
        file_len: u64,
        count: u64,
        properties: Properties,
        separators: Separators,
        places: Places,
    ) -> Self {
        Self { file_len, count, properties, separators, places }
    }

    /// Returns the file's length in bytes.
    pub fn file_len(&self) -> u64 {
        self.file_len
    }

    /// Returns the record count that the table declares.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the raw user properties, as passed to the writer.
    pub fn properties(&self) -> &BTreeMap<String, Vec<u8>> {
        &self.properties
    }

    /// Returns the number of data blocks.
    pub fn blocks(&self) -> usize {
        self.separators.len()
    }

    /// Returns the handle of a data block. Blocks are numbered from zero in key order, which is also file
    /// order.
    pub fn handle(&self, block: usize) -> BlockHandle {
        self.places.get(block)
    }

    /// Returns the byte range of these blocks in the file, including trailers.
    pub fn span(&self, blocks: Range<usize>) -> Range<u64> {
        if blocks.is_empty() {
            return 0..0;
        }
        let last = self.handle(blocks.end - 1);
        self.handle(blocks.start).offset..last.offset + last.size + TRAILER_LEN as u64
    }

    /// Extracts a stored block from `bytes`, which start at file offset `at`, such as a tail or a
    /// [`span`](Self::span). Returns `None` if they do not contain all of it.
    pub fn stored(&self, block: usize, bytes: &Bytes, at: u64) -> Option<Bytes> {
        let span = self.span(block..block + 1);
        let start = span.start.checked_sub(at)?;
        let end = span.end - at;
        (end <= bytes.len() as u64).then(|| bytes.slice(start as usize..end as usize))
    }

    /// Returns the only block that may hold `key`. The first record at or after `key` is in this block or
    /// starts the next. Returns `None` if all keys are smaller.
    pub fn find(&self, key: &[u8]) -> Option<usize> {
        self.separators.find(key)
    }

    /// Decodes a block from its stored bytes, including the trailer. Verifies its checksum, and checks its
    /// first and last key against the surrounding separators so that it cannot be mistaken for another block.
    /// Allocates no more than the payload can expand to.
    ///
    /// # Errors
    /// [`Corruption`].
    pub fn read(&self, block: usize, stored: &Bytes) -> Result<DataBlock, Corruption> {
        let handle = self.handle(block);
        let (stated, found) = (handle.size + TRAILER_LEN as u64, stored.len() as u64);
        if stated != found {
            return Err(Corruption::new(handle.offset, Defect::BlockLength { stated, found }));
        }
        let contents = decode_block(stored, handle.offset)?;
        let decoded = Block::parse(contents, handle.offset)?;
        self.check_bounds(block, &decoded)?;
        Ok(DataBlock::new(decoded))
    }

    /// Returns the index's memory use in bytes.
    pub fn memory_bytes(&self) -> usize {
        size_of::<Self>()
            + self.separators.heap_bytes()
            + self.places.heap_bytes()
            + map_bytes(&self.properties)
    }

    /// Returns the separator of a block.
    pub(crate) fn separator(&self, block: usize) -> Vec<u8> {
        self.separators.get(block)
    }

    /// Returns whether the table declares no records. Only such a table has an empty block, which is then its
    /// only block.
    pub(crate) fn has_no_records(&self) -> bool {
        self.blocks() == 1 && self.count == 0
    }

    /// Checks that a block's keys are above the previous separator and not above its own.
    fn check_bounds(&self, block: usize, decoded: &Block) -> Result<(), Corruption> {
        let mut records = BlockCursor::new(decoded.clone(), KeyForm::Record);
        let has_records = records.advance()?;
        let mut is_bounded = has_records || self.has_no_records();
        if has_records {
            let before = block.checked_sub(1);
            is_bounded =
                before.is_none_or(|before| self.separators.compare(before, records.user_key()).is_lt());
            records.seek_to_last()?;
            is_bounded &= self.separators.compare(block, records.user_key()) != Ordering::Less;
        }
        if is_bounded { Ok(()) } else { Err(records.corruption(Defect::SeparatorBounds)) }
    }
}

/// Estimates a map's heap size in bytes. B-tree nodes are between half full and full.
fn map_bytes(map: &Properties) -> usize {
    const ENTRIES_A_NODE: usize = 11;
    let node = ENTRIES_A_NODE * size_of::<(String, Vec<u8>)>() + 2 * size_of::<usize>();
    let strings: usize = map.iter().map(|(name, value)| name.len() + value.len()).sum();
    map.len().div_ceil(ENTRIES_A_NODE) * node + strings
}
