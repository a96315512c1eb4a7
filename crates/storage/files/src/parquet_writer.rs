//! A Parquet writer that stores a checksum of each column chunk in the footer.

use std::sync::Arc;

use bytes::Bytes;
use parquet::basic::{Compression, Encoding};
use parquet::data_type::DataType;
use parquet::errors::Result;
use parquet::file::metadata::{KeyValue, RowGroupMetaDataPtr};
use parquet::file::properties::WriterProperties;
use parquet::file::writer::{SerializedFileWriter, SerializedRowGroupWriter};
use parquet::schema::parser::parse_message_type;
use xxhash_rust::xxh3::xxh3_64;

use crate::part::Part;

/// The key in the footer's metadata that lists the checksums.
pub(crate) const CHECKSUMS: &str = "braid.xxh3";

/// Another release may finish a file that this one began, and must write the same bytes. So they do not name today's library.
const CREATED_BY: &str = "parquet-rs version 60.2.0";

/// A file ends with the footer's length and four magic bytes.
pub(crate) const TRAILER_BYTES: usize = 8;

/// A writer that builds a file in memory.
pub struct FileWriter {
    writer: SerializedFileWriter<Vec<u8>>,
    checksums: Vec<String>,
}

/// A writer of one row group. Columns must be written in schema order.
pub struct GroupWriter<'a>(SerializedRowGroupWriter<'a, Vec<u8>>);

impl FileWriter {
    /// Starts a file with a schema in Parquet's text form.
    pub fn new(schema: &str) -> Result<Self> {
        let properties = WriterProperties::builder()
            .set_created_by(CREATED_BY.to_owned())
            .set_compression(Compression::SNAPPY)
            .set_dictionary_enabled(false)
            .set_column_encoding("path".into(), Encoding::DELTA_BYTE_ARRAY)
            // Paths often differ only after many bytes.
            .set_statistics_truncate_length(Some(512));
        let schema = Arc::new(parse_message_type(schema)?);
        let writer = SerializedFileWriter::new(Vec::new(), schema, Arc::new(properties.build()))?;
        Ok(Self { writer, checksums: Vec::new() })
    }

    /// Returns the number of bytes written so far.
    pub fn bytes(&self) -> usize {
        self.writer.bytes_written()
    }

    /// Appends a row group.
    pub fn add_group(&mut self, write: impl FnOnce(&mut GroupWriter<'_>) -> Result<()>) -> Result<()> {
        let mut group = GroupWriter(self.writer.next_row_group()?);
        write(&mut group)?;
        let written = group.close()?;
        self.writer.flush()?;
        for column in written.columns() {
            let (start, length) = column.byte_range();
            let chunk = &self.writer.inner()[start as usize..][..length as usize];
            self.checksums.push(format!("{:x}", xxh3_64(chunk)));
        }
        Ok(())
    }

    /// Returns the file's content and the location of its footer.
    pub fn finish(mut self, name: &str) -> Result<(Bytes, Part)> {
        self.writer.append_key_value_metadata(KeyValue::new(CHECKSUMS.to_owned(), self.checksums.join(",")));
        let content = self.writer.into_inner()?;
        let (body, trailer) = content.split_at(content.len() - TRAILER_BYTES);
        let length = u32::from_le_bytes(*trailer.first_chunk().expect("the trailer has eight bytes"));
        let start = body.len() - length as usize;
        let footer = Part::tail(name, &content, start);
        Ok((content.into(), footer))
    }
}

impl GroupWriter<'_> {
    fn close(self) -> Result<RowGroupMetaDataPtr> {
        self.0.close()
    }

    /// Writes a column without nulls.
    pub fn required<T: DataType>(&mut self, values: impl Iterator<Item = impl Into<T::T>>) -> Result<()> {
        self.column::<T>(&values.map(Into::into).collect::<Vec<_>>(), None, None)
    }

    /// Writes a column with nulls.
    pub fn optional<T: DataType>(
        &mut self,
        rows: impl Iterator<Item = Option<impl Into<T::T>>>,
    ) -> Result<()> {
        let (mut values, mut defined) = (Vec::new(), Vec::new());
        for row in rows {
            defined.push(i16::from(row.is_some()));
            values.extend(row.map(Into::into));
        }
        self.column::<T>(&values, Some(&defined), None)
    }

    /// Writes a column of lists.
    pub fn list<T: DataType>(&mut self, rows: impl Iterator<Item = Vec<impl Into<T::T>>>) -> Result<()> {
        let (mut values, mut defined, mut repeated) = (Vec::new(), Vec::new(), Vec::new());
        for row in rows {
            for place in 0..row.len().max(1) {
                defined.push(i16::from(!row.is_empty()));
                repeated.push(i16::from(place > 0));
            }
            values.extend(row.into_iter().map(Into::into));
        }
        self.column::<T>(&values, Some(&defined), Some(&repeated))
    }

    fn column<T: DataType>(
        &mut self,
        values: &[T::T],
        defined: Option<&[i16]>,
        repeated: Option<&[i16]>,
    ) -> Result<()> {
        let mut column = self.0.next_column()?.expect("the schema has a column for each that is written");
        column.typed::<T>().write_batch(values, defined, repeated)?;
        column.close()
    }
}
