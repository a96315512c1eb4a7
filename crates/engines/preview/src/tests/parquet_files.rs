//! Parquet's types, nesting and damage.

use parquet::basic::Compression;
use parquet::file::metadata::{KeyValue, ParquetMetaData, ParquetMetaDataReader, ParquetMetaDataWriter};
use parquet::file::properties::WriterProperties;

use super::writer::{flat, nested, parquet, parquet_with};
use super::*;
use crate::FromDecoder;

fn prices(codec: Compression) -> Vec<u8> {
    let groups = [["1999", "é"], ["-5", "null"]].map(|row| row.map(|cell| flat([cell])).to_vec());
    let properties = WriterProperties::builder().set_compression(codec).build();
    parquet_with("required int64 price (DECIMAL(10,2)); optional binary name (STRING);", groups, properties)
}

/// Has the Arrow schema `d: list<duration[us]>, t: timestamp[ms, tz=Asia/Tokyo]`.
fn durations() -> Vec<u8> {
    let schema = "/////+gAAAAQAAAAAAAKAAwABgAFAAgACgAAAAABBAAMAAAACAAIAAAABAAIAAAABAAAAAIAAABMAAAABAAAAJD///8AAAEKEAAAABwAAAAE\
                  AAAAAAAAAAEAAAB0AAAACAAMAAYACAAIAAAAAAABAAQAAAAKAAAAQXNpYS9Ub2t5bwAA1P///wAAAQwUAAAAHAAAAAQAAAABAAAAJAAAAAEA\
                  AABkAAAABAAEAAQAAAAQABQACAAGAAcADAAAABAAEAAAAAAAARIQAAAAHAAAAAQAAAAAAAAABAAAAGl0ZW0AAAYACAAGAAYAAAAAAAIA";
    let metadata = vec![KeyValue::new("ARROW:schema".to_owned(), schema.to_owned())];
    parquet_with(
        "repeated int64 d; required int64 t (TIMESTAMP(MILLIS,true));",
        [vec![nested(&[90_000_000, -1000], &[1, 1], &[0, 1]), flat([0])]],
        WriterProperties::builder().set_key_value_metadata(Some(metadata)).build(),
    )
}

fn replaced(mut file: Vec<u8>, old: &[u8], new: &[u8]) -> Vec<u8> {
    let at = file.windows(old.len()).rposition(|bytes| bytes == old).unwrap();
    file[at..at + old.len()].copy_from_slice(new);
    file
}

#[test]
fn values_and_statistics_are_read_with_each_codec() {
    let (zstd, gzip) = (Compression::ZSTD(Default::default()), Compression::GZIP(Default::default()));
    for codec in [Compression::SNAPPY, Compression::LZ4_RAW, zstd, gzip] {
        let table = page("a", prices(codec), 0).unwrap();
        assert_eq!(lines(&table), ["price/name", "19.99/é", "-0.05/null"]);
        let columns: Vec<_> = table
            .columns
            .iter()
            .map(|column| (&*column.kind, column.nulls, &*column.min, &*column.max))
            .collect();
        assert_eq!(columns, [("decimal(10, 2)", Some(0), "-0.05", "19.99"), ("string", Some(1), "é", "é")]);
        let diff = diff("a", prices(Compression::UNCOMPRESSED), prices(codec), &[]);
        assert!(diff.is_same());
        assert_says(&diff.other_differences, "compression changed from none");
    }
}

#[test]
fn a_nested_column_counts_once() {
    let schema = "required int64 id; required group point { required int64 x; required int64 y; }";
    let file = parquet_with(schema, [vec![flat([1]), flat([2]), flat([3])]], WriterProperties::default());
    let table = page("a", file, 0).unwrap();
    assert_eq!((table.column_count, table.header.len(), table.columns.len()), (2, 2, 3));
}

#[test]
fn values_are_shown_by_their_logical_type() {
    for (field, stored, shown) in [
        ("int96 a;", "123456789 0 2440589", "1970-01-02 00:00:00.123456789"),
        (
            "group a { required int64 t (TIMESTAMP(NANOS,true)); }",
            "-1",
            "{t: 1969-12-31 23:59:59.999999999 UTC}",
        ),
        ("group a { required int64 t (TIME(NANOS,false)); }", "1", "{t: 00:00:00.000000001}"),
        ("int32 a (UINT_32);", "-1", "4294967295"),
        ("fixed_len_byte_array(2) a (FLOAT16);", "00be", "-1.5"),
        (
            "fixed_len_byte_array(12) a (INTERVAL);",
            "010000000200000003000000",
            "{months: 1, days: 2, milliseconds: 3}",
        ),
        (
            "fixed_len_byte_array(17) a (DECIMAL(40,2));",
            "ff00000000000000000000000000000000",
            "-3402823669209384634633746074317682114.56",
        ),
    ] {
        let file = parquet(&format!("required {field}"), &[flat([stored])]);
        assert_eq!(lines(&page("a", file, 0).unwrap()), ["a", shown]);
    }
}

#[test]
fn durations_and_time_zones_come_from_the_schema_of_arrow() {
    assert_eq!(lines(&page("a", durations(), 0).unwrap())[1], "[1m 30s, -1ms]/1970-01-01 00:00:00 UTC");
    let diff = diff("a", durations(), replaced(durations(), b"YS9Ub2t5bwAA", b"YS9TZW91bAAA"), &[]);
    assert_says(&diff.other_differences, "time zone of 't' changed from Asia/Tokyo to Asia/Seoul");
}

