//! Files that a spreadsheet has saved again.

use super::writer::{flat, parquet};
use super::*;
use crate::{DataFile, DiffJob, Literal, RowChange};

/// Returns a file and its copy, in which the row 47 has another price, and the row 50 has lost the zeros of its code.
fn prices(rows: u32) -> [String; 2] {
    let before = (1..=rows).map(|id| {
        format!("{id},{id}.50,true,2026-01-{:02},{}\n", id % 28 + 1, if id == 50 { "007" } else { "x" })
    });
    let after = (1..=rows).map(|id| {
        let price = if id == 47 { 74 } else { id };
        format!("{id},{price}.5,TRUE,1/{}/2026,{}\n", id % 28 + 1, if id == 50 { "7" } else { "x" })
    });
    [before.collect::<String>(), after.collect()].map(|rows| format!("id,price,active,day,code\n{rows}"))
}

fn ids(examples: &[RowChange], side: fn(&RowChange) -> &Option<Vec<Option<String>>>) -> Vec<&str> {
    examples.iter().filter_map(|example| side(example).as_ref()?[0].as_deref()).take(4).collect()
}

#[test]
fn edits_come_first_then_losses_then_spelling() {
    // The smaller memory reads the cells in several parts.
    for (rows, memory_bytes) in [(60, 64 << 20), (1200, 96 << 10)] {
        let files = Files::new();
        let sides = prices(rows).map(|text| set([files.add("a.csv", text)]));
        let diff = files.diff(&DiffJob { memory_bytes, ..job(sides, &["id"]) }).unwrap();
        let rows = u64::from(rows);
        assert_eq!((counts(&diff), diff.respelled), ([0, 0, rows, 0], rows - 2));
        let cells =
            Vec::from_iter(diff.columns.iter().map(|column| (column.changed_cells, column.respelled_cells)));
        assert_eq!(cells, [(0, 0), (rows, rows - 1), (rows, rows), (rows, rows), (1, 0)]);
        assert_eq!(ids(&diff.examples, |example| &example.after), ["47", "50", "1", "2"]);
        assert_eq!((&diff.examples[0].changed, &diff.examples[0].respelled), (&vec![1, 2, 3], &vec![2, 3]));
        assert_says(&diff.notes, "In 1 cell of 'code', leading zeros");
    }
}

#[test]
fn rows_without_a_key_or_with_a_respelled_one_are_ranked_too() {
    let [before, after] = prices(60);
    for key in [&[][..], &["id", "day"]] {
        let diff = diff("a.csv", &before, &after, key);
        assert_eq!((counts(&diff), diff.respelled, diff.respelled_pairs), ([60, 60, 0, 0], 0, 58));
        assert_eq!(ids(&diff.examples, |example| &example.before), ["47", "50", "1", "2"]);
        assert_eq!(ids(&diff.examples, |example| &example.after), ["47", "50", "1", "2"]);
        assert_says(&diff.notes, "only the spelling differs in 59 cells of 'price', as in '1.50' and '1.5'");
        assert_says(&diff.notes, "leading zeros");
    }
}

#[test]
fn too_many_rows_without_a_key_are_not_ranked() {
    let files = Files::new();
    let sides = prices(600).map(|text| set([files.add("a.csv", text)]));
    let diff = files.diff(&DiffJob { memory_bytes: 96 << 10, ..job(sides, &[]) }).unwrap();
    assert_eq!((counts(&diff), diff.respelled_pairs), ([600, 600, 0, 0], 0));
    assert_says(&diff.notes, "Too many rows");
}

#[test]
fn a_number_that_moves_into_the_path_is_respelled() {
    let files = Files::new();
    let whole =
        files.add("a", parquet("required int64 id; required int64 year;", &[flat([1]), flat([2026])]));
    let part = files.add("b", parquet("required int64 id;", &[flat([1])]));
    let part = DataFile { partition: vec![("year".to_owned(), Literal::Text("2026".to_owned()))], ..part };
    let diff = files.diff(&job([set([whole]), set([part])], &["id"])).unwrap();
    assert_eq!((diff.changed, diff.respelled, diff.columns[1].respelled_cells), (1, 1, 1));
}

#[test]
fn strings_of_json_and_empty_cells_are_edited() {
    let strings = diff("a.jsonl", r#"{"id": 1, "v": "1.10"}"#, r#"{"id": 1, "v": "1.1"}"#, &["id"]);
    assert_eq!((strings.changed, strings.respelled), (1, 0));
    let empty = diff("a.csv", "id,v\n1,0\n2,\n", "id,v\n1,\n2,0\n", &["id"]);
    assert_eq!((empty.columns[1].changed_cells, empty.respelled), (2, 0));
}
