//! The list of a backup's parts.

use std::collections::BTreeMap;

use braid_kv::KeyRange;
use braid_objects::{ObjectError, ObjectStore};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::index::Part;
use crate::{files, part};

pub(crate) const KEY: &str = "manifest.json";
/// The formats of the two kinds of backup.
pub(crate) const FULL: u32 = 1;
pub(crate) const INCREMENTAL: u32 = 2;

/// What a backup holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    pub(crate) format: u32,
    /// The backup's name.
    pub name: String,
    /// The timestamp of the state.
    pub timestamp: u64,
    /// The number of rows.
    pub rows: u64,
    /// The size of all parts, including those that it shares.
    pub bytes: u64,
    /// The SHA-256 of each part of a full backup, in hex.
    pub(crate) parts: Vec<String>,
    /// How it was made. Older versions did not store that.
    #[serde(default)]
    pub origin: Option<Origin>,
    /// The SHA-256 of `origin`, which decides what GC keeps.
    #[serde(default)]
    pub(crate) origin_checksum: Option<String>,
    /// The indexes of an incremental backup, in the order of their keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) indexes: Vec<IndexRef>,
    /// The size of its shared files, by the backup that wrote them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) shared: BTreeMap<String, u64>,
    /// The SHA-256 of its timestamp, totals and indexes, which decide what a later run leaves out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    checksum: Option<String>,
}

/// An index, and the key range whose rows it has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IndexRef {
    #[serde(with = "hex_key")]
    pub(crate) start: Vec<u8>,
    #[serde(with = "hex_key")]
    pub(crate) end: Vec<u8>,
    pub(crate) checksum: String,
    pub(crate) bytes: u64,
}

impl IndexRef {
    /// Returns its key in the backup's folder.
    pub(crate) fn key(&self) -> String {
        format!("{}{}", files::INDEX, self.checksum)
    }

    pub(crate) fn range(&self) -> KeyRange {
        KeyRange::new(self.start.clone(), self.end.clone())
    }
}

/// What an installation must know of a backup of which it has no record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// The id of the installation that made it.
    pub installation: String,
    /// The URI that it was written to.
    pub location: String,
    /// It needs nothing that was garbage before this time, in Unix seconds.
    pub pin: i64,
    /// Whether the schedule made it.
    pub scheduled: bool,
    /// Whether the installation was not the only primary, so that another side may have newer changes in an older backup.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub contested: bool,
}

impl Origin {
    pub(crate) fn checksum(&self) -> String {
        let Self { installation, location, pin, scheduled, contested } = self;
        let contested = if *contested { " contested" } else { "" };
        part::checksum(format!("{installation} {location} {pin} {scheduled}{contested}").as_bytes())
    }
}

impl Manifest {
    pub(crate) fn new(format: u32, name: &str, timestamp: u64, origin: Origin) -> Self {
        Self {
            format,
            name: name.to_owned(),
            timestamp,
            rows: 0,
            bytes: 0,
            parts: Vec::new(),
            origin_checksum: Some(origin.checksum()),
            origin: Some(origin),
            indexes: Vec::new(),
            shared: BTreeMap::new(),
            checksum: None,
        }
    }

    pub(crate) fn add(&mut self, index: IndexRef, parts: &[Part]) {
        let position = self.indexes.partition_point(|other| other.start < index.start);
        self.indexes.insert(position, index);
        self.rows += parts.iter().map(|part| part.rows).sum::<u64>();
        for file in parts.iter().flat_map(|part| &part.files) {
            self.bytes += file.bytes;
            *self.shared.entry(file.writer.clone()).or_default() += file.bytes;
        }
    }

    pub(crate) fn to_file(&self) -> Bytes {
        let sealed = Self { checksum: self.expected_checksum(), ..self.clone() };
        serde_json::to_vec_pretty(&sealed).expect("a manifest is JSON").into()
    }

    /// Reads the manifest at the top of `store`.
    pub(crate) async fn read(store: &dyn ObjectStore) -> Result<Self> {
        Self::read_at(store, KEY).await
    }

    /// Reads a manifest, and once more if it arrives damaged.
    pub(crate) async fn read_at(store: &dyn ObjectStore, key: &str) -> Result<Self> {
        match Self::read_once(store, key).await {
            Err(error) if error.code() == Code::Corrupt => Self::read_once(store, key).await,
            read => read,
        }
    }

    fn expected_checksum(&self) -> Option<String> {
        let content = (self.timestamp, self.rows, self.bytes, &self.indexes, &self.shared);
        (self.format == INCREMENTAL)
            .then(|| part::checksum(&serde_json::to_vec(&content).expect("a manifest is JSON")))
    }

    fn checked(self) -> Result<Self> {
        if self.origin.as_ref().map(Origin::checksum) == self.origin_checksum
            && self.checksum == self.expected_checksum()
        {
            return Ok(self);
        }
        Err(Error::new(Code::Corrupt, KEY, format!("the backup's {KEY} is damaged: its checksum is wrong")))
    }

    async fn read_once(store: &dyn ObjectStore, key: &str) -> Result<Self> {
        #[derive(Deserialize)]
        struct Versioned {
            format: u32,
        }
        let json = store.get(key, None).await.map_err(|error| files::classified(&error, key))?;
        let damaged = |error: serde_json::Error| {
            Error::new(Code::Corrupt, KEY, format!("the backup's {KEY} is damaged: {error}"))
        };
        match serde_json::from_slice::<Versioned>(&json).map_err(damaged)?.format {
            FULL | INCREMENTAL => serde_json::from_slice::<Self>(&json).map_err(damaged)?.checked(),
            newer => Err(unsupported(KEY, newer)),
        }
    }
}

pub(crate) fn unsupported(key: &str, format: u32) -> Error {
    let message = format!("the backup has format {format}; this version reads {FULL} and {INCREMENTAL}");
    Error::new(Code::UnsupportedFormat, key, message)
}

pub(crate) fn failed(error: &ObjectError, key: &str) -> Error {
    match error {
        ObjectError::NotFound { .. } => {
            Error::new(Code::DataNotFound, key, format!("there is no whole backup: '{key}' is missing"))
        }
        _ => Error::new(Code::Unavailable, key, error.to_string()),
    }
}

mod hex_key {
    use serde::{Deserialize, Deserializer, Serializer, de};

    pub(super) fn serialize<S: Serializer>(key: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&hex::encode(key))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<u8>, D::Error> {
        hex::decode(String::deserialize(from)?).map_err(de::Error::custom)
    }
}
