//! Numbers as people and spreadsheets write them.

use super::{Loss, Verdict};

const CURRENCIES: [char; 5] = ['$', '€', '£', '¥', '₹'];
/// What separates thousands, beside the point or the comma.
const SEPARATORS: [char; 6] = ['.', ',', ' ', '\u{a0}', '\u{202f}', '\''];
/// A spreadsheet rounds numbers from about this many digits on.
const LONG_DIGITS: u32 = 10;
/// From this many digits on, an integer with a plus sign may be a telephone number.
const TELEPHONE_DIGITS: usize = 7;

/// `digits` times ten to the power of `exponent`, and what else its text says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Number {
    pub(super) is_negative: bool,
    /// Without zeros at the end.
    pub(super) digits: u128,
    exponent: i32,
    /// The zeros in front, as in a postal code, and the plus sign of a telephone number.
    prefix: (usize, bool),
    currency: Option<char>,
}

impl Number {
    pub(super) fn parse(text: &str, decimal_mark: char) -> Option<Self> {
        let has_plus = text.starts_with('+');
        let unsigned = text.strip_prefix(['+', '-', '\u{2212}']).unwrap_or(text);
        let (amount, currency) = without_currency(unsigned);
        let percent = amount.strip_suffix('%').map(str::trim_end);
        let (mantissa, power) = split_exponent(percent.unwrap_or(amount), decimal_mark)?;
        let (whole, fraction) = mantissa.split_once(decimal_mark).unwrap_or((mantissa, ""));
        if whole.len() + fraction.len() == 0
            || !is_digits(fraction)
            || !(is_digits(whole) || is_grouped(whole))
        {
            return None;
        }
        let mut all = whole.bytes().chain(fraction.bytes()).filter(u8::is_ascii_digit);
        let mut digits =
            all.try_fold(0_u128, |sum, digit| sum.checked_mul(10)?.checked_add((digit - b'0').into()))?;
        let mut exponent = power - fraction.len() as i32 - if percent.is_some() { 2 } else { 0 };
        while digits > 0 && digits.is_multiple_of(10) {
            digits /= 10;
            exponent += 1;
        }
        let zeros = whole.len() - whole.trim_start_matches('0').len().max(whole.len().min(1));
        Some(Self {
            is_negative: digits > 0 && !has_plus && unsigned.len() < text.len(),
            digits,
            exponent: if digits == 0 { 0 } else { exponent },
            prefix: (zeros, has_plus && fraction.is_empty() && whole.len() >= TELEPHONE_DIGITS),
            currency,
        })
    }

    pub(super) fn is_long(self) -> bool {
        self.digits >= 10_u128.pow(LONG_DIGITS - 1)
    }

    pub(super) fn compare(self, other: Self) -> Verdict {
        let has_other_currency = self.currency.zip(other.currency).is_some_and(|(old, new)| old != new);
        if self.is_negative != other.is_negative || has_other_currency {
            Verdict::Edited
        } else if (self.digits, self.exponent) != (other.digits, other.exponent) {
            if self.rounds_to(other) || other.rounds_to(self) {
                Verdict::Lossy(Loss::Digits)
            } else {
                Verdict::Edited
            }
        } else if self.prefix != other.prefix {
            Verdict::Lossy(Loss::Prefix)
        } else if self.currency != other.currency {
            Verdict::Lossy(Loss::Currency)
        } else {
            Verdict::Respelled
        }
    }

    fn rounds_to(self, short: Self) -> bool {
        let dropped = u32::try_from(short.exponent - self.exponent).ok().filter(|dropped| *dropped > 0);
        let kept = dropped.and_then(|dropped| 10_u128.checked_pow(dropped)).map(|unit| self.digits / unit);
        self.is_long() && kept.is_some_and(|kept| [kept, kept + 1].contains(&short.digits))
    }
}

fn without_currency(text: &str) -> (&str, Option<char>) {
    match text.strip_prefix(CURRENCIES).or_else(|| text.strip_suffix(CURRENCIES)) {
        Some(amount) => (amount.trim(), text.chars().find(|sign| CURRENCIES.contains(sign))),
        None => (text, None),
    }
}

/// A text such as `12E3` is more often a code than a number, so an exponent needs a sign or a decimal mark.
fn split_exponent(text: &str, decimal_mark: char) -> Option<(&str, i32)> {
    let Some((mantissa, power)) = text.split_once(['e', 'E']) else { return Some((text, 0)) };
    let is_number = power.starts_with(['+', '-']) || mantissa.contains(decimal_mark);
    Some((mantissa, power.parse::<i16>().ok().filter(|_| is_number)?.into()))
}

pub(super) fn is_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_grouped(whole: &str) -> bool {
    let Some(separator) = whole.chars().find(|mark| SEPARATORS.contains(mark)) else { return false };
    let mut groups = whole.split(separator);
    let is_first =
        |group: &str| (1..=3).contains(&group.len()) && is_digits(group) && !group.starts_with('0');
    groups.next().is_some_and(is_first) && groups.all(|group| group.len() == 3 && is_digits(group))
}
