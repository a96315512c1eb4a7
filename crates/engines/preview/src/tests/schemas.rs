//! The types in a footer.

use parquet::file::properties::WriterProperties;

use super::writer::parquet_with;
use super::*;
use crate::testing::{any_schema, records};
use crate::{Contents, Element, FOOTER_END_BYTES, footer_bytes};

fn elements(fields: &str) -> Result<Vec<Element>, String> {
    let file = parquet_with(fields, [], WriterProperties::default());
    let length = footer_bytes(&file, file.len() as u64).unwrap() + FOOTER_END_BYTES;
    records(&Contents::Footer, &file[file.len() - length as usize..])
}

fn annotation(field: &str) -> String {
    elements(&format!("optional {field};")).unwrap().remove(0).annotation
}

#[test]
fn a_converted_type_is_the_logical_type_that_it_means() {
    for (physical, converted, logical, name) in [
        ("binary", "UTF8", "STRING", "STRING"),
        ("int64", "TIMESTAMP_MILLIS", "TIMESTAMP(MILLIS,true)", "TIMESTAMP(MILLIS, UTC)"),
        ("int64", "TIMESTAMP_MICROS", "TIMESTAMP(MICROS,true)", "TIMESTAMP(MICROS, UTC)"),
        ("int32", "TIME_MILLIS", "TIME(MILLIS,true)", "TIME(MILLIS, UTC)"),
        ("int64", "TIME_MICROS", "TIME(MICROS,true)", "TIME(MICROS, UTC)"),
        ("int32", "INT_8", "INTEGER(8,true)", "INT_8"),
        ("int32", "INT_16", "INTEGER(16,true)", "INT_16"),
        ("int32", "INT_32", "INTEGER(32,true)", ""),
        ("int64", "INT_64", "INTEGER(64,true)", ""),
        ("int32", "UINT_8", "INTEGER(8,false)", "UINT_8"),
        ("int32", "UINT_16", "INTEGER(16,false)", "UINT_16"),
        ("int32", "UINT_32", "INTEGER(32,false)", "UINT_32"),
        ("int64", "UINT_64", "INTEGER(64,false)", "UINT_64"),
    ] {
        assert_eq!([converted, logical].map(|kind| annotation(&format!("{physical} a ({kind})"))), [name; 2]);
    }
}

#[test]
fn a_type_has_all_its_parameters() {
    for (field, name) in [
        ("int64 a (TIMESTAMP(NANOS,false))", "TIMESTAMP(NANOS, local)"),
        ("int64 a (TIMESTAMP(MICROS,false))", "TIMESTAMP(MICROS, local)"),
        ("int64 a (TIME(NANOS,false))", "TIME(NANOS, local)"),
        ("int64 a (DECIMAL(12,3))", "DECIMAL(12, 3)"),
        ("fixed_len_byte_array(16) a (UUID)", "UUID"),
        ("fixed_len_byte_array(12) a (INTERVAL)", "INTERVAL"),
        ("fixed_len_byte_array(12) a", "12 bytes"),
    ] {
        assert_eq!(annotation(field), name);
    }
}

#[test]
fn the_old_mark_of_pairs_means_a_map_only_on_the_map() {
    let map = |outer, inner| {
        elements(&format!(
            "optional group m ({outer}) {{ repeated group p {inner} {{ required int32 key; optional int32 value; }} }}"
        ))
    };
    for old in [map("MAP", "(MAP_KEY_VALUE)"), map("MAP_KEY_VALUE", "")] {
        assert_eq!(old.unwrap(), map("MAP", "").unwrap());
    }
}

#[test]
fn depth_and_width_are_bounded() {
    let nested = |groups| "optional group g { ".repeat(groups) + "optional int32 a; " + &"} ".repeat(groups);
    assert_eq!(elements(&nested(63)).unwrap().len(), 64);
    assert_says(&[elements(&nested(64)).unwrap_err()], "nested more than 64 deep");
    assert_says(&[elements(&"optional int32 a; ".repeat(100_001)).unwrap_err()], "more than 100000 fields");
}

#[test]
fn the_saved_inputs_of_the_fuzz_target_pass() {
    braid_test_inputs::replay("schema", any_schema);
}
