//! The lease under which a process acknowledges writes.
//!
//! A process that finds no take-over in the installation's owner file may rely on that for the lifetime of a lease,
//! counted from before the read. A take-over writes the file and then waits longer than that. Once it has finished, the
//! previous primary therefore acknowledges no write, although writes do not read the file themselves.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{Kv, Mode, ScanOptions};
use braid_types::{Clock, Code, Error, Reason, Result};
use bytes::Bytes;
use tokio::sync::OnceCell;
use tokio::time::timeout;

use crate::ports::owner_file::OwnerFile;
use crate::ports::storage::Storage;
use crate::primary::checked_lease::CheckedLease;
use crate::record::ownership::{self, Ownership};
use crate::record::{Row, backup};

/// Time limit for reading the owner file.
const READ_TIMEOUT: Duration = Duration::from_secs(10);
const SUBJECT: &str = "installation";

/// The role of an installation among those that were restored or copied from each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InstallationRole {
    /// It accepts writes, and deletes what is no longer needed.
    Primary,
    /// It was restored and has not taken over. It serves only reads, because the original's GC would not know its writes.
    Standby,
    /// It has a copy or is one, and neither has taken over. It accepts writes, but deletes nothing.
    Copied,
    /// Another installation has taken over. It serves only reads.
    Replaced,
}

impl InstallationRole {
    /// Returns what the installation does not do and how to end that; `None` for the primary.
    pub fn restriction(self) -> Option<&'static str> {
        match self {
            Self::Primary => None,
            Self::Standby => Some(
                "this installation was restored from a backup and is on standby, so it refuses writes and deletes nothing until \
                 `braid backup take-over`",
            ),
            Self::Copied => Some(
                "this installation shares its storage with a copy of its data folder or database, or has gone back to an earlier \
                 state, so it deletes nothing until `braid backup take-over` is run on the one that should stay",
            ),
            Self::Replaced => Some(
                "another installation has taken over, so this one is read-only: use the other one, or run \
                 `braid backup take-over` here to undo the take-over",
            ),
        }
    }

    /// Returns the error with which an installation in this role refuses what it does not do.
    pub(crate) fn refusal(self, code: Code, subject: &str) -> Option<Error> {
        let error = Error::new(code, subject, self.restriction()?);
        Some(match self {
            Self::Standby => error.with_reason(Reason::Standby),
            Self::Replaced => error.with_reason(Reason::Replaced),
            Self::Primary | Self::Copied => error,
        })
    }

    /// Returns the role as far as the key-value store knows it.
    pub(crate) fn stored_in(own: &Ownership) -> Self {
        match own {
            Ownership { is_replaced: true, .. } => Self::Replaced,
            Ownership { is_standby: true, .. } => Self::Standby,
            Ownership { copied: Some(_), .. } => Self::Copied,
            _ => Self::Primary,
        }
    }

    fn accepts_writes(self) -> bool {
        matches!(self, Self::Primary | Self::Copied)
    }
}

/// What one process knows about the role of its installation.
pub struct RoleLease {
    kv: Arc<dyn Kv>,
    storage: Arc<dyn Storage>,
    clock: Arc<dyn Clock>,
    /// Where the owner file is. Without it, the installation has no backups or copies, and cannot be replaced.
    location: Option<String>,
    lifetime: Duration,
    lease: CheckedLease<InstallationRole>,
    token_salt: OnceCell<u64>,
    changes: AtomicU64,
}

impl RoleLease {
    pub(crate) fn new(
        kv: Arc<dyn Kv>,
        storage: Arc<dyn Storage>,
        clock: Arc<dyn Clock>,
        location: Option<String>,
        lifetime: Duration,
    ) -> Self {
        Self {
            kv,
            storage,
            clock,
            location,
            lifetime,
            lease: CheckedLease::default(),
            token_salt: OnceCell::new(),
            changes: AtomicU64::new(0),
        }
    }

    /// Refuses if the installation is on standby or was replaced, or may have been. Sends no request while the lease is valid.
    pub(crate) async fn check(&self) -> Result<()> {
        let role = self.current().await?;
        let refusal = if role.accepts_writes() { None } else { role.refusal(Code::ReadOnly, SUBJECT) };
        refusal.map_or(Ok(()), Err)
    }

