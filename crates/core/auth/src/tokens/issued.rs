//! The sessions and tokens that were handed out: storing, listing and forgetting them.

use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Outcome, ScanOptions, Transaction};
use braid_policy::Grant;
use braid_types::Time;

use super::revocation::revoked_among;
use super::{ID_BYTES, Session, TemporaryCredentials, token_id};
use crate::change::{Change, carry_out};
use crate::loader::load_user;
use crate::record::{self, StoredGrant, StoredRevocations, StoredToken};
use crate::users::keys_of;
use crate::{AuthError, Freshness, Keys, MAX_LISTED, Part, Principal, Span};

/// Time for which a row outlasts its token, so that a revocation also holds on a node whose clock is behind.
const MARGIN: Duration = Duration::from_secs(3600);

/// A session or a token, without its secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenInfo {
    /// Its id.
    pub id: String,
    /// Creation time.
    pub created: Time,
    /// The time from which it is refused.
    pub expires: Time,
    /// The access key that it was made from; empty if there is none.
    pub key_id: String,
    /// The session or token that it was made from; empty if there is none.
    pub parent_id: String,
    /// What narrows it; nothing for a session.
    pub scopes: Vec<Grant>,
    /// The IP address that asked for it; empty if that is not known.
    pub address: String,
}

impl Keys {
    /// Returns an id for [`Self::issue_token`].
    pub fn new_token_id(&self) -> String {
        token_id(self.clock.now().seconds, &self.random.bytes::<ID_BYTES>())
    }

    /// Starts a session for a caller that has just signed in. Returns it with its holder.
    #[boxed]
    pub async fn issue_session(&self, principal: &Principal) -> Result<(Session, Principal), AuthError> {
        // With a cached epoch, the session could have ended before it begins.
        let mut holder = self.refresh(principal, Freshness::Latest).await?;
        holder.tokens.push(self.new_token_id());
        let session = self.begin_session(&holder);
        holder.expires = Some(session.expires);
        // Users must be able to sign in and read while the store takes no writes. Such a session is not listed, but can be ended.
        if self.kv.writable().is_ok() {
            self.save_token(&holder).await?;
        }
        Ok((session, holder))
    }

    /// Creates [temporary credentials](Self::temporary_credentials) that are listed, and can be revoked by `id`.
    #[boxed]
    pub async fn issue_token(
        &self,
        maker: &Principal,
        id: &str,
        scope: Grant,
        lifetime: Option<Duration>,
    ) -> Result<TemporaryCredentials, AuthError> {
        let mut holder = maker.clone();
        holder.tokens.push(id.to_owned());
        let made = self.temporary_credentials(&holder, scope.clone(), lifetime)?;
        holder.scopes.push(scope);
        holder.expires = Some(made.bearer.expires);
        self.save_token(&holder).await?;
        Ok(made)
    }

    /// Lists those sessions and tokens of a user that are still valid, oldest first.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`].
    #[boxed]
    pub async fn tokens_of(&self, user: &str, span: Span<'_>) -> Result<Part<TokenInfo>, AuthError> {
        let (txn, now) = (self.reads().await?, self.clock.now());
        let user_id = load_user(&*txn, user).await?.id;
        let epoch = StoredRevocations::load(&*txn, user, user_id).await?.epoch;
        let keys = keys_of(&*txn, user).await?;
        let is_valid = |token: &StoredToken| {
            (token.user_id, token.epoch, token.is_revoked) == (user_id, epoch, false)
                && now.seconds < token.expires_seconds
                && (token.key_id.is_empty() || keys.iter().any(|(id, _)| *id == token.key_id))
        };
        let mut rest =
            KeyRange::prefix(&record::token(user, span.prefix)).after(&record::token(user, span.after));
        let (limit, mut items) = (span.limit.min(MAX_LISTED), Vec::new());
        while items.len() <= limit {
            let page = txn.scan(&rest, ScanOptions::first(MAX_LISTED)).await?;
            let Some((last, _)) = page.last() else { break };
            rest = rest.after(last);
            let (mut found, mut ancestors) = (Vec::new(), Vec::new());
            for (key, value) in &page {
                let token = StoredToken::decode_value(value)?;
                if is_valid(&token) {
                    ancestors.extend_from_slice(&token.ancestors);
                    found.push((record::name_after(&record::token(user, ""), key)?, token));
                }
            }
            let revoked = revoked_among(&*txn, user, ancestors).await?;
            for (id, token) in found {
                if !token.ancestors.iter().any(|ancestor| revoked.contains(ancestor)) {
                    items.push(info(id, token)?);
                }
            }
        }
        let more = items.len() > limit;
        items.truncate(limit);
        Ok(Part { items, more })
    }

