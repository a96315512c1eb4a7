//! The installation record: the data format of a key-value store, and the identity of the store it was
//! written to.
//!
//! The first process to open a store writes the record; all others check it. Its key is `v`; its value is
//! `record format (1) | data format (4, big endian) | home (UTF-8)`.

mod layout;
mod pinned;
mod relocation;
mod restore;
mod upgrade;

use braid_boxed::boxed;
use braid_kv::{Kv, KvError, Mode, Outcome, Snapshot, Transaction};
use braid_types::{Code, DataFormat, Error};
use bytes::{BufMut, Bytes, BytesMut};

pub use self::layout::{check_layout, create_spread};
pub use self::pinned::pin;
pub use self::relocation::Move;
pub use self::restore::{Occupant, Restore, StoreContents, needs_other_key};
pub use self::upgrade::Upgrade;
use self::upgrade::UpgradeMark;
use crate::{AuthError, MasterKey, record};

/// The home of a store begins with this while it is being restored.
const UNFINISHED_RESTORE: &str = "an unfinished restore of backup ";
const KEY: &[u8] = b"v";
const RECORD_FORMAT: u8 = 1;

/// The installation record of a store.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Installation {
    /// The overall data format.
    data_format: DataFormat,
    /// Human-readable identity of the store that the records were written to.
    home: String,
}

/// An error in opening or checking a store.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InstallationError {
    /// A newer version wrote it.
    #[error(
        "the records in {home} have format {found}; this version of Braid knows up to format {}",
        DataFormat::NEWEST
    )]
    Newer {
        /// The store.
        home: String,
        /// The format found.
        found: u32,
    },
    /// An older version wrote it, and no upgrade has begun.
    #[error(
        "the records in {home} have format {found}, which must first be raised to {}: start a server of this version, or run `braid kv upgrade`",
        DataFormat::NEWEST
    )]
    Older {
        /// The store.
        home: String,
        /// The format found.
        found: u32,
    },
    /// An upgrade is running, or was interrupted.
    #[error(
        "{home} is being upgraded to data format {}: wait for that, start a server of this version, or run `braid kv upgrade`",
        DataFormat::NEWEST
    )]
    Upgrading {
        /// The store.
        home: String,
    },
    /// The records were written into another store: this is a copy, or the wrong keyspace.
    #[error(
        "the records in {here} were written into {recorded}: two installations must not share their data"
    )]
    Elsewhere {
        /// The store that was opened.
        here: String,
        /// The store that they belong to.
        recorded: String,
    },
    /// A restore into the store is running, or has failed.
    #[error("{home} holds {restore}: wait for it, or run `braid backup restore` again")]
    Restoring {
        /// The store.
        home: String,
        /// A description of the restore.
        restore: String,
    },
    /// The installation is being moved to another store, or that has failed.
    #[error(
        "{home} is being moved to {to}: wait for that, run `braid kv move` again, or undo it with `braid kv move --cancel`"
    )]
    Leaving {
        /// The store.
        home: String,
        /// The address of the other store.
        to: String,
    },
    /// The installation is in another store now.
    #[error("the installation in {home} has moved to {to}: start the servers there")]
    Moved {
        /// The store.
        home: String,
        /// The address of the other store.
        to: String,
    },
    /// An installation is being moved into the store, or that has failed.
    #[error("{home} holds an unfinished move from {from}: wait for it, or run `braid kv move` again")]
    Arriving {
        /// The store.
        home: String,
        /// The address of the other store.
        from: String,
    },
    /// The store has another layout than the one that was asked for.
    #[error(
        "{home} already holds an installation {} spread keys: remove 'spread' from the TiKV URL, or restore a backup into a new store",
        if *is_spread { "with" } else { "without" }
    )]
    OtherLayout {
        /// The store.
        home: String,
        /// Whether it is spread.
        is_spread: bool,
    },
    /// The record is malformed.
    #[error("the record of the installation in {home} cannot be read")]
    Unreadable {
        /// The store.
        home: String,
    },
    /// Nothing was written yet.
    #[error("no node has written the record of the installation into {home} yet")]
    Absent {
        /// The store.
        home: String,
    },
    /// The store failed.
    #[error(transparent)]
    Kv(#[from] KvError),
}

impl InstallationError {
    /// Returns whether a retry may succeed.
    pub fn may_pass(&self) -> bool {
        matches!(self, Self::Kv(error) if error.is_retryable())
    }

    /// Returns whether this version can serve the store after an [`Upgrade`].
    pub fn needs_upgrade(&self) -> bool {
        matches!(self, Self::Older { .. } | Self::Upgrading { .. })
    }

