//! The stored form of users, keys, groups and policies, all under table `a`:
//!
//! | key | value |
//! |---|---|
//! | `a k <access key id>` | user, sealed secret, when it was made and when it expires |
//! | `a l <access key id>` | when it was last used |
//! | `a u <user>` | when the user was made; its id, origin, groups, policies and grants |
//! | `a g <group>` | its id, policies and grants; absent for a built-in group that was never changed |
//! | `a m <group> 00 <group id> <user>` | nothing: lists the members |
//! | `a p <policy>` | its id and its JSON |
//! | `a i <digest of an identity>` | the users that have the identity, and the one that signs in |
//! | `a b <group>` | the group's id and its bindings; absent while it has the default |
//! | `a x <digest of an issuer and a claim>` | the groups that an administrator has bound to the claim |
//! | `a s` | the URL of the first issuer |
//! | `a t <user> 00 <token id>` | a session or a token: what it was made from, its end, and whether it is revoked |
//! | `a e <end> <user> 00 <token id>` | nothing: finds the expired ones |
//! | `a j <user> 00 <end> <digest of a ticket>` | the page that answered a form, sealed under its ticket |
//! | `a v <user>` | the user's id, the epoch of its tokens, and the latest end of a revoked one |
//! | `a h <repository> 00 <repository id> <name>` | a secret of that repository, sealed, with who set it and when |
//! | `a w` | the server's variables and hosts that are bound, each with its repositories |
//! | `a q` | the users, groups, policies and keys that the next pass of a migration takes back |
//! | `a z` | nothing: backups are full unless the operator chooses otherwise |
//! | `a r` | the number of changes of rights, the latest of them, and the name of an administrator |
//! | `a o <user> 00 <access key id>` | when that key of the user's was made |
//! | `a c` | a known text, sealed: tells a wrong master key at start-up |
//! | `a y <purpose>` | a signing key, sealed |
//! | `a n` | id of the installation as text |
//! | `a f` | id of the first administrator's key: who wrote it first has been given that key |
//!
//! A value is a format byte, then protobuf. All formats have the same messages: the byte only keeps older releases from reading a row.

mod access;
pub(crate) mod secrets;
mod sign_in;
mod tokens;

use braid_kv::{KeyRange, Transaction};
use braid_types::Time;
use bytes::{BufMut, Bytes, BytesMut};
use prost::Message;
use sha2::{Digest, Sha256};

pub(crate) use self::access::{Link, StoredGrant, StoredGroup, StoredPolicy, StoredRevision, StoredRights};
pub(crate) use self::sign_in::{StoredBinding, StoredBindings, StoredFirstIssuer, StoredNames};
pub(crate) use self::tokens::{
    StoredRevocations, StoredToken, expired_range, parse_token, revocations, token, token_of_expiry,
    token_range,
};
use crate::AuthError;

/// The format of the rows that this version writes, and the highest that it reads.
const FORMAT: u8 = 5;

/// The value of a row that says all by its key.
pub(crate) const NOTHING: &[u8] = &[FORMAT];

/// The key of the revision, which every change of rights locks.
pub(crate) const REVISION: &[u8] = b"ar";

/// The prefix of the rows that assign access keys to users.
pub(crate) const OWNED: &[u8] = b"ao";

/// The prefix of the answers to forms.
pub(crate) const KEPT_ANSWERS: &[u8] = b"aj";

/// The key of the check record.
pub(crate) const CHECK: &[u8] = b"ac";

/// The prefix of the signing keys.
pub(crate) const SIGNERS: &[u8] = b"ay";

/// The key of the installation's name.
pub(crate) const INSTALLATION: &[u8] = b"an";

/// The key of the marker which records that the first administrator's key was issued.
pub(crate) const FIRST_ADMIN: &[u8] = b"af";

/// The key of the list of provisional accounts.
pub(crate) const PROVISIONAL: &[u8] = b"aq";

/// The key of the first issuer's record.
pub(crate) const FIRST_ISSUER: &[u8] = b"as";

/// The key of a marker of data formats 4 and 5, which the upgrade deletes.
pub(crate) const ROLES_REQUIRED: &[u8] = b"ad";

/// The key of the marker which records that the installation was upgraded from a release without incremental backups.
pub(crate) const HAD_FULL_BACKUPS: &[u8] = b"az";

/// The origin of a user that signs in with a certificate.
pub(crate) const CERTIFICATE: &str = "a client certificate";

/// The origin of a user that an administrator has released from its identity.
pub(crate) const UNBOUND: &str = "whoever signs in next under this name";

/// Returns the key of an access key's record.
pub(crate) fn key(id: &str) -> Bytes {
    [b"ak", id.as_bytes()].concat().into()
}

