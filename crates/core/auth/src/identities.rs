//! Which user an identity is. An identity is an issuer and a `sub`, or a CA and a subject.
//!
//! An index leads from an identity to its user. Older versions made a user for each name of an identity, so a row can list
//! several. The next sign-in chooses the one that those versions would have chosen, for good.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_kv::{ScanOptions, Transaction};
use braid_types::{Code, Error};
use bytes::Bytes;

use crate::access::{Edit, save_user};
use crate::external::set_claimed_groups;
use crate::loader::{Users, find_users, load_user};
use crate::record::{self, Link, StoredNames, StoredUser};
use crate::tokens::end_all_tokens;
use crate::users::{MAX_LISTED, remove_user};
use crate::{AuthError, Keys};

/// Maximum number of identities that one transaction indexes.
const INDEXED_AT_ONCE: usize = if cfg!(test) { 2 } else { 50_000 };

impl Keys {
    /// Releases a user from its identity, and ends its sessions and tokens. The next identity that signs in under its name becomes this user.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`]; a refusal if it has only access keys, or is the last administrator.
    #[boxed]
    pub async fn unbind_user(&self, name: &str) -> Result<(), AuthError> {
        self.revise(name, &UnbindUser(name)).await
    }

    /// Gives a user the identity of the user `from`, and deletes that one. The user's sessions and tokens end.
    ///
    /// # Errors
    /// As [`Self::unbind_user`]; a refusal if `from` has no identity.
    #[boxed]
    pub async fn rebind_user(&self, name: &str, from: &str) -> Result<(), AuthError> {
        self.revise(name, &RebindUser { name, from }).await
    }
}

/// Returns the users of each identity. It reads all users.
pub(crate) async fn all_identities(txn: &dyn Transaction) -> Result<BTreeMap<String, Users>, AuthError> {
    let (mut rest, mut all) = (record::user_range(""), BTreeMap::<String, Users>::new());
    loop {
        let page = txn.scan(&rest, ScanOptions::first(MAX_LISTED)).await?;
        let Some((last, _)) = page.last() else { return Ok(all) };
        rest = rest.after(last);
        for (key, value) in &page {
            let name = record::parse_user(key)?;
            let user = StoredUser::decode_value(&name, value)?;
            if let Some(identity) = user.identity().map(str::to_owned) {
                all.entry(identity).or_default().push((name, user));
            }
        }
    }
}

/// Adds to the index the users that an older version has made. Returns whether it is complete.
pub(crate) async fn index_users(txn: &mut dyn Transaction) -> Result<bool, AuthError> {
    let all: Vec<_> = all_identities(txn).await?.into_iter().collect();
    let mut written = 0;
    for part in all.chunks(MAX_LISTED) {
        let keys: Vec<Bytes> = part.iter().map(|(identity, _)| record::identity(identity)).collect();
        let values = txn.get_many(&keys).await?;
        for (((_, users), key), value) in part.iter().zip(keys).zip(values) {
            let (mut row, mut has_grown) = (StoredNames::decode_value(value.as_deref())?, false);
            for (name, _) in users {
                has_grown |= row.add(name);
            }
            if !has_grown {
                continue;
            }
            if written == INDEXED_AT_ONCE {
                return Ok(false);
            }
            row.save(txn, key);
            written += 1;
        }
    }
    Ok(true)
}

/// Returns the row of an identity, and those of its users that still have the identity.
pub(crate) async fn users_of(
    txn: &dyn Transaction,
    identity: &str,
) -> Result<(StoredNames, Users), AuthError> {
    let row = StoredNames::load(txn, &record::identity(identity)).await?;
    let mut users = find_users(txn, &row.names).await?;
    users.retain(|(_, user)| user.identity() == Some(identity));
    Ok((row, users))
}

/// Removes a user from the index.
pub(crate) async fn unindex(
    txn: &mut dyn Transaction,
    name: &str,
    user: &StoredUser,
) -> Result<(), AuthError> {
    let Some(identity) = user.identity() else { return Ok(()) };
    StoredNames::remove(txn, record::identity(identity), name).await
}

/// Completes the index.
pub(crate) struct IndexUsers;

#[boxed]
impl Edit for IndexUsers {
    type Outcome = ();

    const NEEDS_INDEX: bool = true;
    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, _: &Keys, _: &mut dyn Transaction) -> Result<(), AuthError> {
        Ok(())
    }
}

struct UnbindUser<'a>(&'a str);

#[boxed]
impl Edit for UnbindUser<'_> {
    type Outcome = ();

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let before = release(keys, txn, self.0).await?;
        let mut user = before.clone();
        (user.origin, user.certificate) = (record::UNBOUND.to_owned(), String::new());
        save_user(txn, self.0, &before, &user);
        Ok(())
    }
}

struct RebindUser<'a> {
    name: &'a str,
    from: &'a str,
}

#[boxed]
impl Edit for RebindUser<'_> {
    type Outcome = ();

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let (name, from) = (self.name, self.from);
        if name == from {
            let message = format!("user '{name}' already has its own identity: name another user");
            return Err(Error::new(Code::InvalidArgument, name, message).into());
        }
        let other = load_user(txn, from).await?;
        let Some(identity) = other.identity() else {
            let message =
                format!("user '{from}' has no identity: it must first sign in by OIDC or with a certificate");
            return Err(Error::new(Code::PreconditionFailed, from, message).into());
        };
        let before = release(keys, txn, name).await?;
        remove_user(txn, from).await?;

        let key = record::identity(identity);
        let mut row = StoredNames::load(txn, &key).await?;
        row.add(name);
        name.clone_into(&mut row.chosen);
        row.save(txn, key);

        let mut user = before.clone();
        user.origin.clone_from(&other.origin);
        user.certificate.clone_from(&other.certificate);
        user.claimed_seconds = other.claimed_seconds;
        let claimed: Vec<Link> = other.groups.iter().filter(|link| link.is_claimed).cloned().collect();
        set_claimed_groups(name, &mut user, claimed)?;
        user.unconfirmed_groups.clone_from(&other.unconfirmed_groups);
        save_user(txn, name, &before, &user);
        Ok(())
    }
}

/// Takes a user out of the index and ends its tokens, before it gets another origin. Returns its record.
async fn release(keys: &Keys, txn: &mut dyn Transaction, name: &str) -> Result<StoredUser, AuthError> {
    let user = load_user(txn, name).await?;
    if user.origin.is_empty() {
        let message = format!(
            "user '{name}' has never signed in by OIDC or with a certificate, so it has no identity to change"
        );
        return Err(Error::new(Code::PreconditionFailed, name, message).into());
    }
    end_all_tokens(keys, txn, name, &user).await?;
    unindex(txn, name, &user).await?;
    Ok(user)
}
