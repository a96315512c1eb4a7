//! The files that people write, and Parquet's footers.

use std::sync::Arc;

use ::parquet::file::writer::SerializedFileWriter;
use ::parquet::schema::parser::parse_message_type;
use braid_preview::{FOOTER_END_BYTES, footer_bytes, schema_elements};
use proptest::prelude::*;
use serde_json::json;

use crate::condition::Condition;
use crate::hook::Kind;
use crate::*;

const ACTION: &str = "name: guard\non:\n  pre-merge:\n    branches: [main]\nhooks:\n  - id: ask\n    type: webhook\n    \
    properties:\n      url: http://hooks.test/\n";

#[test]
fn a_timeout_without_a_unit_is_in_seconds() {
    for (typed, milliseconds) in [("10", 10_000), ("1.5", 1_500), ("0", 0), ("2m", 120_000)] {
        let action = Action::parse(format!("{ACTION}      timeout: {typed}\n").as_bytes()).unwrap();
        assert_eq!(action.hooks[0].hook.timeout.as_millis(), milliseconds);
    }
}

#[test]
fn an_action_is_read_as_editors_save_it() {
    let utf16 =
        |unit: fn(u16) -> [u8; 2]| format!("\u{feff}{ACTION}").encode_utf16().flat_map(unit).collect();
    let saved: [Vec<u8>; 8] = [
        ACTION.replace('\n', "\r\n").into(),
        format!("\u{feff}{ACTION}").into(),
        format!("---\n# é\n{ACTION}...\n").into(),
        format!("{ACTION}unknown: key").into(),
        ACTION.replace("[main]", "main").into(),
        ACTION.replace("\non:", "\n\"on\":").into(),
        utf16(u16::to_le_bytes),
        utf16(u16::to_be_bytes),
    ];
    for content in saved {
        let action = Action::parse(&content).unwrap();
        assert!(action.matches("pre-merge", "main") && !action.matches("pre-merge", "dev"));
        assert_eq!(action.hooks[0].hook, Action::parse(ACTION.as_bytes()).unwrap().hooks[0].hook);
    }
}

#[test]
fn patterns_of_branches_mean_what_they_do_in_go() {
    for (pattern, yes, no) in [
        ("release-*", "release-", "release"),
        ("v?", "v1", "v10"),
        ("[a-c]x", "bx", "dx"),
        ("[^a-c]x", "dx", "bx"),
        ("a.b", "a.b", "axb"),
        (r"a\*", "a*", "ab"),
    ] {
        let action = Action::parse(ACTION.replace("[main]", &format!("['{pattern}']")).as_bytes()).unwrap();
        assert!(action.matches("pre-merge", yes) && !action.matches("pre-merge", no), "{pattern}");
    }
}

#[test]
fn conditions_hold_before_and_after_a_failure() {
    for (text, expected) in [
        ("success()", [true, false]),
        ("failure()", [false, true]),
        ("success() || failure()", [true, true]),
        ("true || true && false", [true, true]),
        ("!(true && failure())", [true, false]),
        ("not success() and true", [false, true]),
        ("success() == false", [false, true]),
    ] {
        assert_eq!(
            [false, true].map(|has_failed| Condition::parse(text).unwrap().holds(has_failed)),
            expected
        );
    }
    for wrong in ["success", "(true", "true true", &"(".repeat(100_000)] {
        Condition::parse(wrong).unwrap_err();
    }
}

fn required(keys: &str) -> Result<Vec<RequiredCheck>, String> {
    parse_required(format!("checks: [{{name: one, branches: main, {keys}}}]").as_bytes())
}

#[test]
fn a_required_check_that_would_guard_less_than_it_seems_to_is_refused() {
    for (keys, cause) in [
        ("type: frozen, path: a", "'path' is not a key"),
        ("type: frozen, paths: /a", "within the branch"),
        ("type: frozen, paths: '*.{csv,txt}'", "braces"),
        ("type: webhook, properties: {url: nope}", "http://"),
        ("type: froze", "the type 'froze'"),
        ("type: max_deleted, percent: 101", "0 to 100"),
        ("type: quota, prefix: 'a/*', objects: 1", "wildcards"),
        ("type: quota", "'objects' or 'bytes'"),
        ("type: attributes, require: {a: 'x)|(y'}", "not a regular expression"),
        ("type: approvals, count: 2, users: [a]", "fewer"),
        ("type: status, status: tests", "'users' is missing"),
        ("type: lua, properties: {script_path: a.lua}", "could replace"),
    ] {
        let error = required(keys).unwrap_err();
        assert!(error.starts_with("check 'one': ") && error.contains(cause), "{error}");
    }
    assert!(parse_required(ACTION.as_bytes()).unwrap_err().contains("only 'checks'"));
}

