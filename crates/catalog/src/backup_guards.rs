//! What deletions do for the safety of backups, and of a restored installation that shares their storage.

use braid_boxed::boxed;
use braid_files::read_checked;
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::load::load_row;
use crate::record::backup::{self, BackupRecord, Ownership};
use crate::record::{RepositoryRecord, Row};
use crate::storage::Folder;
use crate::view::{Reads, scan_all};

/// The file that names the installation that has taken a storage namespace over. Collections leave folders below theirs alone.
pub(crate) const OWNER_FILE: &str = "owner/id";

pub(crate) async fn load_backups(reads: &dyn Reads) -> Result<Vec<BackupRecord>> {
    scan_all(reads, backup::range(), |_, row| BackupRecord::from_row(row)).await
}

pub(crate) async fn load_ownership(reads: &dyn Reads) -> Result<Ownership> {
    Ok(load_row(reads, &backup::ownership_key()).await?.unwrap_or_default())
}

impl Context {
    /// Returns the backups that are finished or running, the oldest first.
    pub(crate) async fn kept_backups(&self) -> Result<Vec<BackupRecord>> {
        let mut backups = load_backups(&self.snapshot().await?).await?;
        backups.retain(|backup| backup.is_finished || backup.is_running(self.now()));
        Ok(backups)
    }

    /// Refuses the deletion of data that a backup needs.
    pub(crate) async fn refuse_backed_up(&self, repository: &RepositoryRecord) -> Result<()> {
        let needing = self
            .kept_backups()
            .await?
            .into_iter()
            .filter(|backup| backup.started >= repository.created.seconds);
        let (name, needing) =
            (repository.name.as_str(), needing.map(|backup| backup.name).collect::<Vec<_>>().join(", "));
        if needing.is_empty() {
            return Ok(());
        }
        let message = format!(
            "backups need the data of repository '{name}': delete them first, or keep the data ({needing})"
        );
        Err(Error::new(Code::PreconditionFailed, name, message))
    }

    /// Returns whether this installation was restored, and has not taken over yet.
    #[boxed]
    pub async fn is_standby(&self) -> Result<bool> {
        Ok(load_ownership(&self.snapshot().await?).await?.is_standby)
    }

    /// Returns why this installation may not delete or replace files in a storage namespace; `None` if it may.
    pub(crate) async fn foreign_owner(&self, namespace: &str) -> Result<Option<Error>> {
        let ownership = load_ownership(&self.snapshot().await?).await?;
        let message = if ownership.is_standby {
            "this installation was restored from a backup, and deletes nothing until `braid backup take-over`"
        } else {
            let files = self.parts.storage.files(namespace, Folder::Gc)?;
            let check = |owner: Bytes| {
                (owner.is_empty() || owner[..] == ownership.id.to_be_bytes()).then_some(()).ok_or(())
            };
            if read_checked(&*files, OWNER_FILE, 0..8, check).await?.is_ok() {
                return Ok(None);
            }
            "an installation that was restored from a backup has taken over this storage, so this one deletes nothing"
        };
        Ok(Some(Error::new(Code::PreconditionFailed, namespace, message)))
    }

    /// Refuses if this installation may not delete files in a storage namespace.
    #[boxed]
    pub async fn check_owner(&self, namespace: &str) -> Result<()> {
        self.foreign_owner(namespace).await?.map_or(Ok(()), Err)
    }
}
