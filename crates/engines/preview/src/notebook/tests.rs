use serde_json::{Value, json};

use super::*;

fn read(cells: &Value) -> Notebook {
    let file = json!({"nbformat": 4, "metadata": {"language_info": {"name": "python"}}, "cells": cells});
    notebook(file.to_string().as_bytes(), &|_, address| Some(format!("/{address}"))).unwrap()
}

fn shown(data: &Value) -> Part {
    let outputs = json!([{"output_type": "display_data", "data": data}]);
    read(&json!([{"cell_type": "code", "outputs": outputs}])).cells[0].parts[1].clone()
}

#[test]
fn cells_keep_their_source_and_outputs() {
    let found = read(&json!([
        {"cell_type": "markdown", "source": ["# A\n", "![b](attachment:b%20c.png)"],
         "attachments": {"b c.png": {"image/png": "AA=="}}},
        {"cell_type": "code", "execution_count": 7, "source": "1 < 2", "outputs": [
            {"output_type": "stream", "name": "stdout", "text": ["a\n", "b\n"]},
            {"output_type": "error", "ename": "E", "evalue": "v", "traceback": ["\u{1b}[31mc", "d"]},
            {"output_type": "error", "ename": "E", "evalue": "v", "traceback": []},
        ]},
        {"cell_type": "raw", "source": "<b>"},
    ]));
    let prose = "<h2 id=\"heading-a\">A</h2>\n<p><img src=\"data:image/png;base64,AA==\" alt=\"b\" loading=\"lazy\"></p>\n";
    let code = vec![
        Part::Code("1 < 2".into()),
        Part::Text("a\nb".into()),
        Part::Error("c\nd".into()),
        Part::Error("E: v".into()),
    ];
    let cells = vec![
        Cell { number: None, parts: vec![Part::Prose(prose.into())] },
        Cell { number: Some(7), parts: code },
        Cell { number: None, parts: vec![Part::Code("<b>".into())] },
    ];
    assert_eq!(found, Notebook { cells, cell_count: 3, language: "python".into(), left_out: None });
}

#[test]
fn an_output_is_shown_in_the_best_form_that_needs_no_script() {
    let script = "<div></div><script>draw()</script>";
    for (data, expected) in [
        (
            json!({"image/png": "AA\n==\n", "text/plain": "a"}),
            Part::Picture("data:image/png;base64,AA==".into()),
        ),
        (
            json!({"image/svg+xml": ["<svg", "/>"]}),
            Part::Picture("data:image/svg+xml;base64,PHN2Zy8+".into()),
        ),
        (json!({"image/png": "\" onload=\"x", "text/plain": "a"}), Part::Text("a".into())),
        (
            json!({"text/html": "<style>b {}</style><b id=c>a</b>", "text/plain": "b"}),
            Part::Html("<b>a</b>".into()),
        ),
        (json!({"text/markdown": "*a*", "text/plain": "b"}), Part::Html("<p><em>a</em></p>\n".into())),
        (json!({"text/html": script, "text/plain": "a"}), Part::Text("a".into())),
        (json!({"text/html": script, "application/vnd.chart+json": {"a": [1]}}), Part::Note(NEEDS_SCRIPT)),
        (json!({"text/latex": "$a_1 \\\\ b$", "text/plain": "<Math>"}), Part::Text("$a_1 \\\\ b$".into())),
    ] {
        assert_eq!(shown(&data), expected);
    }
}

#[test]
fn a_small_file_cannot_make_an_enormous_page() {
    let many = read(&Value::from(vec![json!({"cell_type": "code"}); PARTS + 1]));
    assert_eq!((many.cells.len(), many.cell_count), (PARTS, PARTS + 1));
    let repeated = json!({
        "cell_type": "markdown",
        "source": "![](attachment:a)".repeat(1000),
        "attachments": {"a": {"image/png": "A".repeat(10_000)}},
    });
    assert_eq!(read(&json!([{"cell_type": "code"}, repeated])).cells.len(), 1);
}

#[test]
fn another_file_is_refused_with_the_cause() {
    let cause = |text: &str| notebook(text.as_bytes(), &|_, _| None).unwrap_err();
    assert!(cause(r#"{"nbformat": 3, "worksheets": []}"#).contains("format 4"));
    assert!(cause("{\"cells\": [\n{").contains("line 2"));
    assert!(cause(&format!("{{\"other\": {}", "[".repeat(100_000))).contains("not valid"));
}

#[test]
fn html_beyond_the_limits_gives_way_to_the_plain_form_but_not_for_ever() {
    let data = json!({"text/html": "<b>".repeat(200), "text/plain": "a"});
    assert_eq!(shown(&data), Part::Text("a".into()));
    let cell = json!({"cell_type": "code", "outputs": [{"output_type": "display_data", "data": data}]});
    assert_eq!(read(&Value::from(vec![cell; 20])).cells.len(), SPARE_BYTES / REFUSAL_BYTES);
}

#[test]
fn a_json_output_keeps_its_numbers_and_the_words_that_python_writes() {
    let file = r#"{"metadata": {"loss": NaN}, "cells": [{"cell_type": "code", "source": "\"NaN\\", "outputs": [
        {"output_type": "display_data", "data": {"text/plain": "<JSON>", "application/json": {
            "z": [NaN, -Infinity,
                  1.10, 12345678901234567890123],
            "a": "NaN"
        }}}]}]}"#;
    let json = "{\n  \"z\": [\n    NaN,\n    -Infinity,\n    1.10,\n    12345678901234567890123\n  ],\n  \"a\": \"NaN\"\n}";
    assert_eq!(
        notebook(file.as_bytes(), &|_, _| None).unwrap().cells[0].parts,
        [Part::Code("\"NaN\\".into()), Part::Text(json.into())]
    );
}

#[test]
fn what_is_left_out_is_named() {
    let display =
        |data| json!({"cell_type": "code", "outputs": [{"output_type": "display_data", "data": data}]});
    for (cell, named) in [
        (json!({"cell_type": "markdown", "attachments": {"a": {"text/plain": "b"}}}), "attachments"),
        (display(json!({"application/pdf": "AA==", "text/plain": "a"})), "need a script or a plug-in"),
        (display(json!({"image/png": "?", "text/plain": "a"})), "damaged pictures"),
        (display(json!({"text/html": "<script>a</script>", "text/plain": "a"})), "scripts"),
        (display(json!({"text/html": "<b>".repeat(200), "text/plain": "a"})), "too complex"),
        (display(json!({"text/plain": "a\rb"})), "overwritten"),
    ] {
        let sentence = read(&json!([cell])).left_out.unwrap_or_default();
        assert!(sentence.contains(named), "{sentence:?} lacks {named:?}");
    }
}
