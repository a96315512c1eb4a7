//! Whether a repository's storage is known to be a copy. Copying an object can change its ETag, which otherwise means damage.

use std::collections::BTreeMap;

use super::Recorded;
use crate::{Code, Entry, Error, Time};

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

    /// Returns what an entry records. `is_replica` says whether an address is read from another bucket than it names.
    pub fn recorded(self, entry: &Entry, namespace: &str, is_replica: impl FnOnce(&str) -> bool) -> Recorded {
        let recorded = Recorded::of(entry, namespace);
        // An entry that is older than its repository came from a dump.
        let by_dump = (recorded.modified < self.created).then_some(self.created + ARRIVAL_SECONDS);
        let copied_until = match is_replica(&recorded.address) {
            true => self.copied_at.or(Some(i64::MAX)),
            false => self.copied_at.max(by_dump).filter(|_| recorded.is_own),
        };
        Recorded { copied_until, ..recorded }
    }
}
