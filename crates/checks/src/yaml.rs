//! YAML as people save it.

use serde_json::{Map, Value};

/// Decodes UTF-8, or UTF-16 with a byte-order mark.
pub(crate) fn text(content: &[u8]) -> Result<String, String> {
    let utf16 = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        let (pairs, odd) = rest.as_chunks();
        String::from_utf16(&pairs.iter().copied().map(unit).collect::<Vec<_>>())
            .ok()
            .filter(|_| odd.is_empty())
    };
    let decoded = match content {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => String::from_utf8(rest.to_vec()).ok(),
    };
    decoded
        .filter(|text| !text.contains('\0'))
        .ok_or_else(|| "it is not text in UTF-8: save it as that".to_owned())
}

/// Parses one document. The library bounds depth and aliases.
pub(crate) fn parse(content: &[u8]) -> Result<Value, String> {
    // In YAML 1.1, the key `on` would be `true`.
    let options = serde_saphyr::options! { strict_booleans: true, with_snippet: false };
    let documents: Vec<Value> = serde_saphyr::from_multiple_with_options(&text(content)?, options)
        .map_err(|error| format!("it is not valid YAML: {error}"))?;
    let mut documents = documents.into_iter().filter(|document| !document.is_null());
    match (documents.next(), documents.next()) {
        (only, None) => Ok(only.unwrap_or_default()),
        _ => Err("it has several YAML documents: give each a file".to_owned()),
    }
}

/// A mapping whose keys are taken one by one.
pub(crate) struct Fields(Map<String, Value>);

impl Fields {
    /// Nothing counts as an empty mapping. `what` names the value in errors.
    pub(crate) fn of(value: Value, what: &str) -> Result<Self, String> {
        match value {
            Value::Null => Ok(Self(Map::new())),
            Value::Object(map) => Ok(Self(map)),
            _ => Err(format!("{what} must be a mapping of keys to values")),
        }
    }

    pub(crate) fn take(&mut self, key: &str) -> Value {
        self.0.remove(key).unwrap_or_default()
    }

    pub(crate) fn mapping(&mut self, key: &str) -> Result<Map<String, Value>, String> {
        Ok(Self::of(self.take(key), &format!("'{key}'"))?.0)
    }

    /// Returns `None` also for an empty text.
    pub(crate) fn text(&mut self, key: &str) -> Result<Option<String>, String> {
        Ok(Some(scalar(self.take(key), key)?).filter(|text| !text.is_empty()))
    }

    pub(crate) fn required(&mut self, key: &str) -> Result<String, String> {
        self.text(key)?.ok_or_else(|| format!("'{key}' is missing"))
    }

    pub(crate) fn switch(&mut self, key: &str) -> Result<bool, String> {
        let parse = |text: String| {
            braid_types::parse_switch(&text).ok_or_else(|| format!("'{key}' must be true or false"))
        };
        self.text(key)?.map_or(Ok(false), parse)
    }

    pub(crate) fn list(&mut self, key: &str) -> Vec<Value> {
        list(self.take(key))
    }

    pub(crate) fn texts(&mut self, key: &str) -> Result<Vec<String>, String> {
        self.list(key).into_iter().map(|value| scalar(value, key)).collect()
    }

    /// Refuses keys that were not taken.
    pub(crate) fn end(self) -> Result<(), String> {
        self.0.keys().next().map_or(Ok(()), |key| Err(format!("'{key}' is not a key that it can have")))
    }
}

/// A single value counts as a list of one.
pub(crate) fn list(value: Value) -> Vec<Value> {
    match value {
        Value::Null => Vec::new(),
        Value::Array(items) => items,
        one => vec![one],
    }
}

pub(crate) fn scalar(value: Value, key: &str) -> Result<String, String> {
    match value {
        Value::Null => Ok(String::new()),
        Value::String(text) => Ok(text),
        Value::Bool(_) | Value::Number(_) => Ok(value.to_string()),
        _ => Err(format!("'{key}' must be a single value; put it in quotes if it begins with '{{' or '['")),
    }
}
