//! Columns that get another name, by which their cells cannot be compared.

use super::writer::{flat, parquet};
use super::*;
use crate::{Field, RowSet};

const NAMED: &str = "cells of 'price' (removed) were not compared with those of 'Price' (added)";

#[test]
fn the_cells_under_a_retyped_name_are_named_in_each_format() {
    let sides = [("price", 41), ("Price", 14)];
    let csv = sides.map(|(name, price)| format!("id,{name}\n1,{price}\n").into_bytes());
    let json = sides.map(|(name, price)| format!("{{\"id\": 1, \"{name}\": {price}}}").into_bytes());
    let binary = sides.map(|(name, price)| {
        parquet(&format!("required int64 id; required int64 {name};"), &[flat([1]), flat([price])])
    });
    for (name, [before, after]) in [("a.csv", csv), ("a.jsonl", json), ("a.parquet", binary)] {
        for key in [&[][..], &["id"]] {
            assert_says(&diff(name, &before, &after, key).not_compared, NAMED);
        }
    }
}

#[test]
fn the_cells_of_a_column_that_a_table_has_replaced_are_named() {
    let files = Files::new();
    let sides = [("price", 2, 41), ("Price", 3, 14)].map(|(name, id, price)| {
        let fields = format!("required int64 id = 1; required int64 {name} = {id};");
        let file = files.add("a", parquet(&fields, &[flat([1]), flat([price])]));
        let schema = [("id", 1), (name, id)].map(|(name, id)| Field {
            name: name.to_owned(),
            kind: "long".to_owned(),
            id: Some(id),
            ..Field::default()
        });
        RowSet { schema: Some(schema.to_vec()), ..set([file]) }
    });
    assert_says(&files.diff(&job(sides, &["id"])).unwrap().not_compared, NAMED);
}

#[test]
fn columns_that_can_hide_no_edit_leave_the_diff_complete() {
    for (before, after) in [
        ("id,a\n1,2\n", "id,a,b\n1,2,3\n"),
        ("id,a,b\n1,2,3\n", "id,a\n1,2\n"),
        ("id,a\n1,2\n", "ID,A\n1,3\n"),
        ("id,a\n", "id,b\n1,2\n"),
    ] {
        let diff = diff("a.csv", before, after, &[]);
        assert!(diff.not_compared.is_empty(), "{diff:?}");
    }
}
