//! The ledger's object rows. A delta has the same form as a row, and is added to it.

use std::collections::HashMap;

use braid_types::CommitId;
use bytes::Bytes;
use prost::Message;

use crate::address::Address;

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
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct ObjectRows {
    #[prost(message, repeated, tag = "1")]
    pub(crate) rows: Vec<ObjectRow>,
}

impl ObjectRow {
    /// Creates a row without references; `None` if the address is not an upload's. The first place is the
    /// storage namespace.
    pub(crate) fn new(address: &str, bytes: u64, places: &[String]) -> Option<Self> {
        let (place, Address([high, middle, low])) = Address::parse(address)?;
        let place = places.iter().position(|own| place.is_empty() || own == place).map(|index| index as u32);
        Some(Self { high, middle, low, bytes, place, ..Self::default() })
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
    pub(crate) fn new((generation, id): (u32, CommitId)) -> Self {
        Self { commit: [&generation.to_be_bytes()[..], id.as_bytes()].concat(), last: Bytes::new() }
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
        sum.references += row.references;
        sum.place = sum.place.max(row.place);
        sum.condemned = sum.condemned.max(row.condemned);
        if row.origin > sum.origin {
            sum.origin = row.origin;
        }
        false
    }

    /// Returns the rows in order, which compresses well.
    pub(crate) fn into_rows(self) -> ObjectRows {
        let mut rows: Vec<_> = self.0.into_values().collect();
        rows.sort_unstable_by_key(ObjectRow::address);
        ObjectRows { rows }
    }
}