    /// Returns whether a restore, a move or a newer version has taken the store, so that its servers must stop.
    pub fn is_taken(&self) -> bool {
        matches!(
            self,
            Self::Newer { .. }
                | Self::Restoring { .. }
                | Self::Leaving { .. }
                | Self::Moved { .. }
                | Self::Arriving { .. }
        )
    }
}

/// Checks the record against this version and the store that holds it. Writes the record if it is absent.
#[boxed]
pub async fn claim(kv: &dyn Kv, home: &str) -> Result<(), InstallationError> {
    loop {
        match check(&*kv.snapshot().await?, home).await {
            Err(InstallationError::Absent { .. }) => {}
            checked => return checked,
        }
        let mut txn = kv.begin(Mode::Optimistic).await?;
        let record = Installation { data_format: DataFormat::NEWEST, home: home.to_owned() };
        txn.insert(Bytes::from_static(KEY), record.encode());
        match txn.commit().await {
            // Read the record again, regardless of which process wrote it. That also resolves an unknown
            // outcome.
            Outcome::Committed(_) | Outcome::Conflict(_) | Outcome::Unknown(_) => {}
            Outcome::Refused(error) => return Err(error.into()),
        }
    }
}

/// Checks the record, which must exist.
#[boxed]
pub async fn check(snapshot: &dyn Snapshot, home: &str) -> Result<(), InstallationError> {
    match snapshot.get(KEY).await? {
        None => Err(InstallationError::Absent { home: home.to_owned() }),
        Some(value) => Installation::decode(&value, home)?.compare(home),
    }
}

/// Refuses a master key that does not open the store's secrets. Unlike [`Keys::open`](crate::Keys::open), it writes nothing.
#[boxed]
pub async fn check_master_key(snapshot: &dyn Snapshot, master: &MasterKey) -> Result<(), AuthError> {
    match snapshot.get(record::CHECK).await? {
        Some(check) if master.position_of(&check).is_none() => Err(AuthError::WrongMasterKey),
        _ => Ok(()),
    }
}

async fn load(kv: &dyn Kv) -> Result<Option<Installation>, Error> {
    Ok(Installation::of_row(kv.snapshot().await?.get(KEY).await?)?)
}

async fn written(txn: Box<dyn Transaction>) -> Result<(), Error> {
    match txn.commit().await {
        Outcome::Committed(_) => Ok(()),
        Outcome::Conflict(conflict) => Err(conflict.into()),
        Outcome::Refused(error) => Err(error.into()),
        Outcome::Unknown(reason) => Err(Error::new(Code::OutcomeUnknown, "installation", reason)),
    }
}

#[boxed]
impl crate::Keys {
    /// Returns whether the installation comes from a release that wrote only full backups, on which its scripts may rely.
    pub async fn had_full_backups(&self) -> Result<bool, Error> {
        Ok(self.kv.snapshot().await?.get(record::HAD_FULL_BACKUPS).await?.is_some())
    }
}

impl Installation {
    fn of_row(value: Option<Bytes>) -> Result<Option<Self>, AuthError> {
        let record = value.map(|value| Self::decode(&value, "the key-value store")).transpose();
        record.map_err(|error| AuthError::Corrupt {
            record: "installation".to_owned(),
            reason: error.to_string(),
        })
    }

    fn compare(&self, home: &str) -> Result<(), InstallationError> {
        if self.data_format > DataFormat::NEWEST {
            return Err(InstallationError::Newer { home: home.to_owned(), found: self.data_format.0 });
        }
        if self.home.starts_with(UNFINISHED_RESTORE) {
            return Err(InstallationError::Restoring { home: home.to_owned(), restore: self.home.clone() });
        }
        let (here, mark) = (home.to_owned(), relocation::Mark::parse(&self.home));
        match (mark.as_ref().and_then(UpgradeMark::parse), mark) {
            (Some(upgrade), _) if upgrade.to > DataFormat::NEWEST => {
                Err(InstallationError::Newer { home: here, found: upgrade.to.0 })
            }
            (Some(upgrade), _) if upgrade.home == home => Err(InstallationError::Upgrading { home: here }),
            (Some(upgrade), _) => Err(InstallationError::Elsewhere { here, recorded: upgrade.home }),
            (None, Some(mark)) => Err(mark.refusal(home)),
            _ if self.home != home => Err(InstallationError::Elsewhere { here, recorded: self.home.clone() }),
            _ if self.data_format < DataFormat::NEWEST => {
                Err(InstallationError::Older { home: here, found: self.data_format.0 })
            }
            _ => Ok(()),
        }
    }

