//! Key results of scripts. `tests/compatibility/referee/lakefs/lua` compares many more with lakeFS's server.

use std::io::Write;
use std::sync::Arc;

use mlua::Lua;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;
use proptest::prelude::*;

use super::footer::Download;
use super::runtime::{self, Dialect, Settings};
use super::{script_warnings, validate_script};

const MEMORY: usize = 8 << 20;

fn state(dialect: Dialect) -> Lua {
    let lua = runtime::create(Settings { dialect, memory: MEMORY, reads_schemas: true }).unwrap();
    for name in
        "encoding/json encoding/yaml encoding/base64 encoding/parquet net/url regexp time strings path"
            .split(' ')
    {
        run(&lua, &format!("{} = require('{name}')", name.rsplit('/').next().unwrap())).unwrap();
    }
    lua
}

fn run(lua: &Lua, script: &str) -> Result<bool, String> {
    let ended = runtime::compile(lua, runtime::NAME, script.as_bytes()).and_then(|script| script.call(()));
    ended.map_err(|error| runtime::reason(&error, MEMORY))
}

/// Each line is an expression that must be true.
fn assert_all(dialect: Dialect, lines: &str) {
    let lua = state(dialect);
    let results = lines.lines().map(|line| (line.trim(), run(&lua, &format!("return {line}"))));
    assert_eq!(results.filter(|(_, result)| *result != Ok(true)).collect::<Vec<_>>(), []);
}

#[test]
fn find_takes_plain_text_in_actions() {
    assert_all(
        Dialect::LakeFs,
        r#"string.find("raw-pii/a", "raw-pii/") == 1
        ("a/raw-pii/"):find("raw-pii/", 2) == 3
        not ("abc"):find(".")
        ("abc"):find("b.", 1, false) == 2
        ("a1"):match("%d") == "1""#,
    );
}

#[test]
fn required_checks_keep_the_meaning_of_their_release() {
    assert_all(
        Dialect::Standard,
        r#"("a.csv"):find("%.csv$") == 2
        10 / 5 .. "" == "2.0"
        ("É"):lower() == "É"
        json.unmarshal("[9007199254740993]")[1] .. "" == "9007199254740993"
        json.marshal({"<", 2.0}) == '["<",2]\n'
        regexp.match([[(?x) ^ \w+ $]], "größe")
        yaml.unmarshal("2024: a")["2024"] == "a"
        url.parse("s3://bucket/100%").path == "/100%"
        path.extract_dir_name("a/../b/c") == "a/../b""#,
    );
}

#[test]
fn numbers_and_texts_are_those_of_lakefs() {
    assert_all(
        Dialect::LakeFs,
        r#""part-" .. 10 / 5 == "part-2"
        table.concat({4 / 2, 1e15, 1 / 0}, " ") == "2 1e+15 +Inf"
        ("%s %d %g %3s"):format(4 / 2, 3, 1234567, "é") == "2 3 1.234567e+06   é"
        ("a"):gsub("a", function() return 2 end) == "2"
        path.join("/", "a", 4 / 2) == "a/2"
        9223372036854775807 + 1 > 0 and "9223372036854775807" + "1" > 0
        not pcall(function() return "1e999" + 1 end)
        ("abcde"):sub(1, 5 / 2) == "ab"
        ("TÉLÉPHONE"):lower() == "téléphone" and ("ß"):upper() == "ß"
        load("return a .. ''", "chunk", "t", {a = 2})() == "2"
        7 // 2 == 3 and 6 & 3 == 2 and math.type(1) == "integer""#,
    );
}

#[test]
fn next_goes_on_from_a_computed_index() {
    assert_all(
        Dialect::LakeFs,
        r#"next({"a", "b"}, 1) == 2 and next({"a", "b"}, 1 + 1) == nil
        next({["1"] = "a"}, "1") == nil and next({[1.5] = "a"}, 1.5) == nil
        next({[false] = "a"}, false) == nil and next({"a"}) == 1"#,
    );
}

#[test]
fn operands_of_a_concatenation_end_where_lua_ends_them() {
    let lua = state(Dialect::LakeFs);
    for script in [
        "x = 1 .. 2 y = 3",
        "x = 1 .. 2 (type)(x)",
        "x = 1 .. '2' (type)(x)",
        "local t = {a = {1}} x = t.a[1]..#{0, 0}--..",
        "x = tonumber'1'..('ab'):len()y = 1 .. 1",
        "x = (function(...) return(1).. ... end)(2, 3)",
        "x = false or 3 - 2 .. - -2 ^ 1",
        "x = ({[1 .. 1] = 0x1 .. 20e-1})['11']",
        "x = #[==[\"]==] --[[ ' ]] .. #'\\'.' goto done ::done::",
        "x = ~-2 .. select(1, 2, 1 .. 1)",
    ] {
        assert_eq!(run(&lua, &format!("x = nil {script}\nreturn x == '12'")), Ok(true), "{script}");
    }
}

#[test]
fn errors_name_the_line_of_the_script() {
    let lua = state(Dialect::LakeFs);
    for (script, error) in [
        ("x = 'a' + 1", "attempt to add a 'string' with a 'number'"),
        ("error(404)", "404"),
        ("x = 'a' .. math.ticket", "attempt to concatenate a nil value ('ticket')"),
        ("string.sub(nil, 1)", "bad argument #1 (string expected, got nil)"),
        ("string.format('%s')", "bad argument #2 to 'format' (no value)"),
        ("end, function()", "<eof> expected near 'end'"),
    ] {
        assert_eq!(run(&lua, &format!("\n{script}")), Err(format!("lua:2: {error}")));
    }
}

