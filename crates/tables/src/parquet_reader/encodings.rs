//! The encodings of levels and values in a page.

use std::vec::IntoIter;

use braid_types::{Error, Result};
use bytes::Bytes;
use serde_json::Value;

use super::budget::Budget;
use super::input::{Input, count};
use super::malformed;

// The values of `Type` that actions have.
const BOOLEAN: usize = 0;
const INT32: usize = 1;
const INT64: usize = 2;
const BYTE_ARRAY: usize = 6;

// The values of `Encoding`.
pub(crate) const PLAIN: usize = 0;
const PLAIN_DICTIONARY: usize = 2;
pub(crate) const RLE: usize = 3;
const DELTA_BINARY_PACKED: usize = 5;
const DELTA_LENGTH_BYTE_ARRAY: usize = 6;
const DELTA_BYTE_ARRAY: usize = 7;
const RLE_DICTIONARY: usize = 8;

pub(crate) fn damaged_page() -> Error {
    malformed("has a damaged page")
}

/// Bit-packed numbers.
#[derive(Default)]
pub(crate) struct Bits {
    input: Input,
    buffer: u128,
    buffered: u32,
}

impl Bits {
    fn new(bytes: Bytes) -> Self {
        Self { input: Input(bytes), ..Self::default() }
    }

    /// Reads a number of up to 64 bits.
    fn next(&mut self, width: u32) -> Result<u64> {
        while self.buffered < width {
            self.buffer |= u128::from(self.input.byte()?) << self.buffered;
            self.buffered += 8;
        }
        let number = self.buffer & ((1 << width) - 1);
        self.buffer >>= width;
        self.buffered -= width;
        Ok(number as u64)
    }
}

/// Numbers in the hybrid of run-length encoding and bit-packing.
#[derive(Default)]
pub(crate) struct Runs {
    bits: Bits,
    width: u32,
    /// The current number, and how often it still repeats.
    number: u32,
    repeats: usize,
    /// How many bit-packed numbers follow it.
    packed: usize,
}

impl Runs {
    fn new(bytes: Bytes, width: u32) -> Result<Self> {
        if width > u32::BITS {
            return Err(damaged_page());
        }
        let repeats = if width == 0 { usize::MAX } else { 0 };
        Ok(Self { bits: Bits::new(bytes), width, repeats, ..Self::default() })
    }

    pub(crate) fn of_levels(bytes: Bytes, highest: u32) -> Result<Self> {
        Self::new(bytes, u32::BITS - highest.leading_zeros())
    }

    /// Returns the next number, and how many times in a row it is known to come.
    pub(crate) fn peek(&mut self) -> Result<(u32, usize)> {
        while self.repeats == 0 {
            if self.packed > 0 {
                (self.number, self.repeats) = (self.bits.next(self.width)? as u32, 1);
                self.packed -= 1;
                break;
            }
            let header = count(self.bits.input.varint()?)?;
            if header & 1 == 1 {
                self.packed = (header >> 1) * 8;
            } else {
                self.number = self.bits.input.fixed(self.width.div_ceil(8) as usize)? as u32;
                self.repeats = header >> 1;
            }
        }
        Ok((self.number, self.repeats))
    }

    /// Passes at most as many numbers as [`Self::peek`] has returned.
    pub(crate) fn advance(&mut self, numbers: usize) {
        self.repeats -= numbers;
    }

    fn next(&mut self) -> Result<u32> {
        let (number, _) = self.peek()?;
        self.advance(1);
        Ok(number)
    }
}

/// The values of a page that have not been read yet.
#[derive(Default)]
pub(crate) enum Values {
    #[default]
    Empty,
    /// It is an error only if the page has a value that is not null.
    Unsupported,
    PlainBooleans(Bits),
    PlainInts(Input),
    PlainLongs(Input),
    PlainStrings(Input),
    RleBooleans(Runs),
    Dictionary(Runs),
    DeltaInts(IntoIter<i64>),
    DeltaLongs(IntoIter<i64>),
    /// Each string is a prefix of the previous one, and a suffix.
    DeltaStrings {
        prefixes: IntoIter<i64>,
        lengths: IntoIter<i64>,
        suffixes: Input,
        previous: Vec<u8>,
    },
}

