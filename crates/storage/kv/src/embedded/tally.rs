//! Writes to the data table, with a running count of its bytes.

use super::{format::DATA, record, view::Memtable};
use redb::{Database, ReadableDatabase, ReadableTable, StorageError, Table, WriteTransaction};

/// Bytes that a row takes in a page besides its key and value.
const ROW_OVERHEAD: usize = 8;

pub(super) type Data<'a> = Table<'a, &'static [u8], &'static [u8]>;

/// Counts the rows of one database.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Tally {
    /// Bytes of all rows.
    pub(super) live: u64,
    /// Bytes of the rows that were written or removed through this tally.
    pub(super) changed: u64,
}

impl Tally {
    /// Counts by reading all rows.
    pub(super) fn of(database: &Database) -> Result<Self, redb::Error> {
        let (data, mut live) = (database.begin_read()?.open_table(DATA)?, 0);
        for row in data.iter()? {
            let (key, stored) = row?;
            live += bytes(key.value(), stored.value());
        }
        Ok(Self { live, changed: 0 })
    }

    /// Writes a key's stored value, or removes the key.
    pub(super) fn write(
        &mut self,
        data: &mut Data<'_>,
        key: &[u8],
        stored: Option<&[u8]>,
    ) -> Result<(), StorageError> {
        let old = match stored {
            Some(stored) => data.insert(key, stored)?,
            None => data.remove(key)?,
        };
        let removed = old.map_or(0, |old| bytes(key, old.value()));
        let added = stored.map_or(0, |stored| bytes(key, stored));
        self.live = (self.live + added).saturating_sub(removed);
        self.changed += added + removed;
        Ok(())
    }

    /// Writes all changes of a memtable.
    pub(super) fn write_all(
        &mut self,
        write: &WriteTransaction,
        changes: &Memtable,
    ) -> Result<(), redb::Error> {
        let mut data = write.open_table(DATA)?;
        for (key, value) in changes {
            self.write(&mut data, key, value.as_ref().map(|value| record::seal(key, value)).as_deref())?;
        }
        Ok(())
    }
}

fn bytes(key: &[u8], stored: &[u8]) -> u64 {
    (key.len() + stored.len() + ROW_OVERHEAD) as u64
}
