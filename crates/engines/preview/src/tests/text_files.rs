//! CSV and JSON Lines.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::writer::gzip;
use super::*;
use crate::DIALECT_SAMPLE_BYTES;
use crate::testing::any_rows;

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// Returns 3,000 rows, which are more than the sample.
fn long_csv() -> String {
    "id,text\n".to_owned() + &format!("1,{}\n", "x".repeat(100)).repeat(3000)
}

#[test]
fn the_same_rows_in_other_bytes_come_with_their_reason() {
    let clean = "id,city\n1,Zürich\n2,Köln\n";
    for (saved, reason) in [
        (clean.replace('\n', "\r\n").into_bytes(), "CRLF"),
        (clean.replace('\n', "\r").into(), "CR"),
        (clean.replace(',', ";").into(), "semicolons"),
        (clean.replace("Köln", "\"Köln\"").into(), "quoting changed"),
        (clean.trim_end().into(), "after the last row"),
        (format!("{clean}\n").into(), "number of blank lines"),
        (format!("\u{feff}{clean}").into(), "byte order mark"),
        (format!("sep=,\n{clean}").into(), "above the table"),
        ("id,city\n2,Köln\n1,Zürich\n".into(), "another order"),
        (utf16(clean), "UTF-16"),
        ([gzip(&clean[..9]), gzip(&clean[9..])].concat(), "none to gzip"),
    ] {
        let diff = diff("a.csv", clean, saved, &["id"]);
        assert!(diff.is_same(), "{diff:?}");
        assert_says(&diff.other_differences, reason);
    }
    let diff = diff(
        "a.jsonl",
        r#"{"a":1.50,"b":{"c":"é","d":[]}}"#,
        r#"{"b": {"d": [ ], "c": "\u00e9"}, "a": 15e-1}"#,
        &[],
    );
    assert!(diff.is_same());
    assert_says(&diff.other_differences, "spelling of numbers");
}

#[test]
fn changes_of_columns_do_not_change_rows() {
    let moved = diff("a.csv", "a,b,old\n1,2,3\n", "b,new,a\n2,4,1\n", &[]);
    let columns: Vec<_> = moved.columns.iter().map(|column| (column.name(), column.is_redefined())).collect();
    assert_eq!(columns, [("b", false), ("new", true), ("a", false), ("old", true)]);
    assert_eq!((counts(&moved), moved.reordered), ([0, 0, 0, 1], true));
}

#[test]
fn rows_match_only_by_the_values_of_shared_columns() {
    assert_eq!(counts(&diff("a.csv", "a,b\n1,2\n", "a,b\n2,1\n", &[])), [1, 1, 0, 0]);
    assert_eq!(counts(&diff("a.csv", "a,b\n1,2\n", "c,d\n1,2\n", &[])), [1, 1, 0, 0]);
}

#[test]
fn a_key_that_a_side_lacks_is_refused() {
    let files = Files::new();
    let sides = ["a,b\n1,2\n", "a,c\n1,2\n"].map(|text| set([files.add("a.csv", text)]));
    for (key, cause) in [("x", "'x' does not exist"), ("b", "'b' was removed"), ("c", "'c' was added")] {
        assert_says(&[files.diff(&job(sides.clone(), &[key])).unwrap_err()], cause);
    }
}

#[test]
fn a_key_in_another_spelling_is_named() {
    for (old, new, said) in [
        (
            "id",
            "ID",
            "'id' was removed, but the new version has 'ID'; the two sides have no column in common",
        ),
        ("id ", "id", "'id' was added, but the old version has 'id '"),
        ("Id", "ID", "does not exist, but the old version has 'Id' and the new version has 'ID'"),
    ] {
        let files = Files::new();
        let sides = [old, new].map(|name| set([files.add("a.csv", format!("{name}\n1\n"))]));
        assert_says(&[files.diff(&job(sides, &["id"])).unwrap_err()], said);
    }
}

