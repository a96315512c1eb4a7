//! The list of a backup's parts.

use braid_objects::{ObjectError, ObjectStore};
use braid_types::{Code, Error, Result};
use serde::{Deserialize, Serialize};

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
}

impl Manifest {
    pub(crate) async fn read(store: &dyn ObjectStore) -> Result<Self> {
        #[derive(Deserialize)]
        struct Versioned {
            format: u32,
        }
        let json = store.get(KEY, None).await.map_err(|error| failed(&error, KEY))?;
        let damaged = |error: serde_json::Error| {
            Error::new(Code::Corrupt, KEY, format!("the backup's {KEY} is damaged: {error}"))
        };
        match serde_json::from_slice::<Versioned>(&json).map_err(damaged)?.format {
            FORMAT => serde_json::from_slice(&json).map_err(damaged),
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