#[test]
fn paths_name_files_directories_and_patterns() {
    let checks = required("type: frozen, paths: [raw, 'logs/', 'logs/a/', 'tables/**/*.csv']").unwrap();
    let Rule::Frozen(paths) = &checks[0].rule else { panic!() };
    assert!(["raw", "raw/a/b", "logs/a", "tables/a/b/c.csv"].iter().all(|path| paths.contains(path)));
    assert!(!["rawer", "logs", "tables/a.json"].iter().any(|path| paths.contains(path)));
    assert_eq!(paths.prefixes(), ["logs/", "raw", "tables/"]);
}

const SPELLINGS: [&str; 13] = [
    "1.10",
    "2024_01",
    "007",
    "0x10",
    "0o17",
    "1e3",
    "1e999",
    "20240101120000123456789",
    "true",
    "True",
    "no",
    "null",
    "NULL",
];

#[test]
fn a_text_in_a_required_check_stays_as_it_was_typed() {
    for text in SPELLINGS {
        // The comment makes bytes and characters differ.
        let document = format!(
            "# é\nchecks:\n- name: {text}\n  branches: &all [{text}]\n  type: approvals\n  users:\n  - {text} # one\n  \
             groups: *all\n  paths: [{text}, ~]\n- {{name: keys, branches: *all, type: commit_metadata, require: [{text}]}}"
        );
        let checks = parse_required(document.as_bytes()).unwrap();
        let (check, Rule::CommitMetadata(keys)) = (&checks[0], &checks[1].rule) else { panic!() };
        assert!(check.guards(text) && checks[1].guards(text), "{text}");
        assert_eq!([&check.name, &check.users()[0], &check.groups()[0]], [text; 3]);
        assert_eq!(check.paths(), [text, "~"]);
        assert_eq!(keys.lacks(|key| (key == text).then_some("1")), None);
    }
    let checks = required("type: commit_metadata, require: {1.10: +1.10, any: ~}").unwrap();
    let Rule::CommitMetadata(keys) = &checks[0].rule else { panic!() };
    let fits = |value: &str| keys.lacks(|key| ["1.10", "any"].contains(&key).then_some(value)).is_none();
    assert_eq!(["+1.10", "1.1", "+1x10"].map(fits), [true, false, false]);
}

#[test]
fn numbers_and_nothing_keep_their_meaning_where_no_text_is_wanted() {
    let checks = required("type: quota, prefix: null, objects: 0x10, bytes: 1_000").unwrap();
    assert!(matches!(checks[0].rule, Rule::Quota { objects: Some(16), bytes: Some(1000), .. }));
    assert!(
        checks[0].paths().is_empty() && required("type: frozen, paths: ~").unwrap()[0].paths().is_empty()
    );
    let action =
        Action::parse(format!("{}    if: True\n", ACTION.replace("[main]", "null")).as_bytes()).unwrap();
    assert!(action.matches("pre-merge", "any") && action.hooks[0].runs(true));
}

#[test]
fn a_text_in_an_action_stays_as_it_was_typed_and_arguments_keep_their_types() {
    for text in SPELLINGS {
        let more =
            format!("      headers: {{a: {text}, b: }}\n      query_params: {{{text}: [{text}, ~]}}\n");
        let action = Action::parse((ACTION.replace("main", text) + &more).as_bytes()).unwrap();
        assert!(action.matches("pre-merge", text), "{text}");
        let Kind::Webhook(webhook) = &action.hooks[0].hook.kind else { panic!() };
        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        assert_eq!(webhook.headers, [pair("a", text)]);
        assert_eq!(webhook.query, [pair(text, text), pair(text, "~")]);
    }
    let lua = |arguments: &str| required(&format!("type: lua, properties: {{script: x, args: {arguments}}}"));
    let checks = lua("{a: [1.10, 0x10, true, no, ~, '007'], b: {c: -1}}").unwrap();
    let Rule::Hook(Hook { kind: Kind::Lua { arguments, .. }, .. }) = &checks[0].rule else { panic!() };
    assert_eq!(json!(arguments), json!({"a": [1.1, 16, true, "no", null, "007"], "b": {"c": -1}}));
    assert!(lua("{a: 1e999}").unwrap_err().contains("put it in quotes"));
}

