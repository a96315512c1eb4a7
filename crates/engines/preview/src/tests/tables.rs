//! Many files, schemas of tables, partitions and deletes.

use std::ops::Range;

use super::writer::{flat, parquet};
use super::*;
use crate::rows::deletion_vector;
use crate::{DataFile, Delete, DiffJob, Field, Literal, RowSet};

fn ids(files: &Files, ids: Range<u32>) -> DataFile {
    files.add("a", parquet("required int64 id;", &[flat(ids)]))
}

fn field(name: &str, kind: &str, id: i32) -> Field {
    Field { name: name.to_owned(), kind: kind.to_owned(), id: Some(id), ..Field::default() }
}

/// Returns a deletion vector of one bitmap with these words.
fn vector(words: &[u16]) -> Vec<u8> {
    [0xd3d1, 0x6439, 1, 0, 0, 0, 0, 0].iter().chain(words).flat_map(|word| word.to_le_bytes()).collect()
}

#[test]
fn a_compaction_has_the_same_rows() {
    let files = Files::new();
    let sides = [set([ids(&files, 5..9), ids(&files, 0..5)]), set([ids(&files, 0..9)])];
    let diff = files.diff(&job(sides, &[])).unwrap();
    assert!(diff.is_same());
    assert_says(&diff.other_differences, "files changed from 2 to 1");
}

#[test]
fn an_append_shows_its_new_column_and_what_the_statistics_cover() {
    let files = Files::new();
    let new = files.add("b", parquet("required int64 id; required int32 n;", &[flat([9]), flat([1])]));
    let sides = [set([]), set([new])].map(|side| RowSet { columns_of: Some(ids(&files, 0..9)), ..side });
    let diff = files.diff(&DiffJob { skipped_files: 3, ..job(sides, &["id"]) }).unwrap();
    assert_eq!((counts(&diff), &diff.columns[1].before), ([1, 0, 0, 0], &None));
    assert_says(&diff.notes, "3 files in common");
    assert!(files.diff(&job([set([]), set([])], &["id"])).unwrap().is_same());
}

#[test]
fn columns_are_followed_by_their_ids() {
    let files = Files::new();
    let fields =
        "required int32 a = 1; required group s = 2 { required int32 x = 3; required int32 dropped = 4; }";
    let file = files.add("a", parquet(fields, &[flat([1]), flat([2]), flat([3])]));
    let sides = [(1, "s", "x"), (5, "t", "y")].map(|(id, outer, inner)| {
        let nested = Field { children: vec![field(inner, "int", 3)], ..field(outer, "struct", 2) };
        let first = Field { default: Literal::Json("8".to_owned()), ..field("a", "int", id) };
        RowSet { schema: Some(vec![first, nested]), ..set([file.clone()]) }
    });
    assert_eq!(lines(&files.page(sides[1].clone(), 0, 9).unwrap()), ["a/t", "8/{y: 2}"]);
    let diff = files.diff(&job(sides, &[])).unwrap();
    let old: Vec<_> =
        diff.columns.iter().map(|column| column.before.as_ref().map(|old| &*old.name)).collect();
    assert_eq!((old, counts(&diff)), (vec![None, Some("s"), Some("a")], [0, 0, 0, 1]));
}

#[test]
fn nested_fields_that_swap_names_change_the_rows() {
    let files = Files::new();
    let fields = "required group s = 1 { required int32 x = 2; required int32 y = 3; }";
    let file = files.add("a", parquet(fields, &[flat([1]), flat([2])]));
    let sides = [(2, 3), (3, 2)].map(|(x, y)| {
        let children = vec![field("x", "int", x), field("y", "int", y)];
        RowSet { schema: Some(vec![Field { children, ..field("s", "struct", 1) }]), ..set([file.clone()]) }
    });
    assert_eq!(counts(&files.diff(&job(sides, &[])).unwrap()), [1, 1, 0, 0]);
}

#[test]
fn files_without_ids_are_read_by_physical_names_in_any_case() {
    let files = Files::new();
    let schema = Some(vec![Field { physical_name: Some("ID".to_owned()), ..field("key", "long", 1) }]);
    assert_eq!(
        lines(&files.page(RowSet { schema, ..set([ids(&files, 0..1)]) }, 0, 9).unwrap()),
        ["key", "0"]
    );
}

#[test]
fn a_partition_value_equals_the_stored_one() {
    for (kind, text, column, stored) in [
        ("date", "1970-01-03", "int32 p (DATE)", "2"),
        ("timestamp", "1970-01-01 00:00:01.5", "int64 p (TIMESTAMP_MILLIS)", "1500"),
        ("timestamptz", "1970-01-01T01:00:01+01:00", "int64 p (TIMESTAMP_MILLIS)", "1000"),
        ("decimal(5,2)", "1.50", "int32 p (DECIMAL(5,2))", "150"),
        ("float", "0.1", "float p", "0.1"),
        ("double", "0.10000000149011612", "float p", "0.1"),
        ("boolean", "true", "boolean p", "true"),
        ("string", "01", "binary p (STRING)", "01"),
    ] {
        let files = Files::new();
        let old = DataFile {
            partition: vec![("p".to_owned(), Literal::Text(text.to_owned()))],
            ..ids(&files, 0..1)
        };
        let new = files.add("b", parquet(&format!("required {column};"), &[flat([stored])]));
        let new = DataFile { partition: old.partition.clone(), ..new };
        let sides = [old, new].map(|file| RowSet { schema: Some(vec![field("p", kind, 1)]), ..set([file]) });
        let diff = files.diff(&job(sides, &[])).unwrap();
        assert_eq!((counts(&diff), diff.not_compared), ([0, 0, 0, 1], vec![]), "{kind}");
    }
}

