//! What the tests of this crate share.

use std::sync::Arc;

use braid_kv::{Kv, Memory, MemorySettings, Mode, Outcome};
use braid_policy::{Action, Grant, Resource};
use braid_types::{Error, ManualClock, Reason, SeededRandom, Time};
use bytes::Bytes;

use crate::{
    AccessChange, AuthError, ExternalIdentity, ExternalUser, Freshness, Keys, MasterKey, NewKey, Principal,
    Subject,
};

pub(crate) struct Installation {
    pub(crate) kv: Arc<dyn Kv>,
    pub(crate) clock: Arc<ManualClock>,
    pub(crate) random: Arc<SeededRandom>,
    pub(crate) master: MasterKey,
}

impl Installation {
    pub(crate) fn new() -> Self {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(1_000)));
        let kv = Arc::new(Memory::new(MemorySettings::default(), clock.clone()));
        let random = Arc::new(SeededRandom::new(7));
        let master = MasterKey::generate(&*random);
        Self { kv, clock, random, master }
    }

    pub(crate) async fn open(&self) -> Result<Keys, AuthError> {
        Keys::open(Arc::clone(&self.kv), &self.master, self.random.clone()).await
    }

    pub(crate) async fn put(&self, key: Bytes, value: Bytes) {
        let mut txn = self.kv.begin(Mode::Optimistic).await.unwrap();
        txn.put(key, value);
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
    }

    pub(crate) async fn get(&self, key: &[u8]) -> Bytes {
        self.kv.snapshot().await.unwrap().get(key).await.unwrap().unwrap()
    }

    /// Opens the keys with one master key for each digit.
    pub(crate) async fn open_with(&self, digits: &str) -> Result<Keys, AuthError> {
        let lines: Vec<String> = digits.chars().map(|digit| digit.to_string().repeat(64)).collect();
        let master = lines.join("\n").parse().unwrap();
        Keys::open(Arc::clone(&self.kv), &master, self.random.clone()).await
    }

    /// Returns an installation with the administrator `root`, its keys, and a key of `ada`, who is an administrator too.
    pub(crate) async fn with_users() -> (Self, Keys, NewKey) {
        let installation = Self::new();
        let keys = installation.open().await.unwrap();
        keys.create("root").await.unwrap();
        let key = keys.create("ada").await.unwrap();
        (installation, keys, key)
    }
}

impl Keys {
    /// Takes the role admin from a user.
    pub(crate) async fn demote(&self, user: &str) {
        let (subject, admin) = (Subject::User(user.to_owned()), Grant::new("admin", "", "", "").unwrap());
        self.change_access(&AccessChange::Revoke(subject, admin)).await.unwrap();
    }

    pub(crate) async fn create_key_of(&self, user: &str, expires: Option<Time>) -> Result<NewKey, AuthError> {
        let key = self.new_key();
        self.add_key(user, &key, expires).await?;
        Ok(key)
    }
}

pub(crate) async fn owner(keys: &Keys, key: &NewKey) -> Result<Principal, AuthError> {
    keys.authenticate(&key.id, key.secret.expose(), None).await
}

pub(crate) fn token(name: &str, issuer: &str, subject: &str, groups: &[&str]) -> ExternalUser {
    let (issuer, subject) = (issuer.to_owned(), subject.to_owned());
    let groups = Some(groups.iter().map(ToString::to_string).collect());
    let identity = ExternalIdentity::Token { issuer, subject, groups, issued: None };
    ExternalUser { name: name.to_owned(), identity, expires: Time::from_seconds(9_000), proof: None }
}

pub(crate) async fn sign_in(keys: &Keys, user: ExternalUser) -> Result<Principal, AuthError> {
    Ok(keys.sign_in(user, Freshness::Latest).await?.principal)
}

pub(crate) fn reads(principal: &Principal) -> bool {
    principal.rights.allows(&Action::ReadObject.on(Resource::Object("lake", "main", "a")))
}

pub(crate) fn on_lake(role: &str, reference: &str, path: &str) -> Grant {
    Grant::new(role, "lake", reference, path).unwrap()
}

#[track_caller]
pub(crate) fn reason<T>(result: Result<T, AuthError>) -> Option<Reason> {
    Error::from(result.err().expect("it is refused")).reason()
}
