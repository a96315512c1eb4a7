//! Raising the data format of a store, so that at no time servers of two formats acknowledge writes.
//!
//! | step | the record's format | its home |
//! |---|---|---|
//! | [`begin`](Upgrade::begin) | the old one | a mark |
//! | the caller waits until all leases on the store have ended | | |
//! | [`raise`](Upgrade::raise) | the newest | the mark |
//! | the caller converts the other rows | | |
//! | [`finish`](Upgrade::finish) | the newest | the store's identity |
//!
//! The mark is that of a store that is being moved, since release 0.6 stops for such a mark, but not for a newer format. For the
//! same reason the format rises only after the wait. Any process that finds the mark goes on from there, and several may do so at once.

use braid_boxed::boxed;
use braid_kv::{Kv, Mode, Transaction};
use braid_types::{Code, DataFormat, Error, Random, Result};
use bytes::Bytes;

use super::relocation::{Mark, Stage};
use super::{Installation, InstallationError, KEY, load, written};
use crate::record::{self, StoredRevision};

const DESTINATION: &str = "data format ";
const SUBJECT: &str = "upgrade";
/// The first data format whose backups are incremental.
const INCREMENTAL_BACKUPS: DataFormat = DataFormat(5);

/// The mark of an upgrade: `a store that is moving to data format N (move RUN HOME)`.
pub(super) struct UpgradeMark {
    pub(super) to: DataFormat,
    /// The identity of the store.
    pub(super) home: String,
}

impl UpgradeMark {
    pub(super) fn parse(mark: &Mark) -> Option<Self> {
        let to = mark.other.strip_prefix(DESTINATION)?.parse().ok()?;
        Some(Self { to: DataFormat(to), home: mark.id.split_once(' ')?.1.to_owned() })
    }

    /// Each mark has a random run, so that the wait for a cancelled upgrade does not count for a later one.
    fn text(&self, random: &dyn Random) -> String {
        let id = format!("{} {}", hex::encode(random.bytes::<4>()), self.home);
        Mark { stage: Stage::Leaving, other: format!("{DESTINATION}{}", self.to), id }.text()
    }
}

/// An upgrade in progress.
pub struct Upgrade {
    /// The record as this process has found or written it.
    marked: Installation,
    home: String,
}

#[boxed]
impl Upgrade {
    /// Marks the store with the identity `home`, unless it has the mark already. Returns `None` if it needs no upgrade.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if no server could open the store, and [`Code::Conflict`] if another process came first.
    pub async fn begin(kv: &dyn Kv, home: &str, random: &dyn Random) -> Result<Option<Self>> {
        let mut txn = kv.begin(Mode::Optimistic).await?;
        let Some(mut marked) = Installation::of_row(txn.get(KEY).await?)? else { return Ok(None) };
        match marked.compare(home) {
            Ok(()) => return Ok(None),
            Err(InstallationError::Upgrading { .. }) => {}
            Err(InstallationError::Older { .. }) => {
                marked.home = UpgradeMark { to: DataFormat::NEWEST, home: home.to_owned() }.text(random);
                txn.put(Bytes::from_static(KEY), marked.encode());
                written(txn).await?;
            }
            Err(error) => return Err(Error::new(Code::PreconditionFailed, SUBJECT, error.to_string())),
        }
        Ok(Some(Self { marked, home: home.to_owned() }))
    }

    /// Returns the format that the store had; `None` if it was raised before this process came.
    pub fn old_format(&self) -> Option<DataFormat> {
        Some(self.marked.data_format).filter(|format| *format < DataFormat::NEWEST)
    }

    /// Returns whether any process has raised the format, which it did only after its own wait.
    pub async fn is_raised(&self, kv: &dyn Kv) -> Result<bool> {
        Ok(load(kv).await?.is_some_and(|found| found.data_format >= DataFormat::NEWEST))
    }

    /// Raises the format. From then on, the upgrade cannot be undone.
    ///
    /// # Errors
    /// [`Code::Conflict`] if the record has changed, so that the upgrade must begin again.
    pub async fn raise(&self, kv: &dyn Kv) -> Result<()> {
        let mut txn = kv.begin(Mode::Optimistic).await?;
        let found = txn.get(KEY).await?;
        if found == Some(self.raised().encode()) {
            return Ok(());
        }
        if found != Some(self.marked.encode()) {
            return Err(overtaken());
        }
        convert_rows(&mut *txn, self.marked.data_format).await?;
        txn.put(Bytes::from_static(KEY), self.raised().encode());
        written(txn).await
    }

    /// Lets servers open the store.
    ///
    /// # Errors
    /// [`Code::Conflict`] if the record has changed, so that the upgrade must begin again.
    pub async fn finish(&self, kv: &dyn Kv) -> Result<()> {
        let mut txn = kv.begin(Mode::Optimistic).await?;
        if txn.get(KEY).await? != Some(self.raised().encode()) {
            return Err(overtaken());
        }
        txn.put(Bytes::from_static(KEY), Installation { home: self.home.clone(), ..self.raised() }.encode());
        written(txn).await
    }

