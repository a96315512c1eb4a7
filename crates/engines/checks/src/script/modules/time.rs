//! The module `time`. Times are nanoseconds since 1970, and layouts are Go's.

use std::ops::RangeInclusive;

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, date};
use jiff::tz::Offset;
use mlua::{Error, Lua, Result, Table};

use super::Module;
use crate::script::child::call_server;
use crate::script::go::lossy;
use crate::script::runtime::follows_lakefs;
use crate::script::values::{Text, Whole};

const ISO: &str = "2006-01-02T15:04:05-07:00";
const SECOND: i64 = 1_000_000_000;

pub(super) fn open(module: &Module<'_>) -> Result<()> {
    module.add_remote("time", "now since sleep")?;
    module.add("add", |_, (Whole(mut time), parts): (Whole, Table)| {
        for (name, seconds) in [("hour", 3600), ("minute", 60), ("second", 1)] {
            let Whole(count) = parts.get::<Option<Whole>>(name)?.unwrap_or_default();
            time = time.saturating_add(count.saturating_mul(seconds * SECOND));
        }
        Ok(Whole(time))
    })?;
    module
        .add("format", |lua, (time, layout, zone): (_, Text, _)| format(lua, time, &lossy(&layout), zone))?;
    module.add("format_iso", |lua, (time, zone)| format(lua, time, ISO, zone))?;
    module.add("parse", |lua, (layout, text): (Text, Text)| parse(lua, &lossy(&layout), &lossy(&text)))?;
    module.add("parse_iso", |lua, text: Text| parse(lua, ISO, &lossy(&text)))
}

/// As in lakeFS, the fraction of the second is dropped.
fn format(lua: &Lua, Whole(time): Whole, layout: &str, zone: Option<String>) -> Result<String> {
    let second = time / SECOND;
    let (offset, abbreviation) = match zone.unwrap_or_default().as_str() {
        "" | "UTC" | "Local" => (0, "UTC".to_owned()),
        name => {
            let zone: Table =
                lua.unpack_multi(call_server(lua, "time.zone", vec![name.into(), second.into()], &[])?)?;
            (zone.get("offset")?, zone.get("abbreviation")?)
        }
    };
    let local =
        Offset::UTC.to_datetime(Timestamp::from_second(second + i64::from(offset)).map_err(Error::runtime)?);
    Ok(parts(layout).into_iter().map(|part| part.format(local, offset, &abbreviation)).collect())
}

fn parse(lua: &Lua, layout: &str, text: &str) -> Result<Whole> {
    let time = nanoseconds(&parts(layout), text)
        .ok_or_else(|| Error::runtime(format!("'{text}' is not a time with the layout '{layout}'")))?;
    // lakeFS wraps around, so that its scripts can validate `9999-12-31`, or a time without a date.
    if !follows_lakefs(lua) && i64::try_from(time).is_err() {
        return Err(Error::runtime(format!("'{text}' is too far from today")));
    }
    Ok(Whole(time as i64))
}

// Go's layouts, which show how the time `Mon Jan 2 15:04:05 MST 2006` would be written.

/// The spellings of fields, each before those that it begins with, and their directives for `strftime`.
const FIELDS: &str = "January=%B Jan=%b Monday=%A Mon=%a 2006=%Y 002=%j 01=%m 02=%d 03=%I 04=%M 05=%S 06=%y 15=%H __2=%_j \
    _2=%e PM=%p pm=%P 1=%-m 2=%-d 3=%-I 4=%-M 5=%-S";
/// What can follow `-` or `Z`, in the same order.
const OFFSETS: [&str; 5] = ["070000", "07:00:00", "0700", "07:00", "07"];

#[derive(Clone, Copy, PartialEq)]
enum Part<'a> {
    Literal(char),
    Field {
        spelling: &'static str,
        directive: &'static str,
    },
    /// Such as `.000`, or `.999` for one that may be left out.
    Fraction(&'a str),
    Offset {
        spelling: &'static str,
        has_z: bool,
    },
    Abbreviation,
}

fn parts(mut layout: &str) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    while let Some(first) = layout.chars().next() {
        let (part, length) = first_part(layout).unwrap_or((Part::Literal(first), first.len_utf8()));
        parts.push(part);
        layout = &layout[length..];
    }
    parts
}

fn first_part(layout: &str) -> Option<(Part<'_>, usize)> {
    match layout.as_bytes() {
        [b'M', b'S', b'T', ..] => Some((Part::Abbreviation, 3)),
        [sign @ (b'-' | b'Z'), ..] => {
            let spelling = OFFSETS.into_iter().find(|offset| layout[1..].starts_with(offset))?;
            Some((Part::Offset { spelling, has_z: *sign == b'Z' }, 1 + spelling.len()))
        }
        [b'.' | b',', digit @ (b'0' | b'9'), ..] => {
            let rest = layout[1..].trim_start_matches(char::from(*digit));
            let length = layout.len() - rest.len();
            (!rest.starts_with(|next: char| next.is_ascii_digit()))
                .then(|| (Part::Fraction(&layout[..length]), length))
        }
        _ if layout.starts_with("_2006") => None,
        _ => {
            let mut fields = FIELDS.split(' ').filter_map(|pair| pair.split_once('='));
            let (spelling, directive) = fields.find(|(spelling, _)| layout.starts_with(spelling))?;
            let is_word = matches!(spelling, "Jan" | "Mon")
                && layout[3..].starts_with(|next: char| next.is_ascii_lowercase());
            (!is_word).then_some((Part::Field { spelling, directive }, spelling.len()))
        }
    }
}

impl Part<'_> {
    /// Writes this part of a whole second. The offset is in seconds.
    fn format(self, time: DateTime, offset: i32, abbreviation: &str) -> String {
        match self {
            Self::Literal(character) => character.to_string(),
            Self::Field { directive, .. } => time.strftime(directive).to_string(),
            Self::Fraction(spelling) if spelling.ends_with('9') => String::new(),
            Self::Fraction(spelling) => spelling.chars().take(10).collect(),
            Self::Abbreviation => abbreviation.to_owned(),
            Self::Offset { has_z: true, .. } if offset == 0 => "Z".to_owned(),
            Self::Offset { spelling, .. } => {
                let (sign, size) = (if offset < 0 { '-' } else { '+' }, offset.abs());
                let colon = if spelling.contains(':') { ":" } else { "" };
                let full =
                    format!("{sign}{:02}{colon}{:02}{colon}{:02}", size / 3600, size / 60 % 60, size % 60);
                full[..=spelling.len()].to_owned()
            }
        }
    }
}

// Reading a time by a layout, as strictly as Go does.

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
fn nanoseconds(layout: &[Part<'_>], text: &str) -> Option<i128> {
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
