//! Writes a table from records in key order.

use std::collections::BTreeMap;

use crate::block_builder::BlockBuilder;
use crate::block_cursor::{BlockCursor, KeyForm};
use crate::key::{self, KEY_TRAILER_LEN, RECORD_TRAILER, SEPARATOR_TRAILER};
use crate::metaindex;
use crate::properties::{self, Properties, Totals};
use crate::stored_block::{BlockSealer, append_as_is, append_plain};
use crate::{BlockEnds, BlockHandle, Compression, Corruption, Footer, TRAILER_LEN, Table, WriteError};

/// Maximum key length, in bytes.
pub const MAX_KEY_BYTES: usize = 64 * 1024;
/// Maximum value length, in bytes: two parts of lakeFS's maximum size (40 MiB), and their lengths.
pub const MAX_VALUE_BYTES: usize = 2 * (40 * 1024 * 1024 + 4);
/// Maximum total size of the names and values of user properties, in bytes.
pub const MAX_PROPERTIES_BYTES: usize = 1024 * 1024;

/// The longest file for which memory is allocated in advance, in bytes.
const MAX_RESERVED_BYTES: usize = 4 << 20;

/// Number of bytes of a rejected key that are quoted in the error.
const QUOTED_KEY_BYTES: usize = 64;

/// The layout of a table. The defaults match lakeFS.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WriterOptions {
    /// The rule for ending data blocks.
    pub blocks: BlockEnds,
    /// Number of keys per restart point, where a key is stored in full. Zero is treated as 1.
    pub restart_interval: usize,
    /// The compression of data and index blocks.
    pub compression: Compression,
}

impl Default for WriterOptions {
    fn default() -> Self {
        Self { blocks: BlockEnds::Size(4096), restart_interval: 16, compression: Compression::Snappy }
    }
}

/// The writer's state at the end of a data block, from which writing can resume.
#[derive(Debug, Clone)]
pub struct Checkpoint {
    totals: Totals,
    /// The last internal key before the checkpoint.
    last_key: Vec<u8>,
}

impl Checkpoint {
    /// Returns the number of data blocks before the checkpoint.
    pub fn blocks(&self) -> usize {
        usize::try_from(self.totals.data_blocks).expect("blocks were in memory")
    }

    /// Returns the total uncompressed length of all keys and values before the checkpoint, in bytes.
    pub fn raw_bytes(&self) -> u64 {
        self.totals.raw_bytes()
    }
}

/// Builds a table in memory. The same records, options and properties give the same bytes.
#[derive(Debug)]
pub struct Writer {
    options: WriterOptions,
    file: Vec<u8>,
    data: BlockBuilder,
    index: BlockBuilder,
    sealer: BlockSealer,
    totals: Totals,
    /// The data block that is stored but not in the index: its separator depends on the key that comes next.
    unindexed: Option<BlockHandle>,
    /// The checkpoint after the last stored block.
    end: Option<Checkpoint>,
    /// Buffer for the internal key of a record or separator.
    scratch: Vec<u8>,
}

impl Writer {
    /// Creates a writer for an empty table.
    pub fn new(options: WriterOptions) -> Self {
        let options = WriterOptions {
            blocks: options.blocks.clamped(),
            restart_interval: options.restart_interval.max(1),
            ..options
        };
        Self {
            options,
            file: Vec::new(),
            data: BlockBuilder::new(options.restart_interval),
            index: BlockBuilder::new(1),
            sealer: BlockSealer::new(options.compression),
            totals: Totals::default(),
            unindexed: None,
            end: None,
            scratch: Vec::new(),
        }
    }

    /// Resumes at a checkpoint, copying the preceding blocks from `table`, which must hold the same records.
    /// Returns `None` if its blocks do not match the checkpoint.
    ///
    /// # Errors
    /// [`Corruption`] of one of those blocks.
    pub fn resume(
        options: WriterOptions,
        table: &Table,
        at: &Checkpoint,
    ) -> Result<Option<Self>, Corruption> {
        let (index, blocks) = (table.index(), at.blocks());
        if blocks == 0 || blocks > index.blocks() || index.span(0..blocks) != (0..at.totals.data_size) {
            return Ok(None);
        }
        // The table has the same records, so if the last key matches, these blocks hold exactly those before
        // the checkpoint.
        let mut records = BlockCursor::new(table.read_data(blocks - 1)?, KeyForm::Record);
        records.seek_to_last()?;
        if records.key() != at.last_key {
            return Ok(None);
        }
        let mut writer = Self::new(options);
        writer.reserve_like(table);
        for block in 0..blocks {
            let stored = table.stored_data(block)?;
            table.check_checksum(block, stored)?;
            if let Some(before) = block.checked_sub(1) {
                let mut separator = index.separator(before);
                separator.extend_from_slice(&SEPARATOR_TRAILER);
                writer.index.add(&separator, &index.handle(before).encode());
            }
            append_as_is(stored, &mut writer.file);
        }
        writer.unindexed = Some(index.handle(blocks - 1));
        writer.data.pass(&at.last_key);
        (writer.totals, writer.end) = (at.totals, Some(at.clone()));
        Ok(Some(writer))
    }

