//! The schema and the first rows of a Parquet file.

use std::collections::BTreeSet;

use parquet::basic::{Compression, ConvertedType};
use parquet::errors::ParquetError;
use parquet::file::reader::{ChunkReader, FileReader, SerializedFileReader};
use parquet::record::Row;
use parquet::schema::types::Type;

use super::{columns, values};
use crate::table::{ROWS, Table, cell};

/// Maximum size of the footer.
const FOOTER_BYTES: u32 = 16 << 20;
/// Maximum number of columns in the schema, and in the rows.
const KNOWN_COLUMNS: usize = 2000;
const SHOWN_COLUMNS: usize = 50;

pub(super) fn open<R: ChunkReader + 'static>(file: R) -> Result<SerializedFileReader<R>, String> {
    let end = file.len().checked_sub(8).ok_or("it is too short for a Parquet file")?;
    match file.get_bytes(end, 8).map_err(damaged)?.split_first_chunk() {
        Some((length, b"PAR1")) if u32::from_le_bytes(*length) <= FOOTER_BYTES => {
            SerializedFileReader::new(file).map_err(damaged)
        }
        Some((_, b"PAR1")) => Err(format!("its footer is larger than {} MiB", FOOTER_BYTES >> 20)),
        Some((_, b"PARE")) => Err("it is encrypted".to_owned()),
        _ => {
            Err("it does not end as a Parquet file does: it is another format, or it was cut off".to_owned())
        }
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is given to `map_err`")]
fn damaged(error: ParquetError) -> String {
    cell(&format!("it is damaged ({error})"))
}

/// Returns the table without its rows.
pub(super) fn schema(file: &dyn FileReader) -> Table {
    let (metadata, mut table) = (file.metadata(), Table::default());
    let (count, groups) = (metadata.file_metadata().schema_descr().num_columns(), metadata.num_row_groups());
    table.columns = (0..count.min(KNOWN_COLUMNS)).map(|index| columns::describe(metadata, index)).collect();
    table.notes.extend(
        (count > KNOWN_COLUMNS).then(|| format!("Only {KNOWN_COLUMNS} of {count} columns are listed.")),
    );
    table.unlisted_columns = count.saturating_sub(KNOWN_COLUMNS);
    table.row_count = metadata.file_metadata().num_rows().try_into().ok();
    table.facts.push(format!("{groups} row group{}", if groups == 1 { "" } else { "s" }));
    table.facts.extend(codecs(file).into_iter().map(str::to_owned));
    table
}

fn codecs(file: &dyn FileReader) -> BTreeSet<&'static str> {
    let chunks =
        file.metadata().row_groups().iter().flat_map(parquet::file::metadata::RowGroupMetaData::columns);
    let names = chunks.map(|chunk| match chunk.compression() {
        Compression::UNCOMPRESSED => "not compressed",
        Compression::SNAPPY => "Snappy",
        Compression::GZIP(_) => "gzip",
        Compression::LZ4 | Compression::LZ4_RAW => "LZ4",
        Compression::ZSTD(_) => "Zstandard",
        Compression::BROTLI(_) => "Brotli",
        Compression::LZO => "LZO",
    });
    names.collect()
}

fn has_interval(field: &Type) -> bool {
    match field {
        Type::GroupType { fields, .. } => fields.iter().any(|field| has_interval(field)),
        Type::PrimitiveType { basic_info, .. } => basic_info.converted_type() == ConvertedType::INTERVAL,
    }
}

