//! Whether a repository's storage is known to be a copy. Copying an object can change its ETag, which otherwise means damage.

use std::collections::BTreeMap;

use super::Recorded;
use super::address::{upload_name, was_made_before};
use crate::{CLOCK_SKEW, Code, Entry, Error, Time};

/// The key in a repository's metadata for the time by which its objects were copied, in RFC 3339.
pub const COPIED_AT_KEY: &str = ".braid.storage.copied-at";

/// How long after a repository's creation the data of a dump that it was restored from may still have been arriving.
const ARRIVAL_SECONDS: i64 = 24 * 3600;

/// What a repository knows about copies of its storage. Times are seconds since 1970. The default knows of none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct StorageHistory {
    created: i64,
    copied_at: Option<i64>,
}

impl StorageHistory {
    /// Takes a repository's creation time and metadata.
    pub fn new(created: Time, metadata: &BTreeMap<String, String>) -> Self {
        let copied_at = metadata.get(COPIED_AT_KEY).and_then(|text| Time::parse_rfc3339(text));
        Self { created: created.seconds, copied_at: copied_at.map(|time| time.seconds) }
    }

    /// Refuses new metadata in which the setting is not a time.
    pub fn check_setting(metadata: &BTreeMap<String, String>) -> Result<(), Error> {
        let Some(text) = metadata.get(COPIED_AT_KEY).filter(|text| Time::parse_rfc3339(text).is_none())
        else {
            return Ok(());
        };
        let message =
            format!("'{COPIED_AT_KEY}' must be a time such as 2026-01-31T12:00:00Z, not '{text:.64}'");
        Err(Error::new(Code::InvalidArgument, COPIED_AT_KEY, message))
    }

    /// Refuses new metadata in which the setting is a future time, until which replaced files would pass for copies.
    pub fn check_is_past(metadata: &BTreeMap<String, String>, now: Time) -> Result<(), Error> {
        match Self::new(now, metadata).copied_at {
            Some(copied_at) if copied_at > now.seconds + CLOCK_SKEW => {
                let message = format!(
                    "'{COPIED_AT_KEY}' is in the future: give the time at which the copy was finished, which is {} at the latest",
                    now.whole_seconds()
                );
                Err(Error::new(Code::InvalidArgument, COPIED_AT_KEY, message))
            }
            _ => Ok(()),
        }
    }

    /// Returns what an entry records. If an address is read from a replica of its bucket, `restored_at` gives the time of the restore
    /// that began this.
    pub fn recorded(
        self,
        entry: &Entry,
        namespace: &str,
        restored_at: impl FnOnce(&str) -> Option<Time>,
    ) -> Recorded {
        let recorded = Recorded::of(entry, namespace);
        // An entry that is older than its repository came from a dump. A copy of it is newer, but has its address.
        // Of Braid's own uploads only the address counts, because a client can choose the entry's time.
        let is_of_dump = match upload_name(&recorded.address) {
            Some(_) => was_made_before(&recorded.address, self.created),
            None => recorded.modified < self.created,
        };
        let by_dump = is_of_dump.then_some(self.created + ARRIVAL_SECONDS);
        let copied_until = match restored_at(&recorded.address) {
            Some(restored) => self.copied_at.max(Some(restored.seconds)),
            None => self.copied_at.max(by_dump).filter(|_| recorded.is_own),
        };
        Recorded { copied_until, ..recorded }
    }
}
