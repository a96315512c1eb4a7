//! Hashes that all spellings of a value share. They find the few cells whose texts are worth comparing.

use xxhash_rust::xxh3::xxh3_64;

use super::{CONVENTIONS, Reading, Written};
use crate::value::SECOND_NANOS;

/// The first four digits of a number that was rounded to three are this near to what they were.
const ROUNDING: u16 = 10;
const IS_LONG: u16 = 1 << 15;

/// Four bytes that stand for a cell. The default is that of a cell without another spelling.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Sketch {
    /// It is odd.
    hash: u16,
    /// For a number, its first four digits and [`IS_LONG`].
    start: u16,
}

impl Written<'_> {
    /// Returns a hash that is equal for cells that differ in spelling, or by any loss but rounding.
    pub(crate) fn loose_hash(&self) -> u64 {
        self.hash_of(self.any_reading())
    }

    pub(crate) fn sketch(&self) -> Sketch {
        let reading = self.any_reading();
        let start = match reading {
            Some(Reading::Number(number)) if number.digits > 0 => {
                let length = number.digits.ilog10() + 1;
                let first =
                    number.digits / 10_u128.pow(length.saturating_sub(4)) * 10_u128.pow(4 - length.min(4));
                first as u16 | if number.is_long() { IS_LONG } else { 0 }
            }
            _ => 0,
        };
        Sketch { hash: self.hash_of(reading) as u16 | 1, start }
    }

    fn any_reading(&self) -> Option<Reading> {
        CONVENTIONS.into_iter().find_map(|convention| self.read(convention))
    }

    fn hash_of(&self, reading: Option<Reading>) -> u64 {
        let words = match reading {
            None => return xxh3_64(self.text.as_bytes()),
            Some(Reading::Boolean(value)) => [0, value.into(), 0, 0],
            Some(Reading::Number(number)) => {
                [1, number.is_negative.into(), number.digits as i64, (number.digits >> 64) as i64]
            }
            Some(Reading::Moment(moment)) => match moment.day.map(|day| day.parts) {
                Some([year, month, day]) => [2, year, month.min(day), month.max(day)],
                None => [3, moment.nanos / (60 * SECOND_NANOS), 0, 0],
            },
        };
        xxh3_64(words.map(i64::to_le_bytes).as_flattened())
    }
}

impl Sketch {
    /// If this is `false`, two different cells count as edited.
    pub(crate) fn resembles(self, other: Self) -> bool {
        let [old, new] = [self, other].map(|sketch| sketch.start & !IS_LONG);
        let is_near =
            old.abs_diff(new) <= ROUNDING || old.min(new) == 1000 && old.max(new) >= 10_000 - ROUNDING;
        let may_be_rounded = (self.start | other.start) & IS_LONG != 0 && is_near;
        self.hash != 0 && self.hash == other.hash || may_be_rounded
    }
}
