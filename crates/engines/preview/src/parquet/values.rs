//! What Parquet's stored values stand for.

use bytes::Buf;
use parquet::basic::{ConvertedType, LogicalType, TimeUnit, Type as Physical};
use parquet::data_type::Int96;
use parquet::schema::types::Type;

use super::arrow_schema::Hint;
use crate::value::{DAY_NANOS, SECOND_NANOS, Temporal, Value};

/// A unit of time: its name, and its nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Unit(pub(super) &'static str, pub(super) i64);

const DAYS: Unit = Unit("d", DAY_NANOS);
pub(super) const SECONDS: Unit = Unit("s", SECOND_NANOS);
pub(super) const MILLIS: Unit = Unit("ms", 1_000_000);
pub(super) const MICROS: Unit = Unit("µs", 1_000);
pub(super) const NANOS: Unit = Unit("ns", 1);
/// The Julian day of 1970-01-01.
const EPOCH_DAY: i128 = 2_440_588;

/// What the stored values of a column stand for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Meaning {
    Plain,
    Unsigned,
    Text,
    Uuid,
    Float16,
    Interval,
    Decimal(u8),
    Time(Temporal, Unit),
}

impl Meaning {
    pub(super) fn of(leaf: &Type, hint: &Hint) -> Self {
        use ConvertedType as Old;
        let unit = |unit: &TimeUnit| match unit {
            TimeUnit::MILLIS => MILLIS,
            TimeUnit::MICROS => MICROS,
            TimeUnit::NANOS => NANOS,
        };
        let info = leaf.get_basic_info();
        match (info.logical_type_ref(), info.converted_type()) {
            (Some(LogicalType::Timestamp(at)), _) if at.is_adjusted_to_u_t_c => {
                Self::Time(Temporal::Utc, unit(&at.unit))
            }
            (Some(LogicalType::Timestamp(at)), _) => Self::Time(Temporal::Local, unit(&at.unit)),
            (Some(LogicalType::Time(at)), _) => Self::Time(Temporal::TimeOfDay, unit(&at.unit)),
            (Some(LogicalType::Uuid), _) => Self::Uuid,
            (Some(LogicalType::Float16), _) => Self::Float16,
            (_, Old::TIMESTAMP_MILLIS) => Self::Time(Temporal::Utc, MILLIS),
            (_, Old::TIMESTAMP_MICROS) => Self::Time(Temporal::Utc, MICROS),
            (_, Old::TIME_MILLIS) => Self::Time(Temporal::TimeOfDay, MILLIS),
            (_, Old::TIME_MICROS) => Self::Time(Temporal::TimeOfDay, MICROS),
            (_, Old::DATE) => Self::Time(Temporal::Date, DAYS),
            (_, Old::INTERVAL) => Self::Interval,
            (_, Old::DECIMAL) => leaf.get_scale().try_into().map_or(Self::Plain, Self::Decimal),
            (_, Old::UTF8 | Old::ENUM | Old::JSON) => Self::Text,
            (_, Old::UINT_8 | Old::UINT_16 | Old::UINT_32 | Old::UINT_64) => Self::Unsigned,
            _ => match hint {
                Hint::Duration(unit) if leaf.get_physical_type() == Physical::INT64 => {
                    Self::Time(Temporal::Duration, *unit)
                }
                _ => Self::Plain,
            },
        }
    }

    #[inline(always)]
    pub(super) fn int32(self, stored: i32) -> Value<'static> {
        self.int64(match self {
            Self::Unsigned => stored.cast_unsigned().into(),
            Self::Time(Temporal::Date, _) if stored == i32::MAX || stored == -i32::MAX => {
                i64::MAX * i64::from(stored.signum())
            }
            _ => stored.into(),
        })
    }

    #[inline(always)]
    pub(super) fn int64(self, stored: i64) -> Value<'static> {
        match self {
            Self::Unsigned => Value::Decimal(stored.cast_unsigned().into(), 0),
            Self::Decimal(scale) => Value::Decimal(stored.into(), scale),
            Self::Time(temporal, _) if stored == i64::MAX => Value::Time(temporal, i128::MAX),
            Self::Time(temporal, _) if stored == -i64::MAX => Value::Time(temporal, i128::MIN),
            Self::Time(temporal, Unit(_, nanos)) => {
                Value::Time(temporal, i128::from(stored) * i128::from(nanos))
            }
            _ => Value::Decimal(stored.into(), 0),
        }
    }

    #[inline(always)]
    pub(super) fn bytes(self, mut stored: &[u8]) -> Value<'_> {
        match (self, stored.len()) {
            (Self::Text, _) => Value::Text(stored.into()),
            (Self::Decimal(scale), _) => Value::big_endian(stored, scale),
            (Self::Uuid, 16) => Value::Uuid(stored.get_u128().to_be_bytes()),
            (Self::Float16, 2) => Value::Float(float16(stored.get_u16_le())),
            (Self::Interval, 12) => interval(stored),
            _ => Value::Binary(stored.into()),
        }
    }

    /// Reads a value of a statistic; `None` if its order is not known.
    pub(super) fn statistic(self, bytes: &[u8], physical: Physical) -> Option<Value<'_>> {
        Some(match (physical, self) {
            (Physical::BOOLEAN, _) => Value::Boolean(*bytes.first()? != 0),
            (Physical::INT32, _) => self.int32(i32::from_le_bytes(bytes.try_into().ok()?)),
            (Physical::INT64, _) => self.int64(i64::from_le_bytes(bytes.try_into().ok()?)),
            (Physical::FLOAT, _) => Value::Float(f32::from_le_bytes(bytes.try_into().ok()?)),
            (Physical::DOUBLE, _) => Value::Double(f64::from_le_bytes(bytes.try_into().ok()?)),
            (_, Self::Decimal(_) | Self::Text | Self::Uuid | Self::Float16) => self.bytes(bytes),
            _ => return None,
        })
    }
}

/// Reads nanoseconds of a day, and its Julian number.
pub(super) fn int96(stored: &Int96) -> Value<'_> {
    let words = stored.data();
    let nanos = i64::from(words[1]) << 32 | i64::from(words[0]);
    Value::Time(
        Temporal::Local,
        (i128::from(words[2].cast_signed()) - EPOCH_DAY) * i128::from(DAY_NANOS) + i128::from(nanos),
    )
}

fn interval(mut stored: &[u8]) -> Value<'static> {
    let parts = ["months", "days", "milliseconds"]
        .map(|name| (name.into(), Value::Decimal(stored.get_u32_le().into(), 0)));
    Value::Struct(parts.into())
}

fn float16(bits: u16) -> f32 {
    let size = match (bits >> 10 & 31, bits & 1023) {
        (31, 0) => f32::INFINITY,
        (31, _) => f32::NAN,
        (0, fraction) => f32::from(fraction) / 16_777_216.0,
        (exponent, fraction) => f32::from_bits(u32::from(exponent + 112) << 23 | u32::from(fraction) << 13),
    };
    if bits >> 15 == 1 { -size } else { size }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_dates_that_mean_for_ever_are_dates() {
        let shown =
            [2_932_896, -1, i32::MAX].map(|days| Meaning::Time(Temporal::Date, DAYS).int32(days).to_text());
        assert_eq!(shown, ["9999-12-31", "1969-12-31", "infinity"]);
        assert_eq!(
            Meaning::Time(Temporal::Local, MILLIS).int64(253_402_300_799_999).to_text(),
            "9999-12-31 23:59:59.999"
        );
    }
}
