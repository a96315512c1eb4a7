//! Tests of query matching, with and without an index.

use std::sync::Arc;

use braid_tree::{RangeDescriptor, Record};
use braid_types::{AddressType, ChecksumSource, Entry, RangeId, SearchOrder, Time};
use bytes::Bytes;
use proptest::proptest;

use crate::builder::IndexBuilder;
use crate::index::Index;
use crate::query::Query;
use crate::results::Results;

fn records() -> Vec<Record> {
    let record = |path: &'static str, size, time, content_type: &str, metadata: &[(&str, &str)]| {
        let (metadata, mtime) = (
            metadata.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect(),
            Time::parse_rfc3339(time).unwrap(),
        );
        Record::new(
            path,
            &Entry {
                address: "a".into(),
                address_type: AddressType::Relative,
                size,
                checksum: "c".into(),
                checksum_source: ChecksumSource::Unknown,
                content_type: content_type.into(),
                metadata,
                mtime,
            },
        )
    };
    vec![
        record(
            "a/Cat_01.PNG",
            1_000_000,
            "2026-01-01T00:00:00Z",
            "image/png",
            &[("label", "cat"), ("score.number", "0.50"), ("id.number", "9007199254740993"), ("Type", "pet")],
        ),
        record(
            "b/Größe.txt",
            1 << 20,
            "2026-01-01T23:59:59Z",
            "Text/Plain; charset=utf-8",
            &[
                ("X-Amz-Meta-Label", "big \"cat\""),
                ("score", "10"),
                ("size", "XL"),
                ("raw", "2MB"),
                ("month", "2026-01"),
            ],
        ),
        record(
            "c/cats.re\u{301}sume\u{301}.png",
            0,
            "2026-01-02T00:00:00Z",
            "",
            &[
                ("seen.time", "2026-03-01T01:00:00+01:00"),
                ("due.time", "2026-01-31T15:00:00Z"),
                ("raw.number", "10000000"),
                ("box.json", r#"{"w": 3, "tags": ["x", "y"], "ok": true}"#),
            ],
        ),
    ]
}

fn index() -> Index {
    let mut builder = IndexBuilder::default();
    records().iter().for_each(|record| builder.add(&record.key, &record.entry_view().unwrap()));
    builder.finish()
}

/// Returns the first letters of the matching paths.
fn found(query: &Query) -> String {
    let mut results = Results::new(SearchOrder::Path, None, 10);
    results.add_range(&Arc::new(index()).search(query, crate::SearchedRows::default()).unwrap()).unwrap();
    let indexed: String = results.finish().0.iter().map(|hit| char::from(hit.path[0])).collect();
    let scanned =
        records().into_iter().filter(|record| query.matches(&record.key, &record.entry_view().unwrap()));
    assert_eq!(
        indexed,
        scanned.map(|record| char::from(record.key[0])).collect::<String>(),
        "{}",
        query.text()
    );
    indexed
}

#[test]
fn queries_match_what_the_manual_says() {
    for (expected, queries) in [
        ("abc", &["", "*", "-missing:*"][..]),
        ("", &["label:Cat", "ca", "id=9007199254740992", "score>x", "path:a/ path:b/"]),
        (
            "a",
            &[
                "cat",
                "cat_01.png",
                "label == cat",
                "score:0.5",
                "id>9007199254740992",
                "size:1MB",
                "type:image/*",
                "png AND NOT cats",
            ],
        ),
        (
            "b",
            &[
                "größe",
                r#"label:"big \"cat\"""#,
                r#"label:"big "*"#,
                "score>9",
                "size:>1mb",
                "size=1MiB",
                "attr.size:XL",
                "type:text/plain",
            ],
        ),
        (
            "c",
            &[
                "time>2026-01-01",
                "seen:2026-03-01",
                "seen<2026-03-02",
                "box.w<=3 box.tags:y box.ok:true",
                "box:*",
                "-(path:a OR path:b)",
            ],
        ),
        ("ab", &["time:2026-01-01", "label:*", "score.number>-1", "size>=0.5KB"]),
        ("ac", &["cat*", "label:cat size>0 OR size:0", "score!=10"]),
    ] {
        for query in queries {
            assert_eq!(found(&query.parse().unwrap()), expected, "{query}");
        }
    }
}

