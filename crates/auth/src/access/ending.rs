//! The roles on a repository end with it, because anyone's next repository may take its name.

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::RepositoryName;

use super::revision::LOCK_WAIT;
use super::{AccessChange, Edit, all_grants};
use crate::record::{self, StoredRevision};
use crate::{AuthError, Keys};

impl Keys {
    /// Revokes the grants on this very name, in the pessimistic transaction that deletes the repository. Patterns stay.
    ///
    /// After its commit, the caller [reloads the revision](Self::reload_revision).
    #[boxed]
    pub async fn revoke_grants_on(
        &self,
        txn: &mut dyn Transaction,
        repository: &RepositoryName,
    ) -> Result<(), AuthError> {
        let value = txn.lock_for_update(record::REVISION, LOCK_WAIT).await?;
        let mut revision = StoredRevision::decode_value(value.as_deref())?;
        let mut grants = all_grants(txn).await?;
        grants.retain(|(_, grant)| grant.repository == repository.as_str());
        if grants.is_empty() {
            return Ok(());
        }
        for (subject, grant) in grants {
            AccessChange::Revoke(subject, grant).write(self, txn).await?;
        }
        revision.number += 1;
        revision.save(txn);
        Ok(())
    }

    /// Makes all changes of permissions so far hold in this process at once.
    #[boxed]
    pub async fn reload_revision(&self) -> Result<(), AuthError> {
        let (now, txn) = (self.moment(), self.reads().await?);
        let revision = StoredRevision::decode_value(txn.get(record::REVISION).await?.as_deref())?;
        self.cache.note_revision(revision.number, now);
        Ok(())
    }
}