#[test]
fn regular_expressions_are_those_of_go() {
    assert_all(
        Dialect::LakeFs,
        r#"regexp.match([[\b\d{3}\b]], "番号000です")
        not regexp.match([[^\w+$]], "größe")
        regexp.compile("a.e").find("\255Stra\223e") == "a\223e"
        regexp.match([[^[\w-.]{1,255}$]], "a-b.csv")
        regexp.match("{{.*}}", "{{ a }}")
        #regexp.compile("").find_all("é", -1) == 2
        not pcall(regexp.compile, "a**")"#,
    );
}

#[test]
fn yaml_is_that_of_go() {
    assert_all(
        Dialect::LakeFs,
        r#"yaml.unmarshal("2024: 010")[2024] == 8
        yaml.unmarshal("a: &a {x: 1, y: 1}\nb: {y: 2, <<: *a}").b.y == 2
        select(2, pcall(yaml.unmarshal, "a: 1\na:\n- 2")):match("key 'a' comes a second time in line 2")
        yaml.marshal({a10 = {"no", 1e6}, a2 = "a\nb"}) == 'a2: |-\n    a\n    b\na10:\n    - "no"\n    - 1e+06\n'"#,
    );
}

#[test]
fn times_encodings_and_caught_errors_are_right_in_both_dialects() {
    for dialect in [Dialect::LakeFs, Dialect::Standard] {
        assert_all(
            dialect,
            r#"time.format(1704448800e9, "backup_2006_01_02", "UTC") == "backup_2024_01_05"
            time.parse_iso("1970-01-01T01:00:00.123456+01:00") == 123456000
            time.parse("2006-01", "2024-01") == 1704067200e9
            not pcall(time.parse, "2006-01-02", "2024-1-5")
            json.unmarshal("[944.2351234567891]")[1] == 944.2351234567891
            json.marshal(json.unmarshal("[1,null,2]")) == "[1,null,2]\n"
            not pcall(json.unmarshal, ("["):rep(1e4) .. ("]"):rep(1e4))
            url.build_url("s3", "bucket", "day=1/a b") == "s3://bucket/day=1/a%20b"
            base64.decode("YQ==\n") == "a"
            type(select(2, pcall(json.unmarshal, "{"))) == "string"
            select(2, xpcall(require, type, "azure")) == "string"
            select(2, load("\27Lua", "chunk", "b")):match("attempt to load a binary chunk")"#,
        );
    }
}

#[test]
fn a_parquet_file_that_does_not_fit_gives_its_schema_and_nothing_else() {
    let schema = Arc::new(parse_message_type("message m { required int64 id; }").unwrap());
    let mut end = Vec::new();
    SerializedFileWriter::new(&mut end, schema, Arc::default()).unwrap().close().unwrap();
    let lua = state(Dialect::LakeFs);
    let download = |mebibytes, end: &[u8]| {
        let mut file = Download::new(&lua);
        (0..mebibytes).for_each(|_| file.write_all(&vec![0; 1 << 20]).unwrap());
        file.write_all(end).unwrap();
        file.value().and_then(|file| lua.globals().set("file", file))
    };
    // The second file arrives while the script holds the first. By the third, that is garbage.
    for (mebibytes, fits) in [(5, true), (5, false), (5, true), (40, false)] {
        download(mebibytes, &end).unwrap();
        let size = (mebibytes << 20) + end.len();
        assert_eq!(
            run(&lua, &format!("return parquet.get_schema(file)[1].name == 'id' and #file == {size}")),
            Ok(true)
        );
        for content in ["file:byte()", "strings.has_suffix(file, '1')", "tostring(file)"] {
            let expected = if fits { Ok(true) } else { Err(true) };
            assert_eq!(
                run(&lua, &format!("return {content}")).map_err(|error| error.contains("--hook-memory")),
                expected
            );
        }
    }
    assert!(download(9, b"text").is_err());
}

#[test]
fn validation_names_missing_modules() {
    let validate = |script: &str| validate_script(script.as_bytes(), Dialect::LakeFs);
    let missing = "line 2: Braid has no Lua module 'azure'".to_owned();
    assert_eq!(validate("do end\nlocal a = require 'azure'"), Err(missing.clone()));
    assert_eq!(validate("if args.a then\nrequire([[azure]]) end"), Ok(vec![missing]));
    assert_eq!(validate("require('time') require('a' .. b) x = \"require 'a'\" -- require 'a'"), Ok(vec![]));
    assert_eq!(validate("require('lakefs/catalogexport/glue_exporter')"), Ok(vec![]));
    assert_eq!(validate("xpcall(aws.glue_client, debug.traceback)").unwrap().len(), 1);
}

#[test]
fn validation_warns_where_the_meanings_of_find_differ() {
    for (dialect, meaning) in [(Dialect::LakeFs, "as plain text"), (Dialect::Standard, "as a pattern")] {
        for call in ["string.find(f(a, b), 'raw-pii/')", "p:find('%.csv$', 2)", "p:find'.'", "p:find(args.x)"]
        {
            assert!(script_warnings(call.as_bytes(), dialect)[0].contains(meaning), "{call}");
        }
        for call in ["string.find('a-b', 'pii/')", "p:find('a-b', 1, true)", "compiled.find('a-b')"] {
            assert!(script_warnings(call.as_bytes(), dialect).is_empty(), "{call}");
        }
    }
}

proptest! {
    #[test]
    fn warnings_take_scripts_that_do_not_compile(script in r#"(require|:find|--|[\[\]=(){},"'\\é1. ]){0,12}"#) {
        let calls = script.matches("require").count() + script.matches("find").count();
        prop_assert!(script_warnings(script.as_bytes(), Dialect::LakeFs).len() <= calls);
    }
}
