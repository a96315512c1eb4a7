//! The access that hangs on the name of a repository ends with it, because anyone's next repository may take its name.

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::RepositoryName;

use super::revision::LOCK_WAIT;
use super::{AccessChange, Edit, all_grants};
use crate::loader::find;
use crate::record::{self, StoredGroup, StoredRevision};
use crate::tokens::end_tokens_on;
use crate::{AuthError, Keys};

impl Keys {
    /// Revokes the grants and the tokens on this very name, and deletes the group of its hooks, in the pessimistic transaction
    /// that deletes the repository. Patterns stay.
    ///
    /// After its commit, the caller [reloads the revision](Self::reload_revision).
    #[boxed]
    pub async fn end_access_of(
        &self,
        txn: &mut dyn Transaction,
        repository: &RepositoryName,
        hooks_group: &str,
    ) -> Result<(), AuthError> {
        let value = txn.lock_for_update(record::REVISION, LOCK_WAIT).await?;
        let mut revision = StoredRevision::decode_value(value.as_deref())?;
        let mut grants = all_grants(txn).await?;
        grants.retain(|(_, grant)| grant.repository == repository.as_str());
        let mut changes: Vec<_> =
            grants.into_iter().map(|(subject, grant)| AccessChange::Revoke(subject, grant)).collect();
        if find::<StoredGroup>(txn, hooks_group).await?.is_some() {
            changes.push(AccessChange::DeleteGroup(hooks_group.to_owned()));
        }
        if !end_tokens_on(txn, repository).await? && changes.is_empty() {
            return Ok(());
        }
        for change in changes {
            change.write(self, txn).await?;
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
