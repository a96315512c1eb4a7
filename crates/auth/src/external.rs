//! Users for whom an OIDC issuer or a certificate authority vouches. They are created at their first sign-in, without rights.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::{Code, Error, Time};

use crate::access::{Edit, MOST_LINKS, save_user};
use crate::keys::check_user;
use crate::loader::{Known, find_user};
use crate::record::{Link, StoredGroup, StoredUser};
use crate::users::keys_of;
use crate::{AuthError, Freshness, Keys, Principal, Proof};

/// A user whose credentials were verified elsewhere.
#[derive(Debug, Clone)]
pub struct ExternalUser {
    /// The name in Braid.
    pub name: String,
    /// Who vouches for whom. The name stays bound to its first origin.
    pub origin: String,
    /// The groups that the origin claims; `None` if it has no say in that. Unknown ones are ignored.
    pub groups: Option<Vec<String>>,
    /// The end of the sign-in.
    pub expires: Time,
    /// Can revoke the sign-in earlier.
    pub proof: Option<Arc<dyn Proof>>,
}

impl Keys {
    /// Returns the principal of an external user.
    ///
    /// # Errors
    /// One with [`Code::Unauthenticated`] if the name belongs to somebody else.
    #[boxed]
    pub async fn sign_in(&self, external: ExternalUser) -> Result<Principal, AuthError> {
        check_user(&external.name).map_err(|error| refused(&external.name, error.to_string()))?;
        let is_known = match external.groups {
            None => self
                .account(&external.name, Freshness::Cached)
                .await?
                .is_some_and(|account| account.origin == external.origin),
            Some(_) => {
                let (before, after) = external.records(self, &*self.reads().await?).await?;
                before == after
            }
        };
        if !is_known {
            self.revise(&external.name, &external).await?;
        }
        let ExternalUser { name, origin, groups, expires, proof } = external;
        let freshness = if groups.is_some() { Freshness::Latest } else { Freshness::Cached };
        let account = self.account(&name, freshness).await?.filter(|account| account.origin == origin);
        let account = account.ok_or(AuthError::Unauthenticated)?;
        let principal = Principal::in_process(&name, account.rights.clone());
        Ok(Principal { user_id: Some(account.id), expires: Some(expires), proof, ..principal })
    }
}

impl ExternalUser {
    /// Returns the user's record before and after the sign-in.
    async fn records(
        &self,
        keys: &Keys,
        txn: &dyn Transaction,
    ) -> Result<(StoredUser, StoredUser), AuthError> {
        let name = &self.name;
        let before = find_user(txn, name).await?.unwrap_or_else(|| keys.new_user(None));
        // An administrator may create the user beforehand, to give it rights.
        if before.origin != self.origin && !(before.origin.is_empty() && keys_of(txn, name).await?.is_empty())
        {
            let message =
                format!("the user '{name}' exists, and signs in another way: an administrator can delete it");
            return Err(refused(name, message));
        }
        let mut user = before.clone();
        user.origin.clone_from(&self.origin);
        let (claimed, mut groups) =
            (self.groups.as_deref().unwrap_or_default(), Known::<StoredGroup>::default());
        groups.load(txn, claimed.iter().map(String::as_str).collect()).await?;
        user.groups.retain(|link| !link.is_claimed);
        for name in claimed {
            if let Some(group) = groups.get(name)
                && !user.groups.iter().any(|link| (&link.name, link.id) == (name, group.id))
            {
                user.groups.push(Link { is_claimed: true, ..Link::new(name, group.id) });
            }
        }
        // To leave a group out could lift a deny.
        if user.groups.len() > MOST_LINKS {
            return Err(refused(name, format!("user '{name}' would be in more than {MOST_LINKS} groups")));
        }
        Ok((before, user))
    }
}

#[boxed]
impl Edit for ExternalUser {
    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let (before, user) = self.records(keys, txn).await?;
        save_user(txn, &self.name, &before, user).await
    }
}

fn refused(name: &str, message: String) -> AuthError {
    Error::new(Code::Unauthenticated, name, message).with_reason(braid_types::Reason::TokenRefused).into()
}