    /// Returns the role. Only one that accepts writes is taken from the lease, so that a take-over counts on all nodes at once.
    pub(crate) async fn current(&self) -> Result<InstallationRole> {
        if self.location.is_none() {
            return Ok(InstallationRole::Primary);
        }
        match self.lease.younger_than(self.lifetime, &*self.clock) {
            Some(role) if role.accepts_writes() => Ok(role),
            _ => self.renew().await,
        }
    }

    /// Returns the role that the last check found, however old it is.
    pub(crate) fn last_known(&self) -> Option<InstallationRole> {
        self.lease.younger_than(Duration::MAX, &*self.clock)
    }

    /// Counts a write or a deletion by this process, of which earlier copies of the key-value store know nothing.
    pub(crate) fn count_change(&self) {
        self.changes.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn changes(&self) -> u64 {
        self.changes.load(Ordering::Relaxed)
    }

    /// Returns the role as found by a check that began after this call.
    #[boxed]
    pub(crate) async fn renew(&self) -> Result<InstallationRole> {
        self.lease.renew(Duration::ZERO, &*self.clock, self.read_role()).await
    }

    async fn read_role(&self) -> Result<InstallationRole> {
        loop {
            let snapshot = self.kv.snapshot().await?;
            let own = decode(snapshot.get(&ownership::key()).await?.as_ref())?;
            _ = self.token_salt.set(own.token_salt);
            if own.is_standby {
                return Ok(InstallationRole::stored_in(&own));
            }
            // Backups made before data format 4 did not write the row.
            let may_have_copies = own != Ownership::default()
                || !snapshot.scan(&backup::range(), ScanOptions::first(1)).await?.is_empty();
            if !may_have_copies || !self.is_taken_over(&own).await? {
                return Ok(InstallationRole::stored_in(&own));
            }
            if self.store_replaced(own).await? {
                return Ok(InstallationRole::Replaced);
            }
        }
    }

    /// Returns whether an owner file names another installation. A copy's take-over may know only the location of their tokens.
    async fn is_taken_over(&self, own: &Ownership) -> Result<bool> {
        let Some(location) = &self.location else { return Ok(false) };
        // During its own take-over, the installation has a new id, and the file may still have the shared one.
        let is_other = |id| id != own.id && own.copied.as_ref().is_none_or(|copied| copied.id != id);
        if self.read_primary(location).await?.is_some_and(is_other) {
            return Ok(true);
        }
        match own.copied.as_ref().filter(|copied| copied.id == own.id && copied.location != *location) {
            Some(copied) => Ok(self.read_primary(&copied.location).await?.is_some_and(is_other)),
            None => Ok(false),
        }
    }

    /// Returns the id of the installation that took over last, if any did.
    async fn read_primary(&self, location: &str) -> Result<Option<u64>> {
        let Some(store) = self.storage.owners() else { return Ok(None) };
        let file = OwnerFile::of_installation(store, location);
        let problem = match timeout(READ_TIMEOUT, file.read()).await {
            Ok(Ok(owner)) => return Ok(owner.map(|owner| owner.id)),
            Ok(Err(error)) => error.to_string(),
            Err(_) => format!("the object store did not answer in time for '{file}'"),
        };
        let message = format!("cannot confirm that this installation is the primary: {problem}");
        Err(Error::new(Code::Unavailable, SUBJECT, message))
    }

    /// Keeps the installation replaced even if the owner file is lost. If the commit fails, the next check tries again.
    /// Returns `false` if the row has changed, as it does when this installation is the one that takes over.
    async fn store_replaced(&self, own: Ownership) -> Result<bool> {
        let mut txn = self.kv.begin(Mode::Optimistic).await?;
        if decode(txn.get(&ownership::key()).await?.as_ref())? != own {
            return Ok(false);
        }
        txn.put(ownership::key(), Ownership { is_standby: true, is_replaced: true, ..own }.to_row());
        let outcome = txn.commit().await;
        tracing::warn!(?outcome, "another installation has taken over, so this one refuses writes");
        Ok(true)
    }

    /// Returns the number that distinguishes this installation's page tokens. Only a restore or a move changes it.
    #[boxed]
    pub async fn token_salt(&self) -> Result<u64> {
        let read = || async {
            let row = self.kv.snapshot().await?.get(&ownership::key()).await?;
            decode(row.as_ref()).map(|own| own.token_salt)
        };
        self.token_salt.get_or_try_init(read).await.copied()
    }
}

fn decode(row: Option<&Bytes>) -> Result<Ownership> {
    row.map_or_else(|| Ok(Ownership::default()), |row| Ownership::from_row(row))
}
