//! The rule that an installation keeps an administrator: a user who can always sign in, and give any right.

use braid_kv::{Mode, ScanOptions, Transaction};
use braid_types::{Code, Error, Reason};

use crate::loader::{Loader, find_user};
use crate::record::{self, StoredUser};
use crate::users::keys_of;
use crate::{AuthError, Keys};

/// Number of users read per request.
const PAGE: usize = 1000;

impl Keys {
    /// Returns an administrator after the writes of `txn`, which holds the revision. `known` is tried first.
    ///
    /// # Errors
    /// [`Reason::LastAdministrator`] if the writes remove the last one.
    pub(crate) async fn keep_administrator(
        &self,
        txn: &dyn Transaction,
        known: &str,
    ) -> Result<String, AuthError> {
        if let Some(name) = self.find_administrator(txn, known).await? {
            return Ok(name);
        }
        let before = self.kv.begin(Mode::Optimistic).await?;
        let Some(last) = self.find_administrator(&*before, known).await? else { return Ok(String::new()) };
        let message = format!(
            "user '{last}' is the last administrator, and would no longer be one: first give another user the role \
             admin and an access key that does not expire"
        );
        Err(Error::new(Code::PreconditionFailed, last, message).with_reason(Reason::LastAdministrator).into())
    }

    async fn find_administrator(
        &self,
        txn: &dyn Transaction,
        known: &str,
    ) -> Result<Option<String>, AuthError> {
        let mut loader = Loader::default();
        if let Some(user) = find_user(txn, known).await?
            && self.is_administrator(txn, &mut loader, known, &user).await?
        {
            return Ok(Some(known.to_owned()));
        }
        let mut rest = record::user_range("");
        loop {
            let page = txn.scan(&rest, ScanOptions::first(PAGE)).await?;
            let Some((last, _)) = page.last() else { return Ok(None) };
            rest = rest.after(last);
            for (key, value) in &page {
                let name = record::parse_user(key)?;
                if self
                    .is_administrator(txn, &mut loader, &name, &StoredUser::decode_value(&name, value)?)
                    .await?
                {
                    return Ok(Some(name));
                }
            }
        }
    }

    async fn is_administrator(
        &self,
        txn: &dyn Transaction,
        loader: &mut Loader,
        name: &str,
        user: &StoredUser,
    ) -> Result<bool, AuthError> {
        Ok(loader.rights(txn, &self.cache, name, user).await?.can_administer()
            && (!matches!(user.origin.as_str(), "" | record::UNBOUND)
                || keys_of(txn, name).await?.iter().any(|(_, key)| key.expires().is_none())))
    }
}
