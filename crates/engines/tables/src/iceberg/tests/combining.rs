use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use braid_types::Code;
use futures::FutureExt;
use serde_json::json;

use super::Lake;
use crate::avro::{Container, Header, Value};
use crate::iceberg::Metadata;
use crate::iceberg::file_changes::Manifests;
use crate::iceberg::manifest::{Manifest, Status};
use crate::iceberg::manifest_list::{Listed, read_list, write_list};
use crate::testing::{FILE_ROWS, field};

fn listed(lake: &Lake, table: &Metadata) -> Vec<Listed> {
    read_list(&lake.list(table).unwrap()).unwrap()
}

/// Returns a version whose current list was edited.
fn with_list(lake: &Lake, table: Metadata, edit: impl Fn(&mut Listed)) -> Metadata {
    let (snapshot, mut manifests) =
        (table.table().unwrap().current_snapshot().unwrap(), listed(lake, &table));
    edit(&mut manifests[0]);
    let list = write_list(2, snapshot, &manifests, &lake.stamp()).unwrap();
    lake.files.lock().unwrap().insert(snapshot.manifest_list.clone(), list);
    table
}

#[test]
fn the_files_of_the_source_are_appended_after_those_of_the_destination() {
    let (lake, empty) = Lake::new(3);
    let base = lake.append(&empty, &["a"]);
    let (ours, theirs) = (lake.append(&lake.append(&base, &["b"]), &["c"]), lake.append(&base, &["x", "y"]));
    let merged = lake.merge(&base, &ours, &theirs).unwrap();
    assert_eq!(lake.names(&merged), ["a", "b", "c", "x", "y"]);
    let numbers: Vec<_> = listed(&lake, &merged)
        .iter()
        .map(|listed| (listed.sequence_number, listed.first_row_id.unwrap()))
        .collect();
    assert_eq!(numbers, [(4, 30), (3, 20), (2, 10), (1, 0)]);
    let table = merged.table().unwrap();
    let snapshot = table.current_snapshot().unwrap();
    assert_eq!(
        (table.next_row_id, snapshot.count("total-records"), snapshot.operation()),
        (Some(50), Some(50), "append")
    );
    // After a squash, the base is still the old one.
    assert_eq!(lake.merge(&base, &merged, &theirs).unwrap(), merged);
}

#[test]
fn a_revert_keeps_the_row_ids_of_the_other_files_of_a_manifest() {
    let (lake, empty) = Lake::new(3);
    let (with_a, ours) = (lake.append(&empty, &["a"]), lake.append(&empty, &["a", "b"]));
    let reverted = lake.merge(&with_a, &ours, &empty).unwrap();
    assert_eq!(lake.names(&reverted), ["b"]);
    let manifest = Container::read(&lake.file(&listed(&lake, &reverted)[0].path)).unwrap();
    let entry = manifest.records().nth(1).unwrap().unwrap();
    assert_eq!(manifest.header.schema.get(&entry, &[2, 142]).long(), Some(FILE_ROWS));
}

/// Returns a file with one record.
fn avro(lake: &Lake, fields: &[serde_json::Value], record: Vec<Value<'_>>) -> Vec<u8> {
    let header = Header::new(&json!({"type": "record", "name": "entry", "fields": fields}), &[]).unwrap();
    header.write([Ok(Value::Record(record))].into_iter(), lake.stamp().id).unwrap()
}

#[test]
fn a_manifest_that_cannot_hold_row_ids_is_not_copied_once_it_has_inherited_some() {
    let (lake, _) = Lake::new(3);
    let columns = [field(100, "string"), field(103, "long"), field(104, "long")];
    let fields = [
        field(0, "int"),
        field(1, "long"),
        field(2, json!({"type": "record", "name": "r2", "fields": columns})),
    ];
    let file = Value::Record(vec![Value::Bytes(b"a"), Value::Long(FILE_ROWS), Value::Long(100)]);
    let manifest = Manifest::read(&avro(&lake, &fields, vec![Value::Long(0), Value::Long(1), file])).unwrap();
    let listed = Listed { first_row_id: Some(0), ..Listed::default() };
    let error = manifest
        .copy(&listed, &mut listed.clone(), &lake.stamp(), &|_, numbers| Some((Status::Existing, numbers)))
        .unwrap_err();
    assert!(error.message().contains("would get other ids"), "{error}");
}