pub(crate) fn parse_key(key: &[u8]) -> Result<String, AuthError> {
    key.strip_prefix(b"ak").and_then(text).ok_or_else(|| malformed("access key"))
}

pub(crate) fn last_use(id: &str) -> Bytes {
    [b"al", id.as_bytes()].concat().into()
}

pub(crate) fn group(name: &str) -> Bytes {
    [b"ag", name.as_bytes()].concat().into()
}

pub(crate) fn member(group: &Link, user: &str) -> Bytes {
    [b"am", group.name.as_bytes(), b"\0", &group.id.to_be_bytes(), user.as_bytes()].concat().into()
}

pub(crate) fn policy(name: &str) -> Bytes {
    [b"ap", name.as_bytes()].concat().into()
}

pub(crate) fn bindings(group: &str) -> Bytes {
    [b"ab", group.as_bytes()].concat().into()
}

pub(crate) fn identity(identity: &str) -> Bytes {
    [b"ai", &digest(&[identity])[..]].concat().into()
}

pub(crate) fn claim(issuer: &str, claim: &str) -> Bytes {
    [b"ax", &digest(&[issuer, claim])[..]].concat().into()
}

/// Returns the SHA-256 of texts, each after its length.
pub(crate) fn digest(texts: &[&str]) -> [u8; 32] {
    let mut hasher = Sha256::new();
    for text in texts {
        hasher.update((text.len() as u64).to_be_bytes());
        hasher.update(text.as_bytes());
    }
    hasher.finalize().into()
}

/// Returns the name with which a key ends, after the key of the empty name.
pub(crate) fn name_after(empty: &[u8], key: &[u8]) -> Result<String, AuthError> {
    key.strip_prefix(empty).and_then(text).ok_or_else(|| malformed("name"))
}

/// Returns the key of a user's record.
pub(crate) fn user(name: &str) -> Bytes {
    [b"au", name.as_bytes()].concat().into()
}

/// Returns the range of users whose names begin with `prefix`.
pub(crate) fn user_range(prefix: &str) -> KeyRange {
    KeyRange::prefix(&user(prefix))
}

pub(crate) fn parse_user(key: &[u8]) -> Result<String, AuthError> {
    key.strip_prefix(b"au").and_then(text).ok_or_else(|| malformed("user"))
}

/// Returns the key of the row that assigns an access key to its user. User names contain no control
/// characters, so the end of the name is unambiguous.
pub(crate) fn owned(user: &str, id: &str) -> Bytes {
    [OWNED, user.as_bytes(), b"\0", id.as_bytes()].concat().into()
}

/// Returns the range of a user's keys whose ids begin with `prefix`.
pub(crate) fn owned_range(user: &str, prefix: &str) -> KeyRange {
    KeyRange::prefix(&owned(user, prefix))
}

pub(crate) fn parse_owned(user: &str, key: &[u8]) -> Result<String, AuthError> {
    key.strip_prefix(&owned(user, "")[..]).and_then(text).ok_or_else(|| malformed("user's access key"))
}

fn text(bytes: &[u8]) -> Option<String> {
    String::from_utf8(bytes.to_vec()).ok()
}

fn malformed(record: &str) -> AuthError {
    AuthError::Corrupt { record: record.to_owned(), reason: "its key is malformed".to_owned() }
}

/// Writes a key's records.
pub(crate) fn put_key(txn: &mut dyn Transaction, id: &str, stored: &StoredKey) {
    txn.put(key(id), stored.encode_value());
    txn.put(owned(&stored.user, id), StoredUser::new(stored.created()).encode_value());
}

/// A user. With a time alone, it is also the value of a user's key and of a key's last use.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredUser {
    #[prost(int64, tag = "1")]
    created_seconds: i64,
    #[prost(uint32, tag = "2")]
    created_nanos: u32,
    /// Tells the user from earlier ones of its name.
    #[prost(fixed64, tag = "3")]
    pub(crate) id: u64,
    /// Before data format 6, a user without it had full access. Only the upgrade still reads it so.
    #[prost(message, optional, tag = "4")]
    pub(crate) rights: Option<StoredRights>,
    #[prost(message, repeated, tag = "5")]
    pub(crate) groups: Vec<Link>,
    /// An issuer's URL, a blank and a `sub`; [`CERTIFICATE`]; [`UNBOUND`]; or empty for a user that has only access keys.
    #[prost(string, tag = "6")]
    pub(crate) origin: String,
    /// The CA and the subject of its certificates.
    #[prost(string, tag = "7")]
    pub(crate) certificate: String,
    /// When the token was issued that last changed its groups.
    #[prost(int64, tag = "8")]
    pub(crate) claimed_seconds: i64,
    #[prost(bool, tag = "9")]
    pub(crate) is_suspended: bool,
    /// The groups that it has left because a token had no groups claim. Their denies still apply.
    #[prost(message, repeated, tag = "10")]
    pub(crate) unconfirmed_groups: Vec<Link>,
}

