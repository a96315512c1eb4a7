//! The values that tables keep in their metadata: those of partitions, and defaults.

use jiff::Timestamp;
use jiff::civil::{DateTime, Time};
use serde_json::Value as Json;

use super::show::EPOCH;
use super::{DAY_NANOS, Temporal, Value};
use crate::job::{Field, Literal};

impl<'a> Value<'a> {
    /// Reads a value by the type that Iceberg or Delta gives its field. What does not fit the type is [`Value::Undecoded`].
    pub(crate) fn literal(literal: &'a Literal, field: &'a Field) -> Self {
        let kind = field.kind.as_str();
        let (decoded, stored) = match literal {
            Literal::Null => return Self::Null,
            Literal::Text(text) => (from_text(text, kind), Self::Text(text.as_bytes().into())),
            Literal::Integer(number) => (from_integer(*number, kind), Self::Decimal((*number).into(), 0)),
            Literal::Bytes(bytes) => (from_bytes(bytes, kind), Self::Binary(bytes.into())),
            Literal::Json(text) => {
                let decoded = serde_json::from_str(text).ok().and_then(|json| from_json(&json, field));
                (decoded, Self::Text(text.as_bytes().into()))
            }
            Literal::Malformed => (None, Self::Null),
        };
        decoded.unwrap_or_else(|| Self::Undecoded(Box::new(stored)))
    }

    /// Returns whether a stored value is that of a literal, whose type may have been widened since.
    pub(crate) fn equals_literal(&self, literal: &Value) -> bool {
        match (self, literal) {
            (Self::Float(stored), Value::Double(_)) => Value::Double((*stored).into()).order(literal).is_eq(),
            (Self::Double(stored), Value::Float(value)) => *stored == f64::from(*value),
            (Self::Binary(stored), Value::Uuid(value)) => **stored == *value,
            _ => self.order(literal).is_eq(),
        }
    }
}

/// Returns the name of a type without its parameters.
fn family(kind: &str) -> &str {
    kind.split(['(', '[', '<']).next().unwrap_or_default()
}

fn from_text(text: &str, kind: &str) -> Option<Value<'static>> {
    let local = || Some(text.parse::<DateTime>().ok()?.duration_since(EPOCH).as_nanos());
    let instant = || text.parse().ok().map(Timestamp::as_nanosecond).or_else(local);
    Some(match family(kind) {
        "string" | "varchar" | "char" => Value::Text(text.as_bytes().to_vec().into()),
        "binary" => Value::Binary(text.as_bytes().to_vec().into()),
        "boolean" => Value::Boolean(text.to_ascii_lowercase().parse().ok()?),
        "byte" | "short" | "int" | "integer" | "long" => Value::Decimal(text.parse().ok()?, 0),
        "decimal" => Value::number(text.as_bytes())?.to_scalar()?,
        "float" => Value::Float(text.parse().ok()?),
        "double" => Value::Double(text.parse().ok()?),
        "date" => Value::Time(Temporal::Date, local()?),
        "time" => {
            Value::Time(Temporal::TimeOfDay, text.parse::<Time>().ok()?.duration_since(Time::MIN).as_nanos())
        }
        "timestamp" | "timestamp_ns" | "timestamp_ntz" => Value::Time(Temporal::Local, instant()?),
        "timestamptz" | "timestamptz_ns" => Value::Time(Temporal::Utc, instant()?),
        "uuid" => Value::Uuid(hex::decode(text.replace('-', "")).ok()?.try_into().ok()?),
        _ => return None,
    })
}

fn from_integer(number: i64, kind: &str) -> Option<Value<'static>> {
    let time = |temporal, nanos: i64| Value::Time(temporal, i128::from(number) * i128::from(nanos));
    Some(match kind {
        "int" | "long" => Value::Decimal(number.into(), 0),
        "date" => time(Temporal::Date, DAY_NANOS),
        "time" => time(Temporal::TimeOfDay, 1000),
        "timestamp" => time(Temporal::Local, 1000),
        "timestamptz" => time(Temporal::Utc, 1000),
        "timestamp_ns" => time(Temporal::Local, 1),
        "timestamptz_ns" => time(Temporal::Utc, 1),
        _ => return None,
    })
}