#[test]
fn a_mistake_is_refused_when_it_is_set_and_loads_when_it_is_stored() {
    for (keys, cause) in [
        ("name: one, branches: main, type: frozen, paths: 'hr/, ml/'", "list several as [hr/, ml/]"),
        ("name: one, branches: main, type: approvals, paths: 'hr/*,ml/*'", "read as one path"),
        ("name: one, branches: main, type: quota, objects: 1, prefix: 'hr/, ml/'", "a check of its own"),
        ("name: one, branches: 'main, dev', type: frozen", "no branch can match"),
        ("name: one, branches: [+1], type: frozen", "no branch can match"),
        ("name: one, branches: ['.*'], type: frozen", "no branch can match"),
        ("name: +10, branches: main, type: frozen", "its name must be"),
    ] {
        let document = format!("checks: [{{{keys}}}]");
        let error = parse_required(document.as_bytes()).unwrap_err();
        assert!(error.contains(cause), "{error}");
        assert_eq!(parse_stored_required(document.as_bytes()).unwrap().len(), 1);
    }
}

#[test]
fn what_is_probably_a_mistake_is_warned_of() {
    for (keys, doubt) in [
        ("type: frozen, paths: 'hr, ml'", "read as one path"),
        ("type: frozen, paths: hr/ ml/", "read as one path"),
        ("type: frozen, paths: 'hr/ '", "read as one path"),
        ("type: frozen, paths: ' hr'", "with a blank"),
        ("type: frozen, paths: hr//a", "match only themselves"),
        ("type: frozen, paths: ../hr", "match only themselves"),
        (r"type: frozen, paths: 'hr\pay'", "separated by '/'"),
        ("type: frozen, paths: '!tmp/'", "the wildcards are"),
        ("type: frozen, paths: main/hr/", "as in 'hr/'"),
        ("type: append_only, paths: _tables/sales.orders", "write '_tables/sales/orders'"),
        ("type: parquet_schema, paths: _tables/", "does not read"),
        ("type: quota, objects: 1, prefix: 'day=?/'", "no wildcards"),
        ("type: max_deleted, percent: 100", "everything"),
        ("type: approvals, count: 0, users: ada", "needs no approval"),
        ("type: approvals, groups: 'hr, ml'", "'hr, ml' in 'groups'"),
        ("type: status, status: tests, users: 'ci '", "'ci ' in 'users'"),
        ("type: file_endings, allow: 'csv, txt'", "in 'allow'"),
        ("type: attributes, require: 'owner, team'", "in 'require'"),
    ] {
        let warnings = required(keys).unwrap()[0].warnings();
        assert!(matches!(&warnings[..], [one] if one.contains(doubt)), "{keys}: {warnings:?}");
    }
    for keys in [
        "type: frozen",
        "type: frozen, paths: [raw, 'my files/', '**.csv', '_tables/sales/v1.2']",
        "type: quota, objects: 1",
        "type: approvals, users: [Ada Lovelace]",
    ] {
        assert_eq!(required(keys).unwrap()[0].warnings(), Vec::<String>::new());
    }
    let warnings = |branches| Action::parse(ACTION.replace("[main]", branches).as_bytes()).unwrap().warnings;
    assert_eq!(["main, dev", "feature/*", "[main, dev]"].map(|branches| warnings(branches).len()), [1, 1, 0]);
}

#[test]
fn a_directory_of_the_catalog_also_names_the_table() {
    for text in ["_tables/a/t", "_tables/a/t/", "_tables/a/t/*", "_tables/a/t/**", "_tables/a"] {
        let checks = required(&format!("type: frozen, paths: '{text}'")).unwrap();
        let Rule::Frozen(paths) = &checks[0].rule else { panic!() };
        assert!(paths.contains("_tables/a/t") && !paths.contains("_tables/ab/t"), "{text}");
        assert!("_tables/a/t".starts_with(paths.prefixes()[0]), "{text}");
    }
}

fn file_with(columns: &str) -> Vec<u8> {
    let schema = Arc::new(parse_message_type(&format!("message table {{ {columns} }}")).unwrap());
    SerializedFileWriter::new(Vec::new(), schema, Arc::default()).unwrap().into_inner().unwrap()
}

fn schema_of(file: &[u8]) -> Result<Schema, String> {
    let length = footer_bytes(file, file.len() as u64)? + FOOTER_END_BYTES;
    Schema::new(schema_elements(&file[file.len() - length as usize..])?)
}

const COLUMNS: &str = "required int64 id; optional binary name (STRING); \
    optional group tags (LIST) { repeated group list { optional int32 element; } }";