#[test]
fn a_changed_first_row_that_is_taken_for_a_header_names_the_option() {
    let labels = diff("a.csv", "1.jpg,cat\n2.jpg,dog\n", "1.jpg,cow\n2.jpg,dog\n", &[]);
    assert_says(&labels.not_compared, "--header false");
    let records = diff("a.jsonl", "{\"a\":1,\"b\":1}", "{\"a\":1,\"c\":1}", &[]);
    assert!(!records.not_compared.concat().contains("--header"), "{records:?}");
}

#[test]
fn a_key_that_another_encoding_hides_is_refused_with_the_option() {
    let files = Files::new();
    let sides = [0xe8, 0xe9]
        .map(|byte| set([files.add("a.jsonl", [&b"{\"id\":1,\"a\":\""[..], &[byte], b"\"}\n"].concat())]));
    assert_says(&[files.diff(&job(sides, &["id"])).unwrap_err()], "--encoding");
}

#[test]
fn changed_cells_look_different() {
    let long = |word| format!("\"{0}{word}{0}\"", "é".repeat(5000));
    let list = |last| format!("[{}{last}]", "0,".repeat(2000));
    for (values, shown) in [
        (["safe", "toxic"].map(long), ["ésafeé", "étoxicé"]),
        ([1, 2].map(list), ["0, 1]", "0, 2]"]),
        (["1", "\"1\""].map(str::to_owned), ["1 (number)", "1 (string)"]),
        ([1, 2].map(|last| format!("{}{last}", "9".repeat(50))), ["991", "992"]),
    ] {
        let [old, new] = values.map(|value| format!("{{\"id\":1,\"v\":{value}}}"));
        let row = diff("a.jsonl", old, new, &["id"]).examples.remove(0);
        assert_eq!(row.changed, [1]);
        for (cells, part) in [row.before, row.after].into_iter().zip(shown) {
            let text = line(&cells.unwrap());
            assert!(text.contains(part) && text.len() < 1100, "{text}");
        }
    }
}

#[test]
fn flaws_beyond_the_sample_are_compared_and_named() {
    let with = |end: &[u8]| [long_csv().as_bytes(), end].concat();
    let malformed = diff("a.csv", with(b"2,\xe9\n"), with(b"2,\xe8\n3,a,b\n4,\"a\"b\n"), &["id"]);
    let rows: Vec<_> = malformed.examples.iter().map(|row| line(row.after.as_ref().unwrap())).collect();
    assert_eq!(rows, ["2/\\xe8/null", "3/a/b", "4/\"a\"b/null"]);
    for part in
        ["not UTF-8 in line 3002", "length than its first in line 3003", "quotation mark in line 3004"]
    {
        assert_says(&malformed.notes, part);
    }
    let open = diff("a.csv", with(b"2,\"a\n3,b\n"), with(b"\n2,\"a\n3,\"b\n"), &[]);
    assert_says(&open.not_compared, "Before: 'a.csv' has a quotation mark that is not closed in line 3002");
    assert_says(&open.not_compared, "not closed in line 3003");
}

#[test]
fn bytes_that_decode_to_nothing_are_not_the_same() {
    let [old, new] = [1, 2].map(|low| [utf16("a,b\n1,"), vec![low, 0xdc]].concat());
    let diff = diff("a.csv", old, new, &["a"]);
    assert_eq!(counts(&diff), [0, 0, 1, 0]);
    assert_says(&diff.not_compared, "not UTF-16LE");
}

