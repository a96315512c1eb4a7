//! The types of scalars without quotes. Go mixes YAML 1.1 and 1.2: `010` is 8 and `1_000` is 1000, but `yes` is a string.

use mlua::Value;

/// Returns `None` for a string.
pub(super) fn resolve(text: &str) -> Option<Value> {
    Some(match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Nil,
        "true" | "True" | "TRUE" => Value::Boolean(true),
        "false" | "False" | "FALSE" => Value::Boolean(false),
        ".nan" | ".NaN" | ".NAN" => Value::Number(f64::NAN),
        _ if text.starts_with('_') => return None,
        _ => Value::Number(number(&text.replace('_', ""))?),
    })
}

fn number(text: &str) -> Option<f64> {
    let (sign, size) =
        (if text.starts_with('-') { -1 } else { 1 }, text.strip_prefix(['+', '-']).unwrap_or(text));
    let (digits, base) = match size.as_bytes() {
        b".inf" | b".Inf" | b".INF" => return Some(f64::INFINITY * f64::from(sign)),
        [b'0', b'x' | b'X', ..] => (&size[2..], 16),
        [b'0', b'o' | b'O', ..] => (&size[2..], 8),
        [b'0', b'b' | b'B', ..] => (&size[2..], 2),
        [b'0', ..] => (size, 8),
        _ => (size, 10),
    };
    let integer = u64::from_str_radix(digits, base).ok().filter(|_| !digits.starts_with('+'));
    let integer = integer.map(|size| (i128::from(size) * i128::from(sign)) as f64);
    integer.or_else(|| text.parse().ok()).filter(|number| number.is_finite())
}
