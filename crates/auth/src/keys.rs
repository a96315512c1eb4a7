//! Creation and verification of access keys.

#[cfg(test)]
mod tests;

use std::sync::Arc;

use async_trait::async_trait;
use braid_kv::{Kv, Transaction};
use braid_types::{Clock, Random};
use bytes::Bytes;

use crate::cache::{KeyCache, OpenedKey};
use crate::change::{Change, carry_out};
use crate::key_ring::KeyRing;
use crate::record::{self, StoredKey, StoredUser};
use crate::secret::random_key_id;
use crate::{AuthError, MasterKey, Secret};

/// The name of the first administrator.
const FIRST_ADMIN_USER: &str = "admin";

/// Maximum length of a user name, in bytes.
const USER_BYTES: usize = 255;

/// All access keys of an installation.
pub struct Keys {
    pub(crate) kv: Arc<dyn Kv>,
    ring: KeyRing,
    pub(crate) clock: Arc<dyn Clock>,
    random: Arc<dyn Random>,
    pub(crate) cache: KeyCache,
}

/// A new access key. It is returned only once: the secret cannot be read again.
#[derive(Debug, Clone)]
pub struct NewKey {
    /// The public half: `AKIAJ`, 14 upper-case letters or digits, `Q`.
    pub id: String,
    /// The secret half.
    pub secret: Secret,
}

/// An authenticated caller.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Principal {
    /// The user's name: 1 to 255 bytes without control characters.
    pub user: String,
    /// The access key that was used.
    pub key_id: String,
}

/// The data needed to verify an access key's signatures.
#[derive(Debug, Clone)]
pub struct SigningKey {
    /// The key's owner.
    pub principal: Principal,
    /// The secret half.
    pub secret: Secret,
}

impl Keys {
    /// Opens the keys in `kv`, sealed under `master`. The first use of a store binds it to its master key.
    ///
    /// # Errors
    /// [`AuthError::WrongMasterKey`] if the store is bound to another master key; the process must not start
    /// then.
    pub async fn open(
        kv: Arc<dyn Kv>,
        master: &MasterKey,
        clock: Arc<dyn Clock>,
        random: Arc<dyn Random>,
    ) -> Result<Self, AuthError> {
        let ring = KeyRing::open(&kv, master, Arc::clone(&random)).await?;
        Ok(Self { kv, ring, clock, random, cache: KeyCache::default() })
    }

    /// Returns the name of the installation. It is the same on all nodes and survives a rotation of the
    /// master key.
    pub fn installation(&self) -> &str {
        &self.ring.installation
    }

    /// Seals all stored secrets under the first master key, in one transaction. Returns their number.
    pub async fn reseal(&self) -> Result<usize, AuthError> {
        self.ring.reseal(&self.kv).await
    }

    /// Creates a key for `user`, and the user too if it does not exist.
    pub async fn create(&self, user: &str) -> Result<NewKey, AuthError> {
        check_user(user)?;
        let key = self.new_key();
        self.put_new(user, &key, Marker::Mine).await?;
        Ok(key)
    }

    /// Creates the key of the first administrator, unless a key was ever created before. Of concurrent
    /// callers on any number of nodes, only one receives a key.
    pub async fn create_first_admin(&self) -> Result<Option<NewKey>, AuthError> {
        let key = self.new_key();
        let first = self.put_new(FIRST_ADMIN_USER, &key, Marker::Only).await?;
        Ok(first.then_some(key))
    }

    /// Creates the installation's first key, for `user`: `given`, or a random one.
    ///
    /// # Errors
    /// [`AuthError::AlreadySetUp`] if a key was ever created before; [`AuthError::InvalidKey`] if the given
    /// key is invalid.
    pub async fn set_up(&self, user: &str, given: Option<NewKey>) -> Result<NewKey, AuthError> {
        check_user(user)?;
        let key = given.unwrap_or_else(|| self.new_key());
        check_key(&key)?;
        match self.put_new(user, &key, Marker::Only).await? {
            true => Ok(key),
            false => Err(AuthError::AlreadySetUp),
        }
    }

    /// Returns whether a key was ever created.
    pub async fn is_set_up(&self) -> Result<bool, AuthError> {
        Ok(self.kv.snapshot().await?.get(record::FIRST_ADMIN).await?.is_some())
    }

    async fn put_new(&self, user: &str, key: &NewKey, marker: Marker) -> Result<bool, AuthError> {
        let created = StoredUser::new(self.clock.now()).encode_value();
        let change = PutNew { keys: self, user, key, created: &created, marker };
        carry_out(&self.kv, user, &change).await
    }

