//! The file format: a data table and a metadata table.

use crate::{KvError, Timestamp};
use braid_types::Random;
use redb::{
    Database, DatabaseError, ReadTransaction, ReadableDatabase, StorageError, Table, TableDefinition,
    TableError, WriteTransaction,
};
use std::fmt::Display;

/// The store's keys, unchanged, and its values, encoded as in `record.rs`.
pub(super) const DATA: TableDefinition<'static, &[u8], &[u8]> = TableDefinition::new("data");
/// Metadata of the store.
const FACTS: TableDefinition<'static, &str, &[u8]> = TableDefinition::new("braid-kv");

/// A `u32`, big endian.
const FORMAT_FACT: &str = "format";
/// The format of a store that was closed: the file holds everything.
const CLOSED_FORMAT: u32 = 1;
/// The newest format, that of an open store: the newest commits are in the write-ahead log.
pub(super) const FORMAT: u32 = 2;
/// The epoch of the log's records that are not in the file: a `u64`, big endian. Missing if the store never had a log.
const EPOCH_FACT: &str = "log epoch";
/// The epoch that it was written with, then [`Sizes`]: three `u64`, big endian. Versions without stamps leave it behind.
const SIZES_FACT: &str = "sizes";
/// 16 random bytes.
const STORE_ID_FACT: &str = "store id";
/// The greatest timestamp of a commit: a `u64`, big endian. Written with every checkpoint.
const LAST_FACT: &str = "last timestamp";

/// Initializes an empty file, or validates an existing store; returns the store's id.
pub(super) fn prepare(database: &Database, random: &dyn Random) -> Result<[u8; 16], KvError> {
    let read = database.begin_read().map_err(|error| failure("open the store", error))?;
    if read.list_tables().map_err(|error| failure("open the store", error))?.next().is_none() {
        drop(read);
        create(database, random.bytes()).map_err(|error| failure("make a new store", error))?;
        return prepare(database, random);
    }
    let found = u32::from_be_bytes(fact(&read, FORMAT_FACT)?);
    if found > FORMAT {
        return Err(KvError::Format { found, supported: FORMAT });
    }
    fact(&read, STORE_ID_FACT)
}

/// Makes an empty database a store.
pub(super) fn create(database: &Database, store_id: [u8; 16]) -> Result<(), redb::Error> {
    let write = database.begin_write()?;
    write.open_table(DATA)?;
    {
        let mut facts = write.open_table(FACTS)?;
        facts.insert(FORMAT_FACT, &CLOSED_FORMAT.to_be_bytes()[..])?;
        facts.insert(STORE_ID_FACT, &store_id[..])?;
    }
    put_last(&write, Timestamp::default())?;
    commit_durably(write)
}

/// Commits so that a crash afterwards needs no repair.
pub(super) fn commit_durably(mut write: WriteTransaction) -> Result<(), redb::Error> {
    write.set_quick_repair(true);
    Ok(write.commit()?)
}

/// The state of the write-ahead log, as the file records it.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct LogState {
    pub(super) epoch: u64,
    /// Whether the log may hold commits that the file lacks.
    pub(super) is_open: bool,
    /// None if the epoch was begun by a version that does not stamp the log.
    pub(super) sizes: Option<Sizes>,
}

/// Sizes in bytes, as of a checkpoint.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sizes {
    /// The log's room for records.
    pub(super) log: u64,
    /// All rows.
    pub(super) rows: u64,
}

/// Returns the state of the log; the default if the store never had one.
pub(super) fn log_state(database: &Database) -> Result<LogState, KvError> {
    let read = database.begin_read().map_err(|error| failure("open the store", error))?;
    let is_open = u32::from_be_bytes(fact(&read, FORMAT_FACT)?) != CLOSED_FORMAT;
    let epoch = match fact(&read, EPOCH_FACT) {
        Err(KvError::Corrupted { .. }) if !is_open => return Ok(LogState::default()),
        epoch => u64::from_be_bytes(epoch?),
    };
    let sizes = match fact::<24>(&read, SIZES_FACT) {
        Err(KvError::Corrupted { .. }) => None,
        bytes => {
            let bytes = bytes?;
            let [of, log, rows] = [0, 1, 2].map(|place| u64::from_be_bytes(bytes.as_chunks().0[place]));
            (of == epoch).then_some(Sizes { log, rows })
        }
    };
    Ok(LogState { epoch, is_open, sizes })
}

pub(super) fn put_log_state(write: &WriteTransaction, state: LogState) -> Result<(), redb::Error> {
    let mut facts = write.open_table(FACTS)?;
    let format = if state.is_open { FORMAT } else { CLOSED_FORMAT };
    facts.insert(FORMAT_FACT, &format.to_be_bytes()[..])?;
    facts.insert(EPOCH_FACT, &state.epoch.to_be_bytes()[..])?;
    if let Some(Sizes { log, rows }) = state.sizes {
        facts.insert(SIZES_FACT, [state.epoch, log, rows].map(u64::to_be_bytes).as_flattened())?;
    }
    Ok(())
}

/// Returns the greatest timestamp as of the last checkpoint.
pub(super) fn last(database: &Database) -> Result<Timestamp, KvError> {
    let read = database.begin_read().map_err(|error| failure("open the store", error))?;
    Ok(u64::from_be_bytes(fact(&read, LAST_FACT)?).into())
}

/// Writes the greatest timestamp committed.
pub(super) fn put_last(write: &WriteTransaction, last: Timestamp) -> Result<(), redb::Error> {
    let mut facts: Table<'_, &str, &[u8]> = write.open_table(FACTS)?;
    facts.insert(LAST_FACT, &u64::from(last).to_be_bytes()[..])?;
    Ok(())
}

fn fact<const N: usize>(read: &ReadTransaction, name: &str) -> Result<[u8; N], KvError> {
    let facts = match read.open_table(FACTS) {
        Ok(facts) => facts,
        Err(TableError::TableDoesNotExist(_)) => {
            return Err(KvError::Corrupted {
                what: "the file has tables, but not those of a store".to_owned(),
            });
        }
        Err(error) => return Err(failure("open the store", error)),
    };
    let value = facts.get(name).map_err(|error| failure("open the store", error))?;
    let value = value.and_then(|value| <[u8; N]>::try_from(value.value()).ok());
    value.ok_or_else(|| KvError::Corrupted { what: format!("the fact '{name}' is not of {N} bytes") })
}

/// Converts a redb error.
pub(super) fn failure(operation: &'static str, error: impl Into<redb::Error>) -> KvError {
    match error.into() {
        redb::Error::DatabaseClosed => KvError::Closed,
        redb::Error::Corrupted(what) => KvError::Corrupted { what },
        other => KvError::Storage { operation, cause: other.to_string() },
    }
}

/// Converts an error from opening `store`.
pub(super) fn open_error(error: DatabaseError, store: &dyn Display) -> KvError {
    match error {
        DatabaseError::DatabaseAlreadyOpen => KvError::InUse { store: store.to_string() },
        DatabaseError::Storage(StorageError::Io(error))
            if error.kind() == std::io::ErrorKind::InvalidData =>
        {
            KvError::Corrupted { what: error.to_string() }
        }
        other => failure("open the file", other),
    }
}
