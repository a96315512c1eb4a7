use braid_types::{Code, Result};
use parquet::basic::Encoding;
use parquet::file::properties::{WriterProperties, WriterVersion};
use parquet::file::reader::{FileReader, SerializedFileReader};
use parquet::schema::types::ColumnPath;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use super::write::{CheckpointWriter, GROUP_ROWS};
use super::write_checkpoint;
use crate::parquet_reader::budget::{ACTION_BYTES, ROWS};
use crate::testing::{CHECKPOINT_ACTIONS, any_checkpoint, checkpoint_actions};

type Actions = Vec<(&'static str, Value)>;

fn write(actions: Actions) -> Result<Vec<u8>> {
    write_checkpoint(&mut actions.into_iter())
}

fn read(file: &[u8]) -> Result<Actions> {
    checkpoint_actions(file, &CHECKPOINT_ACTIONS)
}

#[track_caller]
fn assert_refused<T>(result: Result<T>, reason: &str) {
    let error = result.map(drop).unwrap_err();
    assert!(error.code() == Code::InvalidArgument && error.to_string().contains(reason), "{error}");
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
    (0..files).map(|number| ("add", add(number))).chain(others).collect()
}

/// Returns the same actions in all encodings, and in both versions of pages.
fn encoded(actions: &Actions) -> [Vec<u8>; 4] {
    let v1 = || WriterProperties::builder().set_write_batch_size(150).set_data_page_row_count_limit(150);
    let v2 = || v1().set_writer_version(WriterVersion::PARQUET_2_0);
    let stats = ColumnPath::new(vec!["add".to_owned(), "stats".to_owned()]);
    let deltas =
        v2().set_dictionary_enabled(false).set_column_encoding(stats, Encoding::DELTA_LENGTH_BYTE_ARRAY);
    [v1(), v1().set_dictionary_enabled(false), v2(), deltas].map(|properties| {
        CheckpointWriter::with(properties.build()).unwrap().write_all(&mut actions.iter().cloned()).unwrap()
    })
}

#[test]
fn actions_are_read_as_they_were_written_in_every_encoding() {
    let actions = sample(400);
    for file in encoded(&actions).into_iter().chain([write(actions.clone()).unwrap()]) {
        assert_eq!(read(&file).unwrap(), actions);
    }
    assert_eq!(read(&write(Vec::new()).unwrap()).unwrap(), []);
}

#[test]
fn row_groups_are_bounded_and_unwanted_columns_are_not_decoded() {
    let protocol = ("protocol", json!({"minReaderVersion": 1}));
    let adds = (0..GROUP_ROWS).map(|number| ("add", json!({"path": number.to_string()})));
    let mut file = write(adds.chain([protocol.clone()]).collect()).unwrap();
    assert_eq!(SerializedFileReader::new(bytes::Bytes::from(file.clone())).unwrap().num_row_groups(), 2);
    assert_eq!(read(&file).unwrap().len(), GROUP_ROWS + 1);
    file[100..200].fill(0xff);
    assert_refused(read(&file), "damaged page");
    assert_eq!(checkpoint_actions(&file, &["protocol"]).unwrap(), [protocol]);
}

#[test]
fn the_writer_drops_nothing_but_nulls() {
    for (name, action, reason) in [
        ("sidecar", json!({}), "'sidecar' is unknown"),
        ("add", json!({"deletionVector": {"new": 1}}), "'new' is unknown"),
        ("add", json!({"size": "1"}), "'size' has a value of the wrong type"),
        ("add", json!({"tags": {"a": 1}}), "'tags' has a value of the wrong type"),
        ("protocol", json!({"minReaderVersion": 1_i64 << 31}), "wrong type"),
    ] {
        assert_refused(write(vec![(name, action)]), reason);
    }
    let file = write(vec![("add", json!({"path": "a", "new": null, "tags": null}))]).unwrap();
    assert_eq!(read(&file).unwrap(), [("add", json!({"path": "a"}))]);
}

#[test]
fn a_checkpoint_of_delta_rs_is_read() {
    let actions = read(include_bytes!("fixtures/delta-rs.parquet")).unwrap();
    let names: Vec<_> = actions.iter().map(|(name, _)| *name).collect();
    assert_eq!(names, ["add", "metaData", "protocol", "remove"]);
    assert_eq!(actions[0].1["partitionValues"], json!({"day": null}));
    assert_eq!(actions[1].1["partitionColumns"], json!(["day"]));
    assert_eq!(read(&write(actions.clone()).unwrap()).unwrap(), actions);
}

#[test]
fn of_parsed_columns_only_a_missing_number_of_rows_is_kept() {
    // PyArrow wrote it, with gzip for `add.path` and Zstandard for `add.stats`.
    let expected = [
        ("add", json!({"path": "a", "stats": r#"{"numRecords":3}"#})),
        ("add", json!({"path": "b", "stats": "its own"})),
        ("sidecar", json!({"path": "s", "sizeInBytes": 9})),
    ];
    assert_eq!(read(include_bytes!("fixtures/parsed.parquet")).unwrap(), expected);
}

/// Encodes the next field of a Thrift struct, whose id is `step` above the previous one.
fn number(step: u8, value: usize) -> Vec<u8> {
    let digits = (0..5).map(|index| ((value << 1) >> (7 * index)) as u8 | 0x80);
    [(step << 4) | 5].into_iter().chain(digits).chain([0]).collect()
}

fn with_footer(pages: &[u8], footer: &[u8]) -> Vec<u8> {
    [b"PAR1", pages, footer, &(footer.len() as u32).to_le_bytes(), b"PAR1"].concat()
}

/// Returns a file with one column of longs, under `depth` groups named `add`. The column claims one entry.
fn forged(depth: u8, rows: usize, pages: &[u8]) -> Vec<u8> {
    let groups = b"\x35\x02\x18\x03add\x15\x02\x00".repeat(depth.into());
    let schema = [&[0x29, 0xfc, depth + 1][..], &groups, b"\x15\x04\x25\x02\x18\x04size\x00"].concat();
    let chunk = b"\x29\x1c\x19\x1c\x3c\x45\x00\x16\x02\x46\x08\x00\x00";
    with_footer(pages, &[&schema[..], chunk, &number(2, rows), b"\0\0"].concat())
}

/// Returns a page of one delta-encoded value, which claims to have `total` of them.
fn delta_page(total: &[u8]) -> Vec<u8> {
    let content = [b"\x02\0\0\0\x02\x02\x80\x01\x04", total, b"\x0e"].concat();
    let header = b"\x2c\x15\x02\x15\x0a\x15\x06\x15\x06\0\0".to_vec();
    [number(1, 0), number(1, content.len()), number(1, content.len()), header, content].concat()
}

#[test]
fn claimed_sizes_and_nesting_are_refused_before_they_cost_memory() {
    let honest = delta_page(b"\x01");
    assert_eq!(read(&forged(2, 1, &honest)).unwrap(), [("add", json!({"size": 7}))]);
    let dictionary = |size, entries| {
        [number(1, 2), number(1, size), number(1, 0), vec![0x4c], number(1, entries), vec![0, 0]].concat()
    };
    for (file, reason) in [
        (forged(2, 1, &dictionary(1 << 30, 0)), "bytes of pages at once"),
        (forged(2, 1, &dictionary(0, 1 << 30)), "bytes of pages at once"),
        (forged(2, 1, &delta_page(b"\xff\xff\xff\xff\x07")), "bytes of pages at once"),
        (forged(2, ROWS + 1, &honest), "more than 20000000 rows"),
        (forged(2, 0, &honest), "disagree about its rows"),
        (forged(2, 2, &honest), "disagree about its rows"),
        (forged(100, 1, &honest), "nested more than"),
        (with_footer(&[], &vec![0x1c; 1 << 20]), "nested too deeply"),
        (b"PAR1".to_vec(), "not a Parquet file"),
    ] {
        assert_refused(read(&file), reason);
    }
}

#[test]
fn a_small_file_cannot_expand_without_bound() {
    let add = |length| ("add", json!({"stats": "x".repeat(length)}));
    assert_refused(read(&write(vec![add(ACTION_BYTES)]).unwrap()), "has an action of more than");
    assert_refused(read(&write(vec![add(1 << 15); 2_500]).unwrap()), "expands to more than");
}

#[test]
fn a_damaged_checkpoint_is_refused_or_can_be_copied() {
    let files = encoded(&sample(9));
    let config = ProptestConfig { cases: 1_000, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() };
    proptest!(config, |(index in 0..files.len(), damage in vec(any::<(usize, u8)>(), 1..6))| {
        let mut file = files[index].clone();
        for (position, byte) in damage {
            file[position % files[index].len()] = byte;
        }
        any_checkpoint(&file);
    });
}

#[test]
fn the_saved_inputs_of_the_fuzz_target_pass() {
    braid_test_inputs::replay("checkpoint", any_checkpoint);
}
