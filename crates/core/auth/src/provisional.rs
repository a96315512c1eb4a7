//! The users, groups, policies and keys that a migration has made, and that its next pass takes back.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_kv::Transaction;
use braid_types::{Code, Error};
use bytes::Bytes;
use prost::Message;

use crate::access::Edit;
use crate::change::{Change, carry_out};
use crate::users::{DeleteKey, remove_user};
use crate::{AccessChange, AuthError, Keys, record};

const WHAT: &str = "provisional accounts";

/// The names of what a migration has made, or was about to make.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct ProvisionalAccounts {
    /// Users, which go with all their keys.
    #[prost(string, repeated, tag = "1")]
    pub users: Vec<String>,
    /// Groups.
    #[prost(string, repeated, tag = "2")]
    pub groups: Vec<String>,
    /// Policies.
    #[prost(string, repeated, tag = "3")]
    pub policies: Vec<String>,
    /// The ids of keys that other users have got, each with that user.
    #[prost(btree_map = "string, string", tag = "4")]
    pub keys: BTreeMap<String, String>,
}

impl ProvisionalAccounts {
    /// Returns whether it names nothing.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

#[boxed]
impl Keys {
    /// Returns what is provisional.
    pub async fn provisional_accounts(&self) -> Result<ProvisionalAccounts, AuthError> {
        let row = self.kv.snapshot().await?.get(record::PROVISIONAL).await?;
        Ok(row.map(|row| record::decode(WHAT, &row)).transpose()?.unwrap_or_default())
    }

    /// Replaces the list of what is provisional. What it no longer names stays for good.
    pub async fn set_provisional_accounts(&self, accounts: &ProvisionalAccounts) -> Result<(), AuthError> {
        carry_out(&self.kv, WHAT, accounts).await
    }

    /// Deletes all that is provisional, even the last administrator: the caller has the master key, and can make another.
    pub async fn withdraw_provisional_accounts(&self) -> Result<(), AuthError> {
        let accounts = self.provisional_accounts().await?;
        if accounts.is_empty() {
            return Ok(());
        }
        // Users go first, so that none outlives a policy that denies it something.
        let mut all: Vec<_> = accounts.users.iter().map(|name| Withdrawal::User(name)).collect();
        all.extend(accounts.keys.iter().map(|(id, user)| Withdrawal::Key(DeleteKey { user, id })));
        all.extend(accounts.groups.iter().cloned().map(AccessChange::DeleteGroup).map(Withdrawal::Rights));
        all.extend(accounts.policies.iter().cloned().map(AccessChange::DeletePolicy).map(Withdrawal::Rights));
        for withdrawal in &all {
            match self.revise(WHAT, withdrawal).await.map_err(Error::from) {
                Err(error)
                    if matches!(
                        error.code(),
                        Code::UserNotFound | Code::KeyNotFound | Code::SettingNotFound
                    ) => {}
                withdrawn => withdrawn.map_err(AuthError::Refused)?,
            }
        }
        self.set_provisional_accounts(&ProvisionalAccounts::default()).await
    }
}

#[boxed]
impl Change for ProvisionalAccounts {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<(), AuthError> {
        let key = Bytes::from_static(record::PROVISIONAL);
        match self.is_empty() {
            true => txn.delete(key),
            false => txn.put(key, record::encode(self)),
        }
        Ok(())
    }
}

enum Withdrawal<'a> {
    User(&'a str),
    Key(DeleteKey<'a>),
    Rights(AccessChange),
}

#[boxed]
impl Edit for Withdrawal<'_> {
    type Outcome = ();

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        match self {
            Self::User(name) => remove_user(txn, name).await,
            Self::Key(deletion) => deletion.write(keys, txn).await,
            Self::Rights(change) => change.write(keys, txn).await,
        }
    }
}
