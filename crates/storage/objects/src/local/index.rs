//! The index of objects and their content, in one redb database.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use redb::{
    Database, Key, ReadOnlyTable, ReadableDatabase, ReadableTable, Table, TableDefinition, Value,
    WriteTransaction,
};

use super::error::OpenError;
use super::files::Files;
use super::record::{FileId, StoredObject, StoredPart, StoredUpload, decode};
use super::small;

const PATH: &str = "index.redb";

/// Bucket and key → [`StoredObject`].
const OBJECTS: TableDefinition<(&str, &str), &[u8]> = TableDefinition::new("objects");
/// Bucket, key and upload id → [`StoredUpload`].
const UPLOADS: TableDefinition<(&str, &str, &str), &[u8]> = TableDefinition::new("uploads");
/// Upload id and part number → [`StoredPart`].
const PARTS: TableDefinition<(&str, u16), &[u8]> = TableDefinition::new("parts");
/// Every content file that an object or a part references.
const FILES: TableDefinition<(u64, u64), ()> = TableDefinition::new("files");
/// Bucket and key of a small object → its [content](super::small).
const SMALL: TableDefinition<(&str, &str), &[u8]> = TableDefinition::new("small");
/// Counters.
const COUNTERS: TableDefinition<&str, u64> = TableDefinition::new("counters");
/// Number of times the store was opened.
const BOOT: &str = "boot";
/// Number of committed batches.
const BATCH: &str = "batch";
/// The last batch after which the file held no deleted content. Earlier releases do not advance it, so their batches count as
/// deletions.
const CLEAN_BATCH: &str = "clean batch";

/// The open index. It is reopened after a failed write, because redb then rejects all operations.
#[derive(Debug)]
pub(super) struct Index {
    files: Arc<dyn Files>,
    open: RwLock<Option<Open>>,
    /// Held by a commit or a scrub. Its value is whether the file's name is durable.
    writing: Mutex<bool>,
}

/// The database and a snapshot of its last commit. The snapshot is shared because opening one takes longer
/// than most reads.
#[derive(Debug)]
struct Open {
    database: Database,
    newest: Snapshot,
}

/// The tables in a write transaction.
pub(super) struct Tables<'t> {
    pub(super) objects: Table<'t, (&'static str, &'static str), &'static [u8]>,
    pub(super) uploads: Table<'t, (&'static str, &'static str, &'static str), &'static [u8]>,
    pub(super) parts: Table<'t, (&'static str, u16), &'static [u8]>,
    pub(super) files: Table<'t, (u64, u64), ()>,
    pub(super) small: Table<'t, (&'static str, &'static str), &'static [u8]>,
    /// Whether content has been removed from `small`.
    pub(super) has_dropped_content: bool,
}

