//! Serialization of diff items for other processes.

use braid_types::{Code, Error};
use bytes::Bytes;
use prost::Message;

use crate::{Changed, Difference, DifferenceKind, PrefixChanges, Record, TreeError};

#[derive(Clone, PartialEq, Message)]
struct StoredItems {
    #[prost(message, repeated, tag = "1")]
    items: Vec<StoredItem>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredItem {
    #[prost(oneof = "Kind", tags = "1, 2")]
    kind: Option<Kind>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum Kind {
    #[prost(message, tag = "1")]
    Path(StoredDifference),
    #[prost(message, tag = "2")]
    CommonPrefix(StoredPrefix),
}

/// The sides that are present distinguish added, removed and changed paths.
#[derive(Clone, PartialEq, Message)]
struct StoredDifference {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bool, tag = "2")]
    conflict: bool,
    #[prost(bytes = "bytes", optional, tag = "3")]
    left: Option<Bytes>,
    #[prost(bytes = "bytes", optional, tag = "4")]
    right: Option<Bytes>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredPrefix {
    #[prost(bytes = "bytes", tag = "1")]
    prefix: Bytes,
    #[prost(uint64, tag = "2")]
    added: u64,
    #[prost(uint64, tag = "3")]
    removed: u64,
    #[prost(uint64, tag = "4")]
    changed: u64,
    #[prost(uint64, tag = "5")]
    conflicts: u64,
}

/// Encodes items as bytes.
pub fn encode_items(items: Vec<Changed>) -> Bytes {
    let items = items.into_iter().map(|item| StoredItem { kind: Some(item.into()) }).collect();
    StoredItems { items }.encode_to_vec().into()
}

/// Decodes the output of [`encode_items`].
///
/// # Errors
/// [`Code::Corrupt`] if the bytes are invalid.
pub fn decode_items(bytes: Bytes) -> Result<Vec<Changed>, TreeError> {
    let stored = StoredItems::decode(bytes).map_err(|error| damaged(&error.to_string()))?;
    let item = |item: StoredItem| match item.kind {
        Some(Kind::Path(path)) => Ok(Changed::Path(path.try_into()?)),
        Some(Kind::CommonPrefix(StoredPrefix { prefix, added, removed, changed, conflicts })) => {
            Ok(Changed::CommonPrefix(PrefixChanges { prefix, added, removed, changed, conflicts }))
        }
        None => Err(damaged("an item is of an unknown kind")),
    };
    stored.items.into_iter().map(item).collect()
}

impl From<Changed> for Kind {
    fn from(item: Changed) -> Self {
        let value = |record: Option<Record>| record.map(|record| record.value.as_bytes().clone());
        match item {
            Changed::Path(Difference { key, conflict, left, right, .. }) => {
                Self::Path(StoredDifference { key, conflict, left: value(left), right: value(right) })
            }
            Changed::CommonPrefix(PrefixChanges { prefix, added, removed, changed, conflicts }) => {
                Self::CommonPrefix(StoredPrefix { prefix, added, removed, changed, conflicts })
            }
        }
    }
}

impl TryFrom<StoredDifference> for Difference {
    type Error = TreeError;

    fn try_from(stored: StoredDifference) -> Result<Self, TreeError> {
        let StoredDifference { key, conflict, left, right } = stored;
        let record =
            |value: Option<Bytes>| value.map(|value| Record::from_stored(key.clone(), value)).transpose();
        let (left, right) = (record(left)?, record(right)?);
        let kind = DifferenceKind::of(left.is_some(), right.is_some());
        Ok(Self { key, kind, conflict, left, right })
    }
}

fn damaged(what: &str) -> TreeError {
    Error::new(Code::Corrupt, "diff", format!("a part of a diff is damaged: {what}")).into()
}
