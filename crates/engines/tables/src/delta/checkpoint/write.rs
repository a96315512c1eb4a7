//! Splits actions into the columns of a classic checkpoint.

use std::sync::Arc;

use braid_types::{Error, Result};
use parquet::basic::Compression;
use parquet::column::writer::ColumnWriter;
use parquet::data_type::ByteArray;
use parquet::errors::ParquetError;
use parquet::file::properties::{EnabledStatistics, WriterProperties};
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;
use serde_json::Value;

use self::Type::{Boolean, Int, List, Long, Map, Struct, Text};
use super::{CHECKPOINT_ROWS, VALUE_BYTES};
use crate::error::invalid;

/// A row group ends when it has this many rows, or bytes of values.
pub(super) const GROUP_ROWS: usize = 20_000;
const GROUP_BYTES: usize = 32 << 20;

type Fields = &'static [(&'static str, Type)];

/// The type of a field. All fields are optional, and lists and maps hold strings.
#[derive(Clone, Copy)]
enum Type {
    Boolean,
    Int,
    Long,
    Text,
    List,
    Map,
    Struct(Fields),
}

const DELETION_VECTOR: Fields = &[
    ("storageType", Text),
    ("pathOrInlineDv", Text),
    ("offset", Int),
    ("sizeInBytes", Int),
    ("cardinality", Long),
    ("maxRowIndex", Long),
];

const ADD: Fields = &[
    ("path", Text),
    ("partitionValues", Map),
    ("size", Long),
    ("modificationTime", Long),
    ("dataChange", Boolean),
    ("stats", Text),
    ("tags", Map),
    ("deletionVector", Struct(DELETION_VECTOR)),
    ("baseRowId", Long),
    ("defaultRowCommitVersion", Long),
    ("clusteringProvider", Text),
];

const REMOVE: Fields = &[
    ("path", Text),
    ("deletionTimestamp", Long),
    ("dataChange", Boolean),
    ("extendedFileMetadata", Boolean),
    ("partitionValues", Map),
    ("size", Long),
    ("stats", Text),
    ("tags", Map),
    ("deletionVector", Struct(DELETION_VECTOR)),
    ("baseRowId", Long),
    ("defaultRowCommitVersion", Long),
];

const METADATA: Fields = &[
    ("id", Text),
    ("name", Text),
    ("description", Text),
    ("format", Struct(&[("provider", Text), ("options", Map)])),
    ("schemaString", Text),
    ("partitionColumns", List),
    ("createdTime", Long),
    ("configuration", Map),
];

const PROTOCOL: Fields = &[
    ("minReaderVersion", Int),
    ("minWriterVersion", Int),
    ("readerFeatures", List),
    ("writerFeatures", List),
];

const ACTIONS: Fields = &[
    ("add", Struct(ADD)),
    ("remove", Struct(REMOVE)),
    ("metaData", Struct(METADATA)),
    ("protocol", Struct(PROTOCOL)),
    ("txn", Struct(&[("appId", Text), ("version", Long), ("lastUpdated", Long)])),
    ("domainMetadata", Struct(&[("domain", Text), ("configuration", Text), ("removed", Boolean)])),
    ("checkpointMetadata", Struct(&[("version", Long), ("tags", Map)])),
];

/// The entries of a column in one row group. Only the values of its type are used.
#[derive(Default)]
struct Column {
    definitions: Vec<i16>,
    repetitions: Vec<i16>,
    booleans: Vec<bool>,
    ints: Vec<i32>,
    longs: Vec<i64>,
    texts: Vec<ByteArray>,
}

#[derive(Default)]
struct RowGroup {
    columns: Vec<Column>,
    /// The column that the current row continues in.
    position: usize,
    rows: usize,
    bytes: usize,
}

/// Returns a single-file checkpoint with these actions, each given by its name and its content as in a version.
///
/// # Errors
/// [`Code::InvalidArgument`](braid_types::Code::InvalidArgument) names an action or a field that a checkpoint has no place for.
pub fn write_checkpoint(actions: &mut dyn Iterator<Item = (&str, Value)>) -> Result<Vec<u8>> {
    CheckpointWriter::new()?.write_all(actions)
}

