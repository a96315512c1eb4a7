//! Cache of recently read keys and rights, so that not every call reads the store.
//!
//! A deleted key, a revoked token or a changed right takes effect on all nodes after at most one [`TIME_TO_LIVE`]. Rights are valid as long as
//! the revision stays the same, and that is read together with keys. Only what exists is cached, so callers cannot fill the
//! cache by guessing.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use braid_policy::{Grant, Rights, Rules};
use braid_types::Time;
use parking_lot::Mutex;

use crate::moment::Moment;
use crate::record::StoredRevocations;
use crate::{AuthError, Secret, Subject};

/// Time for which a cached key or revision is valid.
pub(crate) const TIME_TO_LIVE: Duration = Duration::from_secs(10);

/// Maximum number of cached keys, of users, of sign-ins, of policies, and of the tokens of one user.
const CAPACITY: usize = 20_000;

/// Maximum number of grants that are cached.
const GRANTS: usize = 100_000;

/// Time for which grants are cached. Release `c70d8e5` creates a user with grants without raising the revision.
pub(crate) const GRANTS_TIME_TO_LIVE: Duration = Duration::from_secs(60);

/// The grants of all groups and users.
pub(crate) type Grants = Arc<[(Subject, Grant)]>;

/// A key with its secret unsealed.
#[derive(Debug)]
pub(crate) struct OpenedKey {
    pub(crate) user: String,
    pub(crate) secret: Secret,
    pub(crate) expires: Option<Time>,
    /// Whether a use was noted since it was read.
    pub(crate) is_noted: AtomicBool,
}

/// A user with its rights at a revision.
#[derive(Debug)]
pub(crate) struct Account {
    pub(crate) id: u64,
    pub(crate) created: Time,
    pub(crate) identity: Option<Arc<str>>,
    pub(crate) rights: Rights,
    pub(crate) is_suspended: bool,
    pub(crate) revocations: StoredRevocations,
    /// The tokens that are known not to be revoked at this revision.
    pub(crate) valid_tokens: Mutex<HashSet<String>>,
    pub(crate) revision: u64,
}

impl Account {
    /// Refuses a suspended user.
    pub(crate) fn check_active(&self, name: &str) -> Result<(), AuthError> {
        if self.is_suspended { Err(AuthError::Suspended { name: name.to_owned() }) } else { Ok(()) }
    }

    pub(crate) fn note_valid_token(&self, id: &str) {
        let mut tokens = self.valid_tokens.lock();
        if tokens.len() >= CAPACITY {
            tokens.clear();
        }
        tokens.insert(id.to_owned());
    }
}

#[derive(Debug, Default)]
pub(crate) struct Cache {
    keys: Mutex<HashMap<String, (Moment, Arc<OpenedKey>)>>,
    /// The highest revision seen, and when the revision was last read.
    revision: Mutex<(u64, Option<Moment>)>,
    accounts: Mutex<HashMap<String, Arc<Account>>>,
    /// By the digest of what a caller presents: its user, and a revision at which its sign-in changed nothing.
    sign_ins: Mutex<HashMap<String, (String, u64)>>,
    /// By name: the JSON and the rules of policies that are the same for all users.
    policies: Mutex<HashMap<String, (String, Arc<Rules>)>>,
    /// With the revision and the time at which they were read.
    grants: Mutex<Option<(u64, Moment, Grants)>>,
}

impl Cache {
    /// Returns the key if it was read at most [`TIME_TO_LIVE`] before `now`.
    pub(crate) fn get(&self, id: &str, now: Moment) -> Option<Arc<OpenedKey>> {
        let keys = self.keys.lock();
        let (read, key) = keys.get(id)?;
        read.is_within(TIME_TO_LIVE, now).then(|| Arc::clone(key))
    }

    /// Caches a key that was read at `now`. A full cache first evicts its stale entries, or all entries if
    /// none is stale.
    pub(crate) fn insert(&self, id: &str, key: Arc<OpenedKey>, now: Moment) {
        let mut keys = self.keys.lock();
        if keys.len() >= CAPACITY {
            keys.retain(|_, (read, _)| read.is_within(TIME_TO_LIVE, now));
        }
        insert(&mut keys, id, (now, key));
    }

