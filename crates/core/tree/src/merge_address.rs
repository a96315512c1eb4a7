//! The address that a merge keeps where both sides have the same data.
//!
//! An address is merged apart from the attributes: one side may have replaced a dead address while the other
//! changed an attribute.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Entry, inline};
use bytes::Bytes;

use crate::merge_entries::with_checksums_of;
use crate::{Change, RangeStore, TreeCursor, TreeError, TreeId, Value};

/// Returns `winner`, with the address of the side that changed it if both sides have its data.
pub(crate) fn with_merged_address(winner: Value, base: Option<&Value>, dest: Value, source: Value) -> Value {
    let (Ok(ours), Ok(theirs), Ok(won)) = (dest.entry(), source.entry(), winner.entry()) else {
        return winner;
    };
    if !ours.has_data_of(&theirs) || ours.address == theirs.address {
        return winner;
    }
    let base = base.and_then(|base| base.entry().ok()).filter(|base| base.has_data_of(&ours));
    let takes_source = match base.map(|base| base.address) {
        Some(before) if before == ours.address => true,
        Some(before) if before == theirs.address => false,
        _ => is_safer(&theirs, &ours),
    };
    let (value, entry) = if takes_source { (source, theirs) } else { (dest, ours) };
    match entry.metadata == won.metadata {
        true => value,
        false => with_checksums_of(&Entry { metadata: won.metadata, ..entry }, [&value, &winner]),
    }
}

/// Returns `taken` at the address of `merged`, if the two have the same data.
pub fn at_address_of(taken: &Value, merged: Value) -> Value {
    with_merged_address(taken.clone(), Some(taken), merged, taken.clone())
}

/// Returns the changes that give some paths of a tree the addresses of the `preferred` values, where it has their data.
#[boxed]
pub async fn address_changes(
    store: &Arc<dyn RangeStore>,
    tree: TreeId,
    preferred: &BTreeMap<Bytes, Value>,
) -> Result<Vec<Change>, TreeError> {
    let mut cursor = TreeCursor::new(Arc::clone(store), tree);
    let mut changes = Vec::new();
    for (key, preferred) in preferred {
        let Some(found) = cursor.find(key).await? else { continue };
        let value = at_address_of(&found.value, preferred.clone());
        if value != found.value {
            changes.push(Change { key: key.clone(), value: Some(value) });
        }
    }
    Ok(changes)
}

/// Of two new addresses, one in the repository's storage beats one outside, which others may delete. Outside, the
/// later copy wins.
fn is_safer(one: &Entry, other: &Entry) -> bool {
    let is_outside =
        |entry: &Entry| entry.address_type.is_whole(&entry.address) && inline::data(&entry.address).is_none();
    is_outside(other) && (!is_outside(one) || one.mtime > other.mtime)
}

#[cfg(test)]
mod tests {
    use braid_types::{AddressType, ChecksumSource, Time};

    use super::*;

    fn value(address: &str, mtime: i64, label: &str) -> Value {
        Value::of(&Entry {
            address: address.to_owned(),
            address_type: AddressType::ByPrefix,
            size: 1,
            checksum: "1".into(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: [("label".to_owned(), label.to_owned())].into(),
            mtime: Time::from_seconds(mtime),
        })
    }

    #[test]
    fn a_new_address_and_a_new_attribute_both_stay() {
        let (base, moved, labelled) =
            (value("s3://a/x", 5, "cat"), value("s3://b/x", 1, "cat"), value("s3://a/x", 5, "dog"));
        for (dest, source) in [(&moved, &labelled), (&labelled, &moved)] {
            let merged = with_merged_address(labelled.clone(), Some(&base), dest.clone(), source.clone());
            assert_eq!(merged, value("s3://b/x", 1, "dog"));
        }
    }

    #[test]
    fn of_two_new_addresses_the_own_or_else_the_later_one_stays() {
        let [own, early, late] =
            [("data/x", 1), ("s3://a/x", 2), ("s3://b/x", 3)].map(|(at, mtime)| value(at, mtime, ""));
        for (kept, other) in [(&own, &late), (&late, &early)] {
            assert_eq!(with_merged_address(kept.clone(), None, kept.clone(), other.clone()), *kept);
            assert_eq!(with_merged_address(other.clone(), None, other.clone(), kept.clone()), *kept);
        }
        assert_eq!(with_merged_address(own.clone(), None, own.clone(), value("data/y", 9, "")), own);
    }
}
