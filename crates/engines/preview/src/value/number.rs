//! Decimal numbers of any size.

use std::cmp::Ordering;

use super::Value;

/// A number in the one form that all its spellings share: `digits` times ten to the power of `exponent`.
pub(super) struct Exact {
    pub(super) sign: i8,
    /// Without zeros at either end.
    pub(super) digits: String,
    pub(super) exponent: i64,
}

impl Exact {
    /// Reads the text of a [`Value::Number`]. Returns `None` if the exponent is out of range.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let decimals = mantissa.split_once('.').map_or(0, |(_, fraction)| fraction.len());
        let mut digits: String =
            mantissa.chars().filter(char::is_ascii_digit).skip_while(|digit| *digit == '0').collect();
        if digits.is_empty() {
            return Some(Self { sign: 0, digits, exponent: 0 });
        }
        let zeros = digits.len() - digits.trim_end_matches('0').len();
        digits.truncate(digits.len() - zeros);
        let exponent = i64::from(exponent.parse::<i32>().ok()?) + zeros as i64 - decimals as i64;
        Some(Self { sign: if text.starts_with('-') { -1 } else { 1 }, digits, exponent })
    }

    /// Returns the parts of a [`Value::Decimal`], if it fits into one.
    pub(super) fn to_decimal(&self) -> Option<(i128, u8)> {
        let digits =
            if self.sign == 0 { 0 } else { self.digits.parse::<i128>().ok()? * i128::from(self.sign) };
        match self.exponent {
            0..=38 => Some((digits.checked_mul(10_i128.pow(self.exponent as u32))?, 0)),
            -38..0 => Some((digits, -self.exponent as u8)),
            _ => None,
        }
    }
}

pub(super) fn order(a: &str, b: &str) -> Ordering {
    let (Some(a), Some(b)) = (Exact::parse(a), Exact::parse(b)) else { return Ordering::Equal };
    let magnitude = |number: &Exact| number.exponent + number.digits.len() as i64;
    let by_size = (magnitude(&a), &a.digits).cmp(&(magnitude(&b), &b.digits));
    a.sign.cmp(&b.sign).then(if a.sign < 0 { by_size.reverse() } else { by_size })
}

/// Writes digits with a decimal point before the last `scale` of them.
pub(super) fn with_point(is_negative: bool, digits: &str, scale: u8) -> String {
    let padded = format!("{digits:0>width$}", width = usize::from(scale) + 1);
    let (whole, fraction) = padded.split_at(padded.len() - usize::from(scale));
    [if is_negative { "-" } else { "" }, whole, if scale > 0 { "." } else { "" }, fraction].concat()
}

impl<'a> Value<'a> {
    /// Reads a number that is written in decimal digits.
    pub(crate) fn number(bytes: &'a [u8]) -> Option<Self> {
        bytes.last().filter(|last| last.is_ascii_digit())?;
        let text = str::from_utf8(bytes).ok()?;
        Some(Self::Number(text.into(), text.parse().ok()?))
    }

    /// Reads a decimal whose digits are a big-endian number in two's complement.
    pub(crate) fn big_endian(bytes: &'a [u8], scale: u8) -> Self {
        let is_negative = bytes.first().is_some_and(|first| *first >= 0x80);
        match bytes.len() {
            1..=16 if scale <= 38 => {
                let digits = bytes
                    .iter()
                    .fold(-i128::from(is_negative), |digits, byte| digits << 8 | i128::from(*byte));
                Self::Decimal(digits, scale)
            }
            1..=128 => {
                let text = with_point(is_negative, &magnitude_digits(bytes, is_negative), scale);
                let nearest = text.parse().unwrap_or_default();
                Self::Number(text.into(), nearest)
            }
            _ => Self::Binary(bytes.into()),
        }
    }
}

fn magnitude_digits(bytes: &[u8], is_negative: bool) -> String {
    let mut digits: Vec<u8> = Vec::new();
    let steps = bytes.iter().map(|byte| (256, u32::from(if is_negative { !byte } else { *byte })));
    for (factor, mut carry) in steps.chain([(1, u32::from(is_negative))]) {
        for digit in &mut digits {
            carry += u32::from(*digit) * factor;
            (*digit, carry) = ((carry % 10) as u8, carry / 10);
        }
        while carry > 0 {
            digits.push((carry % 10) as u8);
            carry /= 10;
        }
    }
    digits.iter().rev().map(|digit| char::from(b'0' + digit)).collect()
}