#[test]
fn an_added_row_leaves_the_other_rows_of_a_legacy_file_unchanged() {
    let csv: [&[u8]; 2] = [b"id,price\n1,\xa35\n2,\xa37\n", b"3,M\xfcller\n"];
    let json: [&[u8]; 2] = [b"{\"a\":\"\xa35\"}\n{\"a\":\"\xa37\"}\n", b"{\"a\":\"M\xfcller\"}\n"];
    for (name, [old, added]) in [("a.csv", csv), ("a.jsonl", json)] {
        let grown = diff(name, old, [old, added].concat(), &[]);
        assert_eq!(counts(&grown), [1, 0, 0, 2]);
        assert_says(&grown.notes, "--encoding");
        let edited: Vec<u8> = old.iter().map(|byte| if *byte == 0xa3 { 0xa5 } else { *byte }).collect();
        assert_eq!(counts(&diff(name, old, edited, &[])), [2, 2, 0, 0]);
    }
}

#[test]
fn the_option_is_named_wherever_a_file_is_not_utf_8() {
    assert_says(&page("a.csv", b"H\xf6he,b\n1,2\n", 0).unwrap().notes, "not UTF-8 in line 1");
    assert_says(&page("a.csv", b"a,b\n\xc3,\xbc\n", 0).unwrap().notes, "not UTF-8 in line 2");
    assert_says(&[page("a.csv", &utf16("a,b\n1,2\n")[2..], 0).unwrap_err()], "--encoding");
}

#[test]
fn a_line_end_or_a_character_may_span_two_chunks() {
    let text = format!("a\r\n{}\r\ny\r\n", "x".repeat(DIALECT_SAMPLE_BYTES - 4));
    assert_eq!(lines(&page("a.csv", text, 1).unwrap()), ["a", "y"]);
    let text = format!("a\n{}\n😀\n", "x".repeat(DIALECT_SAMPLE_BYTES / 2 - 5));
    assert_eq!(lines(&page("a.csv", utf16(&text), 1).unwrap()), ["a", "😀"]);
}

#[test]
fn irregular_files_keep_all_their_cells() {
    let shown = |name, text| lines(&page(name, text, 0).unwrap());
    assert_eq!(shown("a.csv", "a\nx\n\ny\n"), ["a", "x", "", "y"]);
    assert_eq!(shown("a.csv", "a,a,a (2),\n1,2,3,4\n5\n"), ["a/a (3)/a (2)/column4", "1/2/3/4", "5///"]);
    assert_eq!(
        shown("a.jsonl", "{\"a\":1,\"a\":2}\n\n[3]\n{\"a\":"),
        ["a/a (2)/(value)/(not JSON)", "1/2/null/null", "null/null/[3]/null", "null/null/null/{\"a\":"]
    );
    assert_says(&page("a.jsonl", "[".repeat(100_000), 0).unwrap().notes, "invalid JSON in line 1");
    assert_says(
        &[page("a.csv", &gzip("a,b\n1,2\n")[..15], 0).unwrap_err()],
        "gzip data is damaged or cut off",
    );
}

#[test]
fn a_page_of_a_long_text_knows_whether_more_follows() {
    for (offset, expected) in
        [(0, (100, true, None)), (11_903, (100, false, Some(12_003))), (u64::MAX, (0, false, Some(12_003)))]
    {
        let table = page("a.csv", long_csv().repeat(4), offset).unwrap();
        assert_eq!((table.rows.len(), table.has_more, table.row_count), expected);
    }
}

#[test]
fn columns_and_cells_are_limited() {
    let text = format!("{}{}\n", "x".repeat(2000), ",y".repeat(10_050)).repeat(2);
    let table = page("a.csv", &text, 0).unwrap();
    assert_eq!((table.header.len(), table.header[0].chars().count()), (100, 1025));
    assert_says(&diff("a.csv", &text, &text, &[]).not_compared, "first 10000 columns");
}

#[test]
fn the_saved_inputs_of_the_fuzzer_hold() {
    braid_test_inputs::replay("rows", any_rows);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_text_is_read_or_refused(text in r#"(sep=|\{"a":|null|[aé01e.,;|\t\r\n"\\\[\]}-]){0,60}"#) {
        any_rows(text.as_bytes());
    }
}