#[test]
fn too_many_bytes_of_manifests_are_a_conflict() {
    let (lake, empty) = Lake::new(2);
    let table = lake.append(&lake.append(&empty, &["a"]), &["b"]);
    let listed = listed(&lake, &table);
    let file = lake.file(&listed[0].path);
    let room = file.len() + Manifest::read(&file).unwrap().size();
    let mut manifests = Manifests::new(&lake, table.table().unwrap(), room);
    manifests.load(&[&listed[0]]).now_or_never().unwrap().unwrap();
    manifests.get(&listed[0]).unwrap();
    let error = manifests.load(&[&listed[1]]).now_or_never().unwrap().unwrap_err();
    assert!(error.code() == Code::MergeConflict && error.message().contains("bytes of manifests"), "{error}");
}

#[test]
fn an_encrypted_manifest_is_a_conflict() {
    let list = avro(
        &Lake::new(2).0,
        &[field(500, "string"), field(519, "bytes")],
        vec![Value::Bytes(b"m"), Value::Bytes(b"key")],
    );
    assert_eq!(read_list(&list).unwrap_err().code(), Code::MergeConflict);
}

#[test]
fn one_side_may_change_the_schema_and_each_its_own_properties() {
    let (lake, base) = Lake::new(2);
    let set = |table: &Metadata, key: &str| {
        lake.update(table, &json!([{"action": "set-properties", "updates": {key: "1"}}]))
    };
    let (plain, wider) = (
        set(&lake.append(&base, &["a"]), "p"),
        set(&lake.append(&lake.add_column(&base, "m", false), &["b"]), "q"),
    );
    for merged in [lake.merge(&base, &plain, &wider).unwrap(), lake.merge(&base, &wider, &plain).unwrap()] {
        assert_eq!((lake.names(&merged).len(), merged.columns().len(), merged.properties().len()), (2, 2, 2));
    }
}

#[test]
fn what_is_not_safe_is_a_conflict_with_its_reason() {
    let (lake, empty) = Lake::new(2);
    let first = lake.append(&empty, &["a"]);
    let base = lake.append(&first, &["b"]);
    let (appended, overwritten) = (lake.append(&base, &["c"]), lake.write(&base, "overwrite", &["d"]));
    let update = |update| lake.update(&base, &json!([update]));
    let set_ref = |name, table: &Metadata| {
        let id = table.table().unwrap().current_snapshot_id;
        update(json!({"action": "set-snapshot-ref", "ref-name": name, "type": "branch", "snapshot-id": id}))
    };
    let property = |value| update(json!({"action": "set-properties", "updates": {"k": value}}));
    let column = |name| lake.add_column(&base, name, false);
    let edited = |edit: fn(&mut Listed)| with_list(&lake, lake.append(&base, &["e"]), edit);
    let mut unknown = base.table().unwrap().clone();
    unknown.other.insert("future".to_owned(), json!(1));
    for (base, ours, theirs, reason) in [
        (&base, &appended, &overwritten, "the source deleted"),
        (&base, &lake.append(&overwritten, &["e"]), &appended, "the destination deleted"),
        (&base, &appended, &set_ref("main", &first), "the source deleted"),
        (&base, &column("x"), &column("y"), "both sides changed its schema"),
        (&base, &appended, &lake.add_column(&base, "x", true), "'x' required"),
        // A cherry-pick of rows with a column whose id means nothing, or something else, on the destination.
        (&column("x"), &appended, &lake.append(&column("x"), &["e"]), "lacks a schema"),
        (&column("x"), &column("y"), &lake.append(&column("x"), &["e"]), "column 2"),
        (&base, &property("1"), &property("2"), "property 'k'"),
        (&base, &set_ref("audit", &first), &set_ref("audit", &base), "branch or tag 'audit'"),
        (
            &base,
            &appended,
            &lake.append(&update(json!({"action": "upgrade-format-version", "format-version": 3})), &["e"]),
            "format version",
        ),
        (
            &base,
            &appended,
            &update(json!({"action": "add-encryption-key", "encryption-key": {"key-id": "k"}})),
            "encrypts",
        ),
        (&base, &appended, &lake.create(crate::testing::new_table("t", 2)).unwrap(), "another table"),
        (&base, &appended, &Metadata::Table(Box::new(unknown)), "'future'"),
        (&base, &appended, &lake.append(&base, &["e", "e"]), "appended twice"),
        (&base, &appended, &edited(|listed| listed.content = 1), "only appended or compacted"),
        (
            &base,
            &appended,
            &edited(|listed| listed.path = "s3://b/t/../secret".to_owned()),
            "not in its location",
        ),
        (&base, &appended, &edited(|listed| listed.path = "s3://b/t2/m".to_owned()), "not in its location"),
    ] {
        let error = lake.merge(base, ours, theirs).unwrap_err();
        assert!(
            error.code() == Code::MergeConflict && error.message().contains(reason),
            "{error} lacks {reason}"
        );
    }
}

