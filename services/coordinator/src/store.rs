//! A coordinator's file: its id, log, votes and last snapshot. Writes are durable when a call returns, except
//! for the commit index, which Raft can recover.

use std::fs::File;
use std::io::ErrorKind;
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::Arc;

use braid_types::Random;
use braid_wire::proto::{self, Candidacy, LogEntry, LogPosition};
use openraft::LogState;
use parking_lot::Mutex;
use prost::Message;
use redb::backends::FileBackend;
use redb::{
    Database, DatabaseError, Durability, ReadableDatabase, ReadableTable, TableDefinition, WriteTransaction,
};

use crate::group::{Entry, Group, LogId, Snapshot, Vote};
use crate::record::{
    Malformed, entry_from_wire, entry_to_wire, position_from_wire, position_to_wire, snapshot_from_wire,
    snapshot_to_wire, vote_from_wire, vote_to_wire,
};

const FILE: &str = "coordinator.redb";
/// Its name while it is created.
const NEW_FILE: &str = "coordinator.redb.new";

/// Version of the record format. A newer version of Braid may write a different one.
const FORMAT: u64 = 1;

/// Log entries by index.
const LOG: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("log");

/// Single records by name.
const RECORDS: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("records");

const FORMAT_RECORD: &str = "format";
const ID: &str = "id";
const VOTE: &str = "vote";
const COMMITTED: &str = "committed";
const PURGED: &str = "purged";
const SNAPSHOT: &str = "snapshot";

