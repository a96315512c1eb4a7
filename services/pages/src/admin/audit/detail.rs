//! The detail of an audit record in words. Settings and policies are recorded as JSON.

use serde_json::{Map, Value};

/// Number of characters that are dropped at most to make a cut record whole.
const DROPPED: usize = 300;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Detail {
    pub(super) text: String,
    /// Names with their values, which can have several lines.
    pub(super) facts: Vec<(String, String)>,
    /// Whether the log has only the beginning.
    pub(super) is_cut: bool,
}

impl Detail {
    pub(super) fn new(recorded: &str) -> Self {
        let whole = serde_json::from_str(recorded).ok();
        let is_cut = whole.is_none();
        match whole.or_else(|| beginning(recorded)) {
            Some(fields) => Self { text: String::new(), facts: facts(&fields), is_cut },
            None => Self { text: recorded.to_owned(), ..Self::default() },
        }
    }
}

fn facts(fields: &Map<String, Value>) -> Vec<(String, String)> {
    let given = fields.iter().filter(|(_, value)| !value.is_null());
    given.map(|(name, value)| (name.replace('_', " "), words(value))).collect()
}

fn words(value: &Value) -> String {
    let text = match value {
        Value::String(text) => text.trim_end().to_owned(),
        Value::Array(items) => {
            let separator = if items.iter().any(Value::is_object) { "\n" } else { ", " };
            items.iter().map(words).collect::<Vec<_>>().join(separator)
        }
        Value::Object(fields) => {
            let field = |(name, value)| format!("{name}: {}", words(value));
            fields.iter().map(field).collect::<Vec<_>>().join("; ")
        }
        other => other.to_string(),
    };
    if text.is_empty() { "none".to_owned() } else { text }
}

/// Reads an object whose end is cut off.
fn beginning(json: &str) -> Option<Map<String, Value>> {
    if !json.starts_with("{\"") {
        return None;
    }
    let ends = json.char_indices().rev().map(|(start, character)| start + character.len_utf8());
    ends.take(DROPPED).find_map(|end| serde_json::from_str(&closed(&json[..end])).ok())
}

/// Closes the string, the arrays and the objects that are open.
fn closed(json: &str) -> String {
    let mut open = Vec::new();
    let mut characters = json.chars();
    while let Some(character) = characters.next() {
        match (open.last().copied(), character) {
            (Some('"'), '\\') => drop(characters.next()),
            (Some(end), _) if end == character => drop(open.pop()),
            (Some('"'), _) => {}
            (_, '"') => open.push('"'),
            (_, '[') => open.push(']'),
            (_, '{') => open.push('}'),
            _ => {}
        }
    }
    json.chars().chain(open.into_iter().rev()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHECKS: &str = r#"{"hooks":null,"patterns":[],"required":"checks:\n  - {name: \"é\"}\n"}"#;

    #[test]
    fn json_becomes_names_and_values_and_other_text_stays() {
        let facts = [("patterns", "none"), ("required", "checks:\n  - {name: \"é\"}")];
        assert_eq!(Detail::new(CHECKS).facts, facts.map(|(name, value)| (name.to_owned(), value.to_owned())));
        let policy = Detail::new(r#"{"statement":[{"action":["a","b"],"effect":"deny"},{"action":["c"]}]}"#);
        assert_eq!(policy.facts[0].1, "action: a, b; effect: deny\naction: c");
        for text in ["", "from 'main'", "{a}", "12"] {
            assert_eq!(Detail::new(text), Detail { text: text.to_owned(), ..Detail::default() });
        }
    }

    #[test]
    fn a_record_is_read_wherever_it_is_cut() {
        for (end, _) in CHECKS.char_indices().skip(2) {
            let detail = Detail::new(&CHECKS[..end]);
            assert!(detail.is_cut && detail.text.is_empty(), "{end}: {detail:?}");
        }
        assert_eq!(Detail::new(&CHECKS[..CHECKS.len() - 5]).facts[1].1, "checks:\n  - {name: \"é\"");
    }
}