/// The tables in a snapshot.
#[derive(Debug)]
pub(super) struct Snapshot {
    pub(super) objects: ReadOnlyTable<(&'static str, &'static str), &'static [u8]>,
    pub(super) uploads: ReadOnlyTable<(&'static str, &'static str, &'static str), &'static [u8]>,
    pub(super) parts: ReadOnlyTable<(&'static str, u16), &'static [u8]>,
    pub(super) files: ReadOnlyTable<(u64, u64), ()>,
    pub(super) small: ReadOnlyTable<(&'static str, &'static str), &'static [u8]>,
    counters: ReadOnlyTable<&'static str, u64>,
}

/// A write that failed.
#[derive(Debug)]
pub(super) struct WriteError {
    pub(super) cause: Box<redb::Error>,
    /// Whether the write may have been applied anyway.
    pub(super) may_have_happened: bool,
}

impl Index {
    /// Opens the index. Also returns the number of times it has been opened, including this one.
    pub(super) fn open(files: Arc<dyn Files>) -> Result<(Self, u64), OpenError> {
        let database = files.open_index(PATH)?;
        remove_copy(&*files)?;
        let boot = count_opening(&database).map_err(|error| OpenError::Write(Box::new(error)))?;
        let newest = Snapshot::of(&database).map_err(|error| OpenError::Write(Box::new(error)))?;
        Ok((
            Self { files, open: RwLock::new(Some(Open { database, newest })), writing: Mutex::new(true) },
            boot,
        ))
    }

    /// Runs `look` on the state as of the last commit.
    pub(super) fn read<T>(
        &self,
        look: impl FnOnce(&Snapshot) -> Result<T, redb::Error>,
    ) -> Result<T, redb::Error> {
        self.reopen_if_closed()?;
        let open = self.open.read();
        look(&open.as_ref().ok_or(redb::Error::DatabaseClosed)?.newest)
    }

    /// Runs `change` and commits it atomically and durably.
    pub(super) fn write<T>(
        &self,
        change: impl FnOnce(&mut Tables<'_>) -> Result<T, redb::Error>,
    ) -> Result<T, WriteError> {
        let mut is_name_durable = self.writing.lock();
        self.sync_name(&mut is_name_durable).map_err(nothing_happened)?;
        let before = self.batches().map_err(nothing_happened)?;
        let outcome = match self.open.read().as_ref() {
            Some(open) => commit(&open.database, before + 1, change),
            None => return Err(nothing_happened(redb::Error::DatabaseClosed)),
        };
        let outcome = outcome.and_then(|answer| self.show_newest().map(|()| answer));
        outcome.map_err(|cause| {
            // A failed commit may still be visible in the page cache, whether or not it reached the disk.
            // Only a commit that is not visible is known not to have happened.
            *self.open.write() = None;
            let may_have_happened = self.batches().map_or(true, |after| after != before);
            WriteError { cause: Box::new(cause), may_have_happened }
        })
    }

    fn batches(&self) -> Result<u64, redb::Error> {
        self.read(|snapshot| counter(&snapshot.counters, BATCH))
    }

    /// Makes the last commit visible to readers.
    fn show_newest(&self) -> Result<(), redb::Error> {
        let mut open = self.open.write();
        let open = open.as_mut().ok_or(redb::Error::DatabaseClosed)?;
        open.newest = Snapshot::of(&open.database)?;
        Ok(())
    }

    fn reopen_if_closed(&self) -> Result<(), redb::Error> {
        if self.open.read().is_some() {
            return Ok(());
        }
        let mut open = self.open.write();
        if open.is_none() {
            let database = self.files.open_index(PATH)?;
            let newest = Snapshot::of(&database)?;
            *open = Some(Open { database, newest });
        }
        Ok(())
    }
}

fn counter(counters: &impl ReadableTable<&'static str, u64>, name: &str) -> Result<u64, redb::Error> {
    Ok(counters.get(name)?.map_or(0, |count| count.value()))
}

fn nothing_happened(cause: redb::Error) -> WriteError {
    WriteError { cause: Box::new(cause), may_have_happened: false }
}

fn commit<T>(
    database: &Database,
    batch: u64,
    change: impl FnOnce(&mut Tables<'_>) -> Result<T, redb::Error>,
) -> Result<T, redb::Error> {
    let mut transaction = database.begin_write()?;
    transaction.set_quick_repair(true);
    let answer = {
        let mut tables = Tables {
            objects: transaction.open_table(OBJECTS)?,
            uploads: transaction.open_table(UPLOADS)?,
            parts: transaction.open_table(PARTS)?,
            files: transaction.open_table(FILES)?,
            small: transaction.open_table(SMALL)?,
            has_dropped_content: false,
        };
        let answer = change(&mut tables)?;
        let mut counters = transaction.open_table(COUNTERS)?;
        counters.insert(BATCH, batch)?;
        if !tables.has_dropped_content && counter(&counters, CLEAN_BATCH)? + 1 == batch {
            counters.insert(CLEAN_BATCH, batch)?;
        }
        answer
    };
    transaction.commit()?;
    Ok(answer)
}

/// Creates all tables, so that snapshots find them, and increments the open count.
fn count_opening(database: &Database) -> Result<u64, redb::Error> {
    let mut transaction = database.begin_write()?;
    transaction.set_quick_repair(true);
    transaction.open_table(OBJECTS)?;
    transaction.open_table(UPLOADS)?;
    transaction.open_table(PARTS)?;
    transaction.open_table(FILES)?;
    transaction.open_table(SMALL)?;
    let boot = {
        let mut counters = transaction.open_table(COUNTERS)?;
        let boot = counter(&counters, BOOT)? + 1;
        counters.insert(BOOT, boot)?;
        boot
    };
    transaction.commit()?;
    Ok(boot)
}

/// Returns whether an index write failed because the disk is full.
pub(super) fn is_full(error: &redb::Error) -> bool {
    use std::io::ErrorKind::{QuotaExceeded, StorageFull};
    matches!(error, redb::Error::Io(error) if matches!(error.kind(), StorageFull | QuotaExceeded))
}

impl Snapshot {
    /// Takes a snapshot of the last commit.
    fn of(database: &Database) -> Result<Self, redb::Error> {
        let transaction = database.begin_read()?;
        Ok(Self {
            objects: transaction.open_table(OBJECTS)?,
            uploads: transaction.open_table(UPLOADS)?,
            parts: transaction.open_table(PARTS)?,
            files: transaction.open_table(FILES)?,
            small: transaction.open_table(SMALL)?,
            counters: transaction.open_table(COUNTERS)?,
        })
    }

    pub(super) fn object(&self, bucket: &str, key: &str) -> Result<Option<StoredObject>, redb::Error> {
        self.objects.get((bucket, key))?.map(|bytes| decode(bytes.value())).transpose()
    }

    /// Returns the content of a small object.
    pub(super) fn small(&self, bucket: &str, key: &str) -> Result<Bytes, redb::Error> {
        let stored = self.small.get((bucket, key))?;
        let content = stored.and_then(|stored| small::read(stored.value()));
        content.ok_or_else(|| redb::Error::Corrupted(format!("content of '{key}' in bucket '{bucket}'")))
    }

    pub(super) fn upload(
        &self,
        bucket: &str,
        key: &str,
        upload: &str,
    ) -> Result<Option<StoredUpload>, redb::Error> {
        self.uploads.get((bucket, key, upload))?.map(|bytes| decode(bytes.value())).transpose()
    }

    /// Returns the parts of an upload with numbers above `after`, in order.
    pub(super) fn parts(
        &self,
        upload: &str,
        after: u16,
        limit: usize,
    ) -> Result<Vec<(u16, StoredPart)>, redb::Error> {
        let mut parts = Vec::new();
        for row in self.parts.range((upload, after.saturating_add(1))..=(upload, u16::MAX))?.take(limit) {
            let (at, bytes) = row?;
            parts.push((at.value().1, decode(bytes.value())?));
        }
        Ok(parts)
    }

    pub(super) fn names(&self, file: FileId) -> Result<bool, redb::Error> {
        Ok(self.files.get((file.boot, file.number))?.is_some())
    }
}

// Removal of deleted content from the index's file.
//
// redb leaves old values in freed pages and in the unused parts of live ones, so the rows are copied to a new file, which then
// replaces the old one. Reads go on meanwhile, and writes wait.

const COPY_PATH: &str = "index.redb.new";

impl Index {
    /// Makes sure that the file holds no content of deleted or replaced objects. It is rewritten only if it may.
    pub(super) fn scrub(&self) -> Result<(), redb::Error> {
        let mut is_name_durable = self.writing.lock();
        if self.read(|snapshot| counter(&snapshot.counters, CLEAN_BATCH))? != self.batches()? {
            // The copy must not keep a full disk full. If it stays, the next start or scrub removes it.
            let copy = self.replace_file().inspect_err(|_| drop(remove_copy(&*self.files)))?;
            *is_name_durable = false;
            let replaced = self.open.write().replace(copy);
            drop(replaced);
        }
        self.sync_name(&mut is_name_durable)
    }

    /// Makes the latest replacement of the file durable. Before that, a crash would lose all commits to the new file.
    fn sync_name(&self, is_name_durable: &mut bool) -> Result<(), redb::Error> {
        if !*is_name_durable {
            self.files.sync_dir("").map_err(redb::Error::Io)?;
            *is_name_durable = true;
        }
        Ok(())
    }

    /// The copy stays open, so that its lock keeps other processes out.
    fn replace_file(&self) -> Result<Open, redb::Error> {
        remove_copy(&*self.files).map_err(redb::Error::Io)?;
        let database = self.files.create_index(COPY_PATH)?;
        self.read(|snapshot| copy_tables(snapshot, &database))?;
        let newest = Snapshot::of(&database)?;
        self.files.rename(COPY_PATH, PATH).map_err(redb::Error::Io)?;
        Ok(Open { database, newest })
    }
}

/// Removes what an interrupted scrub has left.
fn remove_copy(files: &dyn Files) -> io::Result<()> {
    match files.remove(COPY_PATH) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

fn copy_tables(snapshot: &Snapshot, database: &Database) -> Result<(), redb::Error> {
    let Snapshot { objects, uploads, parts, files, small, counters } = snapshot;
    let mut transaction = database.begin_write()?;
    transaction.set_quick_repair(true);
    copy_table(objects, &transaction, OBJECTS)?;
    copy_table(uploads, &transaction, UPLOADS)?;
    copy_table(parts, &transaction, PARTS)?;
    copy_table(files, &transaction, FILES)?;
    copy_table(small, &transaction, SMALL)?;
    copy_table(counters, &transaction, COUNTERS)?;
    transaction.open_table(COUNTERS)?.insert(CLEAN_BATCH, counter(counters, BATCH)?)?;
    Ok(transaction.commit()?)
}

fn copy_table<K: Key + 'static, V: Value + 'static>(
    source: &ReadOnlyTable<K, V>,
    transaction: &WriteTransaction,
    definition: TableDefinition<K, V>,
) -> Result<(), redb::Error> {
    let mut target = transaction.open_table(definition)?;
    for row in source.iter()? {
        let (key, value) = row?;
        target.insert(key.value(), value.value())?;
    }
    Ok(())
}
