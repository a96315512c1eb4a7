//! Files whose rows are not merged, and the reasons.

use super::*;

const CLEAN: &str = "id,a\n1,x\n";

#[track_caller]
fn assert_refused(outcome: Outcome, reason: &str) {
    let cause = outcome.unwrap_err();
    assert!(cause.contains(reason), "{reason:?} is not in {cause:?}");
}

#[test]
fn sides_that_are_written_differently_are_refused() {
    let wide: Vec<_> = format!("\u{feff}{CLEAN}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (source, reason) in [
        (&b"id;a\n1;x\n"[..], "delimiter: the destination has commas, and the source has semicolons"),
        (b"id,a\r\n1,x\r\n", "line ends: the destination has LF, and the source has CRLF"),
        (b"\xef\xbb\xbfid,a\n1,x\n", "byte order mark"),
        (b"id,a\n1,\"x\" y\n", "in the source, a quotation mark in line 2"),
        (b"id,a\n1,\xe9\n", "encoding: the destination has UTF-8, and the source has another one"),
        (&wide, "the source has UTF-16LE"),
        (&gzip(CLEAN), "compression"),
    ] {
        assert_refused(merge("a.csv", [CLEAN.as_bytes(), "id,a\n1,é\n".as_bytes(), source]), reason);
    }
    assert_refused(
        merge("a.csv", ["# 1", "# 2", "# 3"].map(|title| format!("{title}\n{CLEAN}"))),
        "above the header",
    );
}

#[test]
fn an_unclosed_quotation_mark_is_named_by_its_line() {
    let (clean, unclosed) = ("id,a,b\n1,x,x\n", "id,a,b\n1,x,x\n4,\"n,n\n");
    assert_refused(merge("a.csv", [clean, clean, unclosed]), "in the source, a quotation mark in line 3");
    assert_refused(
        merge("a.csv", [clean, unclosed, clean]),
        "in the destination, a quotation mark in line 3",
    );
}

#[test]
fn a_row_that_cannot_be_read_is_named() {
    for (text, reason) in [
        ("id,a\n1,x\n2,x,y\n", "line 3 has 3 cells, but the first row has 2"),
        ("id,a\n1,x\n\n2\n", "line 4 has 1 cell,"),
        ("id,a\n1,\"x,\"\n2,\"x\"y\n", "a quotation mark in line 3"),
        ("id,a\n1,\"x,\"\n2,\"x\n3,y\n", "a quotation mark in line 3"),
        ("\0\0\0\0", "this is not text in UTF-8; if it has another encoding, convert it first"),
        (&format!("id{}\n", ",a".repeat(10_000)), "line 1 has more than 10000 cells"),
    ] {
        assert_refused(merge("a.csv", [CLEAN, CLEAN, text]), &format!("in the source, {reason}"));
    }
    for (line, reason) in [
        (&b"{\"id\":2"[..], "is not an object"),
        (b"[2]", "is not an object"),
        (b"{\"id\":\"\xe9\"}", "is not an object of JSON in UTF-8"),
        (b"{}", "has no member 'id'"),
        (b"{\"id\":2,\"a\":1,\"a\":2}", "has the member 'a' twice"),
    ] {
        let clean = b"{\"id\":1}\n".to_vec();
        let base = [&clean, line].concat();
        assert_refused(merge("a.jsonl", [&base, &clean, &clean]), &format!("in the base, line 2 {reason}"));
    }
    assert_refused(merge("a.csv", [&gzip(CLEAN)[..20]; 3]), "damaged or cut off");
    assert_refused(merge("a.csv", [b"\xff\xfei\0d\0\n\0\x01\xd8\n\0"; 3]), "some bytes are not UTF-16LE");
}

#[test]
fn columns_that_cannot_be_matched_are_refused() {
    assert_refused(
        merge("a.csv", [CLEAN, "ID,a\n1,x\n", CLEAN]),
        "the destination has no key column 'id': its columns are 'ID', 'a'",
    );
    assert_refused(merge("a.csv", [CLEAN, CLEAN, "\n"]), "the source is empty");
    assert_refused(
        merge("a.csv", ["id,a,a\n1,x,x\n", CLEAN, "id,a,a\n1,y,x\n"]),
        "several columns are named 'a'",
    );
    assert_refused(merge_with("a.csv", [CLEAN; 3], |job| job.key.clear()), "no key");
}

#[test]
fn without_a_header_nothing_may_be_in_doubt() {
    let by_place =
        |versions: [&str; 3]| merge_with("a.csv", versions, |job| job.key = vec!["column1".to_owned()]);
    assert_refused(by_place(["1,x\n", "1,x,y\n", "1,z\n"]), "the number of columns has changed");
    assert_refused(
        by_place(["id,a,b\n1,x,y\n", "id,b,a\n1,y,x\n", "id,a,b\n1,x,y\n2,x,y\n"]),
        "may be a header",
    );
    assert_refused(by_place(["a;b,c\n"; 3]), "no header confirms how it is read");
}

#[test]
fn other_formats_are_refused() {
    assert_refused(merge("a.parquet", [CLEAN; 3]), "only the rows of CSV, TSV and JSON Lines");
    let options = CsvOptions { encoding: Some("Shift_JIS".to_owned()), ..CsvOptions::default() };
    assert_refused(
        merge_with("a.csv", [CLEAN; 3], |job| job.format = Format::Csv(options)),
        "leave out the encoding",
    );
}