pub(super) fn with_rows(file: &dyn FileReader, mut table: Table) -> Result<Table, String> {
    if let Some(codec) = codecs(file).into_iter().find(|codec| ["Brotli", "LZO"].contains(codec)) {
        return Err(format!("it is compressed with {codec}, which previews do not read"));
    }
    let root = file.metadata().file_metadata().schema();
    let fields: Vec<_> = root.get_fields().iter().take(SHOWN_COLUMNS).cloned().collect();
    if fields.len() < root.get_fields().len() {
        table.notes.push(format!("The rows show only the first {SHOWN_COLUMNS} columns."));
    }
    let (intervals, fields): (Vec<_>, Vec<_>) = fields.into_iter().partition(|field| has_interval(field));
    let names = intervals.iter().map(|field| {
        cell(&format!("The rows leave out '{}', because previews do not read intervals.", field.name()))
    });
    table.notes.extend(names);
    if fields.is_empty() {
        return Ok(table);
    }
    table.header = fields.iter().map(|field| cell(field.name())).collect();
    let projection =
        Type::group_type_builder(root.name()).with_fields(fields.clone()).build().map_err(damaged)?;
    let cells = |row: Row| {
        row.get_column_iter().zip(&fields).map(|((_, value), field)| values::field(value, field)).collect()
    };
    let rows = file.get_row_iter(Some(projection)).map_err(damaged)?.with_batch_size(ROWS);
    table.rows = rows.take(ROWS).map(|row| row.map(cells)).collect::<Result<_, _>>().map_err(damaged)?;
    Ok(table)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use bytes::Bytes;
    use parquet::data_type::{ByteArrayType, Int64Type};
    use parquet::file::properties::WriterProperties;
    use parquet::file::writer::SerializedFileWriter;
    use parquet::schema::parser::parse_message_type;

    use super::*;

    /// Writes two row groups of one row each.
    fn file(codec: Compression) -> Bytes {
        let schema = "message m { required int64 at (TIMESTAMP(NANOS,true)); required int64 price (DECIMAL(10,2)); \
                      optional binary name (STRING); }";
        let properties = Arc::new(WriterProperties::builder().set_compression(codec).build());
        let schema = Arc::new(parse_message_type(schema).unwrap());
        let mut writer = SerializedFileWriter::new(Vec::new(), schema, properties).unwrap();
        for (numbers, names) in [([1_500_000_000, 1999], vec!["é".into()]), ([0, -5], vec![])] {
            let mut group = writer.next_row_group().unwrap();
            for number in numbers {
                let mut column = group.next_column().unwrap().unwrap();
                column.typed::<Int64Type>().write_batch(&[number], None, None).unwrap();
                column.close().unwrap();
            }
            let mut column = group.next_column().unwrap().unwrap();
            column.typed::<ByteArrayType>().write_batch(&names, Some(&[names.len() as i16]), None).unwrap();
            column.close().unwrap();
            group.close().unwrap();
        }
        writer.into_inner().unwrap().into()
    }

    #[test]
    fn values_and_statistics_are_shown_by_their_logical_type() {
        let (zstd, gzip) = (Compression::ZSTD(Default::default()), Compression::GZIP(Default::default()));
        for codec in [Compression::SNAPPY, Compression::LZ4_RAW, zstd, gzip] {
            let file = open(file(codec)).unwrap();
            let table = with_rows(&file, schema(&file)).unwrap();
            let rows: Vec<Vec<_>> =
                table.rows.iter().map(|row| row.iter().map(Option::as_deref).collect()).collect();
            assert_eq!(rows[0], [Some("1970-01-01 00:00:01.5 UTC"), Some("19.99"), Some("é")]);
            assert_eq!(rows[1], [Some("1970-01-01 00:00:00 UTC"), Some("-0.05"), None]);
            let columns: Vec<_> = table.columns[1..]
                .iter()
                .map(|column| (&*column.kind, column.nulls, &*column.min, &*column.max))
                .collect();
            assert_eq!(
                columns,
                [("decimal(10, 2)", Some(0), "-0.05", "19.99"), ("string", Some(1), "é", "é")]
            );
            assert_eq!(table.row_count, Some(2));
        }
    }

    #[test]
    fn a_file_that_cannot_be_opened_is_refused_by_its_cause() {
        let whole = file(Compression::SNAPPY);
        for (bytes, cause) in [
            (Bytes::new(), "too short"),
            (whole.slice(..whole.len() - 1), "cut off"),
            (Bytes::from_static(b"PAR1\xff\xff\xff\x7fPAR1"), "larger than 16 MiB"),
            (Bytes::from_static(b"PAR1\x02\0\0\0PAR1"), "damaged"),
        ] {
            assert!(open(bytes).err().unwrap().contains(cause), "{cause}");
        }
    }
}
