//! Reading backups.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_objects::ObjectStore;
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::manifest::{Manifest, failed};
use crate::part;

/// Reads a backup, part by part.
pub struct Reader {
    store: Arc<dyn ObjectStore>,
    manifest: Manifest,
    next: usize,
    rows: u64,
}

impl Reader {
    /// Opens the backup at the top of `store`.
    ///
    /// # Errors
    /// [`Code::DataNotFound`] if there is none, or it was not finished.
    #[boxed]
    pub async fn open(store: Arc<dyn ObjectStore>) -> Result<Self> {
        Ok(Self { manifest: Manifest::read(&*store).await?, store, next: 0, rows: 0 })
    }

    /// Returns what the backup holds.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Returns the rows of the next part; `None` after the last.
    ///
    /// # Errors
    /// [`Code::Corrupt`] if it differs from what was written.
    #[boxed]
    pub async fn read_part(&mut self) -> Result<Option<Vec<(Bytes, Bytes)>>> {
        let key = part::key(self.next);
        let damaged = || {
            Error::new(
                Code::Corrupt,
                &key,
                format!("the backup is damaged: '{key}' does not match its manifest"),
            )
        };
        let Some(checksum) = self.manifest.parts.get(self.next) else {
            return if self.rows == self.manifest.rows { Ok(None) } else { Err(damaged()) };
        };
        let content = self.store.get(&key, None).await.map_err(|error| failed(&error, &key))?;
        let rows = (part::checksum(&content) == *checksum)
            .then(|| part::decode(&content))
            .flatten()
            .ok_or_else(damaged)?;
        (self.next, self.rows) = (self.next + 1, self.rows + rows.len() as u64);
        Ok(Some(rows))
    }
}
