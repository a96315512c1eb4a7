//! The values of one leaf of the schema in one row group, read in batches.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use parquet::column::reader::{ColumnReader, ColumnReaderImpl, get_column_reader};
use parquet::data_type::DataType;
use parquet::errors::ParquetError;
use parquet::file::metadata::ColumnChunkMetaData;
use parquet::file::reader::{ChunkReader, Length};
use parquet::file::serialized_reader::SerializedPageReader;

use super::damaged;
use super::values::{Meaning, int96};
use crate::blobs::Reader;
use crate::rows::{OnValue, Result};
use crate::value::Value;

/// A batch has one entry for each value, each null and each empty list.
pub(super) trait Leaf {
    /// Replaces the batch with these rows of the group, which come after all earlier ones.
    fn load(&mut self, runs: &[Range<u64>]) -> Result<()>;

    /// Returns whether no row follows those that were loaded.
    fn has_ended(&mut self) -> Result<bool>;

    /// Gives the value of each entry.
    fn for_each(&self, on_value: OnValue);

    /// Returns the definition level and the repetition level of an entry.
    fn levels(&self, entry: usize) -> Option<(i16, i16)>;

    /// Returns the highest definition level in the batch.
    fn highest_definition(&self) -> i16;

    /// Returns one of the values that are not null.
    fn value(&self, index: usize) -> Option<Value<'_>>;
}

/// Returns where a column chunk is in its file.
pub(super) fn byte_range(chunk: &ColumnChunkMetaData) -> Option<Range<u64>> {
    let start = u64::try_from(dictionary_offset(chunk).unwrap_or(chunk.data_page_offset())).ok()?;
    Some(start..start + u64::try_from(chunk.compressed_size()).ok()?)
}

/// Some writers give the offset 0 for a dictionary that does not exist.
fn dictionary_offset(chunk: &ColumnChunkMetaData) -> Option<i64> {
    chunk.dictionary_page_offset().filter(|offset| *offset > 0)
}

pub(super) fn open(
    file: &Reader,
    chunk: &ColumnChunkMetaData,
    rows: usize,
    meaning: Meaning,
    read_ahead: u64,
) -> Result<Box<dyn Leaf>> {
    let end = byte_range(chunk).ok_or_else(|| damaged("a column has a negative offset or size"))?.end;
    let chunk = chunk
        .clone()
        .into_builder()
        .set_dictionary_page_offset(dictionary_offset(chunk))
        .build()
        .map_err(damaged)?;
    let pages = SerializedPageReader::new(Arc::new(file.fork(read_ahead, end)), &chunk, rows, None)
        .map_err(damaged)?;
    let defined = chunk.column_descr().max_def_level();
    Ok(match get_column_reader(chunk.column_descr_ptr(), Box::new(pages)) {
        ColumnReader::BoolColumnReader(reader) => typed(reader, defined, |stored| Value::Boolean(*stored)),
        ColumnReader::Int32ColumnReader(reader) => {
            typed(reader, defined, move |stored| meaning.int32(*stored))
        }
        ColumnReader::Int64ColumnReader(reader) => {
            typed(reader, defined, move |stored| meaning.int64(*stored))
        }
        ColumnReader::Int96ColumnReader(reader) => typed(reader, defined, int96),
        ColumnReader::FloatColumnReader(reader) => typed(reader, defined, |stored| Value::Float(*stored)),
        ColumnReader::DoubleColumnReader(reader) => typed(reader, defined, |stored| Value::Double(*stored)),
        ColumnReader::ByteArrayColumnReader(reader) => {
            typed(reader, defined, move |stored| meaning.bytes(stored.data()))
        }
        ColumnReader::FixedLenByteArrayColumnReader(reader) => {
            typed(reader, defined, move |stored| meaning.bytes(stored.data()))
        }
    })
}

fn typed<T: DataType>(
    reader: ColumnReaderImpl<T>,
    defined: i16,
    convert: impl Fn(&T::T) -> Value<'_> + 'static,
) -> Box<dyn Leaf> {
    Box::new(Typed {
        reader,
        convert,
        defined,
        next_row: 0,
        values: Vec::new(),
        definitions: Vec::new(),
        repetitions: Vec::new(),
    })
}

struct Typed<T: DataType, F> {
    reader: ColumnReaderImpl<T>,
    convert: F,
    /// The definition level of a value that is not null.
    defined: i16,
    next_row: u64,
    values: Vec<T::T>,
    /// Each is empty if its level is always 0.
    definitions: Vec<i16>,
    repetitions: Vec<i16>,
}

impl<T: DataType, F: Fn(&T::T) -> Value<'_>> Leaf for Typed<T, F> {
    fn load(&mut self, runs: &[Range<u64>]) -> Result<()> {
        let Self { reader, values, definitions, repetitions, next_row, .. } = self;
        values.clear();
        definitions.clear();
        repetitions.clear();
        for run in runs {
            let (gap, rows) = ((run.start - *next_row) as usize, (run.end - run.start) as usize);
            let skipped = reader.skip_records(gap).map_err(damaged)?;
            let first = repetitions.len();
            let (read, ..) =
                reader.read_records(rows, Some(definitions), Some(repetitions), values).map_err(damaged)?;
            if (skipped, read) != (gap, rows) {
                return Err(damaged("a column has fewer rows than its row group"));
            }
            if repetitions.get(first).is_some_and(|level| *level != 0) {
                return Err(damaged("a row begins in the middle of a list"));
            }
            *next_row = run.end;
        }
        Ok(())
    }

    fn has_ended(&mut self) -> Result<bool> {
        let (mut definitions, mut repetitions) = (Vec::new(), Vec::new());
        let read =
            self.reader.read_records(1, Some(&mut definitions), Some(&mut repetitions), &mut Vec::new());
        Ok(read.map_err(damaged)? == (0, 0, 0))
    }

    fn for_each(&self, on_value: OnValue) {
        let mut values = self.values.iter();
        if self.values.len() >= self.definitions.len() {
            return values.for_each(|stored| on_value(&(self.convert)(stored)));
        }
        for level in &self.definitions {
            match if *level == self.defined { values.next() } else { None } {
                Some(stored) => on_value(&(self.convert)(stored)),
                None => on_value(&Value::Null),
            }
        }
    }

    fn levels(&self, entry: usize) -> Option<(i16, i16)> {
        let level = |levels: &[i16]| levels.get(entry).copied().unwrap_or_default();
        (entry < self.values.len().max(self.definitions.len()))
            .then(|| (level(&self.definitions), level(&self.repetitions)))
    }

    fn highest_definition(&self) -> i16 {
        self.definitions.iter().copied().fold(0, i16::max)
    }

    fn value(&self, index: usize) -> Option<Value<'_>> {
        self.values.get(index).map(&self.convert)
    }
}

impl Length for Reader {
    fn len(&self) -> u64 {
        self.size
    }
}

impl ChunkReader for Reader {
    type T = Self;

    fn get_read(&self, start: u64) -> std::result::Result<Self, ParquetError> {
        Ok(self.at(start))
    }

    fn get_bytes(&self, start: u64, length: usize) -> std::result::Result<Bytes, ParquetError> {
        Ok(self.range(start, length as u64)?)
    }
}
