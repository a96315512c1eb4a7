use std::sync::atomic::Ordering;

use braid_types::Code;
use futures::FutureExt;
use serde_json::json;

use super::Lake;
use crate::iceberg::{Metadata, scan};
use crate::scan::{Delete, FileRef, OUTSIDE, Scan};

fn scanned(lake: &Lake, table: &Metadata, other: Option<&Metadata>) -> Scan {
    scan(lake, table.table().unwrap(), other.and_then(Metadata::table), 100).now_or_never().unwrap().unwrap()
}

/// Returns the name of each data file, followed by those of its delete files.
fn names(scan: &Scan) -> Vec<String> {
    let name = |file: &FileRef| file.path.rsplit('/').next().unwrap().to_owned();
    let add = |names: String, delete: &Delete| match delete {
        Delete::File(file) => format!("{names} {}", name(file)),
        _ => panic!("the writer makes no vectors"),
    };
    scan.files.iter().map(|file| file.deletes.iter().fold(name(&file.file), add)).collect()
}

#[test]
fn an_append_reads_only_its_own_manifest() {
    let (lake, table) = Lake::new(2);
    let old = ["a", "b", "c"].into_iter().fold(table, |table, name| lake.append(&table, &[name]));
    let new = lake.append(&old, &["d"]);
    lake.reads.store(0, Ordering::Relaxed);
    let found = scanned(&lake, &new, Some(&old));
    assert_eq!((names(&found), found.shared_files), (vec!["d".to_owned()], 3));
    assert_eq!(lake.reads.load(Ordering::Relaxed), 3);
    assert_eq!(names(&scanned(&lake, &new, None)), ["a", "b", "c", "d"]);
    let refused = scan(&lake, new.table().unwrap(), None, 3).now_or_never().unwrap();
    assert_eq!(refused.unwrap_err().code(), Code::LimitExceeded);
}

#[test]
fn deletes_apply_by_partition_and_sequence_number() {
    let (lake, table) = Lake::new(2);
    let table = lake.change(&table, "append", "", "a1 b1");
    let table = lake.change(&table, "overwrite", "", "a2 a.pos c.eq");
    let table = lake.change(&table, "append", "", "a3");
    assert_eq!(names(&scanned(&lake, &table, None)), ["a1 c.eq a.pos", "a2 a.pos", "a3", "b1 c.eq"]);
}

#[test]
fn a_new_delete_file_reopens_shared_manifests() {
    let (lake, table) = Lake::new(2);
    let old = lake.append(&table, &["a"]);
    let new = super::contents::with_deletes(&lake, &old, 1);
    assert_eq!(names(&scanned(&lake, &new, Some(&old))), ["a deletes"]);
    assert_eq!(names(&scanned(&lake, &old, Some(&new))), ["a"]);
}

#[test]
fn a_file_outside_of_the_table_is_not_to_be_read() {
    let (lake, table) = Lake::new(2);
    let table = lake.append(&table, &["s3://b/other/a", "s3://b/t/../other/a"]);
    let obstacles = Vec::from_iter(scanned(&lake, &table, None).files.iter().map(|file| file.file.obstacle));
    assert_eq!(obstacles, [Some(OUTSIDE); 2]);
}

#[test]
fn one_changed_file_is_found_among_more_than_can_be_listed() {
    let (lake, table) = Lake::new(2);
    let many = Vec::from_iter((0..300).map(|number| format!("a{number}"))).join(" ");
    let old = lake.change(&table, "append", "", &format!("{many} b1"));
    // This writer rewrites all manifests.
    let new = lake.change(&old, "overwrite", "a7", "a300 b.pos");
    let [before, after] =
        [(&old, &new), (&new, &old)].map(|(table, other)| scanned(&lake, table, Some(other)));
    assert_eq!((names(&before), before.shared_files), (vec!["a7".to_owned(), "b1".to_owned()], 299));
    assert_eq!((names(&after), after.shared_files), (vec!["a300".to_owned(), "b1 b.pos".to_owned()], 299));
}

#[test]
fn a_file_that_comes_again_after_its_deletes_is_not_the_same() {
    let (lake, table) = Lake::new(2);
    let old = lake.change(&table, "overwrite", "", "a1 a.pos");
    let new = lake.change(&old, "overwrite", "a1", "a1");
    assert_eq!(names(&scanned(&lake, &old, Some(&new))), ["a1 a.pos"]);
    assert_eq!(names(&scanned(&lake, &new, Some(&old))), ["a1"]);
}

fn with_mapping(lake: &Lake, table: &Metadata, mapping: &str) -> Metadata {
    lake.update(
        table,
        &json!([{"action": "set-properties", "updates": {"schema.name-mapping.default": mapping}}]),
    )
}

#[test]
fn a_field_has_all_its_mapped_names_and_a_new_one_reopens_shared_manifests() {
    let (lake, table) = Lake::new(2);
    let old = lake.append(&table, &["a"]);
    let name = scanned(&lake, &old, None).fields[0].name.clone();
    let mapped =
        |names: &[&str]| with_mapping(&lake, &old, &json!([{"field-id": 1, "names": names}]).to_string());
    let found = scanned(&lake, &mapped(&["first", "second", &name]), Some(&old));
    assert_eq!(found.fields[0].mapped_names.as_deref().unwrap(), ["first", "second", &name]);
    assert_eq!(names(&found), ["a"]);

    let damaged = with_mapping(&lake, &old, "{");
    let refused = scan(&lake, damaged.table().unwrap(), None, 3).now_or_never().unwrap();
    assert!(refused.unwrap_err().message().contains("is no name mapping"));
}
