//! Users and their access keys.

use braid_types::Time;

use crate::Secret;
use crate::field::record;

record! {
    /// A user of the API.
    User = User {
        /// The name.
        name: String,
        /// The creation time.
        created_at: Time as required,
        /// Whether it is suspended.
        suspended: bool,
    };

    /// An access key without its secret.
    AccessKey = AccessKey {
        /// Its id.
        id: String,
        /// The key's owner.
        user: String,
        /// The creation time.
        created_at: Time as required,
        /// The time from which it is refused.
        expires_at: Option<Time> as optional,
        /// Its last use, which other nodes report within about a minute.
        last_used_at: Option<Time> as optional,
    };

    /// A newly created access key.
    NewAccessKey = NewAccessKey {
        /// The key.
        key: AccessKey as required,
        /// Its secret.
        secret: Secret,
    };

    /// Creates a user.
    CreateUser = CreateUserRequest {
        /// The name.
        name: String,
    };

    /// Returns a user.
    GetUser = GetUserRequest {
        /// The name.
        name: String,
    };

    /// Returns a page of users.
    #[derive(Default)]
    ListUsers = ListUsersRequest {
        /// Only names with this prefix.
        prefix: String,
        /// Only names after this one.
        after: String,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
    };

    /// A page of users, sorted by name.
    Users = ListUsersResponse {
        /// The users.
        users: Vec<User>,
        /// Whether more follow.
        more: bool,
    };

    /// Deletes a user.
    DeleteUser = DeleteUserRequest {
        /// The name.
        name: String,
    };

    /// Creates an access key.
    CreateAccessKey = CreateAccessKeyRequest {
        /// The key's owner.
        user: String,
    };

    /// Returns a key.
    GetAccessKey = GetAccessKeyRequest {
        /// The key's owner.
        user: String,
        /// Its id.
        id: String,
    };

    /// Returns a page of a user's keys.
    #[derive(Default)]
    ListAccessKeys = ListAccessKeysRequest {
        /// The keys' owner.
        user: String,
        /// Only ids with this prefix.
        prefix: String,
        /// Only ids after this one.
        after: String,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
    };

    /// A page of keys, sorted by id.
    AccessKeys = ListAccessKeysResponse {
        /// The keys.
        keys: Vec<AccessKey>,
        /// Whether more follow.
        more: bool,
    };

    /// Deletes a key.
    DeleteAccessKey = DeleteAccessKeyRequest {
        /// The key's owner.
        user: String,
        /// Its id.
        id: String,
    };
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
