//! Reading backups.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_objects::ObjectStore;
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::files::{SHARED, damaged};
use crate::index::{Index, Part};
use crate::manifest::{self, Manifest, failed};
use crate::part::{self, Changes, Row};

/// Reads a backup, part by part.
pub struct Reader {
    store: Arc<dyn ObjectStore>,
    place: Arc<dyn ObjectStore>,
    manifest: Manifest,
    /// The number of the next part of a full backup, or of the next index.
    next: usize,
    /// The unread parts of the last index.
    parts: VecDeque<Part>,
    rows: u64,
}

impl Reader {
    /// Opens the backup at the top of `store`. `place` is the folder around it.
    ///
    /// # Errors
    /// [`Code::DataNotFound`] if there is none, or it was not finished.
    #[boxed]
    pub async fn open(store: Arc<dyn ObjectStore>, place: Arc<dyn ObjectStore>) -> Result<Self> {
        Ok(Self {
            manifest: Manifest::read(&*store).await?,
            store,
            place,
            next: 0,
            parts: VecDeque::new(),
            rows: 0,
        })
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
        let rows = match self.manifest.format {
            manifest::FULL => self.read_own().await?,
            _ => self.read_shared().await?,
        };
        match &rows {
            Some(rows) => self.rows += rows.len() as u64,
            None if self.rows != self.manifest.rows => return Err(damaged(part::FOLDER)),
            None => {}
        }
        Ok(rows)
    }

    async fn read_own(&mut self) -> Result<Option<Vec<Row>>> {
        let Some(checksum) = self.manifest.parts.get(self.next) else { return Ok(None) };
        let key = part::key(self.next);
        let content = self.store.get(&key, None).await.map_err(|error| failed(&error, &key))?;
        let file = (part::checksum(&content) == *checksum)
            .then(|| Changes::from_file(&content))
            .flatten()
            .ok_or_else(|| damaged(&key))?;
        self.next += 1;
        Ok(Some(part::rows_of(&[file])))
    }

    async fn read_shared(&mut self) -> Result<Option<Vec<Row>>> {
        while self.parts.is_empty() {
            let Some(index) = self.manifest.indexes.get(self.next) else { return Ok(None) };
            self.parts = Index::read(&*self.store, &index.key()).await?.parts.into();
            self.next += 1;
        }
        let files = self.parts[0].read(&*self.place).await.map_err(with_advice)?;
        self.parts.pop_front();
        Ok(Some(part::rows_of(&files)))
    }
}

fn with_advice(error: Error) -> Error {
    if error.code() != Code::DataNotFound {
        return error;
    }
    let message =
        format!("{error}; if this is a copy, also copy the folder '{SHARED}' from beside the original");
    Error::new(Code::DataNotFound, SHARED, message)
}
