//! Access keys with their end and their last use.

use braid_types::Time;

use crate::Secret;
use crate::field::record;

record! {
    /// An access key without its secret, with its end and its last use.
    AccessKeyInfo = AccessKey {
        /// Its id.
        id: String,
        /// Its owner.
        user: String,
        /// The creation time.
        created_at: Time as required,
        /// The time from which it is refused.
        expires_at: Option<Time> as optional,
        /// Its last use, which other nodes report within about a minute.
        last_used_at: Option<Time> as optional,
    } with new
}

record! {
    /// A page of keys, sorted by id.
    AccessKeyInfos = ListAccessKeysResponse {
        /// The keys.
        keys: Vec<AccessKeyInfo>,
        /// Whether more follow.
        more: bool,
    } with new
}

record! {
    /// A newly created access key, with its end.
    IssuedAccessKey = NewAccessKey {
        /// The key.
        key: AccessKeyInfo as required,
        /// Its secret.
        secret: Secret,
    } with new
}

record! {
    /// Creates an access key that expires.
    CreateExpiringAccessKey = CreateExpiringAccessKeyRequest {
        /// The key's owner.
        user: String,
        /// The time from which it is refused. It cannot be after the end of the caller's own key.
        expires_at: Time as required,
    } with new
}
