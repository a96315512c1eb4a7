use std::cell::Cell;
use std::io::Write;
use std::sync::Arc;

use ::parquet::basic::Compression;
use ::parquet::data_type::{BoolType, ByteArray, ByteArrayType, DataType, Int64Type};
use ::parquet::file::properties::{WriterProperties, WriterVersion};
use ::parquet::file::writer::{SerializedFileWriter, SerializedRowGroupWriter};
use ::parquet::schema::parser::parse_message_type;
use braid_types::{Code, Time};
use bytes::Bytes;
use flate2::write::GzEncoder;
use md5::{Digest, Md5};
use serde_json::json;

use super::*;

const CSV_SCHEMA: &str =
    "Bucket, Key, VersionId, IsLatest, IsDeleteMarker, Size, LastModifiedDate, ETag, StorageClass";
const ROW: &str =
    r#""b","a+b%2Bc%2F%C3%A9%0A","","true","false","7","1970-01-01T00:00:09.500Z","e-2","STANDARD""#;

fn md5(content: &[u8]) -> String {
    hex::encode(Md5::digest(content))
}

fn gzip(text: &str) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

fn reader(content: &[u8]) -> ReadSpan {
    let content = Bytes::copy_from_slice(content);
    Box::new(move |span| {
        assert!(span.end - span.start <= 800, "no read has more than a few blocks");
        Ok(content.slice(span.start as usize..content.len().min(span.end as usize)))
    })
}

fn objects(content: &[u8], schema: Option<&str>) -> Result<Vec<Object>> {
    let mut all = Vec::new();
    read_objects(
        VerifiedFile::open(reader(content), content.len() as u64, &md5(content))?,
        schema,
        &mut |object| {
            all.push(object);
            Ok(())
        },
    )?;
    Ok(all)
}

fn object(key: &str) -> Object {
    Object {
        bucket: "b".into(),
        key: key.into(),
        size: 7,
        etag: "e-2".into(),
        modified: Time::from_seconds(9),
    }
}

#[test]
fn csv_has_encoded_keys_old_versions_and_delete_markers() {
    let others = r#""b","old","v1","false","false","1","1970-01-01T00:00:01.000Z","e","STANDARD"
"b","old","v2","true","true","","1970-01-01T00:00:02.000Z","",""
b,plain,,true,false,7,1970-01-01T00:00:09Z,"""e-2""","a"",b""#;
    let two_members = [gzip(&format!("{ROW}\r\n")), gzip(others)].concat();
    assert_eq!(objects(&two_members, Some(CSV_SCHEMA)).unwrap(), [object("a b+c/é\n"), object("plain")]);
}

