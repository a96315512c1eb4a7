//! Filling a store from a backup.
//!
//! Until the restore ends, the installation record names it instead of the store. No server opens such a store. Each
//! transaction of the restore checks that record, so of two restores into one store, the earlier one fails.

use std::sync::OnceLock;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Kv, Mode, ScanOptions, Snapshot, Transaction};
use braid_types::{Code, DataFormat, Error, Random, Result};
use bytes::Bytes;

use super::relocation::{Mark, Stage};
use super::upgrade::convert_rows;
use super::{Installation, KEY, UNFINISHED_RESTORE, written};
use crate::{MasterKey, record};

/// Number of rows that are deleted in one transaction.
const DELETED_ROWS: usize = 10_000;

/// What a store holds, apart from repositories.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StoreContents {
    /// No rows, or those of a restore or a move that did not finish.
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
        if found.home.starts_with(UNFINISHED_RESTORE)
            || Mark::parse(&found.home).is_some_and(|mark| mark.stage == Stage::Arriving)
        {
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
    /// Takes a store for a restore, whatever it holds.
    pub async fn begin(kv: &dyn Kv, backup: &str, random: &dyn Random) -> Result<Self> {
        Self::begin_as(kv, format!("{UNFINISHED_RESTORE}{backup} (run {})", hex::encode(random.bytes::<4>())))
            .await
    }

    /// Takes a store under a home that no other run has.
    pub(super) async fn begin_as(kv: &dyn Kv, home: String) -> Result<Self> {
        let record = Installation { data_format: DataFormat::NEWEST, home }.encode();
        let mut txn = kv.begin(Mode::Optimistic).await?;
        txn.put(Bytes::from_static(KEY), record.clone());
        written(txn).await.map(|()| Self { record, backup_format: OnceLock::new() })
    }

    /// Deletes all earlier rows.
    pub async fn clear(&self, kv: &dyn Kv) -> Result<()> {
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
        let mut txn = kv.begin(Mode::Optimistic).await?;
        if txn.get(KEY).await?.as_ref() != Some(&self.record) {
            return Err(Error::new(
                Code::Conflict,
                "restore",
                "another restore or move into the same store has begun",
            ));
        }
        txn.lock(Bytes::from_static(KEY));
        Ok(txn)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use braid_kv::{Memory, MemorySettings};
    use braid_types::{SeededRandom, SystemClock};

    use super::*;
    use crate::installation::{InstallationError, claim};

    #[tokio::test]
    async fn a_later_restore_stops_an_earlier_one_and_removes_its_rows() {
        let (kv, random) =
            (Memory::new(MemorySettings::default(), Arc::new(SystemClock)), SeededRandom::new(1));
        let rows = || vec![(Bytes::from("row"), Bytes::from("value"))];
        let earlier = Restore::begin(&kv, "name", &random).await.unwrap();
        earlier.write(&kv, rows()).await.unwrap();
        assert!(matches!(claim(&kv, "home").await, Err(InstallationError::Restoring { .. })));

        let later = Restore::begin(&kv, "name", &random).await.unwrap();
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
