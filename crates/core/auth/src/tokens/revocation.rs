//! Ending sessions and tokens before their time.
//!
//! One token is ended by a mark in its row, and all of a user's by a new epoch. Both raise the revision, so other nodes notice
//! them as they notice a changed permission. The epoch is cached with the user. Rows are read once for each token and
//! revision, and only for a token that ends no later than a revoked one: no token outlasts those that it was made from.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_kv::{ScanOptions, Transaction};
use braid_types::{Code, Error, RepositoryName};
use bytes::Bytes;

use super::refused;
use crate::access::Edit;
use crate::cache::Account;
use crate::loader::{find_user, load_user};
use crate::record::{self, StoredRevocations, StoredToken, StoredUser};
use crate::{AuthError, Keys, MAX_LISTED, Principal};

const REVOKED: &str = "the session or token was revoked, or its user has signed out";

impl Keys {
    /// Ends a session or a token of a user, and those that were made from it.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`]; one with [`Code::KeyNotFound`] if the user has no such token.
    #[boxed]
    pub async fn revoke_token(&self, user: &str, id: &str) -> Result<(), AuthError> {
        self.revise("token", &RevokeToken { user, id }).await
    }

    /// Ends all sessions and tokens of a user, also those that are not listed.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`].
    #[boxed]
    pub async fn revoke_all_tokens(&self, user: &str) -> Result<(), AuthError> {
        self.revise("tokens", &RevokeAllTokens(user)).await
    }

    /// Ends a bearer token, and those that were made from it. Returns who held it; `None` if it was not valid.
    ///
    #[boxed]
    pub async fn sign_out(&self, token: &str) -> Result<Option<Principal>, AuthError> {
        let holder = match self.bearer(token).await.map_err(Error::from) {
            Err(invalid) if invalid.code() == Code::Unauthenticated => return Ok(None),
            holder => holder?,
        };
        self.revise("session", &SignOut(&holder)).await?;
        Ok(Some(holder))
    }

    /// Refuses a caller whose token is revoked, or was made from one that is.
    pub(crate) async fn check_not_revoked(
        &self,
        holder: &Principal,
        account: &Account,
    ) -> Result<(), AuthError> {
        if !holder.is_of_epoch(account) {
            return Err(refused(REVOKED));
        }
        let is_valid = holder.tokens.is_empty()
            || holder.expires.is_some_and(|end| end.seconds > account.revocations.until_seconds)
            || account.valid_tokens.lock().contains(holder.token_id());
        if is_valid { Ok(()) } else { self.look_up_token(holder, account).await }
    }

    #[boxed]
    async fn look_up_token(&self, holder: &Principal, account: &Account) -> Result<(), AuthError> {
        let txn = self.reads().await?;
        if !revoked_among(&*txn, &holder.user, holder.tokens.clone()).await?.is_empty() {
            return Err(refused(REVOKED));
        }
        account.note_valid_token(holder.token_id());
        Ok(())
    }
}

impl Principal {
    /// Returns whether it has no token, or one of its user's present epoch.
    pub(crate) fn is_of_epoch(&self, account: &Account) -> bool {
        self.tokens.is_empty() || self.epoch == account.revocations.epoch
    }
}

/// Returns those of a user's tokens that were revoked alone, in one request.
pub(super) async fn revoked_among(
    txn: &dyn Transaction,
    user: &str,
    mut ids: Vec<String>,
) -> Result<HashSet<String>, AuthError> {
    let mut revoked = HashSet::new();
    if ids.is_empty() {
        return Ok(revoked);
    }
    ids.sort_unstable();
    ids.dedup();
    let keys: Vec<Bytes> = ids.iter().map(|id| record::token(user, id)).collect();
    let values = txn.get_many(&keys).await?;
    for (id, value) in ids.into_iter().zip(values) {
        if let Some(value) = value
            && StoredToken::decode_value(&value)?.is_revoked
        {
            revoked.insert(id);
        }
    }
    Ok(revoked)
}

/// Ends all tokens of a user. The transaction must hold the revision.
pub(crate) async fn end_all_tokens(
    keys: &Keys,
    txn: &mut dyn Transaction,
    name: &str,
    user: &StoredUser,
) -> Result<(), AuthError> {
    let mut revocations = StoredRevocations::load(txn, name, user.id).await?;
    (revocations.epoch, revocations.until_seconds) = (keys.new_id(), 0);
    revocations.save(txn, name);
    Ok(())
}

/// Ends the tokens that are limited to this very repository, and returns whether there were any. The transaction must hold the revision.
pub(crate) async fn end_tokens_on(
    txn: &mut dyn Transaction,
    repository: &RepositoryName,
) -> Result<bool, AuthError> {
    let (mut rest, mut has_ended) = (record::token_range(), false);
    loop {
        let page = txn.scan(&rest, ScanOptions::first(MAX_LISTED)).await?;
        let Some((last, _)) = page.last() else { return Ok(has_ended) };
        rest = rest.after(last);
        for (key, value) in &page {
            let token = StoredToken::decode_value(value)?;
            if token.is_revoked || !token.scopes.iter().any(|scope| scope.repository == repository.as_str()) {
                continue;
            }
            let (name, id) = record::parse_token(key);
            if let Some(user) = find_user(txn, &name).await? {
                end_token(txn, (&name, &user), &id, token).await?;
                has_ended = true;
            }
        }
    }
}

/// Marks a token as revoked, if it is the user's.
async fn end_token(
    txn: &mut dyn Transaction,
    (name, user): (&str, &StoredUser),
    id: &str,
    mut token: StoredToken,
) -> Result<(), AuthError> {
    if token.user_id != user.id {
        return Ok(());
    }
    let mut revocations = StoredRevocations::load(txn, name, user.id).await?;
    revocations.until_seconds = revocations.until_seconds.max(token.expires_seconds);
    revocations.save(txn, name);
    token.is_revoked = true;
    token.save(txn, name, id);
    Ok(())
}

struct RevokeToken<'a> {
    user: &'a str,
    id: &'a str,
}

#[boxed]
impl Edit for RevokeToken<'_> {
    type Outcome = ();

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, _: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let (name, id) = (self.user, self.id);
        let user = load_user(txn, name).await?;
        let Some(token) = StoredToken::load(txn, name, id).await? else {
            // The id is not quoted, because it may be the token itself.
            let message = format!(
                "user '{name}' has no session or token with that id: `braid token list` shows the ids, and \
                 `braid token revoke --all` also ends those that it does not list"
            );
            return Err(Error::new(Code::KeyNotFound, name, message).into());
        };
        end_token(txn, (name, &user), id, token).await
    }
}

struct RevokeAllTokens<'a>(&'a str);

#[boxed]
impl Edit for RevokeAllTokens<'_> {
    type Outcome = ();

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let user = load_user(txn, self.0).await?;
        end_all_tokens(keys, txn, self.0, &user).await
    }
}

struct SignOut<'a>(&'a Principal);

#[boxed]
impl Edit for SignOut<'_> {
    type Outcome = ();

    const KEEPS_ADMINISTRATOR: bool = false;

    async fn write(&self, keys: &Keys, txn: &mut dyn Transaction) -> Result<(), AuthError> {
        let (name, id) = (self.0.user.as_str(), self.0.token_id());
        let user = load_user(txn, name).await?;
        let token = StoredToken::load(txn, name, id).await?.unwrap_or_else(|| keys.stored_token(self.0));
        end_token(txn, (name, &user), id, token).await
    }
}