#[test]
fn a_merge_reads_what_was_appended_whatever_the_size_of_the_table() {
    let reads = |appends: usize| {
        let (lake, empty) = Lake::new(2);
        let base = (0..appends).fold(empty, |table, index| lake.append(&table, &[&index.to_string()]));
        lake.merge(&base, &lake.append(&base, &["ours"]), &lake.append(&base, &["theirs"])).unwrap();
        lake.reads.load(Ordering::Relaxed)
    };
    assert_eq!([reads(1), reads(40)], [5, 5]);
}

proptest::proptest! {
    #![proptest_config(proptest::prelude::ProptestConfig::with_cases(32))]

    /// Any three versions stand for every merge, revert and cherry-pick.
    #[test]
    fn versions_merge_as_sets_of_files(format in 1..=3_u8, steps: [(bool, [u8; 3]); 16]) {
        let (lake, empty) = Lake::new(format);
        let mut versions = vec![(empty, BTreeSet::<String>::new())];
        for (index, (is_append, picks)) in steps.into_iter().enumerate() {
            let [base, ours, theirs] = picks.map(|pick| &versions[usize::from(pick) % versions.len()]);
            let names = [format!("{index}a"), format!("{index}b")];
            let next = match is_append {
                true => (lake.append(&ours.0, &[&names[0], &names[1]]), &ours.1 | &names.into()),
                false => (lake.merge(&base.0, &ours.0, &theirs.0).unwrap(), &(&ours.1 | &(&theirs.1 - &base.1)) - &(&base.1 - &theirs.1)),
            };
            assert_eq!(lake.names(&next.0), Vec::from_iter(next.1.clone()));
            assert_eq!(next.0.attributes(None)["table.rows"], (next.1.len() as i64 * FILE_ROWS).to_string());
            versions.push(next);
        }
    }
}

#[test]
fn counts_that_a_list_of_format_1_lacks_are_taken_from_the_manifests() {
    let (lake, empty) = Lake::new(1);
    let table = lake.append(&empty, &["a", "b"]);
    let whole = listed(&lake, &table).remove(0);
    let fields = [field(500, "string"), field(501, "long"), field(502, "int"), field(503, "long")];
    let numbers = [whole.length, 0, whole.added_snapshot_id].map(Value::Long);
    let bare =
        avro(&lake, &fields, [Value::Bytes(whole.path.as_bytes())].into_iter().chain(numbers).collect());
    lake.files
        .lock()
        .unwrap()
        .insert(table.table().unwrap().current_manifest_list().unwrap().to_owned(), bare);
    let merged = lake.merge(&empty, &table, &lake.append(&empty, &["c"])).unwrap();
    assert_eq!(lake.names(&merged), ["a", "b", "c"]);
    assert_eq!((listed(&lake, &merged)[1].files, listed(&lake, &merged)[1].rows), (whole.files, whole.rows));
}
