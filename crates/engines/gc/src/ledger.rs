//! The stored ledger: one shard for ranges and metaranges, and up to 256 shards of objects. Times are Unix
//! seconds.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_files::{FileStore, PartsWriter};
use braid_tree::FileId;
use braid_types::{Random, Result};

use crate::address::Address;
use crate::file_table::{read_condemned, write_condemned};
use crate::manifest::{Manifest, RowList, is_due};
use crate::object_rows::ObjectRow;
use crate::run::{Cursor, LedgerFiles, Row, RunWriter};

/// Time for which the files of a plan are protected from deletion, in seconds.
const PLAN_LIFETIME: i64 = 24 * 3600;

/// The search for unused files lists about this many for each that was written.
const LISTED_PER_WRITTEN: u64 = 32;

/// A page of due objects ends with the shard in which it has read this many rows, since forgetting it writes them again.
const MAX_SCANNED_ROWS: u64 = 10_000_000;

/// A file or an object that can be deleted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condemned<T> {
    /// The file's id, or the object's whole address.
    pub id: T,
    /// Its size.
    pub bytes: u64,
}

/// The place at which the next page of [due objects](Ledger::due_objects) begins. By default it is the first.
#[derive(Debug, Clone, Default)]
pub struct DuePosition {
    shard: u32,
    key: Vec<u8>,
}

/// An open ledger. Changes go to new files, and take effect once the caller has stored the manifest.
pub struct Ledger {
    /// The current files.
    pub manifest: Manifest,
    pub(crate) files: LedgerFiles,
    written_before: u64,
}

impl Ledger {
    /// Opens a ledger for a collection, which keeps up to `buffer_rows` objects in memory.
    pub fn open(
        store: Arc<dyn FileStore>,
        manifest: Manifest,
        random: &dyn Random,
        buffer_rows: usize,
    ) -> Self {
        let files = LedgerFiles::new(store, "", random, buffer_rows);
        Self { written_before: manifest.written, manifest, files }
    }

    /// Marks the ledger as opened for a plan, so that collections do not delete its files.
    #[must_use]
    pub fn for_plan(mut self, now: i64) -> Self {
        self.files.stem.insert_str(0, &format!("plan-{now}-"));
        self
    }

    pub(crate) fn new_file(&self) -> PartsWriter {
        PartsWriter::new(&self.files.new_stem())
    }

    pub(crate) fn count_written_files(&mut self) {
        self.manifest.written = self.written_before + self.files.stems();
    }

    /// Returns the files that were condemned at `cutoff` or before.
    #[boxed]
    pub async fn due_files(&self, cutoff: i64) -> Result<Vec<Condemned<FileId>>> {
        let Some(shard) = &self.manifest.files else { return Ok(Vec::new()) };
        let condemned = read_condemned(&self.files, &shard.unreferenced).await?;
        let due = condemned.into_iter().filter(|(_, file)| file.since <= cutoff);
        Ok(due.map(|(id, file)| Condemned { id, bytes: file.bytes }).collect())
    }

    /// Returns a page of the objects that were condemned at `cutoff` or before, and the position of the next if there may be one.
    #[boxed]
    pub async fn due_objects(
        &self,
        from: &DuePosition,
        cutoff: i64,
        places: &[String],
    ) -> Result<(Vec<Condemned<String>>, Option<DuePosition>)> {
        let mut cursor = Cursor::<ObjectRow>::for_neighbours(&self.files.store);
        let mut due = Vec::new();
        let mut scanned = 0;
        for (shard, run) in self.manifest.due_shards(cutoff) {
            if shard < from.shard {
                continue;
            }
            if scanned >= MAX_SCANNED_ROWS {
                return Ok((due, Some(DuePosition { shard, key: Vec::new() })));
            }
            scanned += run.rows;
            cursor.open(run);
            if shard == from.shard {
                cursor.seek(&from.key).await?;
            }
            while let Some(row) = cursor.next().await? {
                if due.len() == self.files.buffer_rows {
                    return Ok((due, Some(DuePosition { shard, key: row.key().to_vec() })));
                }
                if is_due(row.condemned, cutoff)
                    && let Some(place) = row.place.and_then(|index| places.get(index as usize))
                {
                    due.push(Condemned { id: format!("{place}{}", row.address()), bytes: row.bytes });
                }
            }
        }
        Ok((due, None))
    }

    /// Removes the rows of deleted files.
    #[boxed]
    pub async fn forget_files(&mut self, deleted: &[FileId]) -> Result<()> {
        let Some(shard) = self.manifest.files.as_mut().filter(|_| !deleted.is_empty()) else { return Ok(()) };
        let mut condemned = read_condemned(&self.files, &shard.unreferenced).await?;
        for id in deleted {
            condemned.remove(id);
        }
        shard.unreferenced = write_condemned(&self.files, &condemned).await?;
        self.count_written_files();
        Ok(())
    }

    /// Removes the rows of deleted objects.
    #[boxed]
    pub async fn forget_objects(&mut self, deleted: &[Address]) -> Result<()> {
        let mut by_shard: BTreeMap<u32, HashSet<Address>> = BTreeMap::new();
        for address in deleted {
            by_shard.entry(address.shard()).or_default().insert(*address);
        }
        let mut cursor = Cursor::<ObjectRow>::for_neighbours(&self.files.store);
        let mut output = self.files.output();
        let mut shards = self.manifest.objects.clone();
        for (number, deleted) in by_shard {
            let list = &mut shards.entry(number).or_default().unreferenced;
            let Some(run) = &list.run else { continue };
            cursor.open(run);
            *list = RowList { pins: list.pins, ..RowList::default() };
            let mut writer = RunWriter::new();
            while let Some(row) = cursor.next().await? {
                if !deleted.contains(&row.address()) {
                    list.note(row.condemned, row.bytes);
                    writer.push(&mut output, row).await?;
                }
            }
            list.run = writer.finish(&mut output).await?;
        }
        output.flush().await?;
        self.manifest.objects = shards;
        self.count_written_files();
        Ok(())
    }

    /// Returns whether enough files were written to pay for a search for [unused ones](Self::unused_files).
    pub fn is_worth_listing(&self) -> bool {
        let period = self.manifest.used_files().len() as u64 / LISTED_PER_WRITTEN;
        period <= 1 || self.manifest.written / period != self.written_before / period
    }

    /// Returns the files that the manifest does not list. They can be deleted once it is stored.
    #[boxed]
    pub async fn unused_files(&self, now: i64) -> Result<Vec<String>> {
        let used = self.manifest.used_files();
        let planned_at = |name: &str| name.strip_prefix("plan-")?.split_once('-')?.0.parse::<i64>().ok();
        let mut names = self.files.store.list().await?;
        // What is in folders below belongs to others.
        names.retain(|name| {
            !name.contains('/')
                && !used.contains(name)
                && planned_at(name).is_none_or(|time| time < now - PLAN_LIFETIME)
        });
        Ok(names)
    }

    /// Returns the beginning of the names of all files that were written since the ledger was opened, also by workers.
    pub fn stem(&self) -> &str {
        &self.files.stem
    }
}
