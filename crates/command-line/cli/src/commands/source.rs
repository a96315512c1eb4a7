//! Reading JSON objects from a file or standard input.

use std::path::Path;

use braid_types::json_keys;
use braid_types::text_file::text_of;
use serde::de::DeserializeOwned;
use serde_json::error::Category;
use tokio::io::AsyncReadExt;

use crate::failure::Failure;
use crate::session::Session;

/// Reads the text of a file; `-` is standard input.
pub(super) async fn read_source(source: &Path, session: &mut Session<'_>) -> Result<String, Failure> {
    let (name, content) = if source.as_os_str() == "-" {
        let mut content = Vec::new();
        let read = session.stdin.read_to_end(&mut content).await;
        read.map_err(Failure::local("read standard input"))?;
        ("standard input".to_owned(), content)
    } else {
        let name = format!("'{}'", source.display());
        let content = tokio::fs::read(source).await.map_err(Failure::local(format!("read {name}")))?;
        (name, content)
    };
    text_of(&content).map(String::from).map_err(|reason| Failure::Usage(format!("{name} {reason}")))
}

/// Parses the JSON objects of `text`: one per line, or the items of one array. Blank lines are skipped.
///
/// # Errors
/// Names the first object that `read` or the parser rejects, by its line or its position in the array. No object
/// may have a key twice.
pub(super) fn parse_objects<W: DeserializeOwned, T>(
    text: &str,
    read: impl Fn(W) -> Result<T, String>,
) -> Result<Vec<T>, Failure> {
    let refuse =
        |place: &str, number: usize, reason: String| Failure::Usage(format!("{place} {number}: {reason}"));
    json_keys::refuse_repeated(text.as_bytes()).map_err(|repeated| Failure::Usage(repeated.to_string()))?;
    if text.trim_start().starts_with('[') {
        let items: Vec<serde_json::Value> =
            serde_json::from_str(text).map_err(|error| refuse("line", error.line(), reason(&error)))?;
        let read = |item| serde_json::from_value(item).map_err(|error| reason(&error)).and_then(&read);
        return (1..)
            .zip(items)
            .map(|(number, item)| read(item).map_err(|error| refuse("item", number, error)))
            .collect();
    }
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty());
    let read = |line| serde_json::from_str(line).map_err(|error| reason(&error)).and_then(&read);
    lines.map(|(number, line)| read(line).map_err(|error| refuse("line", number, error))).collect()
}

/// Returns the parser's message without its line number, which is wrong because the parser sees only one
/// line.
fn reason(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let place = format!(" at line {} column {}", error.line(), error.column());
    let text = text.strip_suffix(&place).unwrap_or(&text);
    match error.classify() {
        Category::Eof => "the JSON object is incomplete; write each object on one line".to_owned(),
        Category::Syntax => format!("{text} at column {}", error.column()),
        _ => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Result<Vec<u8>, String> {
        parse_objects(text, |number: u8| if number == 0 { Err("zero".to_owned()) } else { Ok(number) })
            .map_err(|failure| failure.to_string())
    }

    #[test]
    fn values_come_one_per_line_or_in_an_array() {
        for text in ["1\n2\n3", "\r\n1\r\n\r\n 2 \r\n3\r\n\r\n", "[1,2,3]", "\n[\n1,\n2,\n3\n]\n"] {
            assert_eq!(parsed(text), Ok(vec![1, 2, 3]), "{text:?}");
        }
        assert_eq!(parsed("\n"), Ok(vec![]));
    }

    #[test]
    fn no_object_has_a_key_twice() {
        let refusal = |text: &str| {
            parse_objects(text, Ok::<serde_json::Value, String>).err().map(|failure| failure.to_string())
        };
        let said = "the key 'k' comes a second time in line 2: remove one of the two";
        assert_eq!(refusal("{\"k\": 1}\n{\"metadata\": {\"k\": 1, \"k\": 2}}").as_deref(), Some(said));
        assert_eq!(refusal("[{\"k\": 1,\n\"k\": 2}]").as_deref(), Some(said));
        assert_eq!(refusal("{\"k\": 1}\n{\"k\": 2}"), None);
    }

    #[test]
    fn a_wrong_value_is_named_by_its_place_once() {
        for (text, said) in [
            ("1\n\n0", "line 3: zero"),
            ("1\r\n\r\n2,", "line 3: trailing characters at column 2"),
            ("\"a\n", "line 1: the JSON object is incomplete; write each object on one line"),
            ("[1,\n0]", "item 2: zero"),
            ("[1,\n\n2,]", "line 3: trailing comma at column 3"),
            ("1\n\"a\"", "line 2: invalid type: string \"a\", expected u8"),
        ] {
            assert_eq!(parsed(text).unwrap_err(), said);
        }
    }
}
