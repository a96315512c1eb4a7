//! Trying a change of rights in a transaction that is never committed.

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_policy::Rights;

use super::{AccessChange, Edit};
use crate::loader::{Loader, load_user};
use crate::{AuthError, Keys};

impl Keys {
    /// Returns the rights that a user has now, and those that it would have after a change. Nothing is stored.
    ///
    /// # Errors
    /// Those with which the change would be refused.
    #[boxed]
    pub async fn rehearse(&self, change: &AccessChange, user: &str) -> Result<(Rights, Rights), AuthError> {
        let mut txn = self.reads().await?;
        let before = self.load_rights(&*txn, user).await?;
        change.write(self, &mut *txn).await?;
        let after = self.load_rights(&*txn, user).await?;
        if before.can_administer() && !after.can_administer() {
            self.keep_administrator(&*txn, user).await?;
        }
        Ok((before, after))
    }

    async fn load_rights(&self, txn: &dyn Transaction, user: &str) -> Result<Rights, AuthError> {
        let stored = load_user(txn, user).await?;
        Loader::default().rights(txn, &self.cache, user, &stored).await
    }
}
