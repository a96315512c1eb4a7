//! Parquet's values as text.

use jiff::SignedDuration;
use jiff::civil::date;
use parquet::basic::{ConvertedType, LogicalType, TimeUnit, Type as Physical};
use parquet::record::Field;
use parquet::schema::types::Type;

use crate::table::cell;

/// A unit of time: its name, and its nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Unit(pub(super) &'static str, pub(super) i128);

const MILLIS: Unit = Unit("ms", 1_000_000);
const MICROS: Unit = Unit("µs", 1_000);
const DAY_NANOS: i128 = 86_400_000_000_000;

/// What the stored values of a column stand for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Meaning {
    Plain,
    Unsigned,
    Text,
    Uuid,
    Date,
    Decimal(i32),
    Time(Unit),
    /// With whether it is in UTC.
    Timestamp(Unit, bool),
}

/// A stored value, ordered as its column is.
#[derive(Debug, Clone, PartialEq, PartialOrd)]
pub(super) enum Value {
    Boolean(bool),
    Integer(i128),
    Float(f32),
    Double(f64),
    Bytes(Vec<u8>),
}

impl Meaning {
    pub(super) fn of(field: &Type) -> Self {
        use ConvertedType as Old;
        let unit = |unit: &TimeUnit| match unit {
            TimeUnit::MILLIS => MILLIS,
            TimeUnit::MICROS => MICROS,
            TimeUnit::NANOS => Unit("ns", 1),
        };
        let info = field.get_basic_info();
        match (info.logical_type_ref(), info.converted_type()) {
            (Some(LogicalType::Timestamp(at)), _) => Self::Timestamp(unit(&at.unit), at.is_adjusted_to_u_t_c),
            (Some(LogicalType::Time(at)), _) => Self::Time(unit(&at.unit)),
            (Some(LogicalType::Uuid), _) => Self::Uuid,
            (_, Old::TIMESTAMP_MILLIS) => Self::Timestamp(MILLIS, true),
            (_, Old::TIMESTAMP_MICROS) => Self::Timestamp(MICROS, true),
            (_, Old::TIME_MILLIS) => Self::Time(MILLIS),
            (_, Old::TIME_MICROS) => Self::Time(MICROS),
            (_, Old::DATE) => Self::Date,
            (_, Old::DECIMAL) if field.is_primitive() => Self::Decimal(field.get_scale()),
            (_, Old::UTF8 | Old::ENUM | Old::JSON) => Self::Text,
            (_, Old::UINT_8 | Old::UINT_16 | Old::UINT_32 | Old::UINT_64) => Self::Unsigned,
            _ => Self::Plain,
        }
    }
}

impl Value {
    /// Reads a value of a statistic; `None` if its order is not known.
    pub(super) fn plain(bytes: &[u8], physical: Physical, meaning: Meaning) -> Option<Self> {
        Some(match (physical, meaning) {
            (Physical::BOOLEAN, _) => Self::Boolean(*bytes.first()? != 0),
            (Physical::INT32, Meaning::Unsigned) => {
                Self::Integer(u32::from_le_bytes(bytes.try_into().ok()?).into())
            }
            (Physical::INT64, Meaning::Unsigned) => {
                Self::Integer(u64::from_le_bytes(bytes.try_into().ok()?).into())
            }
            (Physical::INT32, _) => Self::Integer(i32::from_le_bytes(bytes.try_into().ok()?).into()),
            (Physical::INT64, _) => Self::Integer(i64::from_le_bytes(bytes.try_into().ok()?).into()),
            (Physical::FLOAT, _) => Self::Float(f32::from_le_bytes(bytes.try_into().ok()?)),
            (Physical::DOUBLE, _) => Self::Double(f64::from_le_bytes(bytes.try_into().ok()?)),
            (_, Meaning::Decimal(_)) => Self::Integer(signed(bytes)?),
            (_, Meaning::Text | Meaning::Uuid) => Self::Bytes(bytes.to_vec()),
            _ => return None,
        })
    }

    pub(super) fn show(&self, meaning: Meaning) -> String {
        match self {
            Self::Boolean(value) => value.to_string(),
            Self::Float(value) => format!("{value:?}"),
            Self::Double(value) => format!("{value:?}"),
            Self::Integer(value) => integer(*value, meaning).unwrap_or_else(|| value.to_string()),
            Self::Bytes(bytes) => binary(bytes, meaning),
        }
    }
}

/// Reads a big-endian number in two's complement.
fn signed(bytes: &[u8]) -> Option<i128> {
    let start = -i128::from(*bytes.first()? >> 7);
    (bytes.len() <= 16).then(|| bytes.iter().fold(start, |number, byte| number << 8 | i128::from(*byte)))
}