    fn raised(&self) -> Installation {
        Installation { data_format: DataFormat::NEWEST, home: self.marked.home.clone() }
    }
}

/// Converts the rows of this crate that were written in the data format `from`.
pub(super) async fn convert_rows(txn: &mut dyn Transaction, from: DataFormat) -> Result<()> {
    if from < INCREMENTAL_BACKUPS {
        txn.put(Bytes::from_static(record::HAD_FULL_BACKUPS), Bytes::from_static(record::NOTHING));
    }
    // A server that was paused or cut off throughout the wait has missed the mark. It reads this row to authenticate any caller,
    // and refuses its format.
    StoredRevision::decode_value(txn.get(record::REVISION).await?.as_deref())?.save(txn);
    Ok(())
}

fn overtaken() -> Error {
    Error::new(Code::Conflict, SUBJECT, "another process has finished or cancelled the upgrade")
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use braid_kv::{Memory, MemorySettings};
    use braid_types::{SeededRandom, SystemClock};

    use super::*;
    use crate::installation::{Move, claim, write_record};

    async fn store_in(format: u32) -> (Memory, SeededRandom) {
        let kv = Memory::new(MemorySettings::default(), Arc::new(SystemClock));
        write_record(&kv, format, "here").await;
        (kv, SeededRandom::new(1))
    }

    async fn row(kv: &dyn Kv, key: &[u8]) -> Option<Bytes> {
        kv.snapshot().await.unwrap().get(key).await.unwrap()
    }

    #[tokio::test]
    async fn no_server_opens_the_store_before_the_last_step_and_no_other_store_takes_it() {
        let (kv, random) = store_in(5).await;
        assert_eq!(claim(&kv, "here").await, Err(InstallationError::Older { home: "here".into(), found: 5 }));
        let upgrade = Upgrade::begin(&kv, "here", &random).await.unwrap().unwrap();
        // Release 0.6 stops only for these words, and only in its own format.
        let marked = row(&kv, KEY).await.unwrap();
        assert!(marked.starts_with(b"\x01\0\0\0\x05a store that is moving to data format 6 (move "));
        assert_eq!(upgrade.finish(&kv).await.unwrap_err().code(), Code::Conflict);
        for is_raised in [false, true] {
            assert_eq!(upgrade.is_raised(&kv).await, Ok(is_raised));
            assert_eq!(claim(&kv, "here").await, Err(InstallationError::Upgrading { home: "here".into() }));
            assert!(matches!(claim(&kv, "copy").await, Err(InstallationError::Elsewhere { .. })));
            assert!(Upgrade::begin(&kv, "copy", &random).await.is_err());
            assert!(Move::begin(&kv, "here", &kv, "there", &random).await.is_err());
            assert!(Move::cancel(&kv, "here").await.is_err());
            upgrade.raise(&kv).await.unwrap();
        }
        upgrade.finish(&kv).await.unwrap();
        assert_eq!(claim(&kv, "here").await, Ok(()));
        assert!(Upgrade::begin(&kv, "here", &random).await.unwrap().is_none());
        assert_eq!(upgrade.raise(&kv).await.unwrap_err().code(), Code::Conflict);
    }

    #[tokio::test]
    async fn the_wait_for_a_cancelled_upgrade_does_not_count_for_the_next() {
        let (kv, random) = store_in(5).await;
        let cancelled = Upgrade::begin(&kv, "here", &random).await.unwrap().unwrap();
        write_record(&kv, 5, "here").await;
        let next = Upgrade::begin(&kv, "here", &random).await.unwrap().unwrap();
        assert_eq!(cancelled.raise(&kv).await.unwrap_err().code(), Code::Conflict);
        Upgrade::begin(&kv, "here", &random).await.unwrap().unwrap().raise(&kv).await.unwrap();
        next.finish(&kv).await.unwrap();
    }

    #[tokio::test]
    async fn old_servers_authenticate_nobody_and_only_older_formats_keep_full_backups() {
        for (format, had_full_backups) in [(4, true), (5, false)] {
            let (kv, random) = store_in(format).await;
            Upgrade::begin(&kv, "here", &random).await.unwrap().unwrap().raise(&kv).await.unwrap();
            assert_eq!(row(&kv, record::HAD_FULL_BACKUPS).await.is_some(), had_full_backups);
            assert_eq!(row(&kv, record::REVISION).await.unwrap()[0], 5, "release 0.6 reads up to 4");
        }
    }

    #[tokio::test]
    async fn the_mark_of_a_later_release_is_a_newer_format() {
        let (kv, _) = store_in(6).await;
        write_record(&kv, 6, "a store that is moving to data format 7 (move 0a here)").await;
        let refusal = claim(&kv, "here").await.unwrap_err();
        assert_eq!(refusal, InstallationError::Newer { home: "here".into(), found: 7 });
        assert!(refusal.is_taken());
    }
}
