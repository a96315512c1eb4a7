//! The files that people write, and Parquet's footers.

use std::sync::Arc;

use ::parquet::file::writer::SerializedFileWriter;
use ::parquet::schema::parser::parse_message_type;
use proptest::prelude::*;

use crate::condition::Condition;
use crate::*;

const ACTION: &str = "name: guard\non:\n  pre-merge:\n    branches: [main]\nhooks:\n  - id: ask\n    type: webhook\n    \
    properties:\n      url: http://hooks.test/\n";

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
fn a_wrong_action_is_refused_by_its_cause() {
    let aliases: String = (1..30).map(|n| format!("a{n}: &a{n} [*a{0}, *a{0}, *a{0}]\n", n - 1)).collect();
    for (content, cause) in [
        (String::new(), "'name' is missing"),
        (ACTION.replace("  pre-merge", "\tpre-merge"), "not valid YAML"),
        (ACTION.replace("pre-merge", "pre_merge"), "'pre_merge' is no event"),
        (ACTION.replace("pre-merge", "pre-create-tag"), "cannot have 'branches'"),
        (ACTION.replace("[main]", "['[a']"), "not a valid pattern"),
        (ACTION.replace("webhook", "python"), "the type 'python'"),
        (ACTION.replace("url", "uri"), "hook 1: 'url' is missing"),
        (format!("{ACTION}      timeout: 30\n"), "not a time with a unit"),
        (format!("{ACTION}    if: always()\n"), "'if: always()'"),
        (format!("{ACTION}name: twice\n"), "not valid YAML"),
        (format!("{ACTION}---\n{ACTION}"), "several YAML documents"),
        (format!("{ACTION}a0: &a0 x\n{aliases}"), "not valid YAML"),
        (format!("{ACTION}deep: {}", "[".repeat(100_000)), "not valid YAML"),
    ] {
        let error = Action::parse(content.as_bytes()).unwrap_err();
        assert!(error.contains(cause), "{error}");
    }
    assert!(Action::parse(b"name: caf\xe9").unwrap_err().contains("UTF-8"));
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

fn footer(columns: &str) -> Vec<u8> {
    let schema = Arc::new(parse_message_type(&format!("message table {{ {columns} }}")).unwrap());
    let file = SerializedFileWriter::new(Vec::new(), schema, Arc::default()).unwrap().into_inner().unwrap();
    let length = footer_bytes(&file, file.len() as u64).unwrap() + FOOTER_END_BYTES;
    file[file.len() - length as usize..].to_vec()
}

const COLUMNS: &str = "required int64 id; optional binary name (STRING); \
    optional group tags (LIST) { repeated group list { optional int32 element; } }";

#[test]
fn a_schema_may_add_optional_columns_and_nothing_else() {
    let earlier = Schema::parse(&footer(COLUMNS)).unwrap();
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
        let later = Schema::parse(&footer(&COLUMNS.replace(from, to))).unwrap();
        assert_eq!(later.breaks(&earlier).as_deref(), fault);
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
        if let Ok(schema) = Schema::parse(&damaged(footer(COLUMNS))) {
            prop_assert_eq!(schema.breaks(&schema), None);
        }
        prop_assert!(Action::parse(&damaged(ACTION.into())).map_or_else(|error| !error.is_empty(), |action| !action.name.is_empty()));
    }
}
