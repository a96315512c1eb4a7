//! Filling a store from a backup.
//!
//! Until the restore ends, the installation record names it instead of the store. No server opens such a store. Each
//! transaction of the restore checks that record, so of two restores into one store, the earlier one fails.
//!
//! An installation that was in the store keeps its rows until the restore clears them. Until then its record is kept too, under
//! the key `v` and a zero byte, so that the store can be given back.

use std::sync::{Arc, OnceLock};

use braid_boxed::boxed;
use braid_kv::{KeyRange, Kv, KvRead, Mode, ScanOptions, Snapshot, Transaction};
use braid_types::{Code, DataFormat, Error, Random, Result};
use bytes::Bytes;

use super::pinned::{Pinned, TAKEN, begin_under};
use super::relocation::{Mark, Stage};
use super::upgrade::convert_rows;
use super::{Installation, KEY, UNFINISHED_RESTORE, written};
use crate::{MasterKey, record};

/// Number of rows that are deleted in one transaction.
const DELETED_ROWS: usize = 10_000;

/// The key of the record that a restore has displaced, until it clears the store.
const DISPLACED: &[u8] = b"v\0";

/// What a store holds, apart from repositories.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoreContents {
    /// No rows, or those of a restore or a move that has begun to clear the store, and did not finish.
    Nothing,
    /// An installation with no more than the user and the access key that a first start creates.
    FirstStart,
    /// An installation with more users, access keys, groups, bindings or policies.
    Users,
    /// Rows of another program, or of a newer version.
    Unknown,
}

impl StoreContents {
    /// Inspects a store.
    #[boxed]
    pub async fn read(snapshot: &dyn Snapshot) -> Result<Self> {
        if snapshot.scan(&KeyRange::all(), ScanOptions::first(1)).await?.is_empty() {
            return Ok(Self::Nothing);
        }
        let Some(found) = snapshot.get(KEY).await?.and_then(|value| supported(&value)) else {
            return Ok(Self::Unknown);
        };
        if is_being_filled(&found) && snapshot.get(DISPLACED).await?.is_none() {
            return Ok(Self::Nothing);
        }
        for (prefix, most) in [
            (record::user(""), 1),
            (record::key(""), 1),
            (record::group(""), 0),
            (record::policy(""), 0),
            (record::bindings(""), 0),
        ] {
            if snapshot.scan(&KeyRange::prefix(&prefix), ScanOptions::first(2)).await?.len() > most {
                return Ok(Self::Users);
            }
        }
        Ok(Self::FirstStart)
    }
}

/// Tells what was in a store when it was inspected from what may be there later.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Occupant {
    record: Option<Bytes>,
    /// The id of the installation. Its record does not tell it from another one in the same store.
    installation: Option<Bytes>,
}

#[boxed]
impl Occupant {
    /// Reads it from the state that is inspected.
    pub async fn read(state: &dyn KvRead) -> Result<Self> {
        let record = state.get(KEY).await?;
        // The id in a store that is being filled comes and goes with the rows.
        let installation = match record.as_deref().and_then(supported) {
            Some(found) if is_being_filled(&found) => None,
            _ => state.get(record::INSTALLATION).await?,
        };
        Ok(Self { record, installation })
    }

    /// Gives the store back to its installation, if this is a restore or a move that has erased nothing yet. Returns whether it is.
    pub async fn give_back(&self, kv: &dyn Kv) -> Result<bool> {
        let mut txn = kv.begin(Mode::Optimistic).await?;
        let Some(displaced) = txn.get(DISPLACED).await? else { return Ok(false) };
        if txn.get(KEY).await? != self.record {
            return Ok(false);
        }
        txn.put(Bytes::from_static(KEY), displaced);
        txn.delete(Bytes::from_static(DISPLACED));
        written(txn).await.map(|()| true)
    }

    /// Returns its record, if servers may be using the store.
    fn served_record(&self) -> Option<Bytes> {
        let found = supported(self.record.as_deref()?)?;
        let is_marked = is_being_filled(&found) || Mark::parse(&found.home).is_some();
        self.record.clone().filter(|_| !is_marked)
    }
}

fn is_being_filled(record: &Installation) -> bool {
    record.home.starts_with(UNFINISHED_RESTORE)
        || Mark::parse(&record.home).is_some_and(|mark| mark.stage == Stage::Arriving)
}

fn supported(value: &[u8]) -> Option<Installation> {
    Installation::decode(value, "").ok().filter(|record| record.data_format <= DataFormat::NEWEST)
}

/// Returns whether these rows of a backup show that its secrets are sealed under another key than `master`.
pub fn needs_other_key(rows: &[(Bytes, Bytes)], master: &MasterKey) -> bool {
    rows.iter().any(|(key, check)| *key == record::CHECK && master.position_of(check).is_none())
}

/// A restore in progress.
pub struct Restore {
    record: Bytes,
    /// The data format of the backup, once its record has passed.
    backup_format: OnceLock<DataFormat>,
}

