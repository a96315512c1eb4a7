//! Dates and times as people and spreadsheets write them.

use jiff::civil::Date;

use super::number::is_digits;
use super::{Loss, Verdict};
use crate::value::{DAY_NANOS, SECOND_NANOS};

const MINUTE_NANOS: i64 = 60 * SECOND_NANOS;
const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];

/// A day, a time of day, or both. A day alone is its midnight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Moment {
    pub(super) day: Option<Day>,
    pub(super) nanos: i64,
    /// The minutes east of UTC.
    zone: Option<i64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Day {
    century: Option<i64>,
    /// The year within the century, the month and the day.
    pub(super) parts: [i64; 3],
}

impl Moment {
    pub(super) fn parse(text: &str, is_month_first: bool) -> Option<Self> {
        let Some(colon) = text.find(':') else {
            return Some(Self { day: Some(Day::parse(text, is_month_first)?), nanos: 0, zone: None });
        };
        let (day, time) = text.split_at(text[..colon].trim_end_matches(|c: char| c.is_ascii_digit()).len());
        let day = match day {
            "" => None,
            _ => Some(Day::parse(day.strip_suffix([' ', 'T'])?, is_month_first)?),
        };
        let (clock, rest) =
            time.split_at(time.find(|c| !matches!(c, '0'..='9' | ':' | '.')).unwrap_or(time.len()));
        let (nanos, rest) = in_half_of_day(clock_nanos(clock)?, rest.trim_start())?;
        Some(Self { day, nanos, zone: if rest.is_empty() { None } else { Some(zone_minutes(rest)?) } })
    }

    pub(super) fn compare(self, other: Self) -> Verdict {
        let [old_century, new_century] = [self, other].map(|moment| moment.day.and_then(|day| day.century));
        let contradict = |old: Option<i64>, new| old.zip(new).is_some_and(|(old, new)| old != new);
        if self.day.map(|day| day.parts) != other.day.map(|day| day.parts)
            || contradict(old_century, new_century)
            || contradict(self.zone, other.zone)
        {
            Verdict::Edited
        } else if self.nanos != other.nanos {
            if self.is_cut_to(other) || other.is_cut_to(self) {
                Verdict::Lossy(Loss::TimeOfDay)
            } else {
                Verdict::Edited
            }
        } else if old_century != new_century {
            Verdict::Lossy(Loss::Century)
        } else if self.zone != other.zone {
            Verdict::Lossy(Loss::Zone)
        } else {
            Verdict::Respelled
        }
    }

    fn is_cut_to(self, short: Self) -> bool {
        let units = [SECOND_NANOS / 1000, SECOND_NANOS, MINUTE_NANOS, DAY_NANOS];
        units.into_iter().any(|unit| self.nanos - self.nanos % unit == short.nanos)
    }
}

impl Day {
    fn parse(text: &str, is_month_first: bool) -> Option<Self> {
        let mut words = text.split(['-', '/', '.', ' ', ',']).filter(|word| !word.is_empty());
        let [first, second, third] = [words.next()?, words.next()?, words.next()?];
        let has_dots = text.contains('.');
        let (year, month, day) = match (month_named(first), month_named(second)) {
            _ if words.next().is_some() => return None,
            (Some(month), _) => (third, month, second),
            (_, Some(month)) if first.len() == 4 => (first, month, third),
            (_, Some(month)) => (third, month, first),
            _ if first.len() == 4 => (first, small(second)?, third),
            // With dots, the day comes first everywhere, and `1.2.10` is a version.
            _ if has_dots && (is_month_first || third.len() == 2 && text.len() != 8) => return None,
            _ if is_month_first => (third, small(first)?, second),
            _ => (third, small(second)?, first),
        };
        let number: i16 = year.parse().ok().filter(|_| [2, 4].contains(&year.len()) && is_digits(year))?;
        let day = small(day)?;
        Date::new(number, month as i8, day as i8).ok()?;
        let number = i64::from(number);
        Some(Self { century: (year.len() == 4).then_some(number / 100), parts: [number % 100, month, day] })
    }
}

/// Reads one or two digits.
fn small(text: &str) -> Option<i64> {
    (text.len() <= 2 && is_digits(text)).then(|| text.parse().ok())?
}

fn month_named(word: &str) -> Option<i64> {
    let is_named = |name: &str| word.eq_ignore_ascii_case(name) || word.eq_ignore_ascii_case(&name[..3]);
    MONTHS.into_iter().zip(1..).find(|(name, _)| is_named(name)).map(|(_, month)| month)
}

fn clock_nanos(clock: &str) -> Option<i64> {
    let (hours, rest) = clock.split_once(':')?;
    let (minutes, rest) = rest.split_once(':').unwrap_or((rest, "00"));
    let (seconds, fraction) = rest.split_once('.').unwrap_or((rest, "0"));
    let sixtieths = |text: &str| small(text).filter(|number| text.len() == 2 && *number < 60);
    let minutes = small(hours).filter(|hours| *hours < 24)? * 60 + sixtieths(minutes)?;
    let nanos =
        fraction.parse::<i64>().ok()?.checked_mul(10_i64.pow(9_u32.checked_sub(fraction.len() as u32)?))?;
    Some(minutes * MINUTE_NANOS + sixtieths(seconds)? * SECOND_NANOS + nanos)
}

/// Applies `AM` or `PM` if the rest begins with one, and returns what follows.
fn in_half_of_day(nanos: i64, rest: &str) -> Option<(i64, &str)> {
    const HALF: i64 = DAY_NANOS / 2;
    let is_next = |name: &&str| rest.get(..2).is_some_and(|start| start.eq_ignore_ascii_case(name));
    let Some(half) = ["AM", "PM"].iter().position(is_next) else { return Some((nanos, rest)) };
    (1..=12)
        .contains(&(nanos / (60 * MINUTE_NANOS)))
        .then(|| (nanos % HALF + half as i64 * HALF, rest[2..].trim_start()))
}

fn zone_minutes(text: &str) -> Option<i64> {
    if ["Z", "UTC", "GMT"].contains(&text) {
        return Some(0);
    }
    let (hours, rest) = text.strip_prefix(['+', '-'])?.split_at_checked(2)?;
    let minutes = if rest.is_empty() { 0 } else { small(rest.strip_prefix(':').unwrap_or(rest))? };
    Some((small(hours)? * 60 + minutes) * if text.starts_with('-') { -1 } else { 1 })
}
