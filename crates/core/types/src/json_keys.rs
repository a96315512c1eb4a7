//! Repeated keys in JSON that people write. A parser keeps only the last value of such a key in a map, without a word.

use std::borrow::Cow;
use std::collections::HashSet;
use std::fmt;

/// A key that an object has twice.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct RepeatedKey {
    /// The key, without quotes and escapes.
    pub key: String,
    /// The line in which it comes again, counted from 1.
    pub line: usize,
}

impl RepeatedKey {
    /// Creates it, also for a file of another format, so that all are refused in the same words.
    pub fn new(key: impl Into<String>, line: usize) -> Self {
        Self { key: key.into(), line }
    }
}

impl fmt::Display for RepeatedKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the key '{:.200}' comes a second time in line {}: remove one of the two",
            self.key, self.line
        )
    }
}

impl std::error::Error for RepeatedKey {}

/// Refuses JSON in which any object, at any depth, has a key twice. It does not check that the text is JSON.
///
/// # Errors
/// The first such key.
pub fn refuse_repeated(json: &[u8]) -> Result<(), RepeatedKey> {
    let mut open_objects: Vec<HashSet<Cow<'_, [u8]>>> = Vec::new();
    let mut at = 0;
    while let Some(byte) = json.get(at) {
        let mut length = 1;
        match byte {
            b'{' => open_objects.push(HashSet::new()),
            b'}' => drop(open_objects.pop()),
            b'"' => {
                let Some(quoted) = leading_string(&json[at..]) else { break };
                length = quoted.len();
                let is_key = json[at + length..].trim_ascii_start().starts_with(b":");
                if is_key && open_objects.last_mut().is_some_and(|keys| !keys.insert(unquoted(quoted))) {
                    let line = json[..at].split(|byte| *byte == b'\n').count();
                    return Err(RepeatedKey::new(String::from_utf8_lossy(&unquoted(quoted)), line));
                }
            }
            _ => {}
        }
        at += length;
    }
    Ok(())
}

/// Returns the string with which `text` begins, with both quotes; `None` if it does not end.
fn leading_string(text: &[u8]) -> Option<&[u8]> {
    let mut at = 1;
    loop {
        match text.get(at)? {
            b'"' => return Some(&text[..=at]),
            b'\\' => at += 2,
            _ => at += 1,
        }
    }
}

fn unquoted(quoted: &[u8]) -> Cow<'_, [u8]> {
    let decoded = quoted.contains(&b'\\').then(|| serde_json::from_slice::<String>(quoted).ok()).flatten();
    decoded.map_or(Cow::Borrowed(&quoted[1..quoted.len() - 1]), |text| Cow::Owned(text.into_bytes()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_repeated_key_is_found_at_any_depth_and_in_any_spelling() {
        for (json, key, line) in [
            (r#"{"a": 1, "a": 1}"#, "a", 1),
            ("[{\"a\": {\"b\": [],\r\n\"c\": {\"b\": 1},\n\"b\"\n: 2}}]", "b", 3),
            (r#"{"a": {"a": "}"}, "\u0061": 2}"#, "a", 1),
            (r#"{"\\": "\"", "\\": 2}"#, "\\", 1),
            (r#"{"": 1, "": 2}"#, "", 1),
        ] {
            assert_eq!(refuse_repeated(json.as_bytes()), Err(RepeatedKey::new(key, line)), "{json}");
        }
    }

    proptest! {
        #[test]
        fn equal_values_and_keys_of_other_objects_are_accepted(text in r#"[a"\\{}:,\n é]{0,8}"#) {
            let json = json!([{&text: &text}, {&text: {&text: [&text, &text]}, "z": &text}]);
            prop_assert_eq!(refuse_repeated(json.to_string().as_bytes()), Ok(()));
        }

        #[test]
        fn other_text_makes_no_panic(text in r#"[a"\\{}:, ]{0,12}"#) {
            prop_assert!(refuse_repeated(text.as_bytes()).err().is_none_or(|repeated| repeated.line == 1));
        }
    }
}