#[test]
fn deletes_are_applied_or_named() {
    let files = Files::new();
    let one_row = |row| vector(&[12_346, 0, 1, 0, 0, 0, 16, 0, row]);
    let mut checksum = flate2::Crc::new();
    checksum.update(&one_row(2));
    let stored = |row| {
        let bytes = [&[1, 0, 0, 0, 34][..], &one_row(row), &checksum.sum().to_be_bytes()].concat();
        Delete::Vector { blob: files.add("v", bytes).blob, offset: 1 }
    };
    let positions = parquet(
        "required binary file_path (STRING); required int64 pos;",
        &[flat(["a", "a", "b"]), flat([0, 99, 1])],
    );
    let positions = Delete::Positions { blob: files.add("p", positions).blob, path: "a".to_owned() };
    let with = |deletes| set([DataFile { deletes, ..ids(&files, 0..6) }, ids(&files, 6..8)]);
    let after = with(vec![
        positions,
        stored(2),
        Delete::InlineVector(one_row(4)),
        Delete::Unapplied("some".to_owned()),
    ]);

    assert_eq!(lines(&files.page(after.clone(), 1, 3).unwrap()), ["id", "3", "5", "6"]);
    let diff = files.diff(&job([with(vec![]), after], &[])).unwrap();
    assert_eq!(counts(&diff), [0, 3, 0, 5]);
    assert_says(&diff.not_compared, "some cannot be applied");
    assert_says(&[files.page(with(vec![stored(3)]), 0, 1).unwrap_err()], "wrong checksum");
}

#[test]
fn a_deletion_vector_has_runs_and_bitsets_and_must_be_whole() {
    let mut bytes = vector(&[&[12_347, 1, 0, 2, 1, 8191, 1, 5, 2][..], &[3; 4096]].concat());
    // Of the two containers, the first has runs.
    bytes.insert(20, 1);
    let mut rows = Vec::new();
    deletion_vector::decode(&bytes, 65_553, &mut |row| rows.push(row)).unwrap();
    assert_eq!(rows, [5, 6, 7, 65_536, 65_537, 65_552]);
    assert!((0..bytes.len()).all(|end| deletion_vector::decode(&bytes[..end], 0, &mut drop).is_err()));
}

#[test]
fn a_partition_counts_beside_a_stored_column_of_its_name() {
    let files = Files::new();
    let sides = ["0", "7"].map(|value| {
        set([DataFile {
            partition: vec![("id".to_owned(), Literal::Text(value.to_owned()))],
            ..ids(&files, 0..1)
        }])
    });
    assert_eq!(lines(&files.page(sides[1].clone(), 0, 9).unwrap()), ["id/id (partition)", "0/7"]);
    assert_eq!(counts(&files.diff(&job(sides, &["id"])).unwrap()), [0, 0, 1, 0]);
}

#[test]
fn a_file_that_contradicts_its_partition_in_a_table_is_named() {
    for (wrong, shown) in [(Some("7"), "'7'"), (None, "null")] {
        let files = Files::new();
        let sides = [Some("0"), wrong].map(|value| {
            let partition =
                vec![("id".to_owned(), value.map_or(Literal::Null, |text| Literal::Text(text.to_owned())))];
            RowSet {
                schema: Some(vec![field("id", "long", 1)]),
                ..set([DataFile { partition, ..ids(&files, 0..1) }])
            }
        });
        let sentence = format!("The table gives 'a' the partition value {shown} for 'id'");
        assert_says(&files.page(sides[1].clone(), 0, 9).unwrap().notes, &sentence);
        let diff = files.diff(&job(sides, &[])).unwrap();
        assert_eq!(diff.not_compared.len(), 1);
        assert_says(&diff.not_compared, &format!("After: {sentence}"));
    }
}

#[test]
fn a_column_is_found_by_each_of_its_mapped_names_and_by_no_other() {
    let files = Files::new();
    let all = ["amt", "amount", "sum"]
        .map(|name| files.add(name, parquet(&format!("required int64 {name};"), &[flat([7])])));
    let mapped_names = Some(vec!["amt".to_owned(), "amount".to_owned()]);
    let schema = Some(vec![Field { mapped_names, ..field("sum", "long", 1) }]);
    assert_eq!(lines(&files.page(RowSet { schema, ..set(all) }, 0, 9).unwrap()), ["sum", "7", "7", "null"]);
}

#[test]
fn a_partition_value_or_a_default_that_cannot_be_decoded_is_named() {
    let files = Files::new();
    let bad = Field { default: Literal::Json("true".to_owned()), ..field("bad", "date", 3) };
    let nested = Field { children: vec![field("x", "int", 2), bad.clone()], ..field("s", "struct", 1) };
    let file = files.add("a", parquet("required group s { required int32 x; }", &[flat([1])]));
    let file = DataFile { partition: vec![("p".to_owned(), Literal::Text("seven".to_owned()))], ..file };
    for column in [bad, nested, field("p", "long", 4)] {
        let side = RowSet { schema: Some(vec![column.clone()]), ..set([file.clone()]) };
        assert!(lines(&files.page(side.clone(), 0, 9).unwrap())[1].contains("(not decoded)"));
        let diff = files.diff(&job([side.clone(), side], &[])).unwrap();
        assert_says(&diff.not_compared, &format!("values of '{}' in 'a' cannot be decoded", column.name));
    }
}
