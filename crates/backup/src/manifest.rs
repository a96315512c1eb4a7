//! The list of a backup's parts.

use braid_objects::{ObjectError, ObjectStore};
use braid_types::{Code, Error, Result};
use serde::{Deserialize, Serialize};

use crate::part;

pub(crate) const KEY: &str = "manifest.json";
pub(crate) const FORMAT: u32 = 1;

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
    /// The size of all parts.
    pub bytes: u64,
    /// The SHA-256 of each part, in hex.
    pub(crate) parts: Vec<String>,
    /// How it was made. Older versions did not store that.
    #[serde(default)]
    pub origin: Option<Origin>,
    /// The SHA-256 of `origin`, which decides what GC keeps.
    #[serde(default)]
    pub(crate) origin_checksum: Option<String>,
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
}

impl Origin {
    pub(crate) fn checksum(&self) -> String {
        let Self { installation, location, pin, scheduled } = self;
        part::checksum(format!("{installation} {location} {pin} {scheduled}").as_bytes())
    }
}

impl Manifest {
    /// Reads the manifest, and once more if it arrives damaged.
    pub(crate) async fn read(store: &dyn ObjectStore) -> Result<Self> {
        match Self::read_once(store).await {
            Err(error) if error.code() == Code::Corrupt => Self::read_once(store).await,
            read => read,
        }
    }

    fn checked(self) -> Result<Self> {
        if self.origin.as_ref().map(Origin::checksum) == self.origin_checksum {
            return Ok(self);
        }
        Err(Error::new(Code::Corrupt, KEY, format!("the backup's {KEY} is damaged: its checksum is wrong")))
    }

    async fn read_once(store: &dyn ObjectStore) -> Result<Self> {
        #[derive(Deserialize)]
        struct Versioned {
            format: u32,
        }
        let json = store.get(KEY, None).await.map_err(|error| failed(&error, KEY))?;
        let damaged = |error: serde_json::Error| {
            Error::new(Code::Corrupt, KEY, format!("the backup's {KEY} is damaged: {error}"))
        };
        match serde_json::from_slice::<Versioned>(&json).map_err(damaged)?.format {
            FORMAT => serde_json::from_slice::<Self>(&json).map_err(damaged)?.checked(),
            newer => Err(Error::new(
                Code::UnsupportedFormat,
                KEY,
                format!("the backup has format {newer}; this version reads {FORMAT}"),
            )),
        }
    }
}

pub(crate) fn failed(error: &ObjectError, key: &str) -> Error {
    match error {
        ObjectError::NotFound { .. } => {
            Error::new(Code::DataNotFound, key, format!("there is no whole backup: '{key}' is missing"))
        }
        _ => Error::new(Code::Unavailable, key, error.to_string()),
    }
}
