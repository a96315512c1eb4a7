//! The actions of Delta's checkpoints.

use braid_tables::delta::{CHECKPOINT_ROWS, write_checkpoint};
use bytes::Bytes;
use parquet::file::metadata::{ParquetMetaDataReader, ParquetMetaDataWriter};
use parquet::file::properties::WriterProperties;
use serde_json::{Value, json};

use super::writer::{flat, in_each_codec_and_encoding, nested, parquet, parquet_with};
use super::*;
use crate::batches::RECORD_BYTES;
use crate::testing::{ACTIONS, actions, any_checkpoint, filtered_actions};

type Actions = Vec<(String, Value)>;

const PATH_AND_SIZE: &str = "optional group add { optional binary path (STRING); optional int64 size; }";

fn write(actions: &[(String, Value)]) -> Vec<u8> {
    write_checkpoint(&mut actions.iter().map(|(name, action)| (name.as_str(), action.clone()))).unwrap()
}

fn read(file: &[u8]) -> Result<Actions, String> {
    actions(file, &ACTIONS)
}

fn add(fields: Value) -> (String, Value) {
    ("add".to_owned(), fields)
}

#[track_caller]
fn assert_refused(file: &[u8], reason: &str) {
    assert_says(&[read(file).unwrap_err()], reason);
}

/// Returns actions of all kinds, sorted by name.
fn sample(files: i64) -> Actions {
    let vector = json!({"storageType": "u", "pathOrInlineDv": "ab", "offset": -1, "sizeInBytes": 36, "cardinality": 2});
    let add = |number: i64| {
        json!({
            "path": format!("day=ü/{number}"), "partitionValues": {"day": "ü", "hour": null}, "dataChange": number % 3 == 0,
            "size": number.wrapping_mul(i64::MAX / 7), "modificationTime": number, "stats": "{}", "tags": {},
            "deletionVector": vector, "baseRowId": 4, "defaultRowCommitVersion": 5, "clusteringProvider": "liquid",
        })
    };
    let others = [
        ("checkpointMetadata", json!({"version": 7})),
        ("domainMetadata", json!({"domain": "d", "configuration": "", "removed": false})),
        ("metaData", json!({"id": "i", "format": {"options": {}}, "partitionColumns": ["day", "hour"]})),
        ("protocol", json!({"minReaderVersion": 3, "readerFeatures": [], "writerFeatures": ["a", null]})),
        ("remove", json!({"path": "gone", "deletionTimestamp": 1, "deletionVector": vector})),
        ("txn", json!({"appId": "stream", "version": 3})),
    ];
    (0..files)
        .map(|number| ("add", add(number)))
        .chain(others)
        .map(|(name, action)| (name.to_owned(), action))
        .collect()
}

#[test]
fn actions_are_read_as_they_were_written() {
    for actions in [sample(600), Vec::new()] {
        assert_eq!(read(&write(&actions)).unwrap(), actions);
    }
}

#[test]
fn a_checkpoint_is_read_in_each_codec_and_encoding() {
    let levels = [2, 0, 2].repeat(200);
    let leaves = vec![nested(&Vec::from_iter(0..400), &levels, &[]); 2];
    let expected = Vec::from_iter((0..400).map(|n| add(json!({"path": n.to_string(), "size": n}))));
    for properties in in_each_codec_and_encoding() {
        assert_eq!(read(&parquet_with(PATH_AND_SIZE, [leaves.clone()], properties)).unwrap(), expected);
    }
}

#[test]
fn a_checkpoint_of_delta_rs_is_read_also_in_lz4_and_brotli() {
    let actions = read(include_bytes!("fixtures/delta-rs.parquet")).unwrap();
    assert_eq!(
        Vec::from_iter(actions.iter().map(|(name, _)| name)),
        ["add", "metaData", "protocol", "remove"]
    );
    assert_eq!(actions[0].1["partitionValues"], json!({"day": null}));
    assert_eq!(actions[1].1["partitionColumns"], json!(["day"]));
    assert_eq!(read(&write(&actions)).unwrap(), actions);
    // PyArrow wrote this copy, with LZ4 for `add` and Brotli for the other actions.
    assert_eq!(read(include_bytes!("fixtures/lz4-and-brotli.parquet")).unwrap(), actions);
}