    /// Makes room for a file a little longer than that of `table`. Growing step by step copies a file several times.
    fn reserve_like(&mut self, table: &Table) {
        let expected = table.file().len().min(MAX_RESERVED_BYTES);
        if self.file.capacity() < expected {
            self.file.reserve_exact(expected + expected / 16 - self.file.len());
        }
    }

    /// Returns the checkpoint after the last stored block.
    pub fn checkpoint(&self) -> Option<&Checkpoint> {
        self.end.as_ref()
    }

    /// Returns the number of stored data blocks.
    pub fn blocks(&self) -> u64 {
        self.totals.data_blocks
    }

    /// Adds a record, whose key must come after the one added last, in byte order.
    pub fn add(&mut self, key: &[u8], value: &[u8]) -> Result<(), WriteError> {
        self.check(key, value)?;
        let last = self.last_key().unwrap_or_default();
        if self.options.blocks.end_before(&self.data, last, key.len() + KEY_TRAILER_LEN, value.len()) {
            self.store_block();
        }
        self.index_block(Some(key));
        self.scratch.clear();
        self.scratch.extend_from_slice(key);
        self.scratch.extend_from_slice(&RECORD_TRAILER);
        self.data.add(&self.scratch, value);
        self.totals.count(&self.scratch, value);
        Ok(())
    }

