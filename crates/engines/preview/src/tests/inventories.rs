//! The Parquet files of S3 Inventories.

use braid_tables::inventory::{FIELD_BYTES, Object, Row};
use braid_types::Time;

use super::writer::{Leaf, flat, in_each_codec_and_encoding, nested, parquet, parquet_with};
use super::*;
use crate::Contents;
use crate::testing::{any_inventory, records};

const COLUMNS: &str = "required binary bucket (STRING); required binary key (STRING); optional binary version_id (STRING); \
    optional boolean is_latest; optional boolean is_delete_marker; optional int64 size; \
    optional int64 last_modified_date (TIMESTAMP(MILLIS,true)); optional binary e_tag (STRING);";

fn key(row: usize) -> String {
    format!("a+%20/{row}")
}

/// Of three rows, the first is current, the second is an old version, and the third a delete marker.
fn leaves(rows: usize) -> Vec<Leaf> {
    let cycle = |values: [&str; 3]| flat(values.into_iter().cycle().take(rows));
    vec![
        cycle(["b"; 3]),
        flat((0..rows).map(key)),
        cycle(["null"; 3]),
        cycle(["true", "false", "true"]),
        cycle(["false", "false", "true"]),
        cycle(["7", "7", "null"]),
        cycle(["9500"; 3]),
        cycle(["e-2", "e-2", ""]),
    ]
}

fn objects(file: &[u8]) -> Result<Vec<Object>, String> {
    Ok(records::<Row>(&Contents::Inventory, file)?
        .into_iter()
        .filter_map(|row| row.into_current().unwrap())
        .collect())
}

#[test]
fn keys_are_plain_and_only_current_versions_count_in_each_codec() {
    let object = |row: usize| Object {
        bucket: "b".into(),
        key: key(row % 600),
        size: 7,
        etag: "e-2".into(),
        modified: Time::from_seconds(9),
    };
    let expected = Vec::from_iter((0..1200).step_by(3).map(object));
    for properties in in_each_codec_and_encoding() {
        assert_eq!(
            objects(&parquet_with(COLUMNS, [leaves(600), leaves(600)], properties)).unwrap(),
            expected
        );
    }
}

#[test]
fn a_wrong_column_is_named() {
    for (columns, index, leaf, cause) in [
        (COLUMNS.to_owned(), 6, flat([1_700_000_000_000_000_i64]), "invalid LastModifiedDate"),
        (COLUMNS.to_owned(), 5, flat([-1]), "invalid Size"),
        (COLUMNS.to_owned(), 1, flat(["k".repeat(FIELD_BYTES + 1)]), "invalid Key"),
        (COLUMNS.replace("int64 size", "double size"), 5, flat([7]), "invalid Size"),
        (
            COLUMNS.replace("optional int64 size", "repeated int64 size"),
            5,
            nested(&[7], &[1], &[0]),
            "nested column for Size",
        ),
        (COLUMNS.replace("e_tag", "other"), 7, flat(["e"]), "lacks the field ETag"),
    ] {
        let mut leaves = leaves(1);
        leaves[index] = leaf;
        assert_says(&[objects(&parquet(&columns, &leaves)).unwrap_err()], cause);
    }
}

#[test]
fn a_damaged_file_is_no_more_than_an_error() {
    let whole = parquet(COLUMNS, &leaves(3));
    for offset in 0..whole.len() {
        assert!(objects(&whole[..offset]).is_err(), "{offset} bytes");
        let mut damaged = whole.clone();
        damaged[offset] ^= 0x55;
        any_inventory(&damaged);
    }
}

#[test]
fn the_saved_inputs_of_the_fuzz_target_pass() {
    braid_test_inputs::replay("inventory", any_inventory);
}
