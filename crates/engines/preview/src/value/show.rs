//! Values as text.

use jiff::SignedDuration;
use jiff::civil::{DateTime, date};

use super::number::with_point;
use super::{DAY_NANOS, SECOND_NANOS, Temporal, Value, json_text};
use crate::table::cell;

pub(super) const EPOCH: DateTime = date(1970, 1, 1).at(0, 0, 0, 0);
/// More items of a list than fit into a cell.
const CELL_ITEMS: usize = 512;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    Cell,
    Whole,
}

impl Value<'_> {
    /// Returns as much as fits into a cell; `None` for null.
    pub(crate) fn to_cell(&self) -> Option<String> {
        (!self.is_null()).then(|| cell(&self.text(Extent::Cell)))
    }

    /// Returns all of it.
    pub(crate) fn to_text(&self) -> String {
        self.text(Extent::Whole)
    }

    fn text(&self, extent: Extent) -> String {
        let nested = |value: &Value| match value {
            Value::Text(bytes) => format!("{:?}", escaped(bytes)),
            other => other.text(extent),
        };
        let most = if extent == Extent::Cell { CELL_ITEMS } else { usize::MAX };
        let joined =
            |items: &mut dyn Iterator<Item = String>| items.take(most).collect::<Vec<_>>().join(", ");
        match self {
            Self::Null => "null".to_owned(),
            Self::Boolean(value) => value.to_string(),
            Self::Decimal(digits, scale) => {
                with_point(*digits < 0, &digits.unsigned_abs().to_string(), *scale)
            }
            Self::Float(value) => format!("{value:?}"),
            Self::Double(value) => format!("{value:?}"),
            Self::Number(text, _) => text.to_string(),
            Self::Text(bytes) => escaped(bytes),
            Self::Binary(bytes) => binary(bytes, extent),
            Self::Uuid(bytes) => {
                [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex::encode(&bytes[part])).join("-")
            }
            Self::Time(_, i128::MAX) => "infinity".to_owned(),
            Self::Time(_, i128::MIN) => "-infinity".to_owned(),
            Self::Time(temporal, nanos) => time(*temporal, *nanos).unwrap_or_else(|| format!("{nanos} ns")),
            Self::List(items) => format!("[{}]", joined(&mut items.iter().map(nested))),
            Self::Struct(fields) => {
                let mut fields = fields.iter().map(|(name, value)| format!("{name}: {}", nested(value)));
                format!("{{{}}}", joined(&mut fields))
            }
            Self::Map(entries) => {
                let mut entries =
                    entries.iter().map(|[key, value]| format!("{}: {}", nested(key), nested(value)));
                format!("{{{}}}", joined(&mut entries))
            }
            Self::Variant(content) => json_text::of(content),
            Self::Undecoded(stored) => format!("(not decoded) {}", stored.text(extent)),
        }
    }
}

/// Writes bytes that are not UTF-8 like `\xe9`, so that different ones look different.
fn escaped(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().escape_ascii().map(char::from));
    }
    text
}

fn binary(bytes: &[u8], extent: Extent) -> String {
    match str::from_utf8(bytes) {
        Ok(text) if !text.contains(char::is_control) => text.to_owned(),
        _ if bytes.len() <= 32 || extent == Extent::Whole => format!("0x{}", hex::encode(bytes)),
        _ => format!("{} bytes", bytes.len()),
    }
}

fn time(temporal: Temporal, nanos: i128) -> Option<String> {
    let second = i128::from(SECOND_NANOS);
    let duration = SignedDuration::new((nanos / second).try_into().ok()?, (nanos % second) as i32);
    let format = match temporal {
        Temporal::Date => "%F",
        Temporal::Local => "%F %T%.f",
        Temporal::Utc => "%F %T%.f UTC",
        Temporal::TimeOfDay if (0..DAY_NANOS.into()).contains(&nanos) => "%T%.f",
        Temporal::TimeOfDay | Temporal::Duration => {
            let size = if nanos < 0 { duration.checked_neg()? } else { duration };
            return Some(format!("{}{size:#}", if nanos < 0 { "-" } else { "" }));
        }
    };
    Some(EPOCH.checked_add(duration).ok()?.strftime(format).to_string())
}
