//! From credentials to a principal with its rights.

use std::net::IpAddr;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Mode;
use braid_policy::Rights;
use braid_types::{Code, Error, Reason, Time};
use bytes::Bytes;
use parking_lot::Mutex;

use crate::cache::{Account, OpenedKey};
use crate::loader::Loader;
use crate::record::{self, StoredKey, StoredRevision, StoredRevocations, StoredUser};
use crate::{AuthError, Author, Keys, Principal, Secret};

/// How old the state may be by which a caller is judged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// Up to 10 seconds.
    Cached,
    /// It is read now.
    Latest,
}

/// The data needed to verify an access key's signatures.
#[derive(Debug, Clone)]
pub struct SigningKey {
    /// The secret half.
    pub secret: Secret,
}

fn expired(what: &str, end: Time) -> AuthError {
    let error = Error::new(Code::Unauthenticated, "authorization", format!("{what} expired at {end}"));
    error.with_reason(Reason::CredentialsExpired).into()
}

impl Keys {
    /// Verifies an access key that a caller presents from `address`.
    ///
    /// # Errors
    /// [`AuthError::Unauthenticated`] if there is no such key or the secret is wrong, without saying which.
    #[boxed]
    pub async fn authenticate(
        &self,
        id: &str,
        secret: &str,
        address: Option<IpAddr>,
    ) -> Result<Principal, AuthError> {
        self.check_attempts(id, address)?;
        match self.opened(id, Freshness::Cached).await?.filter(|key| key.secret.is(secret)) {
            Some(key) => self.owner(id, &key).await,
            None => {
                self.note_failure(id, address);
                Err(AuthError::Unauthenticated)
            }
        }
    }

    /// Returns the secret of the key that a caller claims to have signed with.
    ///
    /// # Errors
    /// [`AuthError::Unauthenticated`] if there is no such key.
    #[boxed]
    pub async fn signing_key(&self, id: &str) -> Result<SigningKey, AuthError> {
        if let Some(secret) = self.tokens.temporary_secret(id) {
            return Ok(SigningKey { secret });
        }
        let key = self.opened(id, Freshness::Cached).await?.ok_or(AuthError::Unauthenticated)?;
        Ok(SigningKey { secret: key.secret.clone() })
    }

    /// Returns the caller whose signature with this key was verified. A temporary key needs its session token.
    #[boxed]
    pub async fn signer(&self, id: &str, session_token: Option<&str>) -> Result<Principal, AuthError> {
        if self.tokens.is_temporary(id) {
            return self.temporary_signer(id, session_token).await;
        }
        self.owner(id, &*self.opened(id, Freshness::Cached).await?.ok_or(AuthError::Unauthenticated)?).await
    }

    /// Returns a caller that was authenticated earlier, with its present rights.
    ///
    /// # Errors
    /// One with [`Code::Unauthenticated`] if its credentials have expired or were revoked, or its user is gone or suspended.
    #[boxed]
    pub async fn refresh(&self, principal: &Principal, freshness: Freshness) -> Result<Principal, AuthError> {
        let Some(user_id) = principal.user_id else { return Ok(principal.clone()) };
        let current = self.complete(principal.clone(), Some(user_id), freshness).await?;
        Ok(Principal { rights: current.rights.clone().from_address(principal.rights.address()), ..current })
    }

    /// Returns the present rights of an author.
    ///
    /// # Errors
    /// One with [`Code::Unauthenticated`] if the user is gone or suspended, or its credentials have expired.
    #[boxed]
    pub async fn author(&self, author: &Author) -> Result<Principal, AuthError> {
        let claimed = Principal {
            expires: author.expires,
            ..Principal::in_process(&author.user, self.no_rights.clone())
        };
        self.complete(claimed, Some(author.id), Freshness::Cached).await
    }

    /// Returns a user's present rights. A suspended user has none.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`].
    #[boxed]
    pub async fn rights_of(&self, user: &str) -> Result<Rights, AuthError> {
        let account = self.account(user, Freshness::Latest).await?;
        Ok(account.ok_or_else(|| AuthError::UserNotFound { name: user.to_owned() })?.rights.clone())
    }

    /// Returns the user who has this name now, unless it is suspended.
    #[boxed]
    pub async fn active_user(&self, user: &str) -> Result<Option<Principal>, AuthError> {
        let account = self.account(user, Freshness::Latest).await?.filter(|account| !account.is_suspended);
        Ok(account.map(|account| Principal::of_account(user, &account)))
    }

    async fn owner(&self, id: &str, key: &OpenedKey) -> Result<Principal, AuthError> {
        self.check_key(id, key)?;
        let account = self.account(&key.user, Freshness::Cached).await?.ok_or(AuthError::Unauthenticated)?;
        account.check_active(&key.user)?;
        Ok(Principal {
            key_id: id.to_owned(),
            expires: key.expires,
            key_expires: key.expires,
            ..Principal::of_account(&key.user, &account)
        })
    }

