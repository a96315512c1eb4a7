use std::sync::atomic::Ordering;

use futures::FutureExt;
use serde_json::json;

use super::Lake;
use crate::avro::{Header, Value};
use crate::iceberg::manifest_list::{Listed, read_list, write_list};
use crate::iceberg::{Difference, Metadata, Size, compare, count_rows, measure};
use crate::testing::{field, new_table, write};

fn difference(lake: &Lake, old: &Metadata, new: &Metadata) -> Difference {
    compare(lake, old.table().unwrap(), new.table().unwrap()).now_or_never().unwrap().unwrap()
}

/// Returns the next version, which has a delete file of three records. `content` is 1 for positions and 2 for equality.
pub(super) fn with_deletes(lake: &Lake, table: &Metadata, content: i64) -> Metadata {
    let next = lake.append(table, &[]);
    let file = [field(100, "string"), field(103, "long"), field(104, "long"), field(134, "int")];
    let fields = [field(0, "int"), field(2, json!({"type": "record", "name": "r2", "fields": file}))];
    let header = Header::new(&json!({"type": "record", "name": "entry", "fields": fields}), &[]).unwrap();
    let file = vec![Value::Bytes(b"s3://b/t/deletes"), Value::Long(3), Value::Long(7), Value::Long(content)];
    let entry = Value::Record(vec![Value::Long(1), Value::Record(file)]);
    let manifest = header.write(std::iter::once(Ok(entry)), [0; 16]).unwrap();
    let mut listed = read_list(&lake.list(&next).unwrap()).unwrap();
    listed[0] = Listed { content: 1, files: [0, 1, 0], rows: [0, 3, 0], ..listed[0].clone() };
    let snapshot = next.table().unwrap().current_snapshot().unwrap();
    let list = write_list(2, snapshot, &listed, &lake.stamp()).unwrap();
    let files = [(listed[0].path.clone(), manifest), (snapshot.manifest_list.clone(), list)];
    lake.files.lock().unwrap().extend(files);
    next
}

#[test]
fn an_append_is_told_by_the_manifests_that_differ() {
    let (lake, mut old) = Lake::new(2);
    for number in 0..20 {
        old = lake.append(&old, &[number.to_string().as_str()]);
    }
    let new = lake.add_column(&lake.append(&old, &["x", "y"]), "more", false);
    let size = |table: &Metadata| measure(&lake, table.table().unwrap()).now_or_never().unwrap().unwrap();
    lake.reads.store(0, Ordering::Relaxed);
    let appended = difference(&lake, &old, &new);
    assert_eq!((appended.loss, appended.lost_rows, lake.reads.load(Ordering::Relaxed)), (None, Some(0), 3));
    assert_eq!([appended.size_after(size(&old)), size(&new)], [Size { files: 22, bytes: 2200 }; 2]);
}

#[test]
fn files_count_and_not_what_the_writer_calls_its_snapshot() {
    let (lake, empty) = Lake::new(2);
    let old = lake.append(&lake.append(&empty, &["a"]), &["b"]);
    // Writers merge manifests as they append.
    assert_eq!(difference(&lake, &old, &lake.write(&old, "overwrite", &["a", "b", "c"])).loss, None);
    let (commit, files) = write(&old, None, "append", &["a"], &lake.stamp());
    lake.files.lock().unwrap().extend(files);
    let disguised = difference(&lake, &old, &lake.commit(&old, commit).unwrap());
    assert!(disguised.loss.unwrap().contains("loses data files"));
    assert_eq!(disguised.lost_rows, Some(10));
}

#[test]
fn whatever_takes_rows_or_columns_away_is_a_loss() {
    let (lake, empty) = Lake::new(2);
    let first = lake.append(&empty, &["a"]);
    let old = lake.add_column(&lake.append(&first, &["b"]), "more", false);
    let earlier = first.table().unwrap().current_snapshot_id;
    let back =
        json!([{"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": earlier}]);
    for (new, loss, rows) in [
        (lake.write(&old, "delete", &[]), "loses data files", Some(20)),
        (lake.write(&old, "replace", &["c", "d"]), "loses data files", Some(0)),
        (lake.update(&old, &back), "loses data files", Some(10)),
        (with_deletes(&lake, &old, 1), "delete files", Some(3)),
        (with_deletes(&lake, &old, 2), "delete files", None),
        (lake.update(&old, &json!([{"action": "set-current-schema", "schema-id": 0}])), "a column", Some(0)),
        (lake.create(new_table("t", 2)).unwrap(), "another table", Some(20)),
    ] {
        let found = difference(&lake, &old, &new);
        assert!(found.loss.is_some_and(|found| found.contains(loss)), "{loss}: {found:?}");
        assert_eq!(found.lost_rows, rows, "{loss}");
    }
    let deleted = with_deletes(&lake, &old, 1);
    assert_eq!(count_rows(&lake, deleted.table().unwrap()).now_or_never().unwrap().unwrap(), 17);
    assert_eq!(difference(&lake, &deleted, &lake.append(&deleted, &["c"])).loss, None);
}
