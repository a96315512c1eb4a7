//! The records of metaranges: descriptors of ranges and of pages.

use braid_types::{MetarangeId, RangeId};
use bytes::Bytes;
use prost::Message;

use crate::{FileId, MetarangeKind, Value};

/// A metarange's description of one range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RangeDescriptor {
    /// The first key.
    pub min_key: Bytes,
    /// The last key.
    pub max_key: Bytes,
    /// The range's name.
    pub id: RangeId,
    /// Uncompressed size of all its keys and values. Only an estimate if written by lakeFS.
    pub size: u64,
    /// Number of records. At least 1.
    pub count: u64,
    /// Total size of the objects that its entries refer to. `None` if written by lakeFS, or if a record is
    /// not an entry.
    pub data_bytes: Option<u64>,
}

/// A description of a page, with the totals of all ranges below it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct PageDescriptor {
    pub(crate) min_key: Bytes,
    pub(crate) max_key: Bytes,
    pub(crate) id: MetarangeId,
    pub(crate) totals: Totals,
    /// Number of descriptors in the page itself.
    pub(crate) children: usize,
}

/// The sums of some ranges' descriptors.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Totals {
    pub(crate) ranges: usize,
    pub(crate) size: u64,
    pub(crate) count: u64,
    /// `None` if a range has none, or if the sum exceeds 64 bits: entries may state any size.
    pub(crate) data_bytes: Option<u64>,
}

impl Totals {
    /// Adds up descriptors. Returns `None` if they are larger than any tree, so that callers can add parts without overflow checks.
    pub(crate) fn of(children: &[Child]) -> Option<Self> {
        let zero = Self { data_bytes: Some(0), ..Self::default() };
        children.iter().map(Child::totals).try_fold(zero, |sum, next| {
            Some(Self {
                ranges: sum.ranges.checked_add(next.ranges)?,
                size: sum.size.checked_add(next.size)?,
                count: sum.count.checked_add(next.count).filter(|count| i64::try_from(*count).is_ok())?,
                data_bytes: sum.data_bytes.and_then(|bytes| bytes.checked_add(next.data_bytes?)),
            })
        })
    }
}

/// One record of a metarange.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Child {
    Range(RangeDescriptor),
    Page(PageDescriptor),
}

/// lakeFS's protobuf `RangeData`. lakeFS ignores unknown fields, and ours have numbers that it is unlikely to
/// use.
#[derive(Clone, PartialEq, Message)]
struct StoredDescriptor {
    #[prost(bytes = "bytes", tag = "1")]
    min_key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    max_key: Bytes,
    #[prost(uint64, tag = "3")]
    estimated_size: u64,
    #[prost(int64, tag = "4")]
    count: i64,
    #[prost(uint64, optional, tag = "1001")]
    data_bytes: Option<u64>,
    #[prost(uint64, tag = "1002")]
    ranges: u64,
    #[prost(uint64, tag = "1003")]
    children: u64,
}

impl Child {
    pub(crate) fn min_key(&self) -> &Bytes {
        match self {
            Self::Range(range) => &range.min_key,
            Self::Page(page) => &page.min_key,
        }
    }

    pub(crate) fn max_key(&self) -> &Bytes {
        match self {
            Self::Range(range) => &range.max_key,
            Self::Page(page) => &page.max_key,
        }
    }

    pub(crate) fn file(&self) -> FileId {
        match self {
            Self::Range(range) => range.id.into(),
            Self::Page(page) => page.id.into(),
        }
    }

    pub(crate) fn totals(&self) -> Totals {
        match *self {
            Self::Range(RangeDescriptor { size, count, data_bytes, .. }) => {
                Totals { ranges: 1, size, count, data_bytes }
            }
            Self::Page(PageDescriptor { totals, .. }) => totals,
        }
    }

    /// Returns the level of the files that list this descriptor.
    pub(crate) fn level(&self) -> u8 {
        self.page().map_or(0, |page| MetarangeKind::of(&page.id).level() + 1)
    }

    pub(crate) fn range(&self) -> Option<&RangeDescriptor> {
        if let Self::Range(range) = self { Some(range) } else { None }
    }

    pub(crate) fn page(&self) -> Option<&PageDescriptor> {
        if let Self::Page(page) = self { Some(page) } else { None }
    }

    /// Returns the stored value. The record's key is [`max_key`](Self::max_key).
    pub(crate) fn encode(&self) -> Value {
        let Totals { ranges, size, count, data_bytes } = self.totals();
        let (ranges, children) = self.page().map_or((0, 0), |page| (ranges as u64, page.children as u64));
        let data = StoredDescriptor {
            min_key: self.min_key().clone(),
            max_key: self.max_key().clone(),
            estimated_size: size,
            count: i64::try_from(count).expect("a tree has fewer than 2^63 records"),
            data_bytes,
            ranges,
            children,
        };
        Value::framed(self.file().to_hex().as_bytes(), &data.encode_to_vec())
    }

    /// Decodes a record of a file of this level.
    pub(crate) fn decode(level: u8, key: &[u8], value: &[u8]) -> Result<Self, String> {
        let value = Value::from_bytes(Bytes::copy_from_slice(value)).map_err(|error| error.to_string())?;
        // Its keys are slices of the value, so that a descriptor is one allocation.
        let data = value.as_bytes().slice_ref(value.data());
        let StoredDescriptor { min_key, max_key, estimated_size: size, count, data_bytes, ranges, children } =
            StoredDescriptor::decode(data).map_err(|error| error.to_string())?;
        let id = std::str::from_utf8(value.identity()).ok().and_then(|hex| hex.parse::<RangeId>().ok());
        let (id, count) = (id.ok_or("its identity is not a range id")?, u64::try_from(count).unwrap_or(0));
        if count == 0 || min_key > max_key || max_key != key {
            return Err("its count or its bounds are impossible".to_owned());
        }
        let Some(below) = level.checked_sub(1) else {
            return Ok(Self::Range(RangeDescriptor { min_key, max_key, id, size, count, data_bytes }));
        };
        let id = MetarangeId::from_bytes(*id.as_bytes());
        if MetarangeKind::of(&id) != MetarangeKind::Page(below) {
            return Err(format!("its identity is not the id of a page of level {below}"));
        }
        let ranges = usize::try_from(ranges).ok().filter(|_| [1, children, ranges, count].is_sorted());
        let totals =
            Totals { ranges: ranges.ok_or("its number of ranges is impossible")?, size, count, data_bytes };
        Ok(Self::Page(PageDescriptor { min_key, max_key, id, totals, children: children as usize }))
    }
}