    fn encode(&self) -> Bytes {
        let mut value = BytesMut::with_capacity(5 + self.home.len());
        value.put_u8(RECORD_FORMAT);
        value.put_u32(self.data_format.0);
        value.put_slice(self.home.as_bytes());
        value.freeze()
    }

    fn decode(value: &[u8], home: &str) -> Result<Self, InstallationError> {
        let unreadable = || InstallationError::Unreadable { home: home.to_owned() };
        let (format, rest) = value.split_first().ok_or_else(unreadable)?;
        if *format != RECORD_FORMAT {
            return Err(InstallationError::Newer { home: home.to_owned(), found: u32::from(*format) });
        }
        let (data_format, recorded) = rest.split_first_chunk().ok_or_else(unreadable)?;
        let recorded = String::from_utf8(recorded.to_vec()).map_err(|_| unreadable())?;
        Ok(Self { data_format: DataFormat(u32::from_be_bytes(*data_format)), home: recorded })
    }
}

#[cfg(test)]
async fn write_record(kv: &dyn Kv, format: u32, home: &str) {
    let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
    txn.put(
        Bytes::from_static(KEY),
        Installation { data_format: DataFormat(format), home: home.to_owned() }.encode(),
    );
    written(txn).await.unwrap();
}

#[cfg(test)]
async fn occupant(kv: &dyn Kv) -> Occupant {
    Occupant::read(&*kv.snapshot().await.unwrap()).await.unwrap()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use braid_kv::{Memory, MemorySettings};
    use braid_types::SystemClock;

    use super::*;

    const HOME: &str = "cluster 7";

    fn store() -> Memory {
        Memory::new(MemorySettings::default(), Arc::new(SystemClock))
    }

    async fn write(kv: &dyn Kv, value: &'static [u8]) {
        let mut txn = kv.begin(Mode::Optimistic).await.unwrap();
        txn.put(Bytes::from_static(KEY), Bytes::from_static(value));
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    }

    #[tokio::test]
    async fn the_first_writes_it_and_the_others_compare() {
        let kv = store();
        let absent = check(&*kv.snapshot().await.unwrap(), HOME).await.unwrap_err();
        assert_eq!(absent, InstallationError::Absent { home: HOME.into() });
        let (one, two) = tokio::join!(claim(&kv, HOME), claim(&kv, HOME));
        assert_eq!((one, two), (Ok(()), Ok(())));
        assert_eq!(check(&*kv.snapshot().await.unwrap(), HOME).await, Ok(()));
        let value = kv.snapshot().await.unwrap().get(KEY).await.unwrap().unwrap();
        assert_eq!(value, b"\x01\0\0\0\x06cluster 7".as_slice());
    }

    #[tokio::test]
    async fn what_belongs_to_another_store_is_refused_and_left_alone() {
        let kv = store();
        claim(&kv, "cluster 8").await.unwrap();
        let error = claim(&kv, HOME).await.unwrap_err();
        let expected = InstallationError::Elsewhere { here: HOME.into(), recorded: "cluster 8".into() };
        assert_eq!(error, expected);
        assert_eq!(claim(&kv, "cluster 8").await, Ok(()));
    }

    #[tokio::test]
    async fn newer_records_are_refused_by_both_versions() {
        for (value, found) in [(&b"\x01\0\0\0\x07cluster 7"[..], 7), (&b"\x09whatever"[..], 9)] {
            let kv = store();
            write(&kv, value).await;
            let error = claim(&kv, HOME).await.unwrap_err();
            assert_eq!(error, InstallationError::Newer { home: HOME.into(), found });
            let said = format!("have format {found}; this version of Braid knows up to format 6");
            assert!(error.to_string().contains(&said), "{error}");
        }
        for value in [&b""[..], &b"\x01\0\0\0"[..], &b"\x01\0\0\0\x01\xff"[..]] {
            let kv = store();
            write(&kv, value).await;
            let error = claim(&kv, HOME).await.unwrap_err();
            assert_eq!(error, InstallationError::Unreadable { home: HOME.into() });
        }
    }

    #[tokio::test]
    async fn only_what_may_pass_is_waited_for() {
        let unavailable = KvError::Unavailable { cause: "no leader".into() };
        assert!(InstallationError::Kv(unavailable).may_pass());
        assert!(!InstallationError::Kv(KvError::Closed).may_pass());
        assert!(!InstallationError::Newer { home: HOME.into(), found: 2 }.may_pass());
    }
}