fn from_bytes<'a>(bytes: &'a [u8], kind: &str) -> Option<Value<'a>> {
    Some(match (family(kind), bytes.len()) {
        ("string", _) => Value::Text(bytes.into()),
        ("binary" | "fixed", _) => Value::Binary(bytes.into()),
        ("boolean", 1) => Value::Boolean(bytes != [0]),
        ("float" | "double", 4) => Value::Float(f32::from_le_bytes(bytes.try_into().ok()?)),
        ("double", 8) => Value::Double(f64::from_le_bytes(bytes.try_into().ok()?)),
        ("uuid", 16) => Value::Uuid(bytes.try_into().ok()?),
        // Some writers store its text.
        ("uuid", 36) => from_text(str::from_utf8(bytes).ok()?, kind)?,
        ("decimal", 1..=16) => Value::big_endian(bytes, kind.split([',', ')']).nth(1)?.trim().parse().ok()?),
        _ => return None,
    })
}

/// In Iceberg's JSON, bytes are hexadecimal, and a struct has its fields by their ids.
fn from_json<'a>(json: &Json, field: &'a Field) -> Option<Value<'a>> {
    let all = |items: &Json, field: &'a Field| -> Option<Vec<_>> {
        items.as_array()?.iter().map(|item| from_json(item, field)).collect()
    };
    match (json, family(&field.kind), &field.children[..]) {
        (Json::Null, ..) => Some(Value::Null),
        (Json::String(text), "binary" | "fixed", _) => Some(Value::Binary(hex::decode(text).ok()?.into())),
        (Json::String(text), ..) => from_text(text, &field.kind),
        (Json::Bool(_) | Json::Number(_), ..) => from_text(&json.to_string(), &field.kind),
        (Json::Array(_), "list", [element]) => all(json, element).map(Value::List),
        (Json::Object(_), "map", [key, value]) => {
            let keys = all(&json["keys"], key)?;
            let values = all(&json["values"], value).filter(|values| values.len() == keys.len())?;
            Some(Value::Map(keys.into_iter().zip(values).map(<[_; 2]>::from).collect()))
        }
        (Json::Object(given), "struct", members) => {
            let member = |member: &'a Field| {
                let value = match given.get(&member.id?.to_string()) {
                    Some(json) => from_json(json, member)?,
                    None => {
                        Some(Value::literal(&member.default, member)).filter(|value| !value.is_undecoded())?
                    }
                };
                Some((member.name.as_str().into(), value))
            };
            members.iter().map(member).collect::<Option<_>>().map(Value::Struct)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn field(name: &str, kind: &str, id: i32) -> Field {
        Field { name: name.to_owned(), kind: kind.to_owned(), id: Some(id), ..Field::default() }
    }

    fn json(text: &str) -> Literal {
        Literal::Json(text.to_owned())
    }

    #[test]
    fn a_value_is_read_by_the_type_of_its_column_or_not_at_all() {
        for (kind, literal, shown) in [
            ("date", Literal::Integer(-1), "1969-12-31"),
            ("timestamptz", Literal::Integer(-1), "1969-12-31 23:59:59.999999 UTC"),
            ("timestamp_ns", Literal::Integer(1), "1970-01-01 00:00:00.000000001"),
            ("decimal(9, 2)", Literal::Bytes(vec![0xff, 0xfb]), "-0.05"),
            ("double", Literal::Bytes(1.5_f32.to_le_bytes().into()), "1.5"),
            ("boolean", Literal::Bytes(vec![1]), "true"),
            ("binary", Literal::Bytes(vec![0xff, 0]), "0xff00"),
            ("fixed[2]", json(r#""FF00""#), "0xff00"),
            ("long", json("9007199254740993"), "9007199254740993"),
            ("string", json(r#""00ff""#), "00ff"),
            ("long", Literal::Text("seven".to_owned()), "(not decoded) seven"),
            ("string", Literal::Integer(7), "(not decoded) 7"),
            ("geometry", json(r#""POINT (1 2)""#), r#"(not decoded) "POINT (1 2)""#),
            ("long", Literal::Malformed, "(not decoded) null"),
        ] {
            assert_eq!(Value::literal(&literal, &field("a", kind, 1)).to_text(), shown, "{kind}");
        }
    }

    #[test]
    fn a_nested_default_takes_those_of_its_fields() {
        let list = Field { children: vec![field("element", "date", 4)], ..field("l", "list<date>", 2) };
        let parts = vec![field("key", "string", 6), field("value", "int", 7)];
        let map = Field { children: parts, ..field("m", "map<string, int>", 5) };
        let children = vec![list, Field { default: json("8"), ..field("n", "int", 3) }, map];
        let outer = Field { children, ..field("s", "struct<…>", 1) };
        let given = json(r#"{"2": ["2026-01-31"], "5": {"keys": ["k"], "values": [1]}}"#);
        assert_eq!(Value::literal(&given, &outer).to_text(), r#"{l: [2026-01-31], n: 8, m: {"k": 1}}"#);
        assert!(Value::literal(&json(r#"{"2": ["soon"]}"#), &outer).is_undecoded());
    }
}
