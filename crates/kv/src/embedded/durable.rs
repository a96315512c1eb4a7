//! The database with its write-ahead log: recovery, commits and checkpoints.

use super::{
    format::{self, DATA, LogState, failure},
    log::{self, Log, Record},
    record,
    view::Memtable,
};
use crate::{KvError, Timestamp};
use redb::{Database, Durability, StorageBackend, WriteTransaction};

/// A database whose commits are durable in a log first.
pub(super) struct Durable {
    database: Database,
    log: Log,
}

impl Durable {
    /// Replays the log if the store was not closed, and begins an epoch. Epochs advance by the random `leap`, so
    /// that a file restored from a copy does not meet its own later records.
    pub(super) fn recover(
        database: Database,
        file: Box<dyn StorageBackend>,
        capacity: usize,
        leap: u64,
    ) -> Result<Self, KvError> {
        let failed = |error: redb::Error| failure("replay the write-ahead log", error);
        let state = format::log_state(&database)?;
        let write = database.begin_write().map_err(|error| failed(error.into()))?;
        if let Some(LogState { epoch, is_open: true }) = state {
            let content = log::read(&*file).map_err(|error| failed(error.into()))?;
            replay(&write, &log::records(&content, epoch)?).map_err(failed)?;
        }
        let epoch = state.map_or(0, |state| state.epoch).wrapping_add(leap);
        let log = Log::new(file, capacity, epoch).map_err(|error| failed(error.into()))?;
        let mut durable = Self { database, log };
        durable.checkpoint(write, true).map_err(failed)?;
        durable.log.clear().map_err(|error| failed(error.into()))?;
        Ok(durable)
    }

    pub(super) fn database(&self) -> &Database {
        &self.database
    }

    /// Begins the log record of a batch.
    pub(super) fn record(&self) -> Record {
        self.log.record()
    }

    /// Makes a record durable that [fits](Record::fits). After an error it may be durable.
    pub(super) fn append(&mut self, record: Record, last: Timestamp) -> Result<(), redb::Error> {
        Ok(self.log.append(record, last)?)
    }

    /// Puts changes that are in the log into the database, without a sync.
    pub(super) fn flush(&self, changes: &Memtable) -> Result<(), redb::Error> {
        let mut write = self.begin(changes)?;
        write.set_durability(Durability::None)?;
        Ok(write.commit()?)
    }

    /// Begins a transaction with these changes.
    pub(super) fn begin(&self, changes: &Memtable) -> Result<WriteTransaction, redb::Error> {
        let write = self.database.begin_write()?;
        let mut data = write.open_table(DATA)?;
        for (key, value) in changes {
            match value {
                Some(value) => data.insert(&key[..], &record::seal(key, value)[..])?,
                None => data.remove(&key[..])?,
            };
        }
        drop(data);
        Ok(write)
    }

    /// Makes the database durable with `write`, and empties the log. After an error `write` may be durable.
    pub(super) fn commit(&mut self, write: WriteTransaction, last: Timestamp) -> Result<(), redb::Error> {
        format::put_last(&write, last)?;
        self.checkpoint(write, true)
    }

    /// Leaves a database that needs no log. `changes` are those that it still lacks.
    pub(super) fn close(mut self, changes: &Memtable, last: Timestamp) -> Result<(), redb::Error> {
        let write = self.begin(changes)?;
        format::put_last(&write, last)?;
        self.checkpoint(write, false)
    }

    fn checkpoint(&mut self, write: WriteTransaction, is_open: bool) -> Result<(), redb::Error> {
        let epoch = self.log.epoch().wrapping_add(1);
        format::put_log_state(&write, LogState { epoch, is_open })?;
        format::commit_durably(write)?;
        self.log.restart(epoch);
        Ok(())
    }
}

fn replay(write: &WriteTransaction, records: &[log::Logged<'_>]) -> Result<(), redb::Error> {
    let mut data = write.open_table(DATA)?;
    for (key, value) in records.iter().flat_map(log::Logged::changes) {
        match value {
            Some(value) => data.insert(key, value)?,
            None => data.remove(key)?,
        };
    }
    records.last().map_or(Ok(()), |record| format::put_last(write, record.last))
}