#[test]
fn two_columns_of_one_name_keep_their_values() {
    let file = parquet("required int32 a; required int32 a;", &[flat([1]), flat([2])]);
    assert_eq!(lines(&page("a", file, 0).unwrap()), ["a/a (2)", "1/2"]);
}

#[test]
fn nested_values_keep_nulls_and_empty_lists_apart() {
    let fields = "optional group m (MAP) { repeated group key_value { required binary key (STRING); \
                  optional group value (LIST) { repeated group list { optional int32 element; } } } }";
    let keys = nested(&["a", "b", "c"], &[0, 1, 2, 2, 2], &[0, 0, 0, 1, 0]);
    let file = parquet(fields, &[keys, nested(&[7], &[0, 1, 5, 4, 3, 2], &[0, 0, 0, 2, 1, 0])]);
    let rows = ["null", "{}", r#"{"a": [7, null], "b": []}"#, r#"{"c": null}"#];
    for offset in 0..4 {
        assert_eq!(lines(&page("a", &file, offset as u64).unwrap())[1..], rows[offset..]);
    }
}

#[test]
fn a_wider_type_changes_no_row() {
    let old = "required int32 a; required int32 b (DECIMAL(5,1)); required int64 c (TIMESTAMP(MILLIS,true));";
    let new =
        "required double a; required int64 b (DECIMAL(12,3)); required int64 c (TIMESTAMP(MICROS,true));";
    let [old, new] = [(old, [1, 15, 2]), (new, [1, 1500, 2000])]
        .map(|(fields, row)| parquet(fields, &row.map(|cell| flat([cell]))));
    let diff = diff("a", old, new, &["a"]);
    assert_eq!(counts(&diff), [0, 0, 0, 1]);
    assert!(diff.columns.iter().all(crate::ColumnDiff::is_redefined) && !diff.is_same());
}

#[test]
fn a_small_file_takes_one_request_however_wide_it_is() {
    let fields = (0..40).map(|index| format!("required int32 c{index};")).collect::<Vec<_>>().concat();
    let files = Files::new();
    let sides = [3, 4].map(|last| {
        let leaves = [vec![flat([1, 2, 3]); 39], vec![flat([1, 2, last])]].concat();
        set([files.add("a", parquet(&fields, &leaves))])
    });
    assert_eq!(files.diff(&job(sides, &["c0"])).unwrap().examples[0].changed, [39]);
    let messages = files.messages.lock().unwrap();
    assert_eq!(messages.iter().filter(|message| matches!(message, FromDecoder::Read { .. })).count(), 2);
}

#[test]
fn a_footer_as_dremio_writes_it_is_read() {
    let plain = WriterProperties::builder().set_dictionary_enabled(false).build();
    let mut file = parquet_with("required int32 a;", [vec![flat([7])]], plain);
    let metadata = ParquetMetaDataReader::new().parse_and_finish(&bytes::Bytes::from(file.clone())).unwrap();
    let chunk = metadata.row_group(0).column(0).clone().into_builder().set_dictionary_page_offset(Some(0));
    let chunk =
        chunk.set_bloom_filter_offset(Some(0)).set_bloom_filter_length(Some(i32::MIN)).build().unwrap();
    let group =
        metadata.row_group(0).clone().into_builder().set_column_metadata(vec![chunk]).build().unwrap();
    let metadata = ParquetMetaData::new(metadata.file_metadata().clone(), vec![group]);
    ParquetMetaDataWriter::new(&mut file, &metadata).finish().unwrap();
    // The length of the Bloom filter becomes a list of four empty structs.
    let file = replaced(file, b"\x15\xff\xff\xff\xff\x0f", b"\x19\x4c\0\0\0\0");
    assert_eq!(lines(&page("a", file, 0).unwrap()), ["a", "7"]);
}

#[test]
fn a_file_that_cannot_be_opened_is_refused_by_its_cause() {
    let whole = prices(Compression::SNAPPY);
    for (bytes, cause) in [
        (&whole[..0], "too short"),
        (&whole[..whole.len() - 1], "cut off"),
        (b"PAR1\xff\xff\xff\x7fPAR1", "larger than the file"),
        (&[&vec![0; 17 << 20][..], b"\x01\0\0\x01PAR1"].concat(), "larger than 16 MiB"),
        (b"PAR1\x02\0\0\0PAR1", "damaged"),
        (b"PARE\x02\0\0\0PARE", "encrypted"),
    ] {
        assert_says(&[page("a", bytes, 0).unwrap_err()], cause);
    }
}

#[test]
fn a_flipped_bit_gives_a_result_or_names_the_file() {
    let whole = durations();
    for index in 0..whole.len() {
        let (files, mut damaged) = (Files::new(), whole.clone());
        damaged[index] ^= 1 << (index % 7);
        match files.diff(&job([set([files.add("good", &whole)]), set([files.add("bad", damaged)])], &[])) {
            Ok(diff) => assert_eq!(diff.added + diff.unchanged, diff.rows_after),
            Err(cause) => assert_says(&[cause], "'bad' cannot be read"),
        }
    }
}

#[test]
fn a_column_that_begins_in_the_middle_of_a_list_is_refused() {
    let file = parquet("repeated int32 a;", &[nested(&[1, 2, 3, 4], &[1; 4], &[0, 1, 0, 1])]);
    assert_eq!(lines(&page("a", &file, 0).unwrap()), ["a", "[1, 2]", "[3, 4]"]);
    // The last byte has one bit for each repetition level.
    let file = replaced(file, b"\x02\0\0\0\x03\x0a", b"\x02\0\0\0\x03\x0b");
    assert_says(&[page("a", file, 0).unwrap_err()], "middle of a list");
}
