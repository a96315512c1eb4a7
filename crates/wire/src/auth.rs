//! Users and their access keys.

use std::fmt;

use braid_types::Time;

use crate::field::message;

/// A user of the API.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct User {
    /// The name.
    pub name: String,
    /// The creation time.
    pub created_at: Time,
}

/// An access key without its secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessKey {
    /// Its id.
    pub id: String,
    /// The key's owner.
    pub user: String,
    /// The creation time.
    pub created_at: Time,
}

/// A newly created access key.
#[derive(Clone, PartialEq, Eq)]
pub struct NewAccessKey {
    /// The key.
    pub key: AccessKey,
    /// Its secret; never shown by `Debug`.
    pub secret: String,
}

/// Creates a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateUser {
    /// The name.
    pub name: String,
}

/// Returns a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetUser {
    /// The name.
    pub name: String,
}

/// Returns a page of users.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListUsers {
    /// Only names with this prefix.
    pub prefix: String,
    /// Only names after this one.
    pub after: String,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
}

/// A page of users, sorted by name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Users {
    /// The users.
    pub users: Vec<User>,
    /// Whether more follow.
    pub more: bool,
}

/// Deletes a user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteUser {
    /// The name.
    pub name: String,
}

/// Creates an access key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateAccessKey {
    /// The key's owner.
    pub user: String,
}

/// Returns a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetAccessKey {
    /// The key's owner.
    pub user: String,
    /// Its id.
    pub id: String,
}

/// Returns a page of a user's keys.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListAccessKeys {
    /// The keys' owner.
    pub user: String,
    /// Only ids with this prefix.
    pub prefix: String,
    /// Only ids after this one.
    pub after: String,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
}

/// A page of keys, sorted by id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessKeys {
    /// The keys.
    pub keys: Vec<AccessKey>,
    /// Whether more follow.
    pub more: bool,
}

/// Deletes a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteAccessKey {
    /// The key's owner.
    pub user: String,
    /// Its id.
    pub id: String,
}

message!(User = User { name, created_at: required; unrestricted, suspended });
message!(AccessKey = AccessKey { id, user, created_at: required; expires_at, last_used_at });
message!(NewAccessKey = NewAccessKey { key: required, secret });
message!(CreateUser = CreateUserRequest { name });
message!(GetUser = GetUserRequest { name });
message!(ListUsers = ListUsersRequest { prefix, after, page_size });
message!(Users = ListUsersResponse { users, more });
message!(DeleteUser = DeleteUserRequest { name });
message!(CreateAccessKey = CreateAccessKeyRequest { user });
message!(GetAccessKey = GetAccessKeyRequest { user, id });
message!(ListAccessKeys = ListAccessKeysRequest { user, prefix, after, page_size });
message!(AccessKeys = ListAccessKeysResponse { keys, more });
message!(DeleteAccessKey = DeleteAccessKeyRequest { user, id });

impl fmt::Debug for NewAccessKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewAccessKey").field("key", &self.key).finish_non_exhaustive()
    }
}
