//! Writing the parts and indexes of one key range.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions};
use braid_types::Result;
use bytes::Bytes;
use sha2::{Digest, Sha256};
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task::spawn_blocking;

use super::base::Base;
use super::{Plan, Sizes, aborted, cutting};
use crate::files::{optional, put};
use crate::index::{Index, Part, SharedFile};
use crate::manifest::{INCREMENTAL, IndexRef};
use crate::part::{self, PAGE, Row};

/// Number of rows that are read before their size is known.
const FIRST_PAGE: usize = 64;

/// The work on one key range. A step that fails changes nothing.
pub(super) struct Lane {
    plan: Arc<Plan>,
    sizes: Sizes,
    base: Option<Base>,
    /// The keys that no stored index covers.
    range: KeyRange,
    /// The parts at the start of that range.
    parts: Vec<Part>,
    /// The key at which the next part starts; `None` after the last.
    next: Option<Bytes>,
}

/// An index that belongs into the manifest.
pub(super) struct Stored {
    pub(super) index: IndexRef,
    pub(super) parts: Vec<Part>,
}

impl Lane {
    pub(super) fn new(plan: Arc<Plan>, sizes: Sizes, range: KeyRange, base: Option<Base>) -> Self {
        Self { plan, sizes, base, next: Some(range.start.clone()), range, parts: Vec::new() }
    }

    pub(super) fn is_finished(&self) -> bool {
        self.next.is_none() && self.parts.is_empty()
    }

    /// Writes a part or an index.
    #[boxed]
    pub(super) async fn step(&mut self) -> Result<Option<Stored>> {
        match self.rest() {
            Some(rest) if self.parts.len() < self.sizes.index_parts => {
                self.write_part(rest).await.map(|()| None)
            }
            _ => self.write_index().await,
        }
    }

    /// Gives the upper half of the remaining keys to a new lane, unless they may be few.
    pub(super) async fn split(&mut self) -> Result<Option<Self>> {
        let Some(rest) = self.rest().filter(|_| !self.parts.is_empty()) else { return Ok(None) };
        let Some(middle) = self.middle(&rest).await?.filter(|key| *key != rest.start) else {
            return Ok(None);
        };
        self.range = self.range.before(&middle);
        let upper = KeyRange::new(middle, rest.end);
        Ok(Some(Self::new(Arc::clone(&self.plan), self.sizes, upper, self.base.clone())))
    }

    fn rest(&self) -> Option<KeyRange> {
        Some(KeyRange::new(self.next.clone()?, self.range.end.clone()))
    }

    async fn middle(&mut self, rest: &KeyRange) -> Result<Option<Vec<u8>>> {
        if let Some(base) = &mut self.base
            && let Some(middle) = base.middle(rest).await?
        {
            return Ok(Some(middle));
        }
        let first = self.plan.snapshot.scan(rest, ScanOptions::first(1).keys_only()).await?.pop();
        let last = self.plan.snapshot.scan(rest, ScanOptions::last(1).keys_only()).await?.pop();
        Ok(first.zip(last).and_then(|(first, last)| cutting::midpoint(&first.0, &last.0)))
    }

    async fn write_part(&mut self, rest: KeyRange) -> Result<()> {
        let (mut range, earlier) = match &mut self.base {
            Some(base) => base.next_part(&rest, self.sizes).await?,
            None => (rest, None),
        };
        let most = if earlier.is_some() { self.sizes.grown() } else { self.sizes };
        let mut rows = self.scan(range.clone(), most).await?;
        if most.fitting(&rows) < rows.len() {
            let count = self.sizes.fitting(&rows);
            range = range.before(&rows[count].0);
            rows.truncate(count);
        }
        if !rows.is_empty() {
            let part = Part {
                start: range.start.to_vec(),
                rows: rows.len() as u64,
                size: part::size(&rows) as u64,
                files: self.store(rows, earlier.unwrap_or_default()).await?,
            };
            self.parts.push(part);
        }
        self.next = Some(range.end).filter(|end| *end != self.range.end);
        Ok(())
    }

    /// Returns all rows of a range, or more than fit into `most`.
    async fn scan(&self, mut range: KeyRange, most: Sizes) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        let mut size = 0;
        let mut limit = FIRST_PAGE;
        loop {
            let page = self.plan.snapshot.scan(&range, ScanOptions::first(limit)).await?;
            let is_last = page.len() < limit || size >= most.part_bytes;
            let page_size = part::size(&page);
            rows.extend(page);
            if is_last || rows.len() > most.part_rows {
                return Ok(rows);
            }
            range = range.after(&rows[rows.len() - 1].0);
            size += page_size;
            let room = most.part_bytes.saturating_sub(size) / (page_size / limit).max(1);
            limit = (room.min(most.part_rows - rows.len()) + 1).min(PAGE);
        }
    }

    /// Writes what `earlier` lacks of these rows, and returns all files that they need. No file is reused without being checked.
    async fn store(&self, rows: Vec<Row>, earlier: Part) -> Result<Vec<SharedFile>> {
        let sound = optional(earlier.read(&*self.plan.place).await)?.unwrap_or_default();
        let compare = move || {
            let (kept, changes) = cutting::reuse(&sound, &rows);
            let content = (!changes.is_empty()).then(|| changes.to_file());
            (kept, content.map(|content| (Sha256::digest(&content).to_vec(), content)))
        };
        // A runtime of one thread uses no other, so that a simulation repeats exactly.
        let (kept, new) = match Handle::current().runtime_flavor() {
            RuntimeFlavor::CurrentThread => compare(),
            _ => spawn_blocking(compare).await.map_err(|error| aborted(&error))?,
        };
        let mut files = earlier.files;
        files.truncate(kept);
        if let Some((checksum, content)) = new {
            let file = SharedFile { writer: self.plan.name.clone(), checksum, bytes: content.len() as u64 };
            put(&*self.plan.place, &file.key(), content).await?;
            files.push(file);
        }
        Ok(files)
    }

    async fn write_index(&mut self) -> Result<Option<Stored>> {
        let content = part::compress(&Index { format: INCREMENTAL, parts: self.parts.clone() });
        let end = self.next.clone().unwrap_or_else(|| self.range.end.clone());
        let index = IndexRef {
            start: self.range.start.to_vec(),
            end: end.to_vec(),
            checksum: part::checksum(&content),
            bytes: content.len() as u64,
        };
        put(&*self.plan.place, &self.plan.key(&index.key()), content).await?;
        // Until now, only the indexes of the base have kept the reused files.
        if let Some(base) = &self.base
            && !base.exists().await?
        {
            *self = Self::new(Arc::clone(&self.plan), self.sizes, self.range.clone(), None);
            return Ok(None);
        }
        self.range.start = end;
        Ok(Some(Stored { index, parts: std::mem::take(&mut self.parts) }))
    }
}
