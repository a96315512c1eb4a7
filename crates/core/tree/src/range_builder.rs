//! The writer of one range.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_sstable::{Corruption, RecordHasher, Table, WriteError, Writer};
use braid_types::RangeId;
use bytes::Bytes;

use crate::checkpoints::{Checkpoint, OfRange};
use crate::range_file::{KIND, add_labels, own_properties, user_properties};
use crate::value::entry_size;
use crate::{RangeDescriptor, TreeError, TreeFormat};

/// A range that is being written. It has at least one record.
pub(crate) struct RangeBuilder {
    format: TreeFormat,
    writer: Writer,
    hasher: RecordHasher,
    min_key: Bytes,
    /// The sum of the entries' sizes, as long as each record had one.
    data_bytes: Option<u64>,
    checkpoints: OfRange,
    /// Properties of the file besides its kind. They are part of its id.
    labels: BTreeMap<String, String>,
}

impl RangeBuilder {
    /// Starts a range whose first key is `min_key`. That record must still be added.
    pub(crate) fn new(format: TreeFormat, min_key: &[u8]) -> Self {
        Self {
            format,
            writer: Writer::new(format.table),
            hasher: RecordHasher::new(),
            min_key: Bytes::copy_from_slice(min_key),
            data_bytes: Some(0),
            checkpoints: Vec::new(),
            labels: BTreeMap::new(),
        }
    }

    /// Starts a range of records that are not entries. The file carries labels, which are part of its id.
    pub(crate) fn labelled(format: TreeFormat, min_key: &[u8], labels: &BTreeMap<String, String>) -> Self {
        Self { data_bytes: None, labels: labels.clone(), ..Self::new(format, min_key) }
    }

    /// Resumes another range, stored in `table`, from the last of the given checkpoints. Returns `None` if
    /// the table has a different layout.
    pub(crate) fn resume(
        format: TreeFormat,
        min_key: &Bytes,
        table: &Table,
        checkpoints: &[Arc<Checkpoint>],
    ) -> Result<Option<Self>, Corruption> {
        let Some(last) = checkpoints.last() else {
            return Ok(None);
        };
        let resumed = Writer::resume(format.table, table, &last.table)?;
        Ok(resumed.map(|writer| Self {
            format,
            writer,
            hasher: last.hasher.clone(),
            min_key: min_key.clone(),
            data_bytes: last.data_bytes,
            checkpoints: checkpoints.to_vec(),
            labels: BTreeMap::new(),
        }))
    }

    /// Adds a record, and returns whether the range ends with it.
    pub(crate) fn add(&mut self, key: &[u8], value: &[u8]) -> Result<bool, TreeError> {
        let blocks = self.writer.blocks();
        self.writer.add(key, value).map_err(|error| refused(key, error))?;
        if self.writer.blocks() > blocks {
            self.mark();
        }
        self.hasher.add(key, value);
        self.data_bytes = self.data_bytes.and_then(|sum| sum.checked_add(entry_size(value)?));
        Ok(self.format.ends_after(self.writer.raw_bytes(), key))
    }

    /// Copies a stored block of another range, if it would be stored identically here and the range does not
    /// end inside it. Returns whether the range ends with the block, or `None` if nothing was added. Calls
    /// `each` with every record that it adds or attempts to add.
    pub(crate) fn add_block(
        &mut self,
        table: &Table,
        block: usize,
        mut each: impl FnMut(&[u8], &[u8]),
    ) -> Result<Option<bool>, Corruption> {
        let (before, mut data_bytes) = (self.hasher.snapshot(), self.data_bytes);
        let (mut size, mut ends) = (self.writer.raw_bytes(), false);
        let format = self.format;
        let is_added = self.writer.add_block(table, block, |key, value| {
            if ends {
                return false;
            }
            self.hasher.add(key, value);
            data_bytes = data_bytes.and_then(|sum| sum.checked_add(entry_size(value)?));
            size += (key.len() + value.len()) as u64;
            ends = format.ends_after(size, key);
            each(key, value);
            true
        });
        if !matches!(is_added, Ok(true)) {
            self.hasher = before;
            return is_added.map(|_| None);
        }
        self.data_bytes = data_bytes;
        self.mark();
        Ok(Some(ends))
    }

    /// Records a checkpoint: the last stored block ends exactly after the records hashed so far.
    fn mark(&mut self) {
        if let Some(table) = self.writer.checkpoint().cloned() {
            let (hasher, data_bytes) = (self.hasher.snapshot(), self.data_bytes);
            self.checkpoints.push(Arc::new(Checkpoint { table, hasher, data_bytes }));
        }
    }

    /// Returns the range's format.
    pub(crate) fn format(&self) -> TreeFormat {
        self.format
    }

    /// Takes the checkpoints at block boundaries.
    pub(crate) fn take_checkpoints(&mut self) -> OfRange {
        std::mem::take(&mut self.checkpoints)
    }

    /// Returns whether no record has been added yet.
    pub(crate) fn is_empty(&self) -> bool {
        self.writer.count() == 0
    }

    /// Returns the range's descriptor and its finished file.
    pub(crate) fn finish(self) -> Result<(RangeDescriptor, Bytes), TreeError> {
        let max_key = Bytes::copy_from_slice(self.writer.last_key().unwrap_or_default());
        let (count, size) = (self.writer.count(), self.writer.raw_bytes());
        let mut properties = user_properties(KIND, &self.min_key, &max_key, count, size);
        add_labels(&mut properties, &self.labels);
        let file = self.writer.finish(&properties).map_err(|error| refused(&max_key, error))?;
        let id = RangeId::from_bytes(self.hasher.finish(&own_properties(KIND, &self.labels)));
        let (min_key, data_bytes) = (self.min_key, self.data_bytes);
        Ok((RangeDescriptor { min_key, max_key, id, size, count, data_bytes }, file.into()))
    }
}

fn refused(key: &[u8], error: WriteError) -> TreeError {
    let key = Bytes::copy_from_slice(key);
    match error {
        WriteError::KeyOrder { previous, .. } => TreeError::Unordered { previous: previous.into(), key },
        reason => TreeError::Unwritable { key, reason },
    }
}
