//! Generations of request records: `q | fe` → the current one; `q | ff | number (8) | principal | 00 | request id` → a record.
//!
//! The records of generation 0 have their plain keys. A principal is UTF-8, which has neither `fe` nor `ff`.

use braid_kv::KeyRange;
use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::request;
use super::value::Row;

const CURRENT: u8 = 0xfe;
const NUMBERED: u8 = 0xff;

/// The generation that takes new records. A store without this row has the default.
#[derive(Clone, Copy, PartialEq, Message)]
pub struct Generation {
    /// The number in the keys of its records, counted from 0.
    #[prost(uint64, tag = "1")]
    pub number: u64,
    /// Whether the next one is about to begin.
    #[prost(bool, tag = "2")]
    pub is_closing: bool,
    /// When this step was taken, in Unix seconds.
    #[prost(int64, tag = "3")]
    pub since: i64,
    /// The read timestamp of the transaction that took it.
    #[prost(uint64, tag = "4")]
    pub stamp: u64,
}

impl Row for Generation {
    const WHAT: &str = "generation of request records";
}

impl Generation {
    /// Returns the step after this one.
    pub fn next(self) -> Self {
        Self { number: self.number + u64::from(self.is_closing), is_closing: !self.is_closing, ..self }
    }

    /// Returns the newer of the two generations that requests read.
    pub(crate) fn newest_read(self) -> u64 {
        self.next().number
    }
}

/// Returns the key of the current [`Generation`].
pub fn key() -> Bytes {
    Bytes::from_static(&[Table::Request as u8, CURRENT])
}

/// Returns whether this is the plain key of a request record.
pub(crate) fn is_plain(key: &[u8]) -> bool {
    matches!(key::rest(key, Table::Request, &[]), Some([first, ..]) if *first < CURRENT)
}

/// Returns the key that the record with this plain key has in a generation.
pub(crate) fn record_key(number: u64, plain: &Bytes) -> Bytes {
    match number {
        0 => plain.clone(),
        _ => key::key(Table::Request, &[&[NUMBERED], &number.to_be_bytes(), &plain[1..]]),
    }
}

/// Returns the ranges of all generations before a number above 0. A lagging replica may have brought back rows of any.
pub fn ranges_before(number: u64) -> [KeyRange; 2] {
    let start = |number: u64| key::key(Table::Request, &[&[NUMBERED], &number.to_be_bytes()]);
    [request::range(), KeyRange::new(start(0), start(number))]
}
