//! The stored form of sessions and tokens. A token is valid without its row, which lists it or says that it is revoked.

use braid_kv::{KeyRange, Transaction};
use braid_types::Time;
use bytes::Bytes;
use prost::Message;

use super::StoredGrant;
use crate::AuthError;

const TOKEN: &[u8] = b"at";
const EXPIRY: &[u8] = b"ae";

/// Returns the key of a token's record.
pub(crate) fn token(user: &str, id: &str) -> Bytes {
    [TOKEN, user.as_bytes(), b"\0", id.as_bytes()].concat().into()
}

/// Returns the keys of the tokens of all users.
pub(crate) fn token_range() -> KeyRange {
    KeyRange::prefix(TOKEN)
}

/// Returns the user and the id in the key of a token.
pub(crate) fn parse_token(key: &[u8]) -> (String, String) {
    let text = String::from_utf8_lossy(&key[TOKEN.len()..]);
    let (user, id) = text.split_once('\0').unwrap_or_default();
    (user.to_owned(), id.to_owned())
}

/// Returns the key of a user's [`StoredRevocations`].
pub(crate) fn revocations(user: &str) -> Bytes {
    [b"av", user.as_bytes()].concat().into()
}

fn expiry(seconds: i64, rest: &[u8]) -> Bytes {
    [EXPIRY, &seconds.max(0).to_be_bytes(), rest].concat().into()
}

/// Returns the range of the index in which tokens end before `time`.
pub(crate) fn expired_range(time: Time) -> KeyRange {
    KeyRange::new(Bytes::from_static(EXPIRY), expiry(time.seconds, &[]))
}

/// Returns the key of the token that a row of that index names.
pub(crate) fn token_of_expiry(key: &[u8]) -> Bytes {
    [TOKEN, key.get(EXPIRY.len() + size_of::<i64>()..).unwrap_or_default()].concat().into()
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct StoredToken {
    /// The row is void if the user has another id.
    #[prost(fixed64, tag = "1")]
    pub(crate) user_id: u64,
    #[prost(fixed64, tag = "2")]
    pub(crate) epoch: u64,
    #[prost(int64, tag = "3")]
    pub(crate) created_seconds: i64,
    #[prost(int64, tag = "4")]
    pub(crate) expires_seconds: i64,
    #[prost(string, tag = "5")]
    pub(crate) key_id: String,
    /// The ids of the tokens that it was made from, oldest first.
    #[prost(string, repeated, tag = "6")]
    pub(crate) ancestors: Vec<String>,
    #[prost(message, repeated, tag = "7")]
    pub(crate) scopes: Vec<StoredGrant>,
    #[prost(string, tag = "8")]
    pub(crate) address: String,
    #[prost(bool, tag = "9")]
    pub(crate) is_revoked: bool,
}

impl StoredToken {
    pub(crate) fn decode_value(value: &[u8]) -> Result<Self, AuthError> {
        super::decode("token", value)
    }

    pub(crate) async fn load(txn: &dyn Transaction, user: &str, id: &str) -> Result<Option<Self>, AuthError> {
        txn.get(&token(user, id)).await?.as_deref().map(Self::decode_value).transpose()
    }

    pub(crate) fn save(&self, txn: &mut dyn Transaction, user: &str, id: &str) {
        let key = token(user, id);
        txn.put(expiry(self.expires_seconds, &key[TOKEN.len()..]), Bytes::from_static(super::NOTHING));
        txn.put(key, super::encode(self));
    }
}

/// What has ended tokens of a user. It is not in the user's record, where an older version would drop it.
#[derive(Clone, Copy, PartialEq, Message)]
pub(crate) struct StoredRevocations {
    /// The row is void if the user has another id.
    #[prost(fixed64, tag = "1")]
    user_id: u64,
    /// Only tokens of this epoch are valid. It is 0 at first, and then random, because a restore would set a counter back.
    #[prost(fixed64, tag = "2")]
    pub(crate) epoch: u64,
    /// The latest end of a token that was revoked alone.
    #[prost(int64, tag = "3")]
    pub(crate) until_seconds: i64,
}

impl StoredRevocations {
    pub(crate) fn decode_value(user_id: u64, value: Option<&[u8]>) -> Result<Self, AuthError> {
        let stored = value.map(|value| super::decode::<Self>("revocations", value)).transpose()?;
        Ok(stored.filter(|stored| stored.user_id == user_id).unwrap_or(Self { user_id, ..Self::default() }))
    }

    pub(crate) async fn load(txn: &dyn Transaction, user: &str, user_id: u64) -> Result<Self, AuthError> {
        Self::decode_value(user_id, txn.get(&revocations(user)).await?.as_deref())
    }

    pub(crate) fn save(&self, txn: &mut dyn Transaction, user: &str) {
        txn.put(revocations(user), super::encode(self));
    }
}
