//! Partial reads of a Parquet file. A [`Part`] holds the checksum of the footer, and the footer that of each
//! column chunk.

use std::fmt::Display;
use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Error, Result};
use bytes::buf::Reader;
use bytes::{Buf, Bytes};
use parquet::column::reader::ColumnReaderImpl;
use parquet::data_type::DataType;
use parquet::errors::ParquetError;
use parquet::file::metadata::{ColumnChunkMetaData, ParquetMetaData, ParquetMetaDataReader};
use parquet::file::reader::{ChunkReader, Length};
use parquet::file::serialized_reader::SerializedPageReader;
use xxhash_rust::xxh3::xxh3_64;

use crate::parquet_writer::{CHECKSUMS, TRAILER_BYTES};
use crate::part::{Part, damaged};
use crate::{FileStore, read_checked};

/// The verified footer of a file.
pub struct Footer {
    /// The file's name.
    pub name: Arc<str>,
    /// Its schema and row groups.
    pub metadata: ParquetMetaData,
    checksums: Vec<u64>,
}

/// The first columns of a row group, which are decoded in the order of the schema.
pub struct Group {
    footer: Arc<Footer>,
    number: usize,
    next_column: usize,
    columns: usize,
    content: Arc<Window>,
}

/// Bytes of a file, starting at an offset.
struct Window {
    start: u64,
    bytes: Bytes,
}

/// A column's values, with Parquet's definition and repetition levels.
struct Column<T> {
    values: Vec<T>,
    defined: Vec<i16>,
    repeated: Vec<i16>,
}

impl Footer {
    /// Reads a footer in one request.
    #[boxed]
    pub async fn read(store: &dyn FileStore, footer: &Part) -> Result<Arc<Self>> {
        let (name, bytes) = (&*footer.name, footer.read(store).await?);
        let metadata = ParquetMetaDataReader::decode_metadata(&bytes[..bytes.len() - TRAILER_BYTES]);
        let metadata = metadata.map_err(|error| damaged(name, error))?;
        let checksums = checksums(&metadata).ok_or_else(|| damaged(name, "it has no checksums"))?;
        Ok(Arc::new(Self { name: name.into(), metadata, checksums }))
    }

    /// Returns the indices of the row groups.
    pub fn groups(&self) -> Range<usize> {
        0..self.metadata.num_row_groups()
    }

    /// Returns the inclusive bounds of the first column in a row group.
    pub fn bounds(&self, group: usize) -> Option<(&[u8], &[u8])> {
        let statistics = self.metadata.row_group(group).column(0).statistics()?;
        statistics.min_bytes_opt().zip(statistics.max_bytes_opt())
    }

    /// Returns whether a row group has this column, and a value in it.
    pub fn has_values(&self, group: usize, column: usize) -> bool {
        let chunk = self.metadata.row_group(group).columns().get(column);
        chunk.and_then(ColumnChunkMetaData::statistics).is_some_and(|found| found.min_bytes_opt().is_some())
    }

    /// Reads at most the first `columns` of a row group, in one request.
    #[boxed]
    pub async fn group(
        self: Arc<Self>,
        store: &dyn FileStore,
        number: usize,
        columns: usize,
    ) -> Result<Group> {
        Ok(self.read_groups(store, number..number + 1, columns).await?.remove(0))
    }

    /// Reads a whole row group in one request, with those after it that fit into `most_bytes`.
    #[boxed]
    pub async fn groups_from(
        self: Arc<Self>,
        store: &dyn FileStore,
        first: usize,
        most_bytes: u64,
    ) -> Result<Vec<Group>> {
        let limit = self.span_of(first, usize::MAX).start + most_bytes;
        let count = self.groups().end;
        let end = (first + 1..count).find(|number| self.span_of(*number, usize::MAX).end > limit);
        self.read_groups(store, first..end.unwrap_or(count), usize::MAX).await
    }

    async fn read_groups(
        self: Arc<Self>,
        store: &dyn FileStore,
        numbers: Range<usize>,
        columns: usize,
    ) -> Result<Vec<Group>> {
        let start = self.span_of(numbers.start, columns).start;
        let end = self.span_of(numbers.end - 1, columns).end;
        let check = |bytes: Bytes| {
            let window = Window { start, bytes };
            numbers.clone().try_for_each(|number| self.verify(&window, number, columns)).map(|()| window)
        };
        let content = Arc::new(read_checked(store, &self.name, start..end, check).await??);
        let group = |number| Group {
            footer: Arc::clone(&self),
            number,
            next_column: 0,
            columns: self.chunks(number, columns).len(),
            content: Arc::clone(&content),
        };
        Ok(numbers.map(group).collect())
    }

