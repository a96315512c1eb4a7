//! The lease under which a process acknowledges writes.
//!
//! A process that finds no take-over in the installation's owner file may rely on that for the lifetime of a lease,
//! counted from before the read. A take-over writes the file and then waits longer than that. Once it has finished, the
//! previous primary therefore acknowledges no write, although writes do not read the file themselves.

use std::sync::Arc;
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

/// The role of an installation among those that were restored from each other's backups.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InstallationRole {
    /// It accepts writes, and deletes what is no longer needed.
    Primary,
    /// It was restored and has not taken over. It accepts writes, but deletes nothing.
    Standby,
    /// Another installation has taken over. It serves only reads.
    Replaced,
}

/// What one process knows about the role of its installation.
pub(crate) struct RoleLease {
    kv: Arc<dyn Kv>,
    storage: Arc<dyn Storage>,
    clock: Arc<dyn Clock>,
    /// Where the owner file is. Without it, the installation has no backups and cannot be replaced.
    location: Option<String>,
    lifetime: Duration,
    lease: CheckedLease<InstallationRole>,
    token_salt: OnceCell<u64>,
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
        }
    }

    /// Refuses if the installation was replaced, or may have been. Sends no request while the lease is valid.
    pub(crate) async fn check(&self) -> Result<()> {
        if self.is_replaced().await? { Err(replaced()) } else { Ok(()) }
    }

    pub(crate) async fn is_replaced(&self) -> Result<bool> {
        Ok(self.location.is_some() && !self.is_valid() && self.renew().await? == InstallationRole::Replaced)
    }

    /// Returns whether the installation is on standby. Sends no request while the lease is valid.
    pub(crate) async fn is_standby(&self) -> Result<bool> {
        let role = match self.lease.younger_than(self.lifetime, &*self.clock) {
            None if self.location.is_some() => Some(self.renew().await?),
            known => known,
        };
        Ok(role == Some(InstallationRole::Standby))
    }

    fn is_valid(&self) -> bool {
        let role = self.lease.younger_than(self.lifetime, &*self.clock);
        role.is_some_and(|role| role != InstallationRole::Replaced)
    }

    /// Returns the role as found by a check that began after this call.
    #[boxed]
    pub(crate) async fn renew(&self) -> Result<InstallationRole> {
        self.lease.renew(Duration::ZERO, &*self.clock, self.read_role()).await
    }

    async fn read_role(&self) -> Result<InstallationRole> {
        let snapshot = self.kv.snapshot().await?;
        let row = snapshot.get(&ownership::key()).await?;
        let own = decode(row.as_ref())?;
        _ = self.token_salt.set(own.token_salt);
        if own.is_standby {
            return Ok(if own.is_replaced { InstallationRole::Replaced } else { InstallationRole::Standby });
        }
        // Backups made before data format 4 did not write the row.
        let may_have_copies = own != Ownership::default()
            || !snapshot.scan(&backup::range(), ScanOptions::first(1)).await?.is_empty();
        if !may_have_copies || self.read_primary().await?.is_none_or(|id| id == own.id) {
            return Ok(InstallationRole::Primary);
        }
        self.store_replaced(own).await?;
        Ok(InstallationRole::Replaced)
    }

    /// Returns the id of the installation that took over last, if any did.
    async fn read_primary(&self) -> Result<Option<u64>> {
        let (Some(store), Some(location)) = (self.storage.owners(), &self.location) else { return Ok(None) };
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
    async fn store_replaced(&self, own: Ownership) -> Result<()> {
        let mut txn = self.kv.begin(Mode::Optimistic).await?;
        if decode(txn.get(&ownership::key()).await?.as_ref())? == own {
            txn.put(ownership::key(), Ownership { is_standby: true, is_replaced: true, ..own }.to_row());
            let outcome = txn.commit().await;
            tracing::warn!(?outcome, "another installation has taken over, so this one refuses writes");
        }
        Ok(())
    }

    /// Returns the number that distinguishes this installation's page tokens. Only a restore or a move changes it.
    #[boxed]
    pub(crate) async fn token_salt(&self) -> Result<u64> {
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

/// Returns the error with which a replaced installation refuses a change.
pub(crate) fn replaced() -> Error {
    let message = "another installation has taken over, so this one is read-only: use the other one, or run \
                   `braid backup take-over` here to undo the take-over";
    Error::new(Code::ReadOnly, SUBJECT, message).with_reason(Reason::Replaced)
}