#[boxed]
impl Restore {
    /// Takes a store for a restore.
    ///
    /// # Errors
    /// [`Code::Conflict`] if it no longer has the `inspected` occupant. Nothing has changed then.
    pub async fn begin(kv: &dyn Kv, inspected: &Occupant, backup: &str, random: &dyn Random) -> Result<Self> {
        let home = format!("{UNFINISHED_RESTORE}{backup} (run {})", hex::encode(random.bytes::<4>()));
        Self::begin_as(kv, inspected, home).await
    }

    /// Takes a store under a home that no other run has.
    pub(super) async fn begin_as(kv: &dyn Kv, inspected: &Occupant, home: String) -> Result<Self> {
        let record = Installation { data_format: DataFormat::NEWEST, home }.encode();
        loop {
            let mut txn = kv.begin(Mode::Optimistic).await?;
            if Occupant::read(&*txn).await? != *inspected {
                let message = "a server, a restore or a move has begun to use the store since it was checked, so it is left as it is";
                return Err(Error::new(Code::Conflict, "restore", message));
            }
            if let Some(displaced) = inspected.served_record() {
                txn.put(Bytes::from_static(DISPLACED), displaced);
            }
            txn.put(Bytes::from_static(KEY), record.clone());
            match written(txn).await {
                // An earlier run may only have locked the record.
                Err(error) if error.code() == Code::Conflict => {}
                taken => return taken.map(|()| Self { record, backup_format: OnceLock::new() }),
            }
        }
    }

    /// Returns the store such that its transactions commit only during this restore.
    pub fn pin(&self, kv: Arc<dyn Kv>) -> Arc<dyn Kv> {
        Arc::new(Pinned { kv, record: self.record.clone() })
    }

    /// Deletes all earlier rows. From its first step on, the store cannot be [given back](Occupant::give_back).
    pub async fn clear(&self, kv: &dyn Kv) -> Result<()> {
        let mut txn = self.transaction(kv).await?;
        txn.delete(Bytes::from_static(DISPLACED));
        written(txn).await?;
        self.delete(kv, &KeyRange::all()).await
    }

    /// Writes rows of a backup, except the record of its installation.
    ///
    /// # Errors
    /// [`Code::UnsupportedFormat`] if that record is of a newer version.
    pub async fn write(&self, kv: &dyn Kv, rows: Vec<(Bytes, Bytes)>) -> Result<()> {
        let mut txn = self.transaction(kv).await?;
        for (key, value) in rows {
            if key != KEY {
                txn.put(key, value);
            } else if let Some(found) = supported(&value) {
                self.backup_format.get_or_init(|| found.data_format);
            } else {
                return Err(Error::new(
                    Code::UnsupportedFormat,
                    "backup",
                    "a newer version of Braid wrote the backup",
                ));
            }
        }
        written(txn).await
    }

    /// Converts the written rows of this crate if they have an older data format. Returns whether they have, so that the caller
    /// converts the others.
    pub async fn raise_format(&self, kv: &dyn Kv) -> Result<bool> {
        let Some(&old) = self.backup_format.get().filter(|format| **format < DataFormat::NEWEST) else {
            return Ok(false);
        };
        let mut txn = self.transaction(kv).await?;
        convert_rows(&mut *txn, old).await?;
        written(txn).await.map(|()| true)
    }

    /// Deletes all access keys, secrets and signing keys, and frees the store for any master key. Users and their permissions stay. So does the record of
    /// the first key, without which anyone could set the installation up again.
    pub async fn drop_secrets(&self, kv: &dyn Kv) -> Result<()> {
        for prefix in [
            record::key(""),
            record::last_use(""),
            record::OWNED.into(),
            record::secrets::SECRETS.into(),
            record::SIGNERS.into(),
            record::CHECK.into(),
        ] {
            self.delete(kv, &KeyRange::prefix(&prefix)).await?;
        }
        Ok(())
    }

    /// Returns whether the installation's id is stored. Older versions derived it from the master key.
    pub async fn has_id(&self, kv: &dyn Kv) -> Result<bool> {
        Ok(kv.snapshot().await?.get(record::INSTALLATION).await?.is_some())
    }

    /// Stores the installation's id.
    pub async fn set_id(&self, kv: &dyn Kv, id: String) -> Result<()> {
        self.write(kv, vec![(record::INSTALLATION.into(), id.into())]).await
    }

    /// Ends the restore, so that servers open the store.
    pub async fn finish(&self, kv: &dyn Kv, home: &str) -> Result<()> {
        self.finish_in(kv, home, DataFormat::NEWEST).await
    }

    pub(super) async fn finish_in(&self, kv: &dyn Kv, home: &str, data_format: DataFormat) -> Result<()> {
        let mut txn = self.transaction(kv).await?;
        txn.put(Bytes::from_static(KEY), Installation { data_format, home: home.to_owned() }.encode());
        written(txn).await
    }

