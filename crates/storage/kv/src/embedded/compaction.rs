//! Compaction, which gives the space of deleted rows back to the file system.
//!
//! redb reuses free pages, but can move rows only while nobody reads. So a file that is mostly empty is copied, a slice at a
//! time between batches of commits. The copy also gets all changes made meanwhile, and takes the file's name in a checkpoint.
//! The *retired* file stays open for the views that read it.

use super::{
    EmbeddedSettings,
    backlog::Backlog,
    format::{self, DATA},
    tally::Tally,
    view::{Memtable, Readers},
};
use redb::{Database, ReadableDatabase, StorageBackend};
use std::{io, ops::Bound, sync::Arc};

/// A file is compacted when it has this many times the bytes of its rows. A new one can have four times as many.
const MAX_BYTES_PER_LIVE_BYTE: u64 = 5;

/// The folder of the store's file and its copy.
pub(super) trait Folder: Send {
    /// Returns the length of the store's file; 0 if it is unknown.
    fn length(&self) -> u64;

    /// Creates an empty file for the copy.
    fn create_copy(&self) -> Result<Arc<dyn StorageBackend>, redb::Error>;

    /// Gives the copy the name of the store's file, atomically.
    fn rename_copy(&self) -> io::Result<()>;

    /// Makes the names durable.
    fn sync(&self) -> io::Result<()>;

    /// Removes the copy. Returns whether there was one.
    fn remove_copy(&self) -> bool;
}

/// Decides when to compact, and makes the copy.
pub(super) struct Compactor {
    pub(super) folder: Box<dyn Folder>,
    pub(super) backlog: Backlog,
    settings: EmbeddedSettings,
    store_id: [u8; 16],
    copy: Option<FileCopy>,
    retired: Option<(Database, Readers)>,
    /// The value of [`Tally::changed`] from which the file's length is looked at again.
    next_look: u64,
    /// The bytes of all rows when the last copy was begun.
    live_at_start: u64,
    /// Number of consecutive attempts that failed.
    failures: u32,
}

/// A copy of the database.
pub(super) struct FileCopy {
    pub(super) database: Database,
    pub(super) tally: Tally,
    /// The last key that was copied.
    after: Bound<Vec<u8>>,
    /// Changes of the original that it lacks, oldest first.
    missed: Vec<Memtable>,
}

impl Compactor {
    /// Also removes a copy that a crash has left, so the store's file must be locked.
    pub(super) fn new(
        folder: Box<dyn Folder>,
        settings: EmbeddedSettings,
        store_id: [u8; 16],
        backlog: Backlog,
    ) -> Self {
        folder.remove_copy();
        Self {
            folder,
            backlog,
            settings,
            store_id,
            copy: None,
            retired: None,
            next_look: 0,
            live_at_start: 0,
            failures: 0,
        }
    }

    pub(super) fn is_copying(&self) -> bool {
        self.copy.is_some()
    }

    /// Returns whether the file is long enough to be compacted, if few rows are left.
    pub(super) fn is_long(&self) -> bool {
        self.folder.length() > self.settings.spare_bytes
    }

    /// Notes changes that are written to the original.
    pub(super) fn follow(&mut self, changes: &Memtable) {
        if let Some(copy) = &mut self.copy {
            copy.missed.push(changes.clone());
        }
    }

    /// Copies a slice of `original`, if a compaction is due or under way. Returns the copy once it has all rows.
    pub(super) fn advance(
        &mut self,
        original: &Database,
        tally: Tally,
    ) -> Result<Option<FileCopy>, redb::Error> {
        self.retired.take_if(|(_, readers)| readers.are_gone());
        let mut copy = match self.copy.take() {
            Some(copy) => copy,
            None if self.is_due(tally) => {
                self.live_at_start = tally.live;
                self.begin()?
            }
            None => return Ok(None),
        };
        if copy.add_slice(original, self.settings.spare_bytes / 32)? {
            return Ok(Some(copy));
        }
        self.copy = Some(copy);
        Ok(None)
    }

    /// Keeps the file that the copy has replaced until its readers are gone.
    pub(super) fn retire(&mut self, database: Database, readers: Readers, tally: Tally) {
        self.backlog.switch_to_newest_database();
        (self.retired, self.failures) = (Some((database, readers)), 0);
        // Rows that were deleted during the copy may have left it mostly empty too.
        match tally.live < self.live_at_start - self.live_at_start / 4 {
            true => self.next_look = 0,
            false => self.pause(tally),
        }
    }

    /// Removes a copy that has failed. Returns whether it still had its own name.
    pub(super) fn give_up(&mut self, error: &dyn std::error::Error, tally: Tally) -> bool {
        tracing::warn!(%error, "the file of the embedded store cannot be compacted; it keeps its size for now");
        self.failures += 1;
        self.pause(tally);
        self.folder.remove_copy()
    }

    /// Removes an unfinished copy, and a retired file that nobody reads: either may be what has filled the disk.
    pub(super) fn free_space(&mut self, tally: Tally) {
        self.retired.take_if(|(_, readers)| readers.are_gone());
        if self.copy.take().is_some() {
            self.give_up(&io::Error::from(io::ErrorKind::StorageFull), tally);
        }
    }

    /// Puts off the next compaction until more rows have changed: twice as many after each failure.
    fn pause(&mut self, tally: Tally) {
        let pause = (self.settings.spare_bytes / 8).saturating_mul(2_u64.saturating_pow(self.failures));
        self.next_look = tally.changed.saturating_add(pause);
    }

    /// There is at most one retired file, however long views are kept.
    fn is_due(&mut self, tally: Tally) -> bool {
        if self.retired.is_some() || tally.changed < self.next_look {
            return false;
        }
        self.next_look = tally.changed + 1;
        self.folder.length().saturating_sub(self.settings.spare_bytes) > MAX_BYTES_PER_LIVE_BYTE * tally.live
    }

    fn begin(&self) -> Result<FileCopy, redb::Error> {
        let file = self.backlog.database(self.folder.create_copy()?);
        let database =
            redb::Builder::new().set_cache_size(self.settings.cache_bytes).create_with_backend(file)?;
        format::create(&database, self.store_id)?;
        Ok(FileCopy { database, tally: Tally::default(), after: Bound::Unbounded, missed: Vec::new() })
    }
}

impl Drop for Compactor {
    fn drop(&mut self) {
        if self.copy.take().is_some() {
            self.folder.remove_copy();
        }
    }
}

impl FileCopy {
    /// Writes the missed changes, and about `bytes` of further rows. Returns whether those were the last.
    ///
    /// Each slice is synced, so that no commit waits for the sync of the whole copy.
    fn add_slice(&mut self, original: &Database, bytes: u64) -> Result<bool, redb::Error> {
        let write = self.database.begin_write()?;
        for changes in std::mem::take(&mut self.missed) {
            self.tally.write_all(&write, &changes)?;
        }
        let (source, mut data) = (original.begin_read()?.open_table(DATA)?, write.open_table(DATA)?);
        let (after, full) = (self.after.clone(), self.tally.changed + bytes);
        let mut is_whole = true;
        for row in source.range::<&[u8]>((after.as_ref().map(Vec::as_slice), Bound::Unbounded))? {
            let (key, stored) = row?;
            self.tally.write(&mut data, key.value(), Some(stored.value()))?;
            if self.tally.changed >= full {
                (self.after, is_whole) = (Bound::Excluded(key.value().to_vec()), false);
                break;
            }
        }
        drop(data);
        write.commit()?;
        Ok(is_whole)
    }
}
