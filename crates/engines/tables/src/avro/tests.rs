use braid_types::Result;
use serde_json::{Value as Json, json};

use super::container::{CONTENT_BYTES, crc32};
use super::value::{write_bytes, write_long};
use super::*;

/// Returns a file with one block.
fn file(schema: &Json, codec: &str, count: i64, block: &[u8]) -> Vec<u8> {
    let mut file = b"Obj\x01\x04".to_vec();
    for text in ["avro.schema", &schema.to_string(), "avro.codec", codec] {
        write_bytes(text.as_bytes(), &mut file);
    }
    file.extend([0; 17]);
    write_long(count, &mut file);
    write_bytes(block, &mut file);
    file.extend([0; 16]);
    file
}

fn count(file: &[u8]) -> Result<usize> {
    Container::read(file)?.records().try_fold(0, |count, record| record.map(|_| count + 1))
}

fn schema() -> Json {
    json!({"type": "record", "name": "r", "fields": [
        {"name": "a", "field-id": 1, "type": "long"},
        {"name": "b", "field-id": 2, "type": ["string", "null"]},
        {"name": "c", "type": {"type": "map", "values": {"type": "fixed", "name": "two", "size": 2}}},
        {"name": "d", "field-id": 4, "type": "two"},
    ]})
}

/// -65, "hi", a map in a block that states its size, and two bytes.
const RECORD: &[u8] = b"\x81\x01\x00\x04hi\x01\x08\x02kxy\x00zz";

#[test]
fn every_codec_is_read_and_a_record_is_written_with_its_own_schema() {
    let mut snappy = snap::raw::Encoder::new().compress_vec(RECORD).unwrap();
    snappy.extend(crc32(RECORD).to_be_bytes());
    let zstandard = zstd::encode_all(RECORD, 1).unwrap();
    for (codec, block) in [("null", RECORD), ("snappy", &snappy), ("zstandard", &zstandard)] {
        let read = Container::read(&file(&schema(), codec, 1, block)).unwrap();
        let (schema, record) = (&read.header.schema, read.records().next().unwrap().unwrap());
        assert_eq!(
            (schema.get(&record, &[1]).long(), schema.get(&record, &[2]).text()),
            (Some(-65), Some("hi"))
        );
        assert_eq!((schema.get(&record, &[4]).text(), schema.get(&record, &[9])), (Some("zz"), &Value::Null));
        let copy = Container::read(&read.header.write(read.records(), [7; 16]).unwrap()).unwrap();
        assert_eq!(copy.records().collect::<Result<Vec<_>>>().unwrap(), [record]);
    }
}

#[test]
fn small_files_cannot_ask_for_much_time_or_memory() {
    let mut endless = Vec::new();
    write_long(i64::MAX, &mut endless);
    let nested = (0..20).fold(json!("long"), |inner, _| json!({"type": "array", "items": inner}));
    let recursive = json!({"type": "record", "name": "r", "fields": [{"name": "a", "type": ["null", "r"]}]});
    let bomb =
        zstd::encode_all(std::io::Read::take(std::io::repeat(0), CONTENT_BYTES as u64 + 1), 1).unwrap();
    for (file, reason) in [
        (file(&json!({"type": "array", "items": "null"}), "null", 1, &endless), "too many values"),
        (file(&json!("null"), "null", i64::MAX, b""), "too many values"),
        (file(&json!("bytes"), "null", 1, &endless), "ends too early"),
        (file(&nested, "null", 0, b""), "schema"),
        (file(&recursive, "null", 0, b""), "schema"),
        (file(&json!("long"), "zstandard", 1, &bomb), "bytes of records"),
        (file(&json!("long"), "snappy", 1, b"\xff\xff\xff\xff\x0f...."), "bytes of records"),
        (file(&json!("long"), "null", 1, b"\x00\x00"), "more records"),
        (file(&json!("long"), "bzip2", 1, b""), "unknown codec"),
    ] {
        let error = count(&file).unwrap_err();
        assert!(error.message().contains(reason), "{error} lacks {reason}");
    }
}

proptest::proptest! {
    #[test]
    fn a_damaged_file_is_refused_or_has_its_records(damage in proptest::collection::vec((0..1000_usize, 0..=255_u8), 1..4)) {
        let mut file = file(&schema(), "null", 2, &RECORD.repeat(2));
        for (index, byte) in damage {
            let index = index % file.len();
            file[index] = byte;
        }
        assert!(count(&file).ok().is_none_or(|count| count <= 2 * RECORD.len()));
    }
}
