//! Reading a time by a layout, as strictly as Go does.

use std::ops::RangeInclusive;

use jiff::civil::{Date, date};

use super::SECOND;
use super::layout::Part;

const MONTHS: &str = "January February March April May June July August September October November December";
const DAYS: &str = "Monday Tuesday Wednesday Thursday Friday Saturday Sunday";

/// The rest of a text, and the fields that have been read.
#[derive(Default)]
struct Reader<'a> {
    rest: &'a str,
    year: i32,
    month: Option<i32>,
    day: Option<i32>,
    day_of_year: Option<i32>,
    hour: i32,
    minute: i32,
    second: i32,
    nanosecond: i32,
    is_afternoon: Option<bool>,
    offset: i32,
    is_utc: bool,
}

/// Returns the nanoseconds since 1970, or `None` if the text does not fit.
pub(super) fn nanoseconds(layout: &[Part<'_>], text: &str) -> Option<i128> {
    let mut reader = Reader { rest: text, ..Reader::default() };
    for (at, part) in layout.iter().enumerate() {
        if *part == Part::Literal(' ') && layout[..at].last() == Some(part) {
            continue;
        }
        reader.part(*part)?;
        // Seconds may have a fraction of which the layout says nothing.
        let next_field = || layout[at + 1..].iter().find(|part| !matches!(part, Part::Literal(_)));
        if matches!(part, Part::Field { spelling: "5" | "05", .. })
            && !matches!(next_field(), Some(Part::Fraction(_)))
        {
            reader.fraction(1..=usize::MAX);
        }
    }
    reader.finish()
}

fn leading_digits(text: &str) -> usize {
    text.bytes().take_while(u8::is_ascii_digit).count()
}

impl Reader<'_> {
    fn part(&mut self, part: Part<'_>) -> Option<()> {
        match part {
            Part::Literal(' ') if self.rest.is_empty() => {}
            Part::Literal(' ') => self.rest = self.rest.strip_prefix(' ')?.trim_start_matches(' '),
            Part::Literal(character) => self.rest = self.rest.strip_prefix(character)?,
            Part::Field { spelling, .. } => self.field(spelling)?,
            Part::Fraction(spelling) if spelling.ends_with('9') => _ = self.fraction(1..=usize::MAX),
            Part::Fraction(spelling) => self.fraction(spelling.len() - 1..=spelling.len() - 1)?,
            Part::Offset { has_z: true, .. } if self.skip("Z") => self.is_utc = true,
            Part::Offset { spelling, .. } => self.offset = self.offset(spelling)?,
            Part::Abbreviation if self.skip("UTC") => self.is_utc = true,
            Part::Abbreviation => self.rest = &self.rest[abbreviation(self.rest)?..],
        }
        Some(())
    }

    fn field(&mut self, spelling: &str) -> Option<()> {
        for _ in spelling.matches('_') {
            self.skip(" ");
        }
        let fewest = if spelling.starts_with('0') { spelling.len() } else { 1 };
        match spelling {
            "2006" => self.year = self.number(4..=4, 9999)?,
            "06" => {
                self.year = self.number(2..=2, 99).map(|year| year + if year < 69 { 2000 } else { 1900 })?;
            }
            "Jan" | "January" => self.month = Some(self.name(MONTHS, spelling == "Jan")?),
            "Mon" | "Monday" => _ = self.name(DAYS, spelling == "Mon")?,
            "1" | "01" => self.month = Some(self.number(fewest..=2, 12).filter(|month| *month > 0)?),
            "2" | "02" | "_2" => self.day = Some(self.number(fewest..=2, 99)?),
            "002" | "__2" => self.day_of_year = Some(self.number(fewest..=3, 999)?),
            "15" => self.hour = self.number(1..=2, 23)?,
            "3" | "03" => self.hour = self.number(fewest..=2, 12)?,
            "4" | "04" => self.minute = self.number(fewest..=2, 59)?,
            "5" | "05" => self.second = self.number(fewest..=2, 59)?,
            "PM" => self.is_afternoon = Some(self.either("PM", "AM")?),
            _ => self.is_afternoon = Some(self.either("pm", "am")?),
        }
        Some(())
    }

    fn skip(&mut self, start: &str) -> bool {
        self.rest.strip_prefix(start).map(|rest| self.rest = rest).is_some()
    }

    /// Reads one of two texts, and returns whether it is the first.
    fn either(&mut self, first: &str, second: &str) -> Option<bool> {
        if self.skip(first) { Some(true) } else { self.skip(second).then_some(false) }
    }

    fn number(&mut self, lengths: RangeInclusive<usize>, largest: i32) -> Option<i32> {
        let (digits, rest) = self.rest.split_at(leading_digits(self.rest).min(*lengths.end()));
        self.rest = rest;
        digits.parse().ok().filter(|number| *number <= largest && lengths.contains(&digits.len()))
    }

    /// Returns the name's number, from 1.
    fn name(&mut self, names: &str, is_short: bool) -> Option<i32> {
        let names = names.split(' ').map(|name| if is_short { &name[..3] } else { name });
        let is_next =
            |name: &str| self.rest.get(..name.len()).is_some_and(|start| start.eq_ignore_ascii_case(name));
        let (number, name) = (1..).zip(names).find(|(_, name)| is_next(name))?;
        self.rest = &self.rest[name.len()..];
        Some(number)
    }

    /// Reads nothing if there is no such fraction.
    fn fraction(&mut self, lengths: RangeInclusive<usize>) -> Option<()> {
        let rest =
            self.rest.strip_prefix(['.', ',']).filter(|rest| leading_digits(rest) >= *lengths.start())?;
        let (digits, rest) = rest.split_at(leading_digits(rest).min(*lengths.end()));
        (self.nanosecond, self.rest) = (format!("{digits:0<9.9}").parse().ok()?, rest);
        Some(())
    }

    fn offset(&mut self, spelling: &str) -> Option<i32> {
        let is_east = self.either("+", "-")?;
        let mut seconds = self.number(2..=2, 24)? * 3600;
        for (_, unit) in spelling.matches("00").zip([60, 1]) {
            if spelling.contains(':') && !self.skip(":") {
                return None;
            }
            seconds += self.number(2..=2, 60)? * unit;
        }
        Some(if is_east { seconds } else { -seconds })
    }

    fn date(&self) -> Option<Date> {
        let Some(day) = self.day_of_year else {
            return Date::new(self.year as i16, self.month.unwrap_or(1) as i8, self.day.unwrap_or(1) as i8)
                .ok();
        };
        let date = date(self.year as i16, 1, 1).with().day_of_year(day as i16).build().ok()?;
        let agrees = |read: Option<i32>, found: i8| read.is_none_or(|read| read == i32::from(found));
        (agrees(self.month, date.month()) && agrees(self.day, date.day())).then_some(date)
    }

    fn finish(&self) -> Option<i128> {
        let hour = match (self.is_afternoon, self.hour) {
            (Some(true), hour @ ..12) => hour + 12,
            (Some(false), 12) => 0,
            (_, hour) => hour,
        };
        let seconds =
            hour * 3600 + self.minute * 60 + self.second - if self.is_utc { 0 } else { self.offset };
        let midnight = self.date()?.duration_since(date(1970, 1, 1)).as_nanos();
        self.rest
            .is_empty()
            .then(|| midnight + i128::from(i64::from(seconds) * SECOND) + i128::from(self.nanosecond))
    }
}

/// Returns the length of a zone's abbreviation. It does not move the time, since it is ambiguous.
fn abbreviation(text: &str) -> Option<usize> {
    let hours = |text: &str| {
        let rest = text.strip_prefix(['+', '-'])?;
        let digits = &rest[..leading_digits(rest)];
        (digits.parse::<u8>().ok()? < 24).then_some(1 + digits.len())
    };
    match text.bytes().take_while(u8::is_ascii_uppercase).count() {
        _ if text.starts_with("ChST") || text.starts_with("MeST") => Some(4),
        _ if text.starts_with("GMT") => Some(3 + hours(&text[3..]).unwrap_or(0)),
        0 if text.len() >= 3 => hours(text),
        3 => Some(3),
        length @ (4 | 5) if text[..length].ends_with('T') || &text[..length] == "WITA" => Some(length),
        _ => None,
    }
}
