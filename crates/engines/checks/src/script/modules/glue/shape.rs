//! Converts documents between a script and Glue.
//!
//! lakeFS passes them through the structs of AWS's SDK for Go, and scripts depend on what that does: names match in any case,
//! unknown fields are dropped, times are RFC 3339 instead of seconds, and some missing fields read as 0, false or "".

use jiff::Timestamp;
use serde_json::{Map, Value};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Direction {
    ToGlue,
    ToScript,
}

/// The type of a value in Glue's API.
pub(super) enum Shape {
    Text,
    Boolean,
    Int32,
    Int64,
    Time,
    /// A map from strings to strings.
    TextMap,
    List(&'static Shape),
    Record(&'static [Fields]),
    /// It is passed on as it is.
    Any,
}

/// Fields of one type, whose names are separated by blanks.
pub(super) struct Fields(pub(super) &'static str, pub(super) Shape, pub(super) Presence);

/// What it means that a field is missing or null.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Presence {
    Optional,
    /// A script must give it.
    Required,
    /// It is the same as its type's zero, which a script gets and Glue is not sent.
    Zero,
    /// It is the same as its type's zero, which both get.
    SentZero,
    /// Only Glue gives it, and it is never sent back.
    Unsent,
}

/// A value that does not fit its shape. It never quotes the value, which may hold a secret.
#[derive(Debug)]
pub(super) struct Mismatch {
    /// The names of the fields that lead to it, from the innermost.
    path: Vec<&'static str>,
    expected: &'static str,
}

impl Mismatch {
    /// Returns a sentence about the document `what`.
    pub(super) fn within(mut self, what: &str) -> String {
        self.path.reverse();
        match self.path.join(".") {
            path if path.is_empty() => format!("{what} must be {}", self.expected),
            path => format!("'{path}' of {what} must be {}", self.expected),
        }
    }
}

impl Shape {
    /// Null counts as the type's zero.
    pub(super) fn convert(&self, value: &Value, direction: Direction) -> Result<Value, Mismatch> {
        let zero = self.zero();
        let value = if value.is_null() { &zero } else { value };
        let converted = match (self, value) {
            (Self::Text, Value::String(_)) | (Self::Boolean, Value::Bool(_)) | (Self::Any, _) => {
                Some(value.clone())
            }
            (Self::Int32, _) => {
                value.as_i64().filter(|number| i32::try_from(*number).is_ok()).map(Value::from)
            }
            (Self::Int64, _) => value.as_i64().map(Value::from),
            (Self::Time, _) => time(value, direction),
            (Self::TextMap, Value::Object(entries)) => {
                let entry = |(key, value): (&String, _)| {
                    Some((key.clone(), Self::Text.convert(value, direction).ok()?))
                };
                entries.iter().map(entry).collect()
            }
            (Self::List(shape), Value::Array(items)) => {
                return items.iter().map(|item| shape.convert(item, direction)).collect();
            }
            (Self::Record(fields), Value::Object(given)) => return record(fields, given, direction),
            _ => None,
        };
        converted.ok_or_else(|| Mismatch { path: Vec::new(), expected: self.description(direction) })
    }

    fn zero(&self) -> Value {
        match self {
            Self::Text => "".into(),
            Self::Boolean => false.into(),
            Self::Int32 | Self::Int64 => 0.into(),
            Self::Record(_) => Map::new().into(),
            Self::Time | Self::TextMap | Self::List(_) | Self::Any => Value::Null,
        }
    }

    fn description(&self, direction: Direction) -> &'static str {
        match self {
            Self::Text => "a string",
            Self::Boolean => "true or false",
            Self::Int32 => "a whole number of 32 bits",
            Self::Int64 => "a whole number",
            Self::Time if direction == Direction::ToGlue => "a time such as 2026-01-31T12:00:00Z",
            Self::Time => "a number of seconds",
            Self::TextMap => "a mapping whose values are strings: put numbers and booleans in quotes",
            Self::List(_) => "a list",
            Self::Record(_) | Self::Any => "a mapping",
        }
    }
}

fn record(fields: &[Fields], given: &Map<String, Value>, direction: Direction) -> Result<Value, Mismatch> {
    let mut converted = Map::new();
    for Fields(names, shape, presence) in fields {
        for name in names.split_whitespace() {
            let found = given.iter().rfind(|(key, value)| key.eq_ignore_ascii_case(name) && !value.is_null());
            let value = field(shape, *presence, found.map(|(_, value)| value), direction);
            let value = value.map_err(|mut mismatch| {
                mismatch.path.push(name);
                mismatch
            })?;
            converted.extend(value.map(|value| (name.to_owned(), value)));
        }
    }
    Ok(converted.into())
}

/// Returns `None` for a field that is left out.
fn field(
    shape: &Shape,
    presence: Presence,
    given: Option<&Value>,
    direction: Direction,
) -> Result<Option<Value>, Mismatch> {
    let value = given.map(|value| shape.convert(value, direction)).transpose()?;
    match (presence, direction) {
        (Presence::Required, Direction::ToGlue) if value.is_none() => {
            Err(Mismatch { path: Vec::new(), expected: "given" })
        }
        (Presence::Unsent, Direction::ToGlue) => Ok(None),
        (Presence::Optional | Presence::Required | Presence::Unsent, _) => Ok(value),
        (Presence::Zero, Direction::ToGlue) => Ok(value.filter(|value| *value != shape.zero())),
        (Presence::Zero | Presence::SentZero, _) => Ok(value.or_else(|| Some(shape.zero()))),
    }
}

/// Times keep their milliseconds.
fn time(value: &Value, direction: Direction) -> Option<Value> {
    Some(match direction {
        Direction::ToGlue => {
            (value.as_str()?.parse::<Timestamp>().ok()?.as_millisecond() as f64 / 1e3).into()
        }
        Direction::ToScript => {
            Timestamp::from_millisecond((value.as_f64()? * 1e3) as i64).ok()?.to_string().into()
        }
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::shapes::{GET_TABLE_OUTPUT, TABLE_INPUT};
    use super::Direction::{ToGlue, ToScript};

    #[test]
    fn a_table_that_was_read_is_an_input_again() {
        let stored = json!({"Name": "t", "LastAccessTime": 1.5, "Parameters": {"a": "1"}});
        let mut answer = json!({"Table": stored});
        answer["Table"]["CreateTime"] = 60.into();
        let read = &GET_TABLE_OUTPUT.convert(&answer, ToScript).unwrap()["Table"];
        assert_eq!((&read["CreateTime"], &read["Retention"]), (&json!("1970-01-01T00:01:00Z"), &json!(0)));
        assert_eq!(TABLE_INPUT.convert(read, ToGlue).unwrap(), stored);
    }

    #[test]
    fn a_mismatch_names_its_field_and_not_its_value() {
        let said = |input| TABLE_INPUT.convert(&input, ToGlue).unwrap_err().within("it");
        assert_eq!(said(json!([])), "it must be a mapping");
        assert_eq!(
            said(json!({"name": "t", "storagedescriptor": {"Columns": [{"Type": "int"}]}})),
            "'StorageDescriptor.Columns.Name' of it must be given"
        );
        assert_eq!(
            said(json!({"Name": "t", "Retention": "secret"})),
            "'Retention' of it must be a whole number of 32 bits"
        );
    }
}