fn integer(value: i128, meaning: Meaning) -> Option<String> {
    let at = |unit: i128, format: &str| {
        let nanos = value.checked_mul(unit)?;
        let (seconds, rest) = (nanos.div_euclid(1_000_000_000), nanos.rem_euclid(1_000_000_000));
        let since_epoch = SignedDuration::new(seconds.try_into().ok()?, rest as i32);
        Some(date(1970, 1, 1).at(0, 0, 0, 0).checked_add(since_epoch).ok()?.strftime(format).to_string())
    };
    let infinity = || Some(if value < 0 { "-infinity" } else { "infinity" }.to_owned());
    match meaning {
        Meaning::Date if value.abs() == i32::MAX.into() => infinity(),
        Meaning::Timestamp(..) if value.abs() == i64::MAX.into() => infinity(),
        Meaning::Date => at(DAY_NANOS, "%F"),
        Meaning::Time(Unit(_, nanos)) => at(nanos, "%T%.f"),
        Meaning::Timestamp(Unit(_, nanos), is_utc) => {
            at(nanos, if is_utc { "%F %T%.f UTC" } else { "%F %T%.f" })
        }
        Meaning::Decimal(scale @ 1..=38) => {
            let (sign, size, one) =
                (if value < 0 { "-" } else { "" }, value.unsigned_abs(), 10_u128.pow(scale as u32));
            Some(format!("{sign}{}.{:02$}", size / one, size % one, scale as usize))
        }
        _ => None,
    }
}

fn binary(bytes: &[u8], meaning: Meaning) -> String {
    match (meaning, str::from_utf8(bytes)) {
        (Meaning::Uuid, _) if bytes.len() == 16 => {
            [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex::encode(&bytes[part])).join("-")
        }
        (Meaning::Text, _) => cell(&String::from_utf8_lossy(bytes)),
        (_, Ok(text)) if !text.contains(char::is_control) => cell(text),
        _ if bytes.len() <= 32 => format!("0x{}", hex::encode(bytes)),
        _ => format!("{} bytes", bytes.len()),
    }
}

/// Returns the text of a row's field; `None` for null.
pub(super) fn field(value: &Field, column: &Type) -> Option<String> {
    (*value != Field::Null).then(|| cell(&text(value, Meaning::of(column))))
}

fn text(value: &Field, meaning: Meaning) -> String {
    let nested = |value: &Field| match value {
        Field::Str(text) => format!("{text:?}"),
        other => text(other, Meaning::Plain),
    };
    let joined = |items: &mut dyn Iterator<Item = String>| items.take(512).collect::<Vec<_>>().join(", ");
    match value {
        Field::Str(text) => text.clone(),
        Field::Bytes(bytes) => binary(bytes.data(), meaning),
        Field::Float(number) => Value::Float(*number).show(meaning),
        Field::Double(number) => Value::Double(*number).show(meaning),
        Field::Date(days) => Value::Integer((*days).into()).show(Meaning::Date),
        Field::Decimal(number) => match signed(number.data()) {
            Some(digits) => Value::Integer(digits).show(Meaning::Decimal(number.scale())),
            None => value.to_string(),
        },
        Field::TimestampMillis(number) if meaning == Meaning::Plain => {
            Value::Integer((*number).into()).show(Meaning::Timestamp(MILLIS, false))
        }
        Field::TimestampMicros(number) if meaning == Meaning::Plain => {
            Value::Integer((*number).into()).show(Meaning::Timestamp(MICROS, false))
        }
        Field::Long(number) | Field::TimestampMillis(number) | Field::TimestampMicros(number) => {
            Value::Integer((*number).into()).show(meaning)
        }
        Field::Group(row) => {
            format!(
                "{{{}}}",
                joined(&mut row.get_column_iter().map(|(name, value)| format!("{name}: {}", nested(value))))
            )
        }
        Field::ListInternal(list) => format!("[{}]", joined(&mut list.elements().iter().map(nested))),
        Field::MapInternal(map) => {
            let mut entries =
                map.entries().iter().map(|(key, value)| format!("{}: {}", nested(key), nested(value)));
            format!("{{{}}}", joined(&mut entries))
        }
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_dates_that_mean_for_ever_are_dates() {
        let shown = [2_932_896, -1, i32::MAX.into()].map(|days| Value::Integer(days).show(Meaning::Date));
        assert_eq!(shown, ["9999-12-31", "1969-12-31", "infinity"]);
        assert_eq!(
            Value::Integer(253_402_300_799_999).show(Meaning::Timestamp(MILLIS, false)),
            "9999-12-31 23:59:59.999"
        );
    }
}