    /// Evicts a deleted key.
    pub(crate) fn remove(&self, id: &str) {
        self.keys.lock().remove(id);
    }

    /// Returns the revision if it was read at most [`TIME_TO_LIVE`] before `now`.
    pub(crate) fn revision(&self, now: Moment) -> Option<u64> {
        let (number, read) = *self.revision.lock();
        read.is_some_and(|read| read.is_within(TIME_TO_LIVE, now)).then_some(number)
    }

    /// Returns the highest revision seen, however long ago.
    pub(crate) fn highest_revision(&self) -> u64 {
        self.revision.lock().0
    }

    /// Notes a revision that was the latest at `read` or after it.
    pub(crate) fn note_revision(&self, number: u64, read: Moment) {
        let mut known = self.revision.lock();
        *known = (known.0.max(number), Some(read));
    }

    pub(crate) fn account(&self, user: &str, revision: u64) -> Option<Arc<Account>> {
        self.accounts.lock().get(user).filter(|account| account.revision >= revision).cloned()
    }

    pub(crate) fn insert_account(&self, user: &str, account: Arc<Account>) {
        insert(&mut self.accounts.lock(), user, account);
    }

    pub(crate) fn sign_in(&self, digest: &str) -> Option<(String, u64)> {
        self.sign_ins.lock().get(digest).cloned()
    }

    pub(crate) fn insert_sign_in(&self, digest: &str, user: &str, revision: u64) {
        insert(&mut self.sign_ins.lock(), digest, (user.to_owned(), revision));
    }

    pub(crate) fn grants(&self, revision: u64, now: Moment) -> Option<Grants> {
        let (known, read, grants) = self.grants.lock().clone()?;
        (known == revision && read.is_within(GRANTS_TIME_TO_LIVE, now)).then_some(grants)
    }

    pub(crate) fn insert_grants(&self, revision: u64, now: Moment, grants: &Grants) {
        *self.grants.lock() = (grants.len() <= GRANTS).then(|| (revision, now, Arc::clone(grants)));
    }

    pub(crate) fn rules(&self, policy: &str, json: &str) -> Option<Arc<Rules>> {
        self.policies
            .lock()
            .get(policy)
            .filter(|(known, _)| known == json)
            .map(|(_, rules)| Arc::clone(rules))
    }

    pub(crate) fn insert_rules(&self, policy: &str, json: &str, rules: Arc<Rules>) {
        insert(&mut self.policies.lock(), policy, (json.to_owned(), rules));
    }
}

fn insert<V>(map: &mut HashMap<String, V>, name: &str, value: V) {
    if map.len() >= CAPACITY {
        map.clear();
    }
    map.insert(name.to_owned(), value);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> Arc<OpenedKey> {
        Arc::new(OpenedKey {
            user: "ada".to_owned(),
            secret: Secret::new("s".to_owned()),
            expires: None,
            is_noted: false.into(),
        })
    }

    #[test]
    fn keys_grow_stale() {
        let cache = Cache::default();
        let read = Time::from_seconds(100);
        cache.insert("a", key(), Moment::at(read));
        assert!(cache.get("a", Moment::at(read)).is_some());
        assert!(cache.get("b", Moment::at(read)).is_none());
        assert!(cache.get("a", Moment::at(read.plus(TIME_TO_LIVE))).is_none());
        assert!(cache.get("a", Moment::at(Time::from_seconds(99))).is_none());
    }

    #[test]
    fn the_cache_is_bounded() {
        let cache = Cache::default();
        for index in 0..=CAPACITY {
            cache.insert(&index.to_string(), key(), Moment::at(Time::from_seconds(1)));
        }
        assert!(cache.keys.lock().len() <= CAPACITY);
        assert!(cache.get(&CAPACITY.to_string(), Moment::at(Time::from_seconds(1))).is_some());
    }
}