    async fn delete(&self, kv: &dyn Kv, range: &KeyRange) -> Result<()> {
        let mut rest = range.clone();
        loop {
            let mut txn = self.transaction(kv).await?;
            let rows = txn.scan(&rest, ScanOptions::first(DELETED_ROWS).keys_only()).await?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            rest = rest.after(last);
            rows.into_iter().filter(|(key, _)| *key != KEY).for_each(|(key, _)| txn.delete(key));
            written(txn).await?;
        }
    }

    async fn transaction(&self, kv: &dyn Kv) -> Result<Box<dyn Transaction>> {
        let txn = begin_under(kv, &self.record, Mode::Optimistic).await?;
        txn.ok_or_else(|| Error::new(Code::Conflict, "restore", TAKEN))
    }
}

#[cfg(test)]
mod tests {
    use braid_kv::{Memory, MemorySettings};
    use braid_types::{SeededRandom, SystemClock};

    use super::*;
    use crate::installation::{InstallationError, claim, occupant};

    fn store() -> Arc<dyn Kv> {
        Arc::new(Memory::new(MemorySettings::default(), Arc::new(SystemClock)))
    }

    async fn begin(kv: &dyn Kv, seed: u64) -> Restore {
        Restore::begin(kv, &occupant(kv).await, "name", &SeededRandom::new(seed)).await.unwrap()
    }

    async fn contents(kv: &dyn Kv) -> StoreContents {
        StoreContents::read(&*kv.snapshot().await.unwrap()).await.unwrap()
    }

    #[tokio::test]
    async fn a_store_is_not_taken_from_an_installation_that_came_after_the_check() {
        for had_installation in [false, true] {
            let kv = store();
            if had_installation {
                claim(&*kv, "home").await.unwrap();
            }
            let inspected = occupant(&*kv).await;
            let other = begin(&*kv, 1).await;
            other.clear(&*kv).await.unwrap();
            other.set_id(&*kv, "other".to_owned()).await.unwrap();
            other.finish(&*kv, "home").await.unwrap();

            let late = Restore::begin(&*kv, &inspected, "name", &SeededRandom::new(2)).await;
            assert!(late.is_err_and(|error| error.code() == Code::Conflict));
            claim(&*kv, "home").await.unwrap();
        }
    }

    #[tokio::test]
    async fn a_store_can_be_given_back_until_it_is_cleared() {
        let kv = store();
        claim(&*kv, "home").await.unwrap();
        begin(&*kv, 1).await;
        let overtaken = occupant(&*kv).await;
        let repeated = begin(&*kv, 2).await;
        assert_eq!(contents(&*kv).await, StoreContents::FirstStart);
        assert_eq!(overtaken.give_back(&*kv).await, Ok(false));
        assert_eq!(occupant(&*kv).await.give_back(&*kv).await, Ok(true));
        claim(&*kv, "home").await.unwrap();
        assert!(repeated.clear(&*kv).await.is_err());

        begin(&*kv, 3).await.clear(&*kv).await.unwrap();
        assert_eq!(contents(&*kv).await, StoreContents::Nothing);
        assert_eq!(occupant(&*kv).await.give_back(&*kv).await, Ok(false));
    }

    #[tokio::test]
    async fn the_pinned_store_of_an_overtaken_restore_takes_no_writes() {
        let kv = store();
        let pinned = begin(&*kv, 1).await.pin(Arc::clone(&kv));
        written(pinned.begin(Mode::Optimistic).await.unwrap()).await.unwrap();
        begin(&*kv, 2).await;
        assert!(pinned.begin(Mode::Optimistic).await.is_err());
    }

    #[tokio::test]
    async fn a_later_restore_stops_an_earlier_one_and_removes_its_rows() {
        let (kv, random) =
            (Memory::new(MemorySettings::default(), Arc::new(SystemClock)), SeededRandom::new(1));
        let rows = || vec![(Bytes::from("row"), Bytes::from("value"))];
        let earlier = Restore::begin(&kv, &occupant(&kv).await, "name", &random).await.unwrap();
        earlier.write(&kv, rows()).await.unwrap();
        assert!(matches!(claim(&kv, "home").await, Err(InstallationError::Restoring { .. })));

        let later = Restore::begin(&kv, &occupant(&kv).await, "name", &random).await.unwrap();
        later.clear(&kv).await.unwrap();
        assert_eq!(earlier.write(&kv, rows()).await.unwrap_err().code(), Code::Conflict);
        assert_eq!(earlier.finish(&kv, "home").await.unwrap_err().code(), Code::Conflict);
        later.finish(&kv, "home").await.unwrap();
        assert_eq!(kv.snapshot().await.unwrap().get(b"row").await.unwrap(), None);
        claim(&kv, "home").await.unwrap();
    }

    #[tokio::test]
    async fn rows_of_another_program_are_not_taken_for_an_unused_installation() {
        let kv = Memory::new(MemorySettings::default(), Arc::new(SystemClock));
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        txn.put("theirs".into(), "value".into());
        written(txn).await.unwrap();
        assert_eq!(
            StoreContents::read(&*kv.snapshot().await.unwrap()).await.unwrap(),
            StoreContents::Unknown
        );
    }
}
