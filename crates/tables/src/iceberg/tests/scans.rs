use std::sync::atomic::Ordering;

use braid_types::Code;
use futures::FutureExt;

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
