//! Removal of deleted content from the index's file.
//!
//! redb leaves old values in freed pages and in the unused parts of live ones, so the rows are copied to a new file, which then
//! replaces the old one. Reads go on meanwhile, and writes wait.

use std::io;

use redb::{Database, Key, ReadOnlyTable, ReadableTable, TableDefinition, Value, WriteTransaction};

use super::{
    BATCH, CLEAN_BATCH, COUNTERS, FILES, Index, OBJECTS, Open, PARTS, PATH, SMALL, Snapshot, UPLOADS, counter,
};
use crate::local::files::Files;

const COPY_PATH: &str = "index.redb.new";

impl Index {
    /// Makes sure that the file holds no content of deleted or replaced objects. It is rewritten only if it may.
    pub(in crate::local) fn scrub(&self) -> Result<(), redb::Error> {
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
    pub(super) fn sync_name(&self, is_name_durable: &mut bool) -> Result<(), redb::Error> {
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
pub(super) fn remove_copy(files: &dyn Files) -> io::Result<()> {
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
