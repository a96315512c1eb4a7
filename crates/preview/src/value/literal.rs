//! The values that tables keep as text: those of partitions, and defaults.

use jiff::Timestamp;
use jiff::civil::{DateTime, Time};

use super::show::EPOCH;
use super::{Temporal, Value};

impl<'a> Value<'a> {
    /// Reads a value of a type of Iceberg or Delta. What does not fit its type stays text.
    pub(crate) fn literal(text: Option<&'a str>, kind: &str) -> Self {
        text.map_or(Self::Null, |text| typed(text, kind).unwrap_or(Self::Text(text.as_bytes().into())))
    }

    /// Returns whether a stored value is that of a literal, whose type may have been widened since.
    pub(crate) fn equals_literal(&self, literal: &Value) -> bool {
        match (self, literal) {
            (Self::Float(stored), Value::Double(_)) => Value::Double((*stored).into()).order(literal).is_eq(),
            _ => self.order(literal).is_eq(),
        }
    }
}

fn typed<'a>(text: &'a str, kind: &str) -> Option<Value<'a>> {
    let local = || Some(text.parse::<DateTime>().ok()?.duration_since(EPOCH).as_nanos());
    let instant = || text.parse().ok().map(Timestamp::as_nanosecond).or_else(local);
    Some(match kind.split('(').next()? {
        "boolean" => Value::Boolean(text.parse().ok()?),
        "byte" | "short" | "int" | "integer" | "long" => Value::Decimal(text.parse().ok()?, 0),
        "decimal" => Value::number(text.as_bytes())?,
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
