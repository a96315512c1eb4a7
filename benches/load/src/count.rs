//! Human-readable counts: `50000`, `50k`, `10M`.

/// Parses a non-zero count.
///
/// # Errors
/// A message that explains why the text is invalid.
pub(crate) fn parse(text: &str) -> Result<u64, String> {
    let refused = || format!("'{text}' is not a positive count such as 500, 50k or 10M");
    let (digits, unit) = match text.as_bytes().last() {
        Some(b'k' | b'K') => (&text[..text.len() - 1], 1000),
        Some(b'M') => (&text[..text.len() - 1], 1_000_000),
        _ => (text, 1),
    };
    let digits = digits.bytes().all(|byte| byte.is_ascii_digit()).then_some(digits).ok_or_else(refused)?;
    let number = digits.parse::<u64>().map_err(|_| refused())?;
    number.checked_mul(unit).filter(|count| *count > 0).ok_or_else(refused)
}

/// Formats a count with thousands separators.
pub(crate) fn grouped(count: u64) -> String {
    let digits = count.to_string();
    let mut text = String::with_capacity(digits.len() * 4 / 3);
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn units_multiply() {
        assert_eq!([parse("7"), parse("50k"), parse("10M")], [Ok(7), Ok(50_000), Ok(10_000_000)]);
    }

    #[test]
    fn what_is_no_count_is_refused() {
        for text in [
            "",
            "0",
            "0k",
            "k",
            "-1",
            "+1",
            "1.5M",
            "1 k",
            "1G",
            "99999999999999999999",
            "99999999999999999M",
        ] {
            assert!(parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn thousands_are_grouped() {
        assert_eq!([0, 999, 1000, 1_234_567].map(grouped), ["0", "999", "1,000", "1,234,567"]);
    }
}