#[test]
fn of_parsed_columns_only_a_missing_number_of_rows_is_kept() {
    // PyArrow wrote it, with gzip for `add.path` and Zstandard for `add.stats`.
    let expected = [
        add(json!({"path": "a", "stats": r#"{"numRecords":3}"#})),
        add(json!({"path": "b", "stats": "its own"})),
        ("sidecar".to_owned(), json!({"path": "s", "sizeInBytes": 9})),
    ];
    assert_eq!(read(include_bytes!("fixtures/parsed.parquet")).unwrap(), expected);
}

#[test]
fn unwanted_columns_are_not_decoded() {
    let protocol = ("protocol".to_owned(), json!({"minReaderVersion": 1}));
    let adds = (0..2_000).map(|number| add(json!({"path": number.to_string()})));
    let mut file = write(&Vec::from_iter(adds.chain([protocol.clone()])));
    file[500..600].fill(0xff);
    assert_refused(&file, "damaged");
    assert_eq!(actions(&file, &["protocol"]).unwrap(), [protocol]);
}

/// Returns a file whose only row group claims another number of rows.
fn claiming_rows(file: Vec<u8>, rows: usize) -> Vec<u8> {
    let mut metadata =
        ParquetMetaDataReader::new().parse_and_finish(&Bytes::from(file.clone())).unwrap().into_builder();
    let group =
        metadata.take_row_groups().remove(0).into_builder().set_num_rows(rows as i64).build().unwrap();
    let mut forged = file;
    ParquetMetaDataWriter::new(&mut forged, &metadata.add_row_group(group).build()).finish().unwrap();
    forged
}

#[test]
fn what_readers_could_disagree_on_is_refused() {
    let one = |level| nested(&[1][..usize::from(level == 2)], &[level], &[]);
    let two_rows = parquet(PATH_AND_SIZE, &vec![nested(&[1, 2], &[2, 2], &[]); 2]);
    let vector =
        "optional group add { optional group deletionVector { optional int32 a; optional int32 b; } }";
    for (file, reason) in [
        (parquet(PATH_AND_SIZE, &[one(0), one(2)]), "do not fit together"),
        (parquet(PATH_AND_SIZE, &[one(2), one(0)]), "do not fit together"),
        (parquet(vector, &[one(1), nested(&[1], &[3], &[])]), "do not fit together"),
        (parquet(&PATH_AND_SIZE.replace("size", "path"), &[one(2), one(2)]), "two fields named 'path'"),
        (claiming_rows(two_rows.clone(), 0), "more rows than its row group"),
        (claiming_rows(two_rows.clone(), 1), "more rows than its row group"),
        (claiming_rows(two_rows.clone(), 3), "fewer rows than its row group"),
        (claiming_rows(two_rows, CHECKPOINT_ROWS + 1), "more than 20000000 rows"),
    ] {
        assert_refused(&file, reason);
    }
}

#[test]
fn what_no_action_has_is_refused() {
    let map = "optional group add { required group tags (MAP) { repeated group key_value { required int32 key; required int32 value; } } }";
    let wide = String::from_iter((0..257).map(|number| format!("optional int32 c{number}; ")));
    let no_rows = |fields: &str| parquet_with(fields, [], WriterProperties::default());
    for (file, reason) in [
        (parquet("required int64 add;", &[flat([1])]), "'add' is not an action"),
        (no_rows(&format!("optional group add {{ {wide} }}")), "'add' is not an action"),
        (parquet("required group add { required double size; }", &[flat([1])]), "the type double"),
        (parquet(map, &vec![nested(&[1], &[2], &[0]); 2]), "key is not a string"),
        (
            parquet("required group add { required fixed_len_byte_array(1) path; }", &[flat(["ff"])]),
            "not UTF-8",
        ),
        (b"PAR1".to_vec(), "not a Parquet file"),
    ] {
        assert_refused(&file, reason);
    }
}

#[test]
fn a_small_file_cannot_expand_without_bound() {
    let with_statistics = |length| add(json!({"stats": "x".repeat(length)}));
    assert_refused(&write(&[with_statistics(RECORD_BYTES)]), "a row of more than 16 MiB");
    assert_refused(&write(&vec![with_statistics(1 << 15); 2_500]), "expands to more than");
}

#[test]
fn a_damaged_checkpoint_is_refused_or_can_be_copied() {
    let whole = write(&sample(9));
    for index in (0..whole.len()).step_by(whole.len() / 300) {
        let mut file = whole.clone();
        file[index] ^= 1 << (index % 7);
        any_checkpoint(&file);
    }
}

#[test]
fn the_saved_inputs_of_the_fuzz_target_pass() {
    braid_test_inputs::replay("checkpoint", any_checkpoint);
}

#[test]
fn only_actions_on_refused_files_without_a_deletion_vector_are_left_out() {
    let vector = json!({"storageType": "u", "pathOrInlineDv": "ab", "sizeInBytes": 36, "cardinality": 2});
    let kept = [
        add(json!({"path": "a%20b"})),
        add(json!({"path": "c", "deletionVector": vector})),
        ("txn".to_owned(), json!({"appId": "c", "version": 1})),
    ];
    let refused = [add(json!({"path": "c"})), ("remove".to_owned(), json!({"path": "d"}))];
    let file = write(&[&kept[..], &refused].concat());
    assert_eq!(filtered_actions(&file, &ACTIONS, &|uri| uri == "a%20b").unwrap(), kept);
}
