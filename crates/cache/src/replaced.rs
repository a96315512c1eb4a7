//! Detection, by entity tag, of data that was replaced after its object was recorded.
//!
//! Data uploaded here has a write-once address. An object that was imported or linked by address has its data
//! in an external location, where it can be replaced. Its entry holds the entity tag that the store reported
//! at the time. But an entry's checksum is not always an entity tag: lakeFS clients may link an object with
//! the MD5 of its content, or any text. Data that cannot be compared counts as unchanged.

use braid_objects::ObjectMeta;
use braid_types::Entry;

/// Form of an entity tag: 32 hexadecimal digits, followed by the number of parts for a multipart upload.
#[derive(Debug, PartialEq, Eq)]
enum Tag {
    Single,
    Parts,
}

/// What an entry says of its data.
#[derive(Debug, Clone, Copy)]
pub struct Recorded<'a> {
    pub(crate) size: u64,
    pub(crate) checksum: &'a str,
    /// Seconds since 1970.
    pub(crate) modified: i64,
}

impl<'a> Recorded<'a> {
    /// Returns what an entry says.
    pub fn of(entry: &'a Entry) -> Self {
        Self { size: entry.size, checksum: &entry.checksum, modified: entry.mtime.seconds }
    }

    /// Returns whether the store's data has changed since.
    pub fn has_changed(self, found: &ObjectMeta) -> bool {
        if found.size != self.size {
            return true;
        }
        let Some(recorded) = tag(self.checksum) else { return false };
        if found.etag == self.checksum {
            return false;
        }
        match found.last_modified.cmp(&self.modified) {
            std::cmp::Ordering::Greater => true,
            // Within one second the order is unknown. If the store has a multipart tag, a recorded MD5 was never
            // its tag.
            std::cmp::Ordering::Equal => tag(&found.etag) == Some(recorded),
            std::cmp::Ordering::Less => false,
        }
    }
}

/// Returns whether a full address is in the storage of the repository in `namespace`, where nothing is replaced.
pub fn is_own(address: &str, namespace: &str) -> bool {
    address.strip_prefix(namespace.trim_end_matches('/')).is_some_and(|rest| rest.starts_with('/'))
}

/// Returns whether a checksum has the form of an entity tag.
pub(crate) fn is_entity_tag(checksum: &str) -> bool {
    tag(checksum).is_some()
}

fn tag(checksum: &str) -> Option<Tag> {
    let is_hash = |text: &str| text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    match checksum.split_once('-') {
        None => is_hash(checksum).then_some(Tag::Single),
        Some((hash, parts)) => (is_hash(hash) && parts.parse::<u32>().is_ok()).then_some(Tag::Parts),
    }
}

#[cfg(test)]
mod tests {
    use braid_types::{AddressType, Time};

    use super::*;

    const ONE: &str = "900150983cd24fb0d6963f7d28e17f72";
    const OTHER: &str = "d41d8cd98f00b204e9800998ecf8427e";

    /// Returns whether data with this tag, written `later` seconds after the entry's time, counts as changed.
    fn changed(recorded: &str, found: &str, later: i64) -> bool {
        let entry = Entry {
            address: "s3://bucket/key".to_owned(),
            address_type: AddressType::Full,
            size: 3,
            checksum: recorded.to_owned(),
            content_type: String::new(),
            metadata: std::collections::BTreeMap::new(),
            mtime: Time::from_seconds(1000),
        };
        let found = ObjectMeta {
            key: "key".to_owned(),
            size: 3,
            etag: found.to_owned(),
            last_modified: 1000 + later,
            content_type: None,
        };
        Recorded::of(&entry).has_changed(&found)
    }

    #[test]
    fn data_that_was_replaced_has_another_tag() {
        let (parts, other_parts) = (format!("{ONE}-2"), format!("{OTHER}-2"));
        for later in [0, 1] {
            assert!(!changed(ONE, ONE, later));
            assert!(!changed(&parts, &parts, later));
            assert!(changed(ONE, OTHER, later));
            assert!(changed(&parts, &other_parts, later));
        }
        assert!(changed(ONE, &parts, 1));
    }

    #[test]
    fn what_is_no_tag_of_the_store_is_not_compared() {
        assert!(!changed(ONE, &format!("{OTHER}-2"), 0), "linked by the MD5 of its content");
        assert!(!changed(ONE, OTHER, -1), "linked after it was written, whose tag is no MD5");
        for free in ["", "sha256:abc", "0x8D5A", "-2"] {
            assert!(!changed(free, OTHER, 1), "{free}");
        }
    }
}