#[test]
fn a_schema_may_add_optional_columns_and_nothing_else() {
    let earlier = schema_of(&file_with(COLUMNS)).unwrap();
    for (from, to, fault) in [
        ("id;", "id; optional double more;", None),
        ("id;", "id; optional group more { required double x; }", None),
        ("optional binary", "required binary", None),
        ("element", "item", None),
        ("id;", "id; required double more;", Some("the new column 'more' is not optional")),
        ("required int64 id;", "", Some("column 'id' is missing")),
        ("required int64", "optional int64", Some("column 'id' is optional INT64, not required INT64")),
        (" (STRING)", "", Some("column 'name' is optional BYTE_ARRAY, not optional BYTE_ARRAY (STRING)")),
        ("int32", "float", Some("column 'tags.list.element' is optional FLOAT, not optional INT32")),
    ] {
        let later = schema_of(&file_with(&COLUMNS.replace(from, to))).unwrap();
        assert_eq!(later.breaks(&earlier).as_deref(), fault);
    }
}

#[test]
fn one_type_from_two_writers_fits() {
    // Each has timestamps with and without a zone, a date, a decimal, integers, a string, a list and a struct.
    let files: [&[u8]; 3] = [
        include_bytes!("fixtures/pyarrow.parquet"),
        include_bytes!("fixtures/polars.parquet"),
        include_bytes!("fixtures/duckdb.parquet"),
    ];
    let schemas = files.map(|file| schema_of(file).unwrap());
    for (earlier, later) in
        schemas.iter().flat_map(|earlier| schemas.iter().map(move |later| (earlier, later)))
    {
        assert_eq!(later.breaks(earlier), None);
    }
}

#[test]
fn another_unit_or_zone_of_timestamps_breaks_a_table() {
    let earlier = schema_of(include_bytes!("fixtures/polars-ms.parquet")).unwrap();
    for (file, kind) in [
        (&include_bytes!("fixtures/polars-ns.parquet")[..], "NANOS, local"),
        (include_bytes!("fixtures/polars-ms-utc.parquet"), "MILLIS, UTC"),
    ] {
        let fault = format!(
            "column 'at' is optional INT64 (TIMESTAMP({kind})), not optional INT64 (TIMESTAMP(MILLIS, local))"
        );
        assert_eq!(schema_of(file).unwrap().breaks(&earlier), Some(fault));
    }
}

proptest! {
    #[test]
    fn damaged_files_end_in_a_value_or_an_error(changes in prop::collection::vec(any::<(prop::sample::Index, u8)>(), 1..6)) {
        let damaged = |mut bytes: Vec<u8>| {
            for (at, byte) in &changes {
                *at.get_mut(&mut bytes) = *byte;
            }
            bytes
        };
        if let Ok(schema) = schema_of(&damaged(file_with(COLUMNS))) {
            prop_assert_eq!(schema.breaks(&schema), None);
        }
        prop_assert!(Action::parse(&damaged(ACTION.into())).map_or_else(|error| !error.is_empty(), |action| !action.name.is_empty()));
    }
}

mod long {
    use super::*;

    #[test]
    fn a_wrong_action_is_refused_by_its_cause() {
        let aliases: String =
            (1..30).map(|n| format!("a{n}: &a{n} [*a{0}, *a{0}, *a{0}]\n", n - 1)).collect();
        for (content, cause) in [
            (String::new(), "'name' is missing"),
            (ACTION.replace("  pre-merge", "\tpre-merge"), "not valid YAML"),
            (ACTION.replace("pre-merge", "pre_merge"), "'pre_merge' is no event"),
            (ACTION.replace("pre-merge", "pre-create-tag"), "cannot have 'branches'"),
            (ACTION.replace("[main]", "['[a']"), "not a valid pattern"),
            (ACTION.replace("webhook", "python"), "the type 'python'"),
            (ACTION.replace("url", "uri"), "hook 1: 'url' is missing"),
            (format!("{ACTION}      timeout: soon\n"), "not a time with a unit"),
            (format!("{ACTION}    if: always()\n"), "'if: always()'"),
            (format!("{ACTION}name: twice\n"), "not valid YAML: the key 'name' comes a second time in line"),
            (format!("{ACTION}---\n{ACTION}"), "several YAML documents"),
            (format!("{ACTION}a0: &a0 x\n{aliases}"), "aliases can repeat 10000 values"),
            (format!("{ACTION}1: a\n'1': b\n"), "the key '1' comes a second time in line"),
            (format!("{ACTION}deep: {}", "[".repeat(100_000)), "not valid YAML"),
        ] {
            let error = Action::parse(content.as_bytes()).unwrap_err();
            assert!(error.contains(cause), "{error}");
        }
        assert!(Action::parse(b"name: caf\xe9").unwrap_err().contains("UTF-8"));
    }
}