/// Writes a checkpoint action by action.
pub(crate) struct CheckpointWriter {
    file: SerializedFileWriter<Vec<u8>>,
    group: RowGroup,
    rows: usize,
}

impl CheckpointWriter {
    pub(crate) fn new() -> Result<Self> {
        let properties = WriterProperties::builder()
            .set_compression(Compression::SNAPPY)
            .set_statistics_enabled(EnabledStatistics::Chunk);
        let schema = format!("message checkpoint {{ {} }}", declare(ACTIONS));
        let schema = Arc::new(parse_message_type(&schema).map_err(unwritable)?);
        let file = SerializedFileWriter::new(Vec::new(), schema, Arc::new(properties.build()))
            .map_err(unwritable)?;
        Ok(Self { file, group: RowGroup::default(), rows: 0 })
    }

    /// Returns the number of actions so far.
    pub(crate) fn rows(&self) -> usize {
        self.rows
    }

    /// Returns the memory that it takes now.
    pub(crate) fn memory(&self) -> usize {
        self.file.bytes_written() + self.group.bytes
    }

    pub(crate) fn push(&mut self, name: &str, action: Value) -> Result<()> {
        if self.rows == CHECKPOINT_ROWS {
            return Err(unwritable(format_args!("it would have more than {CHECKPOINT_ROWS} rows")));
        }
        self.rows += 1;
        self.group.push_row(name, action)?;
        if self.group.rows == GROUP_ROWS || self.group.bytes >= GROUP_BYTES {
            std::mem::take(&mut self.group).write(&mut self.file).map_err(unwritable)?;
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Result<Vec<u8>> {
        if self.group.rows > 0 {
            self.group.write(&mut self.file).map_err(unwritable)?;
        }
        self.file.into_inner().map_err(unwritable)
    }

    fn write_all(mut self, actions: &mut dyn Iterator<Item = (&str, Value)>) -> Result<Vec<u8>> {
        for (name, action) in actions {
            self.push(name, action)?;
        }
        self.finish()
    }
}

fn unwritable(reason: impl std::fmt::Display) -> Error {
    invalid(format_args!("a checkpoint cannot be written: {reason}"))
}

fn wrong_type(name: &str) -> Error {
    unwritable(format_args!("the field '{name}' has a value of the wrong type"))
}

/// Returns fields in the text form of Parquet's schemas.
fn declare(fields: Fields) -> String {
    const ELEMENTS: &str = "repeated group list { optional binary element (STRING); }";
    const PAIRS: &str =
        "repeated group key_value { required binary key (STRING); optional binary value (STRING); }";
    let field = |(name, kind): &(&str, Type)| match kind {
        Boolean => format!("optional boolean {name};"),
        Int => format!("optional int32 {name};"),
        Long => format!("optional int64 {name};"),
        Text => format!("optional binary {name} (STRING);"),
        List => format!("optional group {name} (LIST) {{ {ELEMENTS} }}"),
        Map => format!("optional group {name} (MAP) {{ {PAIRS} }}"),
        Struct(fields) => format!("optional group {name} {{ {} }}", declare(fields)),
    };
    fields.iter().map(field).collect()
}

impl RowGroup {
    fn push_row(&mut self, name: &str, action: Value) -> Result<()> {
        self.position = 0;
        self.rows += 1;
        self.push_struct(ACTIONS, [(name.to_owned(), action)].into_iter().collect(), 0)
    }

    fn push_struct(
        &mut self,
        fields: Fields,
        mut values: serde_json::Map<String, Value>,
        level: i16,
    ) -> Result<()> {
        for (name, kind) in fields {
            self.push_field(name, *kind, values.remove(*name).unwrap_or_default(), level)?;
        }
        match values.iter().find(|(_, value)| !value.is_null()) {
            Some((name, _)) => Err(unwritable(format_args!("the field '{name:.64}' is unknown"))),
            None => Ok(()),
        }
    }

    /// Appends a field whose parent has the definition level `parent`.
    fn push_field(&mut self, name: &str, kind: Type, value: Value, parent: i16) -> Result<()> {
        let level = parent + 1;
        match (kind, value) {
            (_, Value::Null) => self.push_nulls(kind, parent),
            (Struct(fields), Value::Object(values)) => self.push_struct(fields, values, level)?,
            (Boolean, Value::Bool(value)) => self.push_entry(level).booleans.push(value),
            (Int, value) => {
                let number = value.as_i64().and_then(|number| number.try_into().ok());
                self.push_entry(level).ints.push(number.ok_or_else(|| wrong_type(name))?);
            }
            (Long, value) => {
                self.push_entry(level).longs.push(value.as_i64().ok_or_else(|| wrong_type(name))?);
            }
            (Text, Value::String(text)) => {
                self.bytes += text.len();
                self.push_entry(level).texts.push(text.into_bytes().into());
            }
            (List, Value::Array(items)) => self.push_repeated(name, items, level, level + 2)?,
            (Map, Value::Object(pairs)) => {
                let (keys, values) =
                    pairs.into_iter().map(|(key, value)| (Value::String(key), value)).unzip();
                self.push_repeated(name, keys, level, level + 1)?;
                self.push_repeated(name, values, level, level + 2)?;
            }
            _ => return Err(wrong_type(name)),
        }
        Ok(())
    }

    fn push_nulls(&mut self, kind: Type, level: i16) {
        match kind {
            Struct(fields) => fields.iter().for_each(|(_, kind)| self.push_nulls(*kind, level)),
            Map => (0..2).for_each(|_| self.push_nulls(Text, level)),
            _ => _ = self.push_entry(level),
        }
    }

    /// Appends strings to the next column. `empty` is the definition level of an empty list, and `present` that of a string.
    fn push_repeated(&mut self, name: &str, items: Vec<Value>, empty: i16, present: i16) -> Result<()> {
        if items.is_empty() {
            self.push_entry(empty);
            return Ok(());
        }
        self.bytes += items.iter().map(|item| VALUE_BYTES + item.as_str().map_or(0, str::len)).sum::<usize>();
        let column = self.next_column();
        for (index, item) in items.into_iter().enumerate() {
            column.repetitions.push(i16::from(index > 0));
            column.definitions.push(present - i16::from(item.is_null()));
            match item {
                Value::String(text) => column.texts.push(text.into_bytes().into()),
                Value::Null => {}
                _ => return Err(wrong_type(name)),
            }
        }
        Ok(())
    }

    /// Appends the levels of the row's only entry in the next column.
    fn push_entry(&mut self, definition: i16) -> &mut Column {
        let column = self.next_column();
        column.definitions.push(definition);
        column.repetitions.push(0);
        column
    }

    fn next_column(&mut self) -> &mut Column {
        if self.position == self.columns.len() {
            self.columns.push(Column::default());
        }
        self.position += 1;
        &mut self.columns[self.position - 1]
    }

    fn write(self, file: &mut SerializedFileWriter<Vec<u8>>) -> Result<(), ParquetError> {
        let mut group = file.next_row_group()?;
        for column in self.columns {
            let mut writer = group.next_column()?.expect("the schema was made from the same fields");
            let (defined, repeated) = (Some(&column.definitions[..]), Some(&column.repetitions[..]));
            match writer.untyped() {
                ColumnWriter::BoolColumnWriter(to) => to.write_batch(&column.booleans, defined, repeated),
                ColumnWriter::Int32ColumnWriter(to) => to.write_batch(&column.ints, defined, repeated),
                ColumnWriter::Int64ColumnWriter(to) => to.write_batch(&column.longs, defined, repeated),
                ColumnWriter::ByteArrayColumnWriter(to) => to.write_batch(&column.texts, defined, repeated),
                _ => unreachable!("the schema has no other types"),
            }?;
            writer.close()?;
        }
        group.close().map(drop)
    }
}