    fn verify(&self, Window { start, bytes }: &Window, group: usize, columns: usize) -> Result<()> {
        let first_checksum = group * self.metadata.row_group(group).num_columns();
        for (place, span) in self.chunks(group, columns).iter().map(span).enumerate() {
            let found = bytes.get((span.start - start) as usize..(span.end - start) as usize).map(xxh3_64);
            if found.is_none() || found.as_ref() != self.checksums.get(first_checksum + place) {
                return Err(damaged(&self.name, format!("the checksum at byte {} is wrong", span.start)));
            }
        }
        Ok(())
    }

    /// Returns at most the first `columns` of a row group.
    fn chunks(&self, group: usize, columns: usize) -> &[ColumnChunkMetaData] {
        let all = self.metadata.row_group(group).columns();
        &all[..columns.min(all.len())]
    }

    fn span_of(&self, group: usize, columns: usize) -> Range<u64> {
        let chunks = self.chunks(group, columns);
        span(&chunks[0]).start..span(&chunks[chunks.len() - 1]).end
    }
}

fn span(column: &ColumnChunkMetaData) -> Range<u64> {
    let (start, length) = column.byte_range();
    start..start + length
}

fn checksums(metadata: &ParquetMetaData) -> Option<Vec<u64>> {
    let pair = metadata.file_metadata().key_value_metadata()?.iter().find(|pair| pair.key == CHECKSUMS)?;
    pair.value.as_ref()?.split(',').map(|digits| u64::from_str_radix(digits, 16).ok()).collect()
}

impl Group {
    /// Returns the number of rows.
    pub fn rows(&self) -> usize {
        self.footer.metadata.row_group(self.number).num_rows() as usize
    }

    /// Returns the error for an invalid row.
    pub fn damaged(&self, reason: impl Display) -> Error {
        damaged(&self.footer.name, reason)
    }

    /// Goes on at a column, and returns whether it is among those that were read.
    pub fn skip_to(&mut self, column: usize) -> bool {
        self.next_column = column;
        column < self.columns
    }

    /// Decodes a column without nulls.
    pub fn required<T: DataType>(&mut self) -> Result<Vec<T::T>> {
        Ok(self.column::<T>()?.values)
    }

    /// Decodes a column with nulls.
    pub fn optional<T: DataType>(&mut self) -> Result<Vec<Option<T::T>>> {
        let Column { values, defined, .. } = self.column::<T>()?;
        let mut values = values.into_iter();
        Ok(defined.into_iter().map(|level| if level > 0 { values.next() } else { None }).collect())
    }

    /// Decodes a column of lists into their values and each row's range of them.
    pub fn list<T: DataType>(&mut self) -> Result<Lists<T::T>> {
        let Column { values, defined, repeated } = self.column::<T>()?;
        let (mut starts, mut taken) = (Vec::with_capacity(self.rows() + 1), 0);
        for (defined, repeated) in defined.into_iter().zip(repeated) {
            if repeated == 0 {
                starts.push(taken);
            }
            taken += usize::from(defined > 0);
        }
        starts.push(taken);
        Ok(Lists { values, starts })
    }

    fn column<T: DataType>(&mut self) -> Result<Column<T::T>> {
        let (chunk, rows) =
            (self.footer.metadata.row_group(self.number).column(self.next_column), self.rows());
        self.next_column += 1;
        let pages = SerializedPageReader::new(Arc::clone(&self.content), chunk, rows, None);
        let pages = Box::new(pages.map_err(|error| self.damaged(error))?);
        let mut reader = ColumnReaderImpl::<T>::new(chunk.column_descr_ptr(), pages);
        let (mut values, mut defined, mut repeated) = (Vec::with_capacity(rows), Vec::new(), Vec::new());
        let read = reader.read_records(rows, Some(&mut defined), Some(&mut repeated), &mut values);
        read.map_err(|error| self.damaged(error))?;
        Ok(Column { values, defined, repeated })
    }
}

/// A column of lists.
pub struct Lists<T> {
    values: Vec<T>,
    starts: Vec<usize>,
}

impl<T> Lists<T> {
    /// Returns the list of one row.
    pub fn row(&self, row: usize) -> &[T] {
        &self.values[self.starts[row]..self.starts[row + 1]]
    }
}

impl Length for Window {
    fn len(&self) -> u64 {
        self.start + self.bytes.len() as u64
    }
}

impl ChunkReader for Window {
    type T = Reader<Bytes>;

    fn get_read(&self, start: u64) -> Result<Self::T, ParquetError> {
        Ok(self.get_bytes(start, (self.len() - start) as usize)?.reader())
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes, ParquetError> {
        self.bytes.get_bytes(start - self.start, length)
    }
}
