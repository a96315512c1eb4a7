//! An event as one flat row. Entries and attributes are JSON, so that any reader of Parquet can query them.

use std::collections::BTreeMap;
use std::str::FromStr;

use braid_types::{AddressType, ChecksumSource, Code, Entry, Error, Event, EventKind, Result, Time};
use prost::Message;
use serde::{Deserialize, Serialize};

const NANOS_A_SECOND: i64 = 1_000_000_000;

/// An empty string means that the value is absent.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredEvent {
    #[prost(int64, tag = "1")]
    pub(crate) nanos: i64,
    #[prost(uint64, optional, tag = "2")]
    pub(crate) layer: Option<u64>,
    #[prost(string, tag = "3")]
    pub(crate) kind: String,
    #[prost(string, tag = "4")]
    pub(crate) user: String,
    #[prost(string, tag = "5")]
    pub(crate) request_id: String,
    #[prost(string, tag = "6")]
    pub(crate) reference: String,
    #[prost(string, tag = "7")]
    pub(crate) path: String,
    #[prost(string, tag = "8")]
    pub(crate) source: String,
    #[prost(string, tag = "9")]
    pub(crate) old: String,
    #[prost(string, tag = "10")]
    pub(crate) new: String,
    #[prost(string, tag = "11")]
    pub(crate) old_commit: String,
    #[prost(string, tag = "12")]
    pub(crate) commit: String,
    #[prost(string, tag = "13")]
    pub(crate) message: String,
    #[prost(string, tag = "14")]
    pub(crate) tree: String,
    #[prost(string, tag = "15")]
    pub(crate) attributes: String,
}

#[derive(Serialize, Deserialize)]
struct StoredEntry {
    address: String,
    address_type: usize,
    size: u64,
    checksum: String,
    content_type: String,
    metadata: BTreeMap<String, String>,
    mtime: i64,
    mtime_nanos: u32,
}

impl From<Event> for StoredEvent {
    fn from(event: Event) -> Self {
        Self {
            nanos: event.time.seconds.saturating_mul(NANOS_A_SECOND).saturating_add(event.time.nanos.into()),
            layer: event.layer,
            kind: event.kind.name().to_owned(),
            user: event.user,
            request_id: event.request_id,
            reference: event.reference,
            path: event.path,
            source: event.source,
            old: text(event.old.map(write_entry)),
            new: text(event.new.map(write_entry)),
            old_commit: text(event.old_commit),
            commit: text(event.commit),
            message: event.message,
            tree: text(event.tree),
            attributes: text((!event.attributes.is_empty()).then(|| json(&event.attributes))),
        }
    }
}

impl StoredEvent {
    pub(crate) fn time(&self) -> Time {
        Time {
            seconds: self.nanos.div_euclid(NANOS_A_SECOND),
            nanos: self.nanos.rem_euclid(NANOS_A_SECOND) as u32,
        }
    }

    pub(crate) fn into_event(self) -> Result<Event> {
        Ok(Event {
            position: None,
            kind: EventKind::from_name(&self.kind),
            time: self.time(),
            user: self.user,
            request_id: self.request_id,
            reference: self.reference,
            path: self.path,
            source: self.source,
            old: optional(&self.old, read_entry)?,
            new: optional(&self.new, read_entry)?,
            old_commit: optional(&self.old_commit, id)?,
            commit: optional(&self.commit, id)?,
            message: self.message,
            layer: self.layer,
            tree: optional(&self.tree, id)?,
            attributes: optional(&self.attributes, |text| serde_json::from_str(text).ok())?
                .unwrap_or_default(),
        })
    }
}

fn text(value: Option<impl ToString>) -> String {
    value.map(|value| value.to_string()).unwrap_or_default()
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("text and integers are JSON")
}

fn id<T: FromStr>(text: &str) -> Option<T> {
    text.parse().ok()
}

fn optional<T>(text: &str, read: impl Fn(&str) -> Option<T>) -> Result<Option<T>> {
    let malformed = || {
        Error::new(Code::Corrupt, "event", format!("a stored event has the malformed field '{text:.100}'"))
    };
    (!text.is_empty()).then(|| read(text).ok_or_else(malformed)).transpose()
}

fn write_entry(entry: Entry) -> String {
    let Entry { address, address_type, size, checksum, content_type, metadata, mtime, .. } = entry;
    json(&StoredEntry {
        address,
        address_type: address_type as usize,
        size,
        checksum,
        content_type,
        metadata,
        mtime: mtime.seconds,
        mtime_nanos: mtime.nanos,
    })
}

fn read_entry(text: &str) -> Option<Entry> {
    let StoredEntry { address, address_type, size, checksum, content_type, metadata, mtime, mtime_nanos } =
        serde_json::from_str(text).ok()?;
    let address_type =
        *[AddressType::ByPrefix, AddressType::Relative, AddressType::Full].get(address_type)?;
    Some(Entry {
        address,
        address_type,
        size,
        checksum,
        checksum_source: ChecksumSource::Unknown,
        content_type,
        metadata,
        mtime: Time { seconds: mtime, nanos: mtime_nanos },
    })
}