#[test]
fn damaged_csv_is_refused_even_with_the_right_md5() {
    let long = "x".repeat(1 << 20);
    for (right, wrong) in [
        (r#","STANDARD""#, ""),
        ("STANDARD\"", "STANDARD"),
        ("STANDARD\"", "STANDARD\","),
        ("\"STANDARD\"", &long),
        ("%C3%A9", "%C3"),
        ("\"7\"", "\"-7\""),
        ("\"7\"", "\"\""),
        ("true", "yes"),
        ("e-2", ""),
        ("1970-01", "1970-13"),
    ] {
        let error = objects(&gzip(&ROW.replace(right, wrong)), Some(CSV_SCHEMA)).unwrap_err();
        assert_eq!(error.code(), Code::InvalidArgument, "{right}");
    }
    let whole = gzip(&format!("{ROW}\n"));
    for length in 0..whole.len() {
        assert!(objects(&whole[..length], Some(CSV_SCHEMA)).is_err(), "{length} bytes");
    }
}

#[test]
fn a_file_must_have_its_md5_in_both_passes() {
    let content = gzip(ROW);
    let size = content.len() as u64;
    assert!(VerifiedFile::open(reader(&content), size, &md5(b"other")).is_err());
    assert!(VerifiedFile::open(reader(&content), size + 1, &md5(&content)).is_err());
    let versions = [reader(&content), reader(&gzip(&ROW.replace("e-2", "e-3")))];
    let version = Cell::new(0);
    let file =
        VerifiedFile::open(Box::new(move |span| versions[version.replace(1)](span)), size, &md5(&content));
    let error = read_objects(file.unwrap(), Some(CSV_SCHEMA), &mut |_| panic!("it was parsed")).unwrap_err();
    assert_eq!(error.code(), Code::Unavailable);
}

#[test]
fn a_manifest_that_cannot_be_used_says_why() {
    let parse = |field: &str, value: &str| {
        let mut manifest = json!({
            "sourceBucket": "b", "version": "2016-11-30", "fileFormat": "CSV", "fileSchema": CSV_SCHEMA, "files": [],
        });
        manifest[field] = value.into();
        let text = manifest.to_string();
        assert!(Manifest::parse(text.as_bytes(), md5(b"other").as_bytes()).is_err());
        Manifest::parse(text.as_bytes(), format!("{}\n", md5(text.as_bytes())).as_bytes())
    };
    assert_eq!(parse("creationTimestamp", "1").unwrap().csv_schema(), Some(CSV_SCHEMA));
    assert_eq!(parse("fileFormat", "Parquet").unwrap().csv_schema(), None);
    for (field, value, reason) in [
        ("fileFormat", "ORC", "'ORC'"),
        ("version", "2030-01-01", "'2030-01-01'"),
        ("files", "", "not the manifest"),
        ("fileSchema", "Bucket, Key, Size, LastModifiedDate", "field ETag"),
        ("fileSchema", "Bucket, Key, VersionId, Size, LastModifiedDate, ETag", "field IsLatest"),
    ] {
        let error = parse(field, value).unwrap_err();
        assert!(error.message().contains(reason), "{error}");
    }
}

fn write_column<T: DataType>(
    group: &mut SerializedRowGroupWriter<'_, Vec<u8>>,
    rows: usize,
    value: impl Fn(usize) -> Option<T::T>,
) {
    let levels: Vec<i16> = (0..rows).map(|row| value(row).is_some().into()).collect();
    let values: Vec<_> = (0..rows).filter_map(value).collect();
    let mut column = group.next_column().unwrap().unwrap();
    column.typed::<T>().write_batch(&values, Some(&levels), None).unwrap();
    column.close().unwrap();
}

fn key(row: usize) -> String {
    format!("a+%20/{}", md5(&row.to_le_bytes()))
}

/// Writes two equal row groups. Of three rows, the first is current, the second is an old version, and the third a delete marker.
fn parquet_file(rows: usize, millis: i64, version: WriterVersion) -> Vec<u8> {
    let schema = "message s3.inventory { required binary bucket (STRING); required binary key (STRING); \
        optional binary version_id (STRING); optional boolean is_latest; optional boolean is_delete_marker; optional int64 size; \
        optional int64 last_modified_date (TIMESTAMP(MILLIS,true)); optional binary e_tag (STRING); }";
    let properties = WriterProperties::builder()
        .set_compression(Compression::SNAPPY)
        .set_writer_version(version)
        .set_dictionary_page_size_limit(1000);
    let schema = Arc::new(parse_message_type(schema).unwrap());
    let mut file = SerializedFileWriter::new(Vec::new(), schema, Arc::new(properties.build())).unwrap();
    for _ in 0..2 {
        let mut group = file.next_row_group().unwrap();
        write_column::<ByteArrayType>(&mut group, rows, |_| Some("b".into()));
        write_column::<ByteArrayType>(&mut group, rows, |row| Some(ByteArray::from(key(row).into_bytes())));
        write_column::<ByteArrayType>(&mut group, rows, |_| None);
        write_column::<BoolType>(&mut group, rows, |row| Some(row % 3 != 1));
        write_column::<BoolType>(&mut group, rows, |row| Some(row % 3 == 2));
        write_column::<Int64Type>(&mut group, rows, |row| (row % 3 != 2).then_some(7));
        write_column::<Int64Type>(&mut group, rows, |_| Some(millis));
        write_column::<ByteArrayType>(&mut group, rows, |row| (row % 3 != 2).then(|| "e-2".into()));
        group.close().unwrap();
    }
    file.into_inner().unwrap()
}

#[test]
fn parquet_has_plain_keys_and_is_read_across_blocks() {
    let expected: Vec<_> = (0..6000).step_by(3).map(|row| object(&key(row % 3000))).collect();
    for version in [WriterVersion::PARQUET_1_0, WriterVersion::PARQUET_2_0] {
        assert_eq!(objects(&parquet_file(3000, 9500, version), None).unwrap(), expected);
    }
    let microseconds = parquet_file(1, 1_700_000_000_000_000, WriterVersion::PARQUET_1_0);
    assert!(objects(&microseconds, None).unwrap_err().message().contains("LastModifiedDate"));
}

#[test]
fn damaged_parquet_is_no_more_than_an_error() {
    let whole = parquet_file(3, 9500, WriterVersion::PARQUET_1_0);
    for offset in 0..whole.len() {
        assert!(objects(&whole[..offset], None).is_err(), "{offset} bytes");
        let mut damaged = whole.clone();
        damaged[offset] ^= 0x55;
        assert!(objects(&damaged, None).err().is_none_or(|error| error.code() == Code::InvalidArgument));
    }
}
