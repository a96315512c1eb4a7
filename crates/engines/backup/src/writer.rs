//! Writing a full backup, which earlier releases can read.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions, Snapshot};
use braid_objects::ObjectStore;
use braid_types::Result;
use bytes::Bytes;

use crate::files::put;
use crate::manifest::{self, Manifest, Origin};
use crate::part::{self, Changes, PAGE, PART_BYTES, PART_ROWS};

/// Writes one state, part by part. A step that has failed can be repeated.
pub struct Writer {
    snapshot: Arc<dyn Snapshot>,
    store: Arc<dyn ObjectStore>,
    /// What is not read yet; `None` at the end.
    rest: Option<KeyRange>,
    read: std::vec::IntoIter<(Bytes, Bytes)>,
    /// The rows of the next part so far.
    part: Vec<(Bytes, Bytes)>,
    manifest: Manifest,
}

impl Writer {
    /// Prepares a backup at the top of `store`.
    pub fn new(snapshot: Arc<dyn Snapshot>, store: Arc<dyn ObjectStore>, name: &str, origin: Origin) -> Self {
        let manifest = Manifest::new(manifest::FULL, name, snapshot.timestamp().into(), origin);
        Self {
            snapshot,
            store,
            rest: Some(KeyRange::all()),
            read: Vec::new().into_iter(),
            part: Vec::new(),
            manifest,
        }
    }

    /// Writes the next part, and returns the totals so far; `None` if no row was left.
    pub async fn write_part(&mut self) -> Result<Option<&Manifest>> {
        let mut bytes = part::size(&self.part);
        while bytes < PART_BYTES
            && self.part.len() < PART_ROWS
            && let Some(row) = self.next_row().await?
        {
            bytes += row.0.len() + row.1.len();
            self.part.push(row);
        }
        if self.part.is_empty() {
            return Ok(None);
        }
        let content = Changes::between(&[], &self.part).to_file();
        put(&*self.store, &part::key(self.manifest.parts.len()), content.clone()).await?;
        self.manifest.rows += std::mem::take(&mut self.part).len() as u64;
        self.manifest.bytes += content.len() as u64;
        self.manifest.parts.push(part::checksum(&content));
        Ok(Some(&self.manifest))
    }

    /// Writes the manifest, which makes the backup whole. All parts must be written.
    #[boxed]
    pub async fn finish(&self) -> Result<()> {
        assert!(self.rest.is_none() && self.read.len() == 0 && self.part.is_empty(), "rows are left");
        put(&*self.store, manifest::KEY, self.manifest.to_file()).await
    }

    async fn next_row(&mut self) -> Result<Option<(Bytes, Bytes)>> {
        if let Some(rest) = self.rest.as_ref().filter(|_| self.read.len() == 0) {
            let page = self.snapshot.scan(rest, ScanOptions::first(PAGE)).await?;
            self.rest = page.get(PAGE - 1).map(|(last, _)| rest.after(last));
            self.read = page.into_iter();
        }
        Ok(self.read.next())
    }
}