impl Values {
    pub(crate) fn new(
        mut input: Input,
        encoding: usize,
        physical_type: usize,
        budget: &mut Budget,
    ) -> Result<Self> {
        Ok(match (encoding, physical_type) {
            _ if input.0.is_empty() => Self::Empty,
            (PLAIN, BOOLEAN) => Self::PlainBooleans(Bits::new(input.0)),
            (PLAIN, INT32) => Self::PlainInts(input),
            (PLAIN, INT64) => Self::PlainLongs(input),
            (PLAIN, BYTE_ARRAY) => Self::PlainStrings(input),
            (RLE, BOOLEAN) => Self::RleBooleans(Runs::new(input.length_prefixed()?, 1)?),
            (PLAIN_DICTIONARY | RLE_DICTIONARY, _) => {
                let width = input.byte()?;
                Self::Dictionary(Runs::new(input.0, width.into())?)
            }
            (DELTA_BINARY_PACKED, INT32) => Self::DeltaInts(deltas(&mut input, budget)?),
            (DELTA_BINARY_PACKED, INT64) => Self::DeltaLongs(deltas(&mut input, budget)?),
            (DELTA_BYTE_ARRAY | DELTA_LENGTH_BYTE_ARRAY, BYTE_ARRAY) => {
                let has_prefixes = encoding == DELTA_BYTE_ARRAY;
                let prefixes = if has_prefixes { deltas(&mut input, budget)? } else { IntoIter::default() };
                let lengths = deltas(&mut input, budget)?;
                budget.hold(input.0.len())?;
                Self::DeltaStrings { prefixes, lengths, suffixes: input, previous: Vec::new() }
            }
            _ => Self::Unsupported,
        })
    }

    pub(crate) fn next(&mut self, dictionary: &[Value]) -> Result<Value> {
        Ok(match self {
            Self::Empty => return Err(damaged_page()),
            Self::Unsupported => return Err(malformed("has a value of an unsupported type or encoding")),
            Self::PlainBooleans(bits) => (bits.next(1)? == 1).into(),
            Self::PlainInts(input) => (input.fixed(4)? as i32).into(),
            Self::PlainLongs(input) => input.fixed(8)?.cast_signed().into(),
            Self::PlainStrings(input) => string(&input.length_prefixed()?)?,
            Self::RleBooleans(runs) => (runs.next()? == 1).into(),
            Self::Dictionary(runs) => dictionary.get(runs.next()? as usize).ok_or_else(damaged_page)?.clone(),
            Self::DeltaInts(numbers) => (numbers.next().ok_or_else(damaged_page)? as i32).into(),
            Self::DeltaLongs(numbers) => numbers.next().ok_or_else(damaged_page)?.into(),
            Self::DeltaStrings { prefixes, lengths, suffixes, previous } => {
                let prefix = count(prefixes.next().unwrap_or(0))?;
                let length = lengths.next().filter(|_| prefix <= previous.len()).ok_or_else(damaged_page)?;
                previous.truncate(prefix);
                previous.extend_from_slice(&suffixes.take(count(length)?)?);
                string(previous)?
            }
        })
    }
}

fn string(bytes: &[u8]) -> Result<Value> {
    str::from_utf8(bytes).map(Value::from).map_err(|_| malformed("has a string that is not UTF-8"))
}

/// Decodes `DELTA_BINARY_PACKED` to its end.
fn deltas(input: &mut Input, budget: &mut Budget) -> Result<IntoIter<i64>> {
    let (block, miniblocks, total) =
        (count(input.varint()?)?, count(input.varint()?)?, count(input.varint()?)?);
    let miniblock = block.checked_div(miniblocks).ok_or_else(damaged_page)?;
    budget.hold(total * size_of::<i64>())?;
    let (mut numbers, mut last) = (Vec::with_capacity(total), input.zigzag()?);
    numbers.extend((total > 0).then_some(last));
    while numbers.len() < total {
        let smallest = input.zigzag()?;
        for width in input.take(miniblocks)? {
            if numbers.len() == total {
                break;
            }
            if u32::from(width) > u64::BITS {
                return Err(damaged_page());
            }
            let mut bits = Bits::new(input.take(miniblock * usize::from(width) / 8)?);
            for _ in 0..miniblock.min(total - numbers.len()) {
                last = last.wrapping_add(smallest).wrapping_add_unsigned(bits.next(width.into())?);
                numbers.push(last);
            }
        }
    }
    Ok(numbers.into_iter())
}