    /// Returns whether [`Self::forget_expired_tokens`] has anything to do.
    #[boxed]
    pub async fn has_expired_tokens(&self) -> Result<bool, AuthError> {
        let expired = record::expired_range(self.clock.now().minus(MARGIN));
        Ok(!self.kv.snapshot().await?.scan(&expired, ScanOptions::first(1).keys_only()).await?.is_empty())
    }

    /// Deletes the rows of the tokens that have expired by `now`. A time that is ahead would make revoked ones valid again.
    #[boxed]
    pub async fn forget_expired_tokens(&self, now: Time) -> Result<(), AuthError> {
        let mut rest = record::expired_range(now.minus(MARGIN));
        loop {
            let mut txn = self.reads().await?;
            let rows = txn.scan(&rest, ScanOptions::first(MAX_LISTED).keys_only()).await?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            rest = rest.after(last);
            for (key, _) in rows {
                txn.delete(record::token_of_expiry(&key));
                txn.delete(key);
            }
            match txn.commit().await {
                Outcome::Committed(_) => {}
                // Another process is doing the same, or the next call finds what is left.
                Outcome::Conflict(_) | Outcome::Unknown(_) => return Ok(()),
                Outcome::Refused(error) => return Err(error.into()),
            }
        }
    }

    /// Returns the record of the token that `holder` has.
    pub(super) fn stored_token(&self, holder: &Principal) -> StoredToken {
        StoredToken {
            user_id: holder.user_id.unwrap_or_default(),
            epoch: holder.epoch,
            created_seconds: self.clock.now().seconds,
            expires_seconds: holder.expires.unwrap_or_default().seconds,
            key_id: holder.key_id.clone(),
            ancestors: holder.tokens[..holder.tokens.len().saturating_sub(1)].to_vec(),
            scopes: holder.scopes.iter().map(StoredGrant::new).collect(),
            address: holder.rights.address().map(|address| address.to_string()).unwrap_or_default(),
            is_revoked: false,
        }
    }

    async fn save_token(&self, holder: &Principal) -> Result<(), AuthError> {
        let save = SaveToken { user: &holder.user, id: holder.token_id(), token: self.stored_token(holder) };
        carry_out(&self.kv, "token", &save).await
    }
}

fn info(id: String, mut token: StoredToken) -> Result<TokenInfo, AuthError> {
    Ok(TokenInfo {
        id,
        created: Time::from_seconds(token.created_seconds),
        expires: Time::from_seconds(token.expires_seconds),
        key_id: token.key_id,
        parent_id: token.ancestors.pop().unwrap_or_default(),
        scopes: token.scopes.iter().map(StoredGrant::grant).collect::<Result<_, _>>()?,
        address: token.address,
    })
}

struct SaveToken<'a> {
    user: &'a str,
    id: &'a str,
    token: StoredToken,
}

#[boxed]
impl Change for SaveToken<'_> {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, again: bool) -> Result<(), AuthError> {
        // What an earlier attempt wrote may have been revoked since.
        if !again || StoredToken::load(txn, self.user, self.id).await?.is_none() {
            self.token.save(txn, self.user, self.id);
        }
        Ok(())
    }
}
