//! The values of identity partitions as text.

use jiff::Timestamp;

use crate::avro::Value;
use crate::stamp::format_uuid;

const DATE_AND_TIME: &str = "%F %T%.f";

/// Writes a value of a column's type as Delta's log would. Returns `None` for null, and for bytes that are not text.
pub(super) fn partition_text(kind: &str, value: &Value<'_>) -> Option<String> {
    let time = |units_per_second: i64, format: &str| {
        let units = value.long()?;
        let nanos = units % units_per_second * (1_000_000_000 / units_per_second);
        Some(Timestamp::new(units / units_per_second, nanos as i32).ok()?.strftime(format).to_string())
    };
    match kind {
        "int" | "long" => Some(value.long()?.to_string()),
        "boolean" => Some((value.bytes()? != [0]).to_string()),
        "float" | "double" => Some(match value.bytes()?.try_into() {
            Ok(single) => f64::from(f32::from_le_bytes(single)).to_string(),
            Err(_) => f64::from_le_bytes(value.bytes()?.try_into().ok()?).to_string(),
        }),
        "date" => {
            Some(Timestamp::from_second(value.long()?.checked_mul(86_400)?).ok()?.strftime("%F").to_string())
        }
        "time" => time(1_000_000, "%T%.f"),
        "timestamp" | "timestamptz" => time(1_000_000, DATE_AND_TIME),
        "timestamp_ns" | "timestamptz_ns" => time(1_000_000_000, DATE_AND_TIME),
        "uuid" => Some(format_uuid(value.bytes()?.try_into().ok()?)),
        _ if kind.starts_with("decimal(") => decimal(kind, value.bytes()?),
        _ => value.text().map(str::to_owned),
    }
}

fn decimal(kind: &str, bytes: &[u8]) -> Option<String> {
    let scale = usize::from(kind.split([',', ')']).nth(1)?.trim().parse::<u8>().ok()?);
    let (first, rest) = bytes.split_first()?;
    let unscaled =
        rest.iter().fold(i128::from(first.cast_signed()), |high, byte| high << 8 | i128::from(*byte));
    let digits = format!("{:0width$}", unscaled.unsigned_abs(), width = scale + 1);
    let (whole, fraction) = digits.split_at(digits.len() - scale);
    Some([if unscaled < 0 { "-" } else { "" }, whole, if scale > 0 { "." } else { "" }, fraction].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_written_by_the_type_of_their_column() {
        for (kind, value, text) in [
            ("date", Value::Long(-1), Some("1969-12-31")),
            ("date", Value::Long(i64::MAX), None),
            ("timestamptz", Value::Long(-1), Some("1969-12-31 23:59:59.999999")),
            ("decimal(9, 2)", Value::Bytes(&[0xff, 0xfb]), Some("-0.05")),
            ("double", Value::Bytes(&1.5_f32.to_le_bytes()), Some("1.5")),
            ("boolean", Value::Bytes(&[1]), Some("true")),
            ("string", Value::Null, None),
        ] {
            assert_eq!(partition_text(kind, &value).as_deref(), text, "{kind}");
        }
    }
}