/// An error in using a coordinator's file.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// Another process has it open.
    #[error("another coordinator uses this folder")]
    InUse,
    /// A newer version of Braid wrote it.
    #[error("the folder has format {found}; this version of Braid knows up to format {FORMAT}")]
    Newer {
        /// Its format.
        found: u64,
    },
    /// A record is corrupt.
    #[error("the coordinator's log is damaged: {0}")]
    Damaged(String),
    /// The disk failed.
    #[error(transparent)]
    Disk(#[from] Box<redb::Error>),
    /// The folder cannot be used.
    #[error(transparent)]
    Folder(#[from] std::io::Error),
}

impl From<Malformed> for StoreError {
    fn from(malformed: Malformed) -> Self {
        Self::Damaged(malformed.to_string())
    }
}

impl From<prost::DecodeError> for StoreError {
    fn from(error: prost::DecodeError) -> Self {
        Self::Damaged(error.to_string())
    }
}

fn disk(error: impl Into<redb::Error>) -> StoreError {
    Box::new(error.into()).into()
}

/// Creates the file atomically: redb never opens one whose creation was interrupted.
fn create_if_absent(folder: &Path) -> Result<(), StoreError> {
    let lock = File::open(folder)?;
    lock.lock()?;
    match std::fs::metadata(folder.join(FILE)) {
        Ok(found) if found.len() > 0 => return Ok(()),
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let file =
        File::options().read(true).write(true).create(true).truncate(true).open(folder.join(NEW_FILE))?;
    let backend = FileBackend::new(file.try_clone()?).map_err(disk)?;
    drop(Database::builder().create_with_backend(backend).map_err(disk)?);
    file.sync_all()?;
    Ok(std::fs::rename(folder.join(NEW_FILE), folder.join(FILE))?)
}

/// The file. Calls block, so they must run outside asynchronous tasks.
#[derive(Debug)]
pub(crate) struct Store {
    database: Database,
    saving_snapshot: Mutex<()>,
    /// Random id, generated when the folder is created.
    pub(crate) id: u64,
}

impl Store {
    /// Opens the file in a folder, or creates both with a new id.
    pub(crate) fn open(folder: &Path, random: &dyn Random) -> Result<Arc<Self>, StoreError> {
        std::fs::create_dir_all(folder)?;
        create_if_absent(folder)?;
        let database = Database::open(folder.join(FILE)).map_err(|error| match error {
            DatabaseError::DatabaseAlreadyOpen => StoreError::InUse,
            error => disk(error),
        })?;
        File::open(folder)?.sync_all()?;
        let txn = database.begin_write().map_err(disk)?;
        let id = {
            txn.open_table(LOG).map_err(disk)?;
            let mut records = txn.open_table(RECORDS).map_err(disk)?;
            let mut number = |name, fresh: u64| {
                if let Some(found) = records.get(name).map_err(disk)? {
                    let bytes = found.value().try_into();
                    return bytes.map(u64::from_be_bytes).map_err(|_| Malformed("a number").into());
                }
                records.insert(name, fresh.to_be_bytes().as_slice()).map_err(disk)?;
                Ok::<_, StoreError>(fresh)
            };
            let found = number(FORMAT_RECORD, FORMAT)?;
            if found > FORMAT {
                return Err(StoreError::Newer { found });
            }
            number(ID, u64::from_be_bytes(random.bytes()))?
        };
        txn.commit().map_err(disk)?;
        Ok(Arc::new(Self { database, saving_snapshot: Mutex::default(), id }))
    }

    fn write(
        &self,
        durability: Durability,
        change: impl FnOnce(&WriteTransaction) -> Result<(), redb::Error>,
    ) -> Result<(), StoreError> {
        let mut txn = self.database.begin_write().map_err(disk)?;
        txn.set_durability(durability).map_err(disk)?;
        change(&txn).map_err(disk)?;
        txn.commit().map_err(disk)
    }

    fn put(&self, durability: Durability, name: &str, record: &impl Message) -> Result<(), StoreError> {
        self.write(durability, |txn| {
            txn.open_table(RECORDS)?.insert(name, record.encode_to_vec().as_slice())?;
            Ok(())
        })
    }

    fn get<M: Message + Default>(&self, name: &str) -> Result<Option<M>, StoreError> {
        let txn = self.database.begin_read().map_err(disk)?;
        let found = txn.open_table(RECORDS).map_err(disk)?.get(name).map_err(disk)?;
        Ok(found.map(|record| M::decode(record.value())).transpose()?)
    }

    pub(crate) fn save_vote(&self, vote: &Vote) -> Result<(), StoreError> {
        self.put(Durability::Immediate, VOTE, &vote_to_wire(vote))
    }

    pub(crate) fn vote(&self) -> Result<Option<Vote>, StoreError> {
        let found: Option<Candidacy> = self.get(VOTE)?;
        Ok(found.map(|vote| vote_from_wire(Some(vote))).transpose()?)
    }

    pub(crate) fn save_committed(&self, id: LogId) -> Result<(), StoreError> {
        self.put(Durability::None, COMMITTED, &position_to_wire(id))
    }

    pub(crate) fn committed(&self) -> Result<Option<LogId>, StoreError> {
        Ok(self.get::<LogPosition>(COMMITTED)?.map(position_from_wire))
    }

    /// Saves a snapshot, unless a newer one is saved: Raft builds its own while it installs that of the leader.
    pub(crate) fn save_snapshot(&self, snapshot: &Snapshot) -> Result<(), StoreError> {
        let _saving = self.saving_snapshot.lock();
        if self.snapshot()?.is_some_and(|saved| saved.meta.last_log_id > snapshot.meta.last_log_id) {
            return Ok(());
        }
        self.put(Durability::Immediate, SNAPSHOT, &snapshot_to_wire(snapshot))
    }

    pub(crate) fn snapshot(&self) -> Result<Option<Snapshot>, StoreError> {
        let found: Option<proto::Snapshot> = self.get(SNAPSHOT)?;
        Ok(found.map(snapshot_from_wire).transpose()?)
    }

    pub(crate) fn append(&self, entries: &[Entry]) -> Result<(), StoreError> {
        self.write(Durability::Immediate, |txn| {
            let mut log = txn.open_table(LOG)?;
            for entry in entries {
                log.insert(entry.log_id.index, entry_to_wire(entry).encode_to_vec().as_slice())?;
            }
            Ok(())
        })
    }

    pub(crate) fn entries(&self, range: impl RangeBounds<u64>) -> Result<Vec<Entry>, StoreError> {
        let txn = self.database.begin_read().map_err(disk)?;
        let log = txn.open_table(LOG).map_err(disk)?;
        let entry = |row: Result<(_, redb::AccessGuard<'_, &[u8]>), _>| {
            let (_, record) = row.map_err(disk)?;
            Ok(entry_from_wire(LogEntry::decode(record.value())?)?)
        };
        log.range(range).map_err(disk)?.map(entry).collect()
    }

    /// Removes the entry at this index and all after it.
    pub(crate) fn truncate(&self, from: u64) -> Result<(), StoreError> {
        self.write(Durability::Immediate, |txn| {
            txn.open_table(LOG)?.retain_in(from.., |_, _| false)?;
            Ok(())
        })
    }

    /// Removes an entry and all before it, which are in a snapshot.
    pub(crate) fn purge(&self, upto: LogId) -> Result<(), StoreError> {
        self.write(Durability::Immediate, |txn| {
            txn.open_table(LOG)?.retain_in(..=upto.index, |_, _| false)?;
            txn.open_table(RECORDS)?.insert(PURGED, position_to_wire(upto).encode_to_vec().as_slice())?;
            Ok(())
        })
    }

    pub(crate) fn log_state(&self) -> Result<LogState<Group>, StoreError> {
        let last_purged_log_id = self.get::<LogPosition>(PURGED)?.map(position_from_wire);
        let txn = self.database.begin_read().map_err(disk)?;
        let log = txn.open_table(LOG).map_err(disk)?;
        let last = match log.last().map_err(disk)? {
            Some((_, record)) => Some(entry_from_wire(LogEntry::decode(record.value())?)?.log_id),
            None => last_purged_log_id,
        };
        Ok(LogState { last_purged_log_id, last_log_id: last })
    }
}

#[cfg(test)]
mod tests {
    use braid_types::SeededRandom;

    use super::*;

    #[test]
    fn a_folder_has_one_user_and_one_id_until_it_is_lost() {
        let folder = tempfile::tempdir().unwrap();
        let open = |seed| Store::open(folder.path(), &SeededRandom::new(seed));
        let first = open(1).unwrap();
        assert!(matches!(open(2), Err(StoreError::InUse)));
        let id = first.id;
        drop(first);
        assert_eq!(open(2).unwrap().id, id);
        std::fs::remove_file(folder.path().join(FILE)).unwrap();
        assert_ne!(open(2).unwrap().id, id);
    }

    #[test]
    fn what_a_newer_version_wrote_is_left_alone() {
        let folder = tempfile::tempdir().unwrap();
        let open = || Store::open(folder.path(), &SeededRandom::new(1));
        let newer = |txn: &WriteTransaction| {
            txn.open_table(RECORDS)?.insert(FORMAT_RECORD, (FORMAT + 1).to_be_bytes().as_slice())?;
            Ok(())
        };
        open().unwrap().write(Durability::Immediate, newer).unwrap();
        assert!(matches!(open(), Err(StoreError::Newer { found: 2 })));
    }

    #[test]
    fn a_file_that_was_half_made_is_made_again() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(NEW_FILE), [0; 8192]).unwrap();
        std::fs::write(folder.path().join(FILE), []).unwrap();
        Store::open(folder.path(), &SeededRandom::new(1)).unwrap();
        assert!(!folder.path().join(NEW_FILE).exists());
    }
}
