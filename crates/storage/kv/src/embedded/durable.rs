//! The database with its write-ahead log: recovery, commits and checkpoints.

use super::{
    compaction::{Compactor, FileCopy},
    format::{self, DATA, LogState, Sizes, failure},
    log::{self, Log, Logged, Record},
    stamp,
    tally::Tally,
    view::{Memtable, Readers, View},
};
use crate::{KvError, Timestamp};
use redb::{Database, Durability, StorageBackend, WriteTransaction};
use std::sync::Arc;

/// A database whose commits are durable in a log first.
pub(super) struct Durable {
    /// Dropped first: it removes its copy while the database is locked.
    compactor: Option<Compactor>,
    database: Database,
    readers: Readers,
    tally: Tally,
    log: Log,
}

/// The settings of a recovery.
pub(super) struct Recovery<'a> {
    /// The store's name in errors.
    pub(super) name: &'a str,
    /// Bytes for records, unless the database knows those of its log.
    pub(super) capacity: usize,
    /// A random number by which the epoch advances, so that a file restored from a copy does not meet its own later records.
    pub(super) leap: u64,
    /// Whether to go on with a log that is damaged or does not belong to the database.
    pub(super) accepts_loss: bool,
}

impl Recovery<'_> {
    /// Returns the records that the database lacks.
    fn records<'c>(
        &self,
        content: &'c [u8],
        capacity: usize,
        state: LogState,
    ) -> Result<Vec<Logged<'c>>, KvError> {
        let mut checked = stamp::check(content, capacity, state);
        if state.is_open {
            checked = checked.and_then(|()| log::check(content, state.epoch));
        }
        let name = self.name;
        match checked {
            Ok(()) => {}
            Err(fault) if self.accepts_loss => tracing::warn!("commits of '{name}' may be lost: {fault}"),
            Err(fault) => {
                let what = format!(
                    "{fault}: restore '{name}' and '{name}.log' from one backup, or create the file \
                     '{name}.accept-loss' to start without the commits that are lost"
                );
                return Err(KvError::Corrupted { what });
            }
        }
        Ok(if state.is_open { log::intact(content, state.epoch) } else { Vec::new() })
    }
}

impl Durable {
    /// Replays the log if the store was not closed, and begins an epoch.
    pub(super) fn recover(
        database: Database,
        file: Box<dyn StorageBackend>,
        recovery: &Recovery<'_>,
        compactor: Option<Compactor>,
    ) -> Result<Self, KvError> {
        let failed = |error: redb::Error| failure("replay the write-ahead log", error);
        let state = format::log_state(&database)?;
        let capacity = state.sizes.map_or(recovery.capacity, |sizes| sizes.log as usize);
        let content = log::read(&*file).map_err(|error| failed(error.into()))?;
        let records = recovery.records(&content, capacity, state)?;
        let tally = match state.sizes {
            Some(sizes) => Tally { live: sizes.rows, changed: 0 },
            None => Tally::of(&database).map_err(failed)?,
        };
        let log = Log::new(file, capacity, state.epoch, stamp::free_place(&content, capacity, state.epoch));
        let log = log.map_err(|error| failed(error.into()))?;
        let mut durable = Self { compactor, database, readers: Readers::default(), tally, log };
        durable.replay(&records, recovery.leap).map_err(failed)?;
        Ok(durable)
    }

