//! The store of users, keys and rights, and the first access keys in it.

#[cfg(test)]
mod tests;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Kv, Transaction, scan_all};
use braid_policy::Rights;
use braid_types::{Clock, Random, Time};
use bytes::Bytes;

use crate::attempts::Attempts;
use crate::cache::Cache;
use crate::change::{Change, carry_out};
use crate::key_ring::KeyRing;
use crate::last_use::Uses;
use crate::loader::find_user;
use crate::record::{self, StoredKey, StoredRights, StoredUser};
use crate::secret::random_key_id;
use crate::tokens::Tokens;
use crate::{AuthError, MasterKey, Secret};

/// The name of the first administrator.
pub const FIRST_ADMIN_USER: &str = "admin";

/// Maximum length of a user name, in bytes.
const USER_BYTES: usize = 255;

/// All access keys of an installation, their users, and the rights of those.
pub struct Keys {
    pub(crate) kv: Arc<dyn Kv>,
    pub(crate) ring: KeyRing,
    pub(crate) tokens: Tokens,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) machine_clock: Option<crate::machine_expiry::MachineClock>,
    pub(crate) random: Arc<dyn Random>,
    pub(crate) cache: Cache,
    pub(crate) attempts: Attempts,
    pub(crate) uses: Uses,
    pub(crate) no_rights: Rights,
}

/// A new access key. It is returned only once: the secret cannot be read again.
#[derive(Debug, Clone)]
pub struct NewKey {
    /// The public half: `AKIAJ`, 14 upper-case letters or digits, `Q`.
    pub id: String,
    /// The secret half.
    pub secret: Secret,
}

impl Keys {
    /// Opens the keys in `kv`, sealed under `master`. The first use of a store binds it to its master key.
    ///
    /// # Errors
    /// [`AuthError::WrongMasterKey`] if the store is bound to another master key; the process must not start
    /// then.
    #[boxed]
    pub async fn open(
        kv: Arc<dyn Kv>,
        master: &MasterKey,
        random: Arc<dyn Random>,
    ) -> Result<Self, AuthError> {
        let ring = KeyRing::open(&kv, master, Arc::clone(&random)).await?;
        let tokens = Tokens::new(&master.derive_all("sessions"), &master.derive_all("temporary keys"));
        let clock = kv.clock();
        let (cache, attempts, uses) = Default::default();
        Ok(Self {
            kv,
            ring,
            tokens,
            clock,
            machine_clock: None,
            random,
            cache,
            attempts,
            uses,
            no_rights: Rights::new([]),
        })
    }

    /// Returns the time of the key-value store, by which keys and tokens expire.
    pub fn store_time(&self) -> Time {
        self.clock.now()
    }

    /// Returns for how long that clock has stood still, if it does.
    pub fn store_time_standing_for(&self) -> Option<std::time::Duration> {
        self.clock.standing_for()
    }

    /// Returns a sentence if the key-value store takes no writes, and one for each of its settings that can lose acknowledged changes.
    pub fn store_warnings(&self) -> Vec<String> {
        let refusal = self.kv.writable().err().map(|error| format!("this server cannot write: {error}"));
        refusal.into_iter().chain(self.kv.warnings()).collect()
    }

    /// Returns the name of the installation. It is the same on all nodes and survives a rotation of the
    /// master key.
    pub fn installation(&self) -> &str {
        &self.ring.installation
    }

    /// Seals all stored secrets under the first master key, in one transaction. Returns the number of access keys.
    #[boxed]
    pub async fn reseal(&self) -> Result<usize, AuthError> {
        self.ring.reseal(&self.kv).await
    }

    /// Returns a known text that is sealed under the master key in use. It identifies that key, and reveals nothing about it.
    #[boxed]
    pub async fn key_check(&self) -> Result<Vec<u8>, AuthError> {
        Ok(self.kv.snapshot().await?.get(record::CHECK).await?.unwrap_or_default().to_vec())
    }

    /// Creates a key for `user`, and the user too if it does not exist, with the role admin.
    ///
    /// # Errors
    /// [`AuthError::Suspended`].
    #[boxed]
    pub async fn create(&self, user: &str) -> Result<NewKey, AuthError> {
        check_user(user)?;
        let key = self.new_key();
        self.put_new(user, StoredRights::of_administrator(), &key, Marker::Mine).await?;
        Ok(key)
    }

    /// Gives an existing user a key of another system. The installation then counts as set up.
    ///
    /// # Errors
    /// [`AuthError::UserNotFound`], [`AuthError::Suspended`].
    #[boxed]
    pub async fn import_key(&self, user: &str, key: &NewKey) -> Result<(), AuthError> {
        self.user(user).await?;
        self.put_new(user, StoredRights::default(), key, Marker::Mine).await.map(drop)
    }

    /// Creates the key of the first administrator, unless a key was ever created before. Of concurrent
    /// callers on any number of nodes, only one receives a key.
    #[boxed]
    pub async fn create_first_admin(&self) -> Result<Option<NewKey>, AuthError> {
        let key = self.new_key();
        Ok(self.set_up(&key).await?.then_some(key))
    }

