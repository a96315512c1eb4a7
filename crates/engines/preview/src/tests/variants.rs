//! VARIANT columns, whole and shredded.

use parquet::file::metadata::KeyValue;
use parquet::file::properties::WriterProperties;

use super::writer::{Leaf, flat, nested, parquet, parquet_with};
use super::*;
use crate::{DataFile, Field, RowSet};

const WHOLE: &str = "required group v { required binary metadata; required binary value; }";
/// It has the field `a` as a number, and `c` as a list of strings.
const SHREDDED: &str = "required group v { required binary metadata; optional binary value; optional group typed_value {
    required group a { optional binary value; optional int64 typed_value; }
    required group c { optional binary value; optional group typed_value (LIST) {
        repeated group list { required group element { optional binary value; optional binary typed_value (STRING); } } } }
} }";
const A_THEN_B: &str = "\x01\x02\0\x01\x02ab";
const B_THEN_A: &str = "\x01\x02\0\x01\x02ba";
/// An object with the names 0 and 1, and the values 1 and "tea".
const ONE_AND_TEA: &str = "\x02\x02\0\x01\0\x02\x06\x0c\x01\x0dtea";

fn table(file: DataFile) -> RowSet {
    let field = Field { name: "v".to_owned(), kind: "variant".to_owned(), ..Field::default() };
    RowSet { schema: Some(vec![field]), ..set([file]) }
}

fn nothing(level: i16) -> Leaf {
    nested(&[""; 0], &[level], &[0])
}

/// Returns a row of [`SHREDDED`] in which `a` is 1, `c` is missing, and the other fields are encoded in `rest`.
fn shredded(rest: &str) -> Vec<u8> {
    let leaves = [
        flat([A_THEN_B]),
        flat([rest]),
        nothing(1),
        nested(&[1], &[2], &[]),
        nothing(1),
        nothing(1),
        nothing(1),
    ];
    parquet(SHREDDED, &leaves)
}

#[test]
fn all_encodings_of_a_value_are_the_same() {
    let files = Files::new();
    let before = table(files.add("a", parquet(WHOLE, &[flat([A_THEN_B]), flat([ONE_AND_TEA])])));
    let other_order = parquet(WHOLE, &[flat([B_THEN_A]), flat(["\x02\x02\x01\0\0\x02\x06\x0c\x01\x0dtea"])]);
    for after in [other_order, shredded("\x02\x01\x01\0\x04\x0dtea")] {
        assert!(files.diff(&job([before.clone(), table(files.add("b", after))], &[])).unwrap().is_same());
    }
    let swapped = table(files.add("b", parquet(WHOLE, &[flat([B_THEN_A]), flat([ONE_AND_TEA])])));
    let diff = files.diff(&job([before, swapped], &[])).unwrap();
    assert_eq!(line(diff.examples[0].before.as_ref().unwrap()), r#"{"a": 1, "b": "tea"}"#);
    assert_eq!(line(diff.examples[1].after.as_ref().unwrap()), r#"{"a": "tea", "b": 1}"#);
}

#[test]
fn a_shredded_list_has_typed_and_encoded_items() {
    let files = Files::new();
    let encoded = nested(&["\x04", "\0"], &[3, 4, 4], &[0, 1, 1]);
    let typed = nested(&["x"], &[4, 3, 3], &[0, 1, 1]);
    let leaves = [flat([A_THEN_B]), flat(["null"]), nothing(1), nothing(1), nothing(1), encoded, typed];
    let table = files.page(table(files.add("a", parquet(SHREDDED, &leaves))), 0, 9).unwrap();
    assert_eq!(lines(&table)[1], r#"{"c": ["x", true, null]}"#);
}

#[test]
fn what_cannot_be_decoded_is_named_and_is_not_null() {
    let unknown_type = parquet(WHOLE, &[flat([A_THEN_B]), flat(["\x7c"])]);
    let shredded_and_encoded = shredded(ONE_AND_TEA);
    let object_and_number = shredded("\x0c\x01");
    for bytes in [unknown_type, shredded_and_encoded, object_and_number] {
        let files = Files::new();
        let side = table(files.add("a", bytes));
        let diff = files.diff(&job([side.clone(), side], &[])).unwrap();
        assert_says(&diff.not_compared, "values of 'v' in 'a' cannot be decoded");
        assert_eq!(diff.columns[0].after.as_ref().unwrap().nulls, Some(0));
    }
}

#[test]
fn outside_of_a_table_only_a_declared_variant_is_one() {
    let leaves = vec![flat([A_THEN_B]), flat([ONE_AND_TEA])];
    assert!(lines(&page("a", parquet(WHOLE, &leaves), 0).unwrap())[1].starts_with("{metadata: 0x"));
    let schema = r#"{"type": "struct", "fields": [{"name": "v", "type": "variant"}]}"#.to_owned();
    let pair = KeyValue::new("org.apache.spark.sql.parquet.row.metadata".to_owned(), schema);
    let properties = WriterProperties::builder().set_key_value_metadata(Some(vec![pair])).build();
    let of_spark = page("a", parquet_with(WHOLE, [leaves], properties), 0).unwrap();
    assert_eq!(lines(&of_spark)[1], r#"{"a": 1, "b": "tea"}"#);
}