    /// Copies a stored data block from another table without rebuilding it, and returns whether it did. It
    /// does so only if the output stays the same: a block starts here and would end where that one ends.
    /// `takes` is called with each record and may reject it; then nothing is added.
    ///
    /// # Errors
    /// [`Corruption`] of that block. Nothing is added.
    pub fn add_block(
        &mut self,
        table: &Table,
        block: usize,
        mut takes: impl FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<bool, Corruption> {
        let last = self.last_key().unwrap_or_default();
        if self.data.count() > 0 && !self.options.blocks.end_after(self.data.len(), last) {
            return Ok(false);
        }
        let (contents, stored) = table.read_whole(block)?;
        let (len, mut totals) = (contents.contents().len(), self.totals);
        // The blocks of lakeFS are too short. `takes` would hash their records, and so would the caller once they are refused.
        if !self.options.blocks.may_end_at(len) {
            return Ok(false);
        }
        let mut records = BlockCursor::new(contents, KeyForm::Record);
        let mut first = None::<Vec<u8>>;
        while records.advance()? {
            let (key, value) = (records.user_key(), records.value());
            let is_first = first.is_none();
            let is_ours = records.key().ends_with(&RECORD_TRAILER)
                && if is_first { self.check(key, value) } else { check_lengths(key, value) }.is_ok();
            if !is_ours || !takes(key, value) {
                return Ok(false);
            }
            if is_first {
                first = Some(key.to_vec());
            }
            totals.count(records.key(), value);
        }
        let (Some(first), true) = (first, self.options.blocks.end_after(len, records.user_key())) else {
            return Ok(false);
        };
        self.reserve_like(table);
        if self.data.count() > 0 {
            self.store_block();
            (totals.data_blocks, totals.data_size) = (self.totals.data_blocks, self.totals.data_size);
        }
        self.index_block(Some(&first));
        self.totals = totals;
        let handle = append_as_is(stored, &mut self.file);
        self.data.pass(records.key());
        self.note_stored(handle);
        Ok(true)
    }

    /// Returns the number of records added.
    pub fn count(&self) -> u64 {
        self.totals.entries
    }

    /// Returns the total uncompressed length of all keys and values added, in bytes.
    pub fn raw_bytes(&self) -> u64 {
        self.totals.raw_bytes()
    }

    /// Finishes the file, with these user properties in addition to the format's own.
    pub fn finish(mut self, user_properties: &BTreeMap<String, Vec<u8>>) -> Result<Vec<u8>, WriteError> {
        check_properties(user_properties)?;
        // lakeFS writes one empty block for an empty table.
        if self.data.count() > 0 || (self.index.count() == 0 && self.unindexed.is_none()) {
            self.store_block();
        }
        self.index_block(None);
        let index = self.index.finish(|contents| self.sealer.append(contents, &mut self.file));
        self.totals.index_size = index.size + TRAILER_LEN as u64;
        let mut properties = properties::describe(&self.totals, self.options.compression);
        properties.extend(user_properties.clone());
        let properties = append_properties(&properties, &mut self.file);
        let metaindex =
            metaindex::build(properties).finish(|contents| append_plain(contents, &mut self.file));
        self.file.extend(Footer { metaindex, index }.encode());
        // Caches count a file by its length.
        self.file.shrink_to_fit();
        Ok(self.file)
    }

    fn check(&self, key: &[u8], value: &[u8]) -> Result<(), WriteError> {
        check_lengths(key, value)?;
        match self.last_key() {
            Some(previous) if key <= previous => {
                Err(WriteError::KeyOrder { previous: previous.to_vec(), key: key.to_vec() })
            }
            _ => Ok(()),
        }
    }

    /// Returns the last user key added, or `None` if there is none.
    pub fn last_key(&self) -> Option<&[u8]> {
        self.data.last_key().split_last_chunk::<KEY_TRAILER_LEN>().map(|(user_key, _)| user_key)
    }

    /// Stores the data block that is being built.
    fn store_block(&mut self) {
        let handle = self.data.finish(|contents| self.sealer.append(contents, &mut self.file));
        self.note_stored(handle);
    }

    fn note_stored(&mut self, handle: BlockHandle) {
        self.totals.data_blocks += 1;
        self.totals.data_size += handle.size + TRAILER_LEN as u64;
        self.unindexed = Some(handle);
        self.end = Some(Checkpoint { totals: self.totals, last_key: self.data.last_key().to_vec() });
    }

    /// Adds the index entry for the last stored data block, if it has none yet. `next` is the following key,
    /// if any.
    #[inline]
    fn index_block(&mut self, next: Option<&[u8]>) {
        if let Some(handle) = self.unindexed.take() {
            self.add_to_index(handle, next);
        }
    }

    fn add_to_index(&mut self, handle: BlockHandle, next: Option<&[u8]>) {
        let mut separator = std::mem::take(&mut self.scratch);
        let last = self.last_key().unwrap_or_default();
        match next {
            Some(next) => key::separate(last, next, &mut separator),
            None => key::succeed(last, &mut separator),
        }
        separator.extend_from_slice(&SEPARATOR_TRAILER);
        self.index.add(&separator, &handle.encode());
        self.scratch = separator;
    }
}

#[inline]
fn check_lengths(key: &[u8], value: &[u8]) -> Result<(), WriteError> {
    if key.len() > MAX_KEY_BYTES {
        let start = key[..QUOTED_KEY_BYTES].to_vec();
        return Err(WriteError::KeyTooLong { start, len: key.len(), limit: MAX_KEY_BYTES });
    }
    if value.len() > MAX_VALUE_BYTES {
        let (key, len) = (key.to_vec(), value.len());
        return Err(WriteError::ValueTooLong { key, len, limit: MAX_VALUE_BYTES });
    }
    Ok(())
}

fn check_properties(properties: &Properties) -> Result<(), WriteError> {
    if let Some(name) = properties.keys().find(|name| name.starts_with(properties::RESERVED_PREFIX)) {
        return Err(WriteError::ReservedProperty { name: name.clone() });
    }
    let len = properties.iter().map(|(name, value)| name.len() + value.len()).sum();
    if len > MAX_PROPERTIES_BYTES {
        return Err(WriteError::PropertiesTooLong { len, limit: MAX_PROPERTIES_BYTES });
    }
    Ok(())
}

fn append_properties(properties: &Properties, file: &mut Vec<u8>) -> BlockHandle {
    // RocksDB requires a single restart point here.
    let mut block = BlockBuilder::new(usize::MAX);
    for (name, value) in properties {
        block.add(name.as_bytes(), value);
    }
    block.finish(|contents| append_plain(contents, file))
}