impl StoredUser {
    pub(crate) fn new(created: Time) -> Self {
        Self { created_seconds: created.seconds, created_nanos: created.nanos, ..Self::default() }
    }

    pub(crate) fn created(&self) -> Time {
        Time { seconds: self.created_seconds, nanos: self.created_nanos }
    }

    /// Returns the identity that it is bound to.
    pub(crate) fn identity(&self) -> Option<&str> {
        match self.origin.as_str() {
            "" | UNBOUND => None,
            CERTIFICATE => Some(self.certificate.as_str()).filter(|certificate| !certificate.is_empty()),
            origin => Some(origin),
        }
    }

    /// Returns the URL of its issuer.
    pub(crate) fn issuer(&self) -> Option<&str> {
        match self.origin.as_str() {
            UNBOUND | CERTIFICATE => None,
            origin => origin.split_once(' ').map(|(url, _)| url),
        }
    }

    pub(crate) fn encode_value(&self) -> Bytes {
        encode(self)
    }

    /// Decodes the record of the user with this name.
    pub(crate) fn decode_value(name: &str, value: &[u8]) -> Result<Self, AuthError> {
        decode(&format!("user {name}"), value)
    }
}

/// A stored access key.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredKey {
    #[prost(string, tag = "1")]
    pub(crate) user: String,
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) sealed_secret: Vec<u8>,
    #[prost(int64, tag = "3")]
    created_seconds: i64,
    #[prost(uint32, tag = "4")]
    created_nanos: u32,
    #[prost(int64, optional, tag = "5")]
    pub(crate) expires_seconds: Option<i64>,
    // Stored keys can have a field 6, which is ignored.
}

impl StoredKey {
    pub(crate) fn new(user: &str, sealed_secret: Vec<u8>, created: Time) -> Self {
        let user = user.to_owned();
        Self {
            user,
            sealed_secret,
            created_seconds: created.seconds,
            created_nanos: created.nanos,
            ..Self::default()
        }
    }

    pub(crate) fn expires(&self) -> Option<Time> {
        self.expires_seconds.map(Time::from_seconds)
    }

    pub(crate) fn created(&self) -> Time {
        Time { seconds: self.created_seconds, nanos: self.created_nanos }
    }

    pub(crate) fn encode_value(&self) -> Bytes {
        encode(self)
    }

    /// Decodes the record of the key with this id.
    pub(crate) fn decode_value(id: &str, value: &[u8]) -> Result<Self, AuthError> {
        decode(&format!("access key {id}"), value)
    }
}

pub(crate) fn encode(message: &impl Message) -> Bytes {
    let mut value = BytesMut::with_capacity(message.encoded_len() + 1);
    value.put_u8(FORMAT);
    message.encode(&mut value).expect("a growing buffer has room");
    value.freeze()
}

pub(crate) fn decode<M: Message + Default>(record: &str, value: &[u8]) -> Result<M, AuthError> {
    let corrupt = |reason| AuthError::Corrupt { record: record.to_owned(), reason };
    match value.split_first() {
        Some((&(1..=FORMAT), message)) => M::decode(message).map_err(|error| corrupt(error.to_string())),
        Some((&found, _)) => Err(AuthError::Format { record: record.to_owned(), found, supported: FORMAT }),
        None => Err(corrupt("it is empty".to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_round_trip() {
        let stored = StoredKey::new("ada", vec![1, 2, 3], Time { seconds: 5, nanos: 6 });
        assert_eq!(StoredKey::decode_value("K", &stored.encode_value()).unwrap(), stored);
    }

    #[test]
    fn a_newer_format_and_damage_are_told_apart() {
        let newer = StoredKey::decode_value("K", &[6, 0]).unwrap_err();
        assert_eq!(newer, AuthError::Format { record: "access key K".into(), found: 6, supported: 5 });
        for damaged in [&[][..], &[1, 0xff]] {
            let error = StoredKey::decode_value("K", damaged).unwrap_err();
            assert!(matches!(error, AuthError::Corrupt { .. }), "{error}");
        }
    }

    #[test]
    fn no_record_is_the_beginning_of_another_kind() {
        for fixed in [CHECK, FIRST_ADMIN] {
            assert!(!key("BRDA").starts_with(fixed));
        }
    }
}
