//! Text in many files, compressed with Zstandard, or with many columns.

use std::sync::Arc;

use super::*;
use crate::blobs::{Blobs, MIN_READ_BYTES};
use crate::rows::{Rows, Selection};
use crate::{CsvOptions, DataFile, Format, Literal};

#[test]
fn zstandard_is_read_in_several_frames_and_must_be_whole() {
    let frames = ["id,n\n1,", "2\n3,4\n"].map(|part| zstd::encode_all(part.as_bytes(), 1).unwrap()).concat();
    let bytes = [&b"\x50\x2a\x4d\x18\0\0\0\0"[..], &frames].concat();
    for bytes in [&frames, &bytes] {
        let table = page("a.csv.zst", bytes, 0).unwrap();
        assert_eq!(lines(&table), ["id/n", "1/2", "3/4"]);
        assert_says(&table.facts, "Zstandard");
    }
    assert_says(
        &[page("a.csv.zst", &frames[..frames.len() - 1], 0).unwrap_err()],
        "Zstandard data is damaged or cut off",
    );
}

#[test]
fn parts_whose_first_rows_pass_for_different_headers_are_named() {
    let files = Files::new();
    let notes = |texts: [&str; 2], header| {
        let format = Format::Csv(CsvOptions { header, ..CsvOptions::default() });
        let parts = texts.map(|text| DataFile { format: format.clone(), ..files.add("a.csv", text) });
        files.diff(&job([set([]), set(parts)], &[])).unwrap().not_compared
    };
    let headless = ["tea,green\nrice,white\n", "salt,green\noil,yellow\n"];
    assert_says(&notes(headless, None), "do not begin with the same header");
    assert!(notes(headless, Some(false)).is_empty());
    assert!(notes(["id,n\n1,2\n", "id,n,new\n3,4,5\n"], None).is_empty());
    assert!(notes(["1,2\n3,4\n", "5,6\n7,8\n"], None).is_empty());
}

#[test]
fn a_text_file_that_stores_its_partition_column_still_shows_a_move() {
    for (name, text) in [("a.csv", "id,day\n1,5\n"), ("a.jsonl", r#"{"id": 1, "day": 5}"#)] {
        let files = Files::new();
        let sides = ["5", "6"].map(|day| {
            set([DataFile {
                partition: vec![("day".to_owned(), Literal::Text(day.to_owned()))],
                ..files.add(name, text)
            }])
        });
        assert_eq!(counts(&files.diff(&job(sides, &["id"])).unwrap()), [0, 0, 1, 0], "{name}");
    }
}

#[test]
fn sparse_json_costs_its_cells_and_not_rows_times_columns() {
    let text =
        |value: u32| String::from_iter((0..2000).map(|id| format!("{{\"id\": {id}, \"n{id}\": {value}}}\n")));
    let files = Files::new();
    let side = set([files.add("a.jsonl", text(1))]);
    let rows = Rows::survey(&side, Blobs::new(&(Arc::clone(&files) as _), MIN_READ_BYTES), u64::MAX).unwrap();
    let mut values = 0;
    rows.scan(Selection::ALL, &mut |segment| {
        (0..rows.fields.len()).try_for_each(|field| segment.read(field, |_, _| values += 1).map(drop))
    })
    .unwrap();
    assert_eq!((values, rows.width()), (4000, 2));

    let diff = diff("a.jsonl", text(1), text(2), &["id"]);
    assert_eq!(counts(&diff), [0, 0, 2000, 0]);
    assert!(diff.columns[1..].iter().all(|column| column.changed_cells == 1));
    assert_eq!(diff.columns[7].after.as_ref().unwrap().nulls, Some(1999));
}
