//! What is particular to JSON Lines.

use super::*;
use crate::RowConflictKind;

#[test]
fn members_keep_their_bytes_and_their_order() {
    let base = r#"{"id": 1, "a": 1, "b": {"x": 1, "y": [2]}, "c": "\u00e9", "gone": 0}"#;
    let one = r#"{"id": 1, "new": true, "a": 1.0, "b": {"x": 1, "y": [3]}, "c": "\u00e9", "gone": 0}"#;
    let other = r#"{"id": 1, "c": "è", "a": 1, "b": {"y":[2],"x":1}}"#;
    let expected = r#"{"id": 1, "new": true, "c": "è", "a": 1.0, "b": {"x": 1, "y": [3]}}"#;
    assert_merges("a.jsonl", [base, one, other], expected);
}

#[test]
fn a_line_that_one_side_changed_has_its_bytes() {
    let versions = [
        "{\"id\":1,\"a\":1}\n\n",
        " { \"a\" :2 ,\"id\":1,  \"b\":3 } \n\n",
        "{\"id\":1,\"a\":1}\n{\"id\":2}\n\n",
    ];
    assert_merges("a.jsonl", versions, " { \"a\" :2 ,\"id\":1,  \"b\":3 } \n{\"id\":2}\n\n");
}

#[test]
fn values_are_compared_exactly_and_whole() {
    for values in [
        ["9007199254740992", "9007199254740993", "9007199254740994"],
        ["1e400", "1e401", "\"1e401\""],
        [r#"{"x":1,"y":1}"#, r#"{"x":2,"y":1}"#, r#"{"x":1,"y":2}"#],
        [r#"{"x":1}"#, r#"{"x":null}"#, "{}"],
    ] {
        let conflicts =
            expect_conflicts(merge("a.jsonl", values.map(|value| format!(r#"{{"id":1,"a":{value}}}"#))));
        assert_eq!(
            [&conflicts[0].base, &conflicts[0].source],
            [0, 2].map(|index| Some(values[index].to_owned())).each_ref()
        );
    }
}

#[test]
fn null_differs_from_a_missing_member_unless_both_sides_added_it() {
    let write = |member: &str| format!("{{\"id\":0}}\n{{\"id\":1{member}}}\n");
    let conflicts = expect_conflicts(merge("a.jsonl", [",\"a\":1", ",\"a\":null", ""].map(write)));
    assert_eq!((conflicts[0].destination.as_deref(), conflicts[0].source.as_deref()), (Some("null"), None));
    let added = ["", ",\"a\":null", ",\"a\":1"].map(write);
    assert_merges("a.jsonl", added.each_ref().map(String::as_str), &added[2]);
    assert_merges("a.jsonl", [&added[0], &added[1], "{\"id\":0}\n"], "{\"id\":0}\n");
}

#[test]
fn only_a_member_of_all_lines_is_a_column_that_can_be_deleted() {
    let versions =
        ["{\"id\":1,\"a\":1}\n", "{\"id\":1,\"b\":1}\n", "{\"id\":1,\"a\":1}\n{\"id\":2,\"a\":2}\n"];
    let conflicts = expect_conflicts(merge("a.jsonl", versions));
    assert_eq!(conflicts[0].kind, RowConflictKind::DeletedColumn(MergeSide::Destination));
    let optional = versions.map(|text| format!("{{\"id\":0}}\n{text}"));
    assert_eq!(
        expect_text(merge("a.jsonl", optional)),
        "{\"id\":0}\n{\"id\":1,\"b\":1}\n{\"id\":2,\"a\":2}\n"
    );
    assert_merges("a.jsonl", [versions[0], "", versions[2]], "{\"id\":2,\"a\":2}\n");
}

#[test]
fn keys_of_different_types_have_different_names() {
    let write = |value: u8| {
        ["1", "\"1\"", "\"one\"", "null"].map(|key| format!("{{\"id\":{key},\"a\":{value}}}\n")).concat()
    };
    let keys: Vec<_> = expect_conflicts(merge("a.jsonl", [0, 1, 2].map(write)))
        .into_iter()
        .flat_map(|conflict| conflict.key)
        .collect();
    assert_eq!(keys, ["1", "\"1\"", "one", "null"]);
}