    fn replay(&mut self, records: &[Logged<'_>], leap: u64) -> Result<(), redb::Error> {
        let write = self.database.begin_write()?;
        let mut data = write.open_table(DATA)?;
        for (key, stored) in records.iter().flat_map(Logged::changes) {
            self.tally.write(&mut data, key, stored)?;
        }
        drop(data);
        records.last().map_or(Ok(()), |record| format::put_last(&write, record.last))?;
        self.checkpoint(write, leap, true)?;
        Ok(self.log.clear()?)
    }

    /// Returns the greatest timestamp as of the last checkpoint.
    pub(super) fn last(&self) -> Result<Timestamp, KvError> {
        format::last(&self.database)
    }

    /// Returns the database's newest state, which has this timestamp.
    pub(super) fn view(&self, timestamp: Timestamp) -> Result<Arc<View>, KvError> {
        View::newest(&self.database, self.readers.clone(), timestamp)
    }

    pub(super) fn compactor(&self) -> Option<&Compactor> {
        self.compactor.as_ref()
    }

    /// Gives back the disk space that compaction holds.
    pub(super) fn free_space(&mut self) {
        if let Some(compactor) = &mut self.compactor {
            compactor.free_space(self.tally);
        }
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
    pub(super) fn flush(&mut self, changes: &Memtable) -> Result<(), redb::Error> {
        let mut write = self.begin(changes)?;
        write.set_durability(Durability::None)?;
        Ok(write.commit()?)
    }

    /// Begins a transaction with these changes. Unless it commits, the store must halt.
    pub(super) fn begin(&mut self, changes: &Memtable) -> Result<WriteTransaction, redb::Error> {
        let write = self.database.begin_write()?;
        self.tally.write_all(&write, changes)?;
        if let Some(compactor) = &mut self.compactor {
            compactor.follow(changes);
        }
        Ok(write)
    }

    /// Makes the database durable with `write`, and empties the log. After an error `write` may be durable.
    pub(super) fn commit(&mut self, write: WriteTransaction, last: Timestamp) -> Result<(), redb::Error> {
        format::put_last(&write, last)?;
        self.checkpoint(write, 0, true)
    }

    /// Leaves a database that needs no log. `changes` are those that it still lacks.
    pub(super) fn close(mut self, changes: &Memtable, last: Timestamp) -> Result<(), redb::Error> {
        let write = self.begin(changes)?;
        format::put_last(&write, last)?;
        self.checkpoint(write, 0, false)
    }

    /// Does one step of compaction, if any is due. `changes` are those that the database lacks. Returns whether a new
    /// database, which has them, took its place. A copy that fails is no error.
    pub(super) fn compact(&mut self, changes: &Memtable, last: Timestamp) -> Result<bool, redb::Error> {
        let Some(compactor) = &mut self.compactor else { return Ok(false) };
        let mut copy = match compactor.advance(&self.database, self.tally) {
            Ok(Some(copy)) => copy,
            Ok(None) => return Ok(false),
            Err(error) => {
                compactor.give_up(&error, self.tally);
                return Ok(false);
            }
        };
        let (before, epoch) = (compactor.folder.length(), self.log.stamp(0)?);
        // The copy must not take the file's name before the stamp is on the disk.
        let completed = match compactor.backlog.cause() {
            Some(cause) => Err(std::io::Error::other(cause).into()),
            None => complete(&mut copy, changes, last, epoch, self.log.capacity()),
        };
        if let Err(error) = completed.and_then(|()| Ok(compactor.folder.rename_copy()?)) {
            drop(copy);
            return if compactor.give_up(&error, self.tally) { Ok(false) } else { Err(error) };
        }
        let retired = std::mem::replace(&mut self.database, copy.database);
        self.tally = copy.tally;
        compactor.retire(retired, std::mem::take(&mut self.readers), self.tally);
        compactor.folder.sync()?;
        self.log.restart(epoch);
        tracing::info!(before, after = compactor.folder.length(), "compacted the file of the embedded store");
        Ok(true)
    }

    fn checkpoint(&mut self, write: WriteTransaction, leap: u64, is_open: bool) -> Result<(), redb::Error> {
        let epoch = self.log.stamp(leap)?;
        let sizes = Some(Sizes { log: self.log.capacity() as u64, rows: self.tally.live });
        format::put_log_state(&write, LogState { epoch, is_open, sizes })?;
        format::commit_durably(write)?;
        self.log.restart(epoch);
        Ok(())
    }
}

/// Makes a copy durable with the newest changes, as the database at the start of `epoch`.
fn complete(
    copy: &mut FileCopy,
    changes: &Memtable,
    last: Timestamp,
    epoch: u64,
    capacity: usize,
) -> Result<(), redb::Error> {
    let write = copy.database.begin_write()?;
    copy.tally.write_all(&write, changes)?;
    format::put_last(&write, last)?;
    let sizes = Some(Sizes { log: capacity as u64, rows: copy.tally.live });
    format::put_log_state(&write, LogState { epoch, is_open: true, sizes })?;
    format::commit_durably(write)
}
