//! The merge of one object that both sides changed.

use braid_types::{Entry, check_metadata, merge_attributes};

use crate::Value;
use crate::merge_markers::merge_markers;

/// Returns the destination's entry with the attributes of both sides, if they have the same data and no attribute conflicts.
pub(crate) fn merge_entries(key: &[u8], base: Option<&Value>, dest: &Value, source: &Value) -> Option<Value> {
    if let Some(marker) = merge_markers(key, base, dest, source) {
        return Some(marker);
    }
    let (ours, theirs) = (dest.entry().ok()?, source.entry().ok()?);
    if !ours.has_data_of(&theirs) {
        return None;
    }
    let base = base.map(Value::entry).transpose().ok()?.map(|base| base.metadata).unwrap_or_default();
    let metadata = merge_attributes(&base, &ours.metadata, &theirs.metadata)?;
    check_metadata("", &metadata).ok()?;
    Some(with_checksums_of(&Entry { metadata, ..ours }, [dest, source]))
}

/// Encodes an entry with the checksums of the first side that has any. The data is the same, so those of either are true.
pub(crate) fn with_checksums_of(entry: &Entry, sides: [&Value; 2]) -> Value {
    let checksums = sides.into_iter().map(Value::checksums).find(|checksums| !checksums.is_empty());
    Value::with_checksums(entry, checksums.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use braid_types::{AddressType, ChecksumSource, Time};

    use super::*;
    use crate::merge_address::with_merged_address;

    fn value(address: &str, attributes: &[&str], checksums: &str) -> Value {
        let entry = Entry {
            address: address.to_owned(),
            address_type: AddressType::Relative,
            size: 3,
            checksum: "tag".to_owned(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: attributes.iter().map(|name| ((*name).to_owned(), "1".to_owned())).collect(),
            mtime: Time::from_seconds(1),
        };
        Value::with_checksums(&entry, checksums.as_bytes())
    }

    #[test]
    fn a_merged_entry_keeps_checksums_and_the_address_that_was_changed() {
        let base = value("old", &[], "");
        for (dest, source, (address, checksums)) in [
            (("old", "d"), ("old", "s"), ("old", "d")),
            (("old", ""), ("old", "s"), ("old", "s")),
            (("old", "d"), ("theirs", "s"), ("theirs", "s")),
            (("old", "d"), ("theirs", ""), ("theirs", "d")),
            (("ours", "d"), ("old", "s"), ("ours", "d")),
            (("ours", "d"), ("theirs", "s"), ("ours", "d")),
        ] {
            let (ours, theirs) = (value(dest.0, &["a"], dest.1), value(source.0, &["b"], source.1));
            let merged = merge_entries(b"a", Some(&base), &ours, &theirs)
                .map(|merged| with_merged_address(merged, Some(&base), ours, theirs));
            assert_eq!(merged, Some(value(address, &["a", "b"], checksums)), "{dest:?} {source:?}");
        }
    }
}