#[test]
fn queries_are_understood_as_people_type_them() {
    for (expected, queries) in [
        ("a", &["Label:cat", "Type:pet", "(size = 1 MB)", "size>1 K png"][..]),
        ("b", &["size > 1 MB", "size>0 b", "gro\u{308}ße", "attr.Size:XL", "raw<10MB", "month>=2026-01"]),
        ("b", &[r#"Label:"big "*"#, r#"raw<"3x""#]),
        (
            "c",
            &[
                "résumé",
                "RE\u{301}SU*",
                "raw>3MB",
                "raw > 3 MB",
                "raw:10MB",
                "due:2026-01-31",
                "due<=2026-01-31",
            ],
        ),
        ("", &["due>2026-01-31", "due<2026-01-31", r#"cat "or" png"#, "cat or", "not:1", "or : 1", "resume"]),
    ] {
        for query in queries {
            assert_eq!(found(&query.parse().unwrap()), expected, "{query}");
        }
    }
}

/// Returns whether a search finds an object without attributes at a path, with an index and without.
fn finds(text: &str, path: &str) -> bool {
    let (query, _) = Query::parse_search(text).unwrap();
    let record = &records()[2];
    let (entry, mut builder) = (record.entry_view().unwrap(), IndexBuilder::default());
    builder.add(path.as_bytes(), &entry);
    let marks = Arc::new(builder.finish()).search(&query, crate::SearchedRows::default()).unwrap().marks;
    assert_eq!(marks, [query.matches(path.as_bytes(), &entry)], "{text}");
    marks[0]
}

#[test]
fn a_search_finds_a_name_as_it_was_typed() {
    for name in [
        "year=2026",
        "type=click",
        "Q1 - final.txt",
        "log 12:30.txt",
        "-draft.txt",
        "DO NOT DELETE",
        "Terms and Conditions.pdf",
        "R & D (old",
        "hello!.txt",
        "a=1/b=2/",
    ] {
        assert!(finds(name, &format!("dir/{name}")), "{name}");
    }
    for (text, path) in [
        ("year=2026 csv", "t/year=2026/a.csv"),
        ("year=20*", "t/year=2026/a.csv"),
        ("q1 - FINAL", "Q1 - final.txt"),
        ("café - 1.txt", "cafe\u{301} - 1.txt"),
        ("*10050*", "img0100507.png"),
        (r#"*"É 1"*"#, "cafe\u{301} 12"),
        ("*.png", "a.png.PNG"),
    ] {
        assert!(finds(text, path), "{text}");
    }
}

#[test]
fn names_change_neither_negations_nor_conditions() {
    for (text, path) in [
        ("year=202", "year=2026/a"),
        ("-year=2026", "year=2026/a"),
        ("year!=2026", "year=2026/a"),
        ("attr.year=2026", "year=2026/a"),
        (r#"year="2026""#, "year=2026/a"),
        ("-1", "a_-1"),
        ("NOT used", "not used/a"),
        ("Q1 -final", "Q1 - final.txt"),
        ("*.png", "a.png.txt"),
    ] {
        assert!(!finds(text, path), "{text}");
    }
    let condition: Query = "owner=ada".parse().unwrap();
    assert!(!condition.matches(b"owner=ada/a", &records()[0].entry_view().unwrap()));
    assert!(Query::parse_search("a or b").unwrap().1.unwrap().message().contains("write OR"));
    assert!(Query::parse_search("Size>1MB").is_err());
}

#[test]
fn malformed_queries_are_refused_with_the_reason() {
    for (query, reason) in [
        ("label:", "a value is missing"),
        ("(a", "')' is missing"),
        ("--count", "not an operator"),
        ("a)", "has no '('"),
        ("a OR", "a word or a condition"),
        ("a:\"b", "closing quote"),
        ("size>big", "not a size"),
        ("time>now", "2026-01-31"),
        ("a*.png", "only at the end"),
        ("label:cat or label:dog", "write OR"),
        ("cat And (dog)", "write AND"),
        ("not(label:dog)", "write NOT"),
        ("Size>1MB", "attr.Size"),
        ("Size = 1 MB", "attr.Size"),
        ("Type:image/*", "attr.Type"),
        ("score>0,9", "not a number"),
        ("score<-90%", "not a number"),
        ("length>5m", "not a number"),
        ("seen>2026-01-31T12:00:00", "12:00:00Z"),
        ("seen>2026-02-30", "compared as text"),
        ("time>2026-01-31 12:00", "no blank"),
        ("label:'big cat'", "double quotes"),
        ("label:“cat”", "double quotes"),
        ("score=>1", "'>='"),
        ("label<>cat", "the operators are"),
        ("type:png", "image/png"),
        (r#"type:"text/plain; charset=utf-8""#, "parameters"),
        (&"(".repeat(9_000), "nested"),
        (&"a ".repeat(9_000), "the limit"),
    ] {
        let error = query.parse::<Query>().unwrap_err();
        assert!(error.message().contains(reason), "{query:.20}: {error}");
    }
}

#[test]
fn a_damaged_file_and_that_of_another_range_are_not_read() {
    let range = RangeDescriptor {
        id: RangeId::from_bytes([1; 32]),
        count: 3,
        min_key: Bytes::new(),
        max_key: Bytes::new(),
        size: 0,
        data_bytes: None,
    };
    let file = index().encode(&range.id);
    assert!(Index::decode(&range, &file).is_some());
    assert!(Index::decode(&range, &index().encode(&RangeId::from_bytes([2; 32]))).is_none());
    for at in 0..file.len() {
        let mut flipped = file.to_vec();
        flipped[at] ^= 1;
        assert!(Index::decode(&range, &flipped).or(Index::decode(&range, &file[..at])).is_none());
    }
}

proptest! {
    #[test]
    fn any_text_is_refused_or_has_one_answer(
        text in r#"(label:|size>|score<|path:|Label:|cat|png|1|a|MB|é| | | OR | or |[-()*"\\ö]){0,7}"#
    ) {
        if let Ok(query) = text.parse() {
            found(&query);
        }
        if let Ok((query, _)) = Query::parse_search(&text) {
            found(&query);
        }
    }
}
