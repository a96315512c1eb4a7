//! Calls about users, their access keys and their grants.

use braid_types::Error;
use braid_wire::{
    AccessKey, CreateAccessKey, CreateUser, DeleteAccessKey, DeleteUser, GetAccessKey, GetUser, NewAccessKey,
    SubjectGrant, User, proto, rpc,
};

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Creates a user without a key or permissions. The request is sent once: it is not retried after an unknown outcome.
    ///
    /// # Errors
    /// `user_exists`, `invalid_name`.
    pub async fn create_user(&self, name: &str) -> Result<User, Error> {
        let request = CreateUser { name: name.to_owned() };
        self.call(rpc::CREATE_USER, request).await
    }

    /// Returns a user.
    ///
    /// # Errors
    /// `user_not_found`, like all calls that name a user.
    pub async fn get_user(&self, name: &str) -> Result<User, Error> {
        let request = GetUser { name: name.to_owned() };
        self.call(rpc::GET_USER, request).await
    }

    /// Deletes a user and all their keys.
    pub async fn delete_user(&self, name: &str) -> Result<(), Error> {
        let request = DeleteUser { name: name.to_owned() };
        self.call(rpc::DELETE_USER, request).await
    }

    /// Creates a key for a user. The request is sent once.
    ///
    /// # Errors
    /// `limit_exceeded`.
    pub async fn create_access_key(&self, user: &str) -> Result<NewAccessKey, Error> {
        let request = CreateAccessKey { user: user.to_owned() };
        self.call(rpc::CREATE_ACCESS_KEY, request).await
    }

    /// Returns one of a user's keys.
    ///
    /// # Errors
    /// `key_not_found`.
    pub async fn get_access_key(&self, user: &str, id: &str) -> Result<AccessKey, Error> {
        let request = GetAccessKey { user: user.to_owned(), id: id.to_owned() };
        self.call(rpc::GET_ACCESS_KEY, request).await
    }

    /// Deletes one of a user's keys.
    ///
    /// # Errors
    /// `key_not_found`.
    pub async fn delete_access_key(&self, user: &str, id: &str) -> Result<(), Error> {
        let request = DeleteAccessKey { user: user.to_owned(), id: id.to_owned() };
        self.call(rpc::DELETE_ACCESS_KEY, request).await
    }

    /// Streams the grants of all groups, then of all users.
    pub fn list_grants(&self) -> Entries<SubjectGrant> {
        self.stream(rpc::LIST_GRANTS, proto::ListGrantsRequest {})
    }
}
