//! Tells cells that differ only in spelling from those that were edited, and from those that may have lost something.
//!
//! A text is read as a truth value, a number or a time. Some texts have two *readings*, by the *convention* of their writer: `1,234`
//! and `3/4/2026`. The other cells of a column can settle its convention. What stays in doubt is never called spelling.

mod moment;
mod number;
mod sketch;
#[cfg(test)]
mod tests;
mod texts;

use std::borrow::Cow;

use self::moment::Moment;
use self::number::Number;
pub(crate) use self::sketch::Sketch;
pub(crate) use self::texts::Texts;
use crate::value::Value;

/// No longer text has another spelling.
const MAX_BYTES: usize = 64;
/// The usual one has a decimal point, or the month first. The other has a decimal comma, or the day first.
const CONVENTIONS: [usize; 2] = [USUAL, 1];
const USUAL: usize = 0;

/// How two different cells differ, from the most to the least important.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verdict {
    Edited,
    Lossy(Loss),
    Respelled,
}

/// What a spreadsheet does to a value when it saves it again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Loss {
    Prefix,
    Digits,
    Currency,
    DecimalMark,
    DayAndMonth,
    Century,
    TimeOfDay,
    Zone,
}

impl Loss {
    pub(crate) fn clause(self) -> &'static str {
        match self {
            Self::Prefix => "leading zeros or a plus sign were dropped or added",
            Self::Digits => "a long number was rounded",
            Self::Currency => "a currency sign was dropped or added",
            Self::DecimalMark => "a decimal mark and a separator of thousands may have been confused",
            Self::DayAndMonth => "day and month may have been swapped",
            Self::Century => "the century was dropped or added",
            Self::TimeOfDay => "a part of the time of day was dropped or added",
            Self::Zone => "the time zone was dropped or added",
        }
    }
}

/// A cell that could be spelled in another way.
#[derive(Debug, Clone)]
pub(crate) struct Written<'a> {
    pub(crate) text: Cow<'a, str>,
    origin: Origin,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// CSV, or the name of a folder.
    Untyped,
    /// The file says that it is a string, so `4.50` is no number.
    String,
    Typed,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reading {
    Boolean(bool),
    Number(Number),
    Moment(Moment),
}

impl<'a> Written<'a> {
    pub(crate) fn of(value: &'a Value, has_type: bool) -> Option<Self> {
        let written = match value {
            Value::Text(bytes) if bytes.len() <= MAX_BYTES => Self {
                text: str::from_utf8(bytes).ok()?.into(),
                origin: if has_type { Origin::String } else { Origin::Untyped },
            },
            Value::Boolean(_)
            | Value::Decimal(..)
            | Value::Float(_)
            | Value::Double(_)
            | Value::Number(..)
            | Value::Uuid(_)
            | Value::Time(..) => Self { text: value.to_text().into(), origin: Origin::Typed },
            _ => return None,
        };
        (written.text.len() <= MAX_BYTES).then_some(written)
    }

    fn read(&self, convention: usize) -> Option<Reading> {
        let text = self.text.trim();
        let is_usual = convention == USUAL;
        if text.eq_ignore_ascii_case("true") || text.eq_ignore_ascii_case("false") {
            return Some(Reading::Boolean(text.len() == 4));
        }
        if !is_usual && self.origin == Origin::Typed {
            return self.read(USUAL);
        }
        let number = Number::parse(text, if is_usual { '.' } else { ',' }).map(Reading::Number);
        number.or_else(|| Moment::parse(text, is_usual).map(Reading::Moment))
    }
}

impl Reading {
    fn compare(self, other: Self) -> Verdict {
        match (self, other) {
            (Self::Boolean(old), Self::Boolean(new)) if old == new => Verdict::Respelled,
            (Self::Number(old), Self::Number(new)) => old.compare(new),
            (Self::Moment(old), Self::Moment(new)) => old.compare(new),
            _ => Verdict::Edited,
        }
    }
}

/// For each convention, whether a cell on one side of a column has no other reading.
#[derive(Clone, Copy, Default)]
struct Evidence {
    of_numbers: [bool; 2],
    of_dates: [bool; 2],
}

impl Evidence {
    fn add(&mut self, cell: &Written) {
        let (convention, reading) = match CONVENTIONS.map(|convention| cell.read(convention)) {
            [Some(reading), None] => (0, reading),
            [None, Some(reading)] => (1, reading),
            _ => return,
        };
        match reading {
            Reading::Number(_) => self.of_numbers[convention] = true,
            Reading::Moment(_) => self.of_dates[convention] = true,
            Reading::Boolean(_) => {}
        }
    }
}

/// What the cells of a column have shown of its conventions, before and after.
#[derive(Clone, Copy, Default)]
pub(crate) struct Conventions([Evidence; 2]);

impl Conventions {
    pub(crate) fn learn(&mut self, cell: &[Written; 2]) {
        self.0.iter_mut().zip(cell).for_each(|(evidence, written)| evidence.add(written));
    }

    /// Judges a changed cell that it has learned from.
    pub(crate) fn judge(self, cell: &[Written; 2]) -> Verdict {
        verdict(cell, self.0)
    }
}

fn verdict([old, new]: &[Written; 2], evidence: [Evidence; 2]) -> Verdict {
    if old.origin == new.origin && old.origin != Origin::Untyped {
        return Verdict::Edited;
    }
    if old.text == new.text {
        return Verdict::Respelled;
    }
    let mut possible = Vec::new();
    let mut plausible = Vec::new();
    let mut doubt = Loss::DayAndMonth;
    for conventions in CONVENTIONS.into_iter().flat_map(|old| CONVENTIONS.map(|new| [old, new])) {
        let Some((before, after)) = old.read(conventions[0]).zip(new.read(conventions[1])) else { continue };
        let is_number = matches!(before, Reading::Number(_));
        if is_number {
            doubt = Loss::DecimalMark;
        }
        possible.push(before.compare(after));
        if is_plausible(conventions, evidence, is_number) {
            plausible.push(before.compare(after));
        }
    }
    match plausible.first() {
        _ if possible.iter().all(|verdict| *verdict == Verdict::Edited) => Verdict::Edited,
        Some(first) if *first != Verdict::Edited && plausible.iter().all(|other| other == first) => *first,
        _ => Verdict::Lossy(doubt),
    }
}

/// Without evidence, a number has a decimal point, and the dates of both sides have one order, which is not known.
fn is_plausible(conventions: [usize; 2], evidence: [Evidence; 2], is_number: bool) -> bool {
    let seen = evidence.map(|side| if is_number { side.of_numbers } else { side.of_dates });
    if !is_number && seen == [[false; 2]; 2] {
        return conventions[0] == conventions[1];
    }
    conventions.into_iter().zip(seen).all(|(convention, seen)| match seen {
        [false, false] => !is_number || convention == USUAL,
        _ => seen[convention],
    })
}
