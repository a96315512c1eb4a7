//! The ledger's object rows. A difference has the same form as a row, and is added to it.

use std::collections::HashMap;

use braid_types::CommitId;
use bytes::Bytes;
use prost::Message;

use crate::address::Address;
use crate::run::Row;

/// Number of leading directories of a path that a plan shows.
const PREFIX_DEPTH: usize = 2;

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ObjectRow {
    #[prost(fixed64, tag = "1")]
    high: u64,
    #[prost(fixed64, tag = "2")]
    middle: u64,
    #[prost(fixed64, tag = "3")]
    low: u64,
    /// Number of entries in live ranges that have this address.
    #[prost(sint64, tag = "4")]
    pub(crate) references: i64,
    #[prost(uint64, tag = "5")]
    pub(crate) bytes: u64,
    /// Index of the repository's place that holds the object; `None` if the object is in none of them.
    #[prost(uint32, optional, tag = "6")]
    pub(crate) place: Option<u32>,
    #[prost(int64, optional, tag = "7")]
    pub(crate) condemned: Option<i64>,
    /// Generation and id of the last commit that had the object, and its prefix there; empty if none is known.
    #[prost(bytes = "bytes", tag = "8")]
    pub(crate) origin: Bytes,
    /// In a change: a live range has the object, so it has references whatever its count was.
    #[prost(bool, tag = "9")]
    pub(crate) is_live: bool,
}

impl Row for ObjectRow {
    type Key = [u8; 24];

    fn key(&self) -> Self::Key {
        let words = [self.high.to_be_bytes(), self.middle.to_be_bytes(), self.low.to_be_bytes()];
        *words.as_flattened().first_chunk().expect("three words have 24 bytes")
    }

    fn references(&self) -> i64 {
        self.references
    }

    fn add(&mut self, other: Self) {
        self.references += other.references;
        self.is_live |= other.is_live;
        self.bytes = self.bytes.max(other.bytes);
        self.place = self.place.max(other.place);
        self.condemned = self.condemned.max(other.condemned);
        if other.origin > self.origin {
            self.origin = other.origin;
        }
    }
}

impl ObjectRow {
    /// Creates a row without references; `None` if the address is not an upload's. The first place is the
    /// storage namespace.
    pub(crate) fn new(address: &str, bytes: u64, places: &[String]) -> Option<Self> {
        let (place, Address([high, middle, low])) = Address::parse(address)?;
        let place = places.iter().position(|own| place.is_empty() || own == place).map(|index| index as u32);
        Some(Self { high, middle, low, bytes, place, ..Self::default() })
    }

    /// Returns a row of the counts. It needs no size, which comes with the loss of a reference.
    pub(crate) fn count(&self, references: i64) -> Self {
        Self { references, bytes: 0, condemned: None, origin: Bytes::new(), is_live: false, ..*self }
    }

    pub(crate) fn without_references(&self) -> Self {
        Self { references: 0, ..self.clone() }
    }

    pub(crate) fn address(&self) -> Address {
        Address([self.high, self.middle, self.low])
    }

    pub(crate) fn origin(&self) -> Option<(CommitId, &[u8])> {
        let (commit, prefix) = self.origin.get(size_of::<u32>()..)?.split_first_chunk()?;
        Some((CommitId::from_bytes(*commit), prefix))
    }
}

/// A builder of origins that sort by generation. Consecutive equal origins share one buffer.
pub(crate) struct Origins {
    commit: Vec<u8>,
    last: Bytes,
}

impl Origins {
    /// Encodes a commit for [`new`](Self::new).
    pub(crate) fn commit((generation, id): (u32, CommitId)) -> Vec<u8> {
        [&generation.to_be_bytes()[..], id.as_bytes()].concat()
    }

    pub(crate) fn new(commit: Vec<u8>) -> Self {
        Self { commit, last: Bytes::new() }
    }

    pub(crate) fn of(&mut self, path: &[u8]) -> Bytes {
        let ends = (1..).zip(path).filter(|(_, byte)| **byte == b'/').take(PREFIX_DEPTH);
        let prefix = &path[..ends.last().map_or(0, |(end, _)| end)];
        if self.last.get(self.commit.len()..) != Some(prefix) {
            self.last = [&self.commit, prefix].concat().into();
        }
        self.last.clone()
    }
}

/// The sum of the rows of each address.
#[derive(Default)]
pub(crate) struct Sums(HashMap<Address, ObjectRow>);

impl Sums {
    /// Adds a row, and returns whether its address is new.
    pub(crate) fn add(&mut self, row: ObjectRow) -> bool {
        let Some(sum) = self.0.get_mut(&row.address()) else {
            return self.0.insert(row.address(), row).is_none();
        };
        sum.add(row);
        false
    }

    /// Returns the rows in key order.
    pub(crate) fn into_rows(self) -> Vec<ObjectRow> {
        let mut rows: Vec<_> = self.0.into_values().collect();
        rows.sort_unstable_by_key(ObjectRow::address);
        rows
    }
}
