//! Which installation owns a storage namespace: an original, or a copy that was restored from its backup.

use braid_boxed::boxed;
use braid_files::read_checked;
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::context::Context;
use crate::load::load_row;
use crate::record::ownership::{self, Ownership};
use crate::storage::Folder;
use crate::view::Reads;

/// The file that names the installation that has taken a storage namespace over. Collections leave folders below theirs alone.
pub(crate) const OWNER_FILE: &str = "owner/id";

pub(crate) async fn load_ownership(reads: &dyn Reads) -> Result<Ownership> {
    Ok(load_row(reads, &ownership::key()).await?.unwrap_or_default())
}

impl Context {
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