    /// Like [`create_first_admin`](Self::create_first_admin), with a given key. Returns whether it was created.
    ///
    /// # Errors
    /// [`AuthError::InvalidKey`].
    #[boxed]
    pub async fn set_up(&self, key: &NewKey) -> Result<bool, AuthError> {
        key.check()?;
        self.put_new(FIRST_ADMIN_USER, StoredRights::of_administrator(), key, Marker::Only).await
    }

    /// Returns whether a key was ever created.
    #[boxed]
    pub async fn is_set_up(&self) -> Result<bool, AuthError> {
        Ok(self.kv.snapshot().await?.get(record::FIRST_ADMIN).await?.is_some())
    }

    /// Returns the time of creation, the id and the user of each access key, oldest first.
    #[boxed]
    pub async fn all_keys(&self) -> Result<Vec<(Time, String, String)>, AuthError> {
        let mut all = Vec::new();
        for (key, value) in scan_all(&*self.kv.snapshot().await?, KeyRange::prefix(&record::key(""))).await? {
            let id = record::parse_key(&key)?;
            let stored = StoredKey::decode_value(&id, &value)?;
            all.push((stored.created(), id.to_string(), stored.user));
        }
        all.sort_unstable();
        Ok(all)
    }

    /// The user gets `rights` if it is new.
    async fn put_new(
        &self,
        user: &str,
        rights: StoredRights,
        key: &NewKey,
        marker: Marker,
    ) -> Result<bool, AuthError> {
        let created = self.new_user(rights);
        let change = PutNew { keys: self, user, key, created: &created, marker };
        carry_out(&self.kv, user, &change).await
    }

    /// Returns a random key, which is not stored.
    pub fn new_key(&self) -> NewKey {
        NewKey { id: random_key_id(&*self.random), secret: Secret::random(&*self.random) }
    }

    /// Returns an id for a user, a group or a policy. Those that are older or built in have 0.
    pub(crate) fn new_id(&self) -> u64 {
        u64::from_be_bytes(self.random.bytes()).max(1)
    }

    pub(crate) fn new_user(&self, rights: StoredRights) -> StoredUser {
        let mut user = StoredUser::new(self.clock.now());
        (user.id, user.rights) = (self.new_id(), Some(rights));
        user
    }

    /// Writes the records of a new key. The transaction must write or lock the user.
    pub(crate) async fn put(
        &self,
        txn: &mut dyn Transaction,
        name: &str,
        key: &NewKey,
        expires: Option<Time>,
    ) -> Result<(), AuthError> {
        let mut stored = StoredKey::new(name, self.ring.seal(txn, name, key).await?, self.clock.now());
        stored.expires_seconds = expires.map(|time| time.seconds);
        record::put_key(txn, &key.id, &stored);
        Ok(())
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
    created: &'a StoredUser,
    marker: Marker,
}

#[boxed]
impl Change for PutNew<'_> {
    type Answer = bool;

    async fn attempt(&self, txn: &mut dyn Transaction, again: bool) -> Result<bool, AuthError> {
        let marker = Bytes::from_static(record::FIRST_ADMIN);
        match txn.get(&marker).await? {
            // The id of a key is public, so it proves nothing except after an attempt of this very call.
            Some(first) if self.marker == Marker::Only && !(again && first == self.key.id.as_bytes()) => {
                return Ok(false);
            }
            Some(_) => {}
            None => txn.insert(marker, Bytes::copy_from_slice(self.key.id.as_bytes())),
        }
        match find_user(txn, self.user).await? {
            Some(found) if found.is_suspended => {
                return Err(AuthError::Suspended { name: self.user.to_owned() });
            }
            Some(_) => txn.lock(record::user(self.user)),
            None => {
                check_new_user(self.user)?;
                txn.insert(record::user(self.user), self.created.encode_value());
            }
        }
        self.keys.put(txn, self.user, self.key, None).await?;
        Ok(true)
    }
}

pub(crate) fn check_user(name: &str) -> Result<(), AuthError> {
    if name.is_empty() || name.len() > USER_BYTES || name.chars().any(char::is_control) {
        return Err(AuthError::InvalidUser { name: name.to_owned(), limit: USER_BYTES });
    }
    Ok(())
}

/// Checks the name of a user that does not exist yet. Existing users are not held to this, so that they keep working.
pub(crate) fn check_new_user(name: &str) -> Result<(), AuthError> {
    if braid_types::system_users::is_reserved(name) {
        return Err(AuthError::ReservedUser { name: name.to_owned() });
    }
    check_user(name)
}

impl NewKey {
    /// Validates a key supplied by the caller. Clients that sign requests reject shorter or longer ids.
    pub fn check(&self) -> Result<(), AuthError> {
        let plain = |text: &str| text.bytes().all(|byte| byte.is_ascii_graphic());
        let id =
            (3..=20).contains(&self.id.len()) && self.id.bytes().all(|byte| byte.is_ascii_alphanumeric());
        let secret = (8..=255).contains(&self.secret.expose().len()) && plain(self.secret.expose());
        if id && secret {
            return Ok(());
        }
        Err(AuthError::InvalidKey { id: self.id.clone() })
    }
}