    /// Verifies an access key and returns its principal.
    ///
    /// # Errors
    /// [`AuthError::Unauthenticated`] if there is no such key or the secret is wrong, without saying which.
    pub async fn authenticate(&self, id: &str, secret: &str) -> Result<Principal, AuthError> {
        let key = self.opened(id).await?.ok_or(AuthError::Unauthenticated)?;
        if !key.secret.is(secret) {
            return Err(AuthError::Unauthenticated);
        }
        Ok(Principal { user: key.user.clone(), key_id: id.to_owned() })
    }

    /// Checks that a caller who was authenticated earlier still has the key.
    ///
    /// # Errors
    /// [`AuthError::Unauthenticated`] if the key is gone, or is another user's.
    pub async fn confirm(&self, principal: &Principal) -> Result<(), AuthError> {
        let key = self.opened(&principal.key_id).await?;
        key.filter(|key| key.user == principal.user).map(drop).ok_or(AuthError::Unauthenticated)
    }

    /// Returns the key that a caller claims to have signed with, to verify the signature.
    ///
    /// # Errors
    /// [`AuthError::Unauthenticated`] if there is no such key.
    pub async fn signing_key(&self, id: &str) -> Result<SigningKey, AuthError> {
        let key = self.opened(id).await?.ok_or(AuthError::Unauthenticated)?;
        let principal = Principal { user: key.user.clone(), key_id: id.to_owned() };
        Ok(SigningKey { principal, secret: key.secret.clone() })
    }

    async fn opened(&self, id: &str) -> Result<Option<Arc<OpenedKey>>, AuthError> {
        let now = self.clock.now();
        if let Some(key) = self.cache.get(id, now) {
            return Ok(Some(key));
        }
        let Some(value) = self.kv.snapshot().await?.get(&record::key(id)).await? else {
            return Ok(None);
        };
        let key = Arc::new(self.unseal(id, &value)?);
        self.cache.insert(id, Arc::clone(&key), now);
        Ok(Some(key))
    }

    pub(crate) fn new_key(&self) -> NewKey {
        NewKey { id: random_key_id(&*self.random), secret: Secret::random(&*self.random) }
    }

    /// Writes the records of a new key.
    pub(crate) async fn put(
        &self,
        txn: &mut dyn Transaction,
        user: &str,
        key: &NewKey,
    ) -> Result<(), AuthError> {
        let sealed = self.ring.seal(txn, user, key).await?;
        record::put_key(txn, &key.id, &StoredKey::new(user, sealed, self.clock.now()));
        Ok(())
    }

    fn unseal(&self, id: &str, value: &[u8]) -> Result<OpenedKey, AuthError> {
        let stored = StoredKey::decode_value(id, value)?;
        Ok(OpenedKey { secret: self.ring.unseal(id, &stored)?, user: stored.user })
    }
}

/// Handling of the marker which records that a key was created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Marker {
    /// Writes the marker if it is absent.
    Mine,
    /// Creates the key only if the marker is absent.
    Only,
}

/// Writes a new key, and its user if that does not exist.
struct PutNew<'a> {
    user: &'a str,
    key: &'a NewKey,
    keys: &'a Keys,
    created: &'a Bytes,
    marker: Marker,
}

#[async_trait]
impl Change for PutNew<'_> {
    type Answer = bool;

    async fn attempt(&self, txn: &mut dyn Transaction, _: bool) -> Result<bool, AuthError> {
        let (marker, user) = (Bytes::from_static(record::FIRST_ADMIN), record::user(self.user));
        match txn.get(&marker).await? {
            Some(first) if self.marker == Marker::Only && first != self.key.id.as_bytes() => {
                return Ok(false);
            }
            Some(_) => {}
            None => txn.insert(marker, Bytes::copy_from_slice(self.key.id.as_bytes())),
        }
        match txn.get(&user).await? {
            Some(_) => txn.lock(user),
            None => txn.insert(user, self.created.clone()),
        }
        self.keys.put(txn, self.user, self.key).await?;
        Ok(true)
    }
}

pub(crate) fn check_user(name: &str) -> Result<(), AuthError> {
    if name.is_empty() || name.len() > USER_BYTES || name.chars().any(char::is_control) {
        return Err(AuthError::InvalidUser { name: name.to_owned(), limit: USER_BYTES });
    }
    Ok(())
}

/// Validates a key supplied by the caller. Clients that sign requests reject shorter or longer ids.
fn check_key(key: &NewKey) -> Result<(), AuthError> {
    let plain = |text: &str| text.bytes().all(|byte| byte.is_ascii_graphic());
    let id = (3..=20).contains(&key.id.len()) && key.id.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let secret = (8..=255).contains(&key.secret.expose().len()) && plain(key.secret.expose());
    if id && secret {
        return Ok(());
    }
    Err(AuthError::InvalidKey { id: key.id.clone() })
}
