//! The `NaN` and `Infinity` that Python writes into JSON. They pass the parser as strings with a mark.

use std::borrow::Cow;

const WORDS: [&str; 3] = ["NaN", "Infinity", "-Infinity"];
/// Unicode reserves this character for a program's own use.
const MARK: &str = "\u{fdd0}";

/// Returns JSON in which each of the words is a string.
pub(super) fn quote(json: &str) -> Cow<'_, str> {
    let (bytes, mut quoted) = (json.as_bytes(), String::new());
    let (mut at, mut copied, mut is_in_string) = (0_usize, 0_usize, false);
    while let Some(byte) = bytes.get(at) {
        match byte {
            b'\\' => at += 1,
            b'"' => is_in_string = !is_in_string,
            b'N' | b'I' | b'-' if !is_in_string => {
                if let Some(word) = WORDS.into_iter().find(|word| bytes[at..].starts_with(word.as_bytes())) {
                    quoted.extend([&json[copied..at], "\"", MARK, word, "\""]);
                    copied = at + word.len();
                    at = copied - 1;
                }
            }
            _ => {}
        }
        at += 1;
    }
    if copied == 0 { json.into() } else { (quoted + &json[copied..]).into() }
}

/// Undoes [`quote`].
pub(super) fn unquote(json: &str) -> String {
    WORDS.into_iter().fold(json.to_owned(), |json, word| json.replace(&format!("\"{MARK}{word}\""), word))
}