    /// Checks what a token or an earlier check says of a caller, and adds its rights.
    pub(crate) async fn complete(
        &self,
        mut claimed: Principal,
        user_id: Option<u64>,
        freshness: Freshness,
    ) -> Result<Principal, AuthError> {
        self.check_expiry("the credentials", claimed.expires)?;
        self.passed_by_machine(claimed.machine_expiry)
            .map_or(Ok(()), |end| Err(expired("the credentials", end)))?;
        claimed.proof.as_ref().map(|proof| proof.confirm()).transpose()?;
        let mut freshness = freshness;
        if !claimed.key_id.is_empty() {
            let key = self.opened(&claimed.key_id, freshness).await?.filter(|key| key.user == claimed.user);
            let key = key.ok_or(AuthError::Unauthenticated)?;
            self.check_key(&claimed.key_id, &key)?;
            // The revision was read with the key.
            (claimed.key_expires, freshness) = (key.expires, Freshness::Cached);
        }
        let is_same = |account: &Arc<Account>| user_id.is_none_or(|id| id == account.id);
        let account = match self.account(&claimed.user, freshness).await? {
            // The token may be newer than the cache.
            Some(other) if !is_same(&other) || !claimed.is_of_epoch(&other) => {
                self.account(&claimed.user, Freshness::Latest).await?
            }
            found => found,
        };
        let account = account.filter(is_same).ok_or(AuthError::Unauthenticated)?;
        account.check_active(&claimed.user)?;
        if claimed.identity.is_some() && claimed.identity != account.identity {
            return Err(AuthError::Unauthenticated);
        }
        self.check_not_revoked(&claimed, &account).await?;
        let rights = claimed
            .scopes
            .iter()
            .fold(account.rights.clone(), |rights, scope| rights.narrowed(scope.scope()));
        Ok(Principal {
            rights,
            user_id: Some(account.id),
            user_created: account.created,
            epoch: account.revocations.epoch,
            ..claimed
        })
    }

    fn check_key(&self, id: &str, key: &OpenedKey) -> Result<(), AuthError> {
        self.check_expiry("the access key", key.expires)?;
        self.note_use(id, key);
        Ok(())
    }

    fn check_expiry(&self, what: &str, expires: Option<Time>) -> Result<(), AuthError> {
        expires.filter(|end| *end <= self.clock.now()).map_or(Ok(()), |end| Err(expired(what, end)))
    }

    async fn opened(&self, id: &str, freshness: Freshness) -> Result<Option<Arc<OpenedKey>>, AuthError> {
        let now = self.moment();
        if let Some(key) = self.cache.get(id, now).filter(|_| freshness == Freshness::Cached) {
            return Ok(Some(key));
        }
        let keys = [record::key(id), Bytes::from_static(record::REVISION)];
        let values = self.kv.snapshot().await?.get_many(&keys).await?;
        self.cache.note_revision(StoredRevision::decode_value(values[1].as_deref())?.number, now);
        let Some(value) = &values[0] else {
            self.cache.remove(id);
            return Ok(None);
        };
        let stored = StoredKey::decode_value(id, value)?;
        let (secret, expires) = (self.ring.unseal(id, &stored)?, stored.expires());
        let key = Arc::new(OpenedKey { user: stored.user, secret, expires, is_noted: false.into() });
        self.cache.insert(id, Arc::clone(&key), now);
        Ok(Some(key))
    }

    pub(crate) async fn account(
        &self,
        user: &str,
        freshness: Freshness,
    ) -> Result<Option<Arc<Account>>, AuthError> {
        let now = self.moment();
        let known = self.cache.revision(now).filter(|_| freshness == Freshness::Cached);
        if let Some(account) = known.and_then(|revision| self.cache.account(user, revision)) {
            return Ok(Some(account));
        }
        let txn = self.kv.begin(Mode::Optimistic).await?;
        let keys = [record::user(user), Bytes::from_static(record::REVISION), record::revocations(user)];
        let values = txn.get_many(&keys).await?;
        let revision = StoredRevision::decode_value(values[1].as_deref())?.number;
        self.cache.note_revision(revision, now);
        let Some(value) = &values[0] else { return Ok(None) };
        if let Some(account) = self.cache.account(user, revision) {
            return Ok(Some(account));
        }
        let stored = StoredUser::decode_value(user, value)?;
        let rights = Loader::default().rights(&*txn, &self.cache, user, &stored).await?;
        let account = Arc::new(Account {
            id: stored.id,
            created: stored.created(),
            identity: stored.identity().map(Arc::from),
            rights,
            is_suspended: stored.is_suspended,
            revocations: StoredRevocations::decode_value(stored.id, values[2].as_deref())?,
            valid_tokens: Mutex::default(),
            revision,
        });
        self.cache.insert_account(user, Arc::clone(&account));
        Ok(Some(account))
    }
}
