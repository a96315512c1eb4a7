use proptest::prelude::*;

use super::*;

fn detected(path: &str, text: &str) -> Dialect {
    Dialect::detect(path, text.as_bytes(), false, &CsvOptions::default()).unwrap()
}

#[test]
fn plain_files_are_read_without_a_warning() {
    for (text, delimiter, width) in [
        ("a,b\n\"1,5\",x\n", b',', 2),
        ("a;b\r\n1,5;x\r\n", b';', 2),
        ("sep=;\r\na;b\r\n1,5;x", b';', 2),
        ("a\tb\r1,5\tx\r", b'\t', 2),
        ("\"a\"|\"b\"\n\n1,5|x\n\n", b'|', 2),
        ("\"a;b\",c\n\"x;y\",z\n", b',', 2),
        ("a,b\n1,\"x\n\"\"y\"\"\"\n", b',', 2),
        ("country,2020,2021\nPeru,1,2\n", b',', 3),
        ("price\n1,5\n2,5\n3,5\n", b';', 1),
        ("genres\nComedy\nDrama|War\nAction|Crime|Drama\nHorror\n", b',', 1),
        ("", b',', 0),
    ] {
        let found = detected("a.csv", text);
        assert_eq!((found.delimiter, found.width, found.warnings), (delimiter, width, vec![]), "{text:?}");
    }
}

#[test]
fn doubtful_files_are_read_with_a_warning() {
    for (path, text, width, skipped, warning) in [
        ("a.csv", "1,5;2,5\n3,5;4,5\n", 2, 0, "looks like data"),
        ("a.csv", "1,Ann\n2,Bob\n", 2, 0, "looks like data"),
        ("a.csv", "1,NA\n2,5\n", 2, 0, "though it has numbers"),
        ("a.csv", "Who,,What\nid,name,price\n1,Ann,2\n", 3, 0, "second row"),
        ("a.csv", "genres\nDrama|War\nAction|Crime\n", 1, 0, "The bars"),
        ("a.csv", "a,b;c\nd,e;f\n", 2, 0, "The commas"),
        ("a.tsv.gz", "last, first\nDoe, Jane\n", 1, 0, "The commas"),
        ("a.tsv", "id\ttext\n1\t\"Well, no\n2\tplain\n", 2, 0, "read as text"),
        ("a.tsv", "id\ttext\n1\t\"Well\n2\t5\"\n", 2, 0, "look like rows"),
        ("a.csv", "id,text\n1,\"a,b\"\n2,\"open\n3,c\n", 2, 0, "line 3"),
        ("a.csv", "Export\nid,name\n1,Ann\n", 2, 1, "'Export'"),
        ("a.csv", "Staff;;\n;;\na;b;c\nd;e;f\n", 3, 2, "'Staff;;'"),
        ("a.csv", "# From: Oslo, Norway\n\nname,city\nAnn,Rome\n", 2, 2, "above the table"),
    ] {
        let found = detected(path, text);
        assert_eq!((found.width, found.skip_lines), (width, skipped), "{text:?}");
        assert!(matches!(&found.warnings[..], [only] if only.contains(warning)), "{found:?}");
    }
}

#[test]
fn a_cut_within_quotes_is_no_mistake_unless_they_swallow_many_rows() {
    for (rows, quoting) in [(1, true), (1000, false)] {
        let text = format!("a,b\n1,x\n2,\"y\n{}", "3,z\n".repeat(rows));
        let found = Dialect::detect("a.csv", text.as_bytes(), true, &CsvOptions::default()).unwrap();
        assert_eq!((found.quoting, found.warnings.is_empty()), (quoting, quoting));
    }
}

#[test]
fn options_replace_the_guesses_and_their_warnings() {
    let options = CsvOptions {
        delimiter: Some(b':'),
        header: Some(true),
        encoding: Some("cp1251".to_owned()),
        quoting: Some(false),
        skip_lines: Some(1),
    };
    let found = Dialect::detect("a.tsv", b"\xff,b\n1:\"2:3\n4:5:6\n", false, &options).unwrap();
    assert_eq!((found.preamble.as_str(), found.width, found.warnings.len()), ("я,b\n", 3, 0));
    assert_eq!(found.facts(), ["separated by ':'", "windows-1251"]);
    assert!(Dialect::detect("a.csv", b"a", false, &CsvOptions { delimiter: Some(b'"'), ..options }).is_err());
}

#[test]
fn changes_outside_of_the_rows_are_named() {
    assert_eq!(
        detected("a.csv", "May\na,b\n1,2\n").changes(&detected("a.csv", "June\r\na;b\r\n1;2\r\n")),
        [
            "The line ends changed from LF to CRLF.",
            "The delimiter changed from commas to semicolons.",
            "The text above the table changed from 'May' to 'June'."
        ]
    );
}

proptest! {
    #[test]
    fn any_text_has_a_dialect(text in "(sep=)?[a1\u{e9}# ,;|\t\r\n\"]{0,60}") {
        prop_assert!(text.starts_with(&detected("a.csv", &text).preamble));
    }
}
