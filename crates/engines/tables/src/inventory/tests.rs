use std::cell::Cell;
use std::io::Write;

use braid_types::{Code, Result, Time};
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

fn objects(content: &[u8]) -> Result<Vec<Object>> {
    let file = VerifiedFile::open(reader(content), content.len() as u64, &md5(content))?;
    let mut all = Vec::new();
    read_csv(&file, CSV_SCHEMA, &mut |row| row.into_current().map(|object| all.extend(object)))?;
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
    assert_eq!(objects(&two_members).unwrap(), [object("a b+c/é\n"), object("plain")]);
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
        let error = objects(&gzip(&ROW.replace(right, wrong))).unwrap_err();
        assert_eq!(error.code(), Code::InvalidArgument, "{right}");
    }
    let whole = gzip(&format!("{ROW}\n"));
    for length in 0..whole.len() {
        assert!(objects(&whole[..length]).is_err(), "{length} bytes");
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
    let error = read_csv(&file.unwrap(), CSV_SCHEMA, &mut |_| panic!("it was parsed")).unwrap_err();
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

#[test]
fn a_span_is_read_across_blocks_and_ends_with_the_file() {
    let content = Vec::from_iter(0..=255);
    let file = VerifiedFile::open(reader(&content), 256, &md5(&content)).unwrap();
    assert_eq!(file.read_span(50..210).unwrap(), content[50..210]);
    assert_eq!(file.read_span(250..u64::MAX).unwrap(), content[250..]);
    assert!(file.read_span(300..400).unwrap().is_empty());
}
