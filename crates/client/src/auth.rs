//! Calls about users and their access keys.

use braid_types::Error;
use braid_wire::rpc::auth_service;
use braid_wire::{
    AccessKey, AccessKeys, CreateAccessKey, CreateUser, DeleteAccessKey, DeleteUser, GetAccessKey, GetUser,
    ListAccessKeys, ListUsers, NewAccessKey, User, Users, proto,
};
use braid_wire::{AccessKeyInfos, CreateExpiringAccessKey, IssuedAccessKey};
use braid_wire::{RequireRoles, ResumeUser, RoleChanges, SuspendUser, UnrestrictedUsers, UserInfos};

use crate::call::{answer, done};
use crate::client::Client;

impl Client {
    /// Creates a user without a key. The request is sent once: it is not retried after an unknown outcome.
    ///
    /// # Errors
    /// `user_exists`, `invalid_name`.
    pub async fn create_user(&self, name: &str) -> Result<User, Error> {
        let request = CreateUser { name: name.to_owned() };
        done(self.once(proto::CreateUserRequest::from(request), auth_service::CREATE_USER).await?)
    }

    /// Returns a user.
    ///
    /// # Errors
    /// `user_not_found`, like all calls that name a user.
    pub async fn get_user(&self, name: &str) -> Result<User, Error> {
        let request = GetUser { name: name.to_owned() };
        answer(self.read(proto::GetUserRequest::from(request), auth_service::GET_USER).await?)
    }

    /// Lists a page of users, ordered by name.
    pub async fn list_users(&self, request: ListUsers) -> Result<Users, Error> {
        answer(self.read(proto::ListUsersRequest::from(request), auth_service::LIST_USERS).await?)
    }

    /// Lists a page of users, and tells which are suspended or have implicit full access.
    pub async fn list_user_infos(&self, request: ListUsers) -> Result<UserInfos, Error> {
        answer(self.read(proto::ListUsersRequest::from(request), auth_service::LIST_USERS).await?)
    }

    /// Returns the users who have full access because they were never given a role, a policy or a group.
    pub async fn list_unrestricted_users(&self) -> Result<UnrestrictedUsers, Error> {
        answer(
            self.read(proto::ListUnrestrictedUsersRequest {}, auth_service::LIST_UNRESTRICTED_USERS).await?,
        )
    }

    /// Ends that implicit full access, for present and future users. The request is sent once.
    pub async fn require_roles(&self, request: RequireRoles) -> Result<RoleChanges, Error> {
        done(self.once(proto::RequireRolesRequest::from(request), auth_service::REQUIRE_ROLES).await?)
    }

    /// Refuses all credentials of a user, and ends its sessions and tokens for good.
    pub async fn suspend_user(&self, request: SuspendUser) -> Result<(), Error> {
        self.once(proto::SuspendUserRequest::from(request), auth_service::SUSPEND_USER).await.map(drop)
    }

    /// Ends a suspension.
    pub async fn resume_user(&self, request: ResumeUser) -> Result<(), Error> {
        self.once(proto::ResumeUserRequest::from(request), auth_service::RESUME_USER).await.map(drop)
    }

    /// Deletes a user and all their keys.
    pub async fn delete_user(&self, name: &str) -> Result<(), Error> {
        let request = DeleteUser { name: name.to_owned() };
        self.once(proto::DeleteUserRequest::from(request), auth_service::DELETE_USER).await?;
        Ok(())
    }

    /// Creates a key for a user. The request is sent once.
    ///
    /// # Errors
    /// `limit_exceeded`.
    pub async fn create_access_key(&self, user: &str) -> Result<NewAccessKey, Error> {
        let request = CreateAccessKey { user: user.to_owned() };
        done(self.once(proto::CreateAccessKeyRequest::from(request), auth_service::CREATE_ACCESS_KEY).await?)
    }

    /// Returns one of a user's keys.
    ///
    /// # Errors
    /// `key_not_found`.
    pub async fn get_access_key(&self, user: &str, id: &str) -> Result<AccessKey, Error> {
        let request = GetAccessKey { user: user.to_owned(), id: id.to_owned() };
        answer(self.read(proto::GetAccessKeyRequest::from(request), auth_service::GET_ACCESS_KEY).await?)
    }

    /// Lists a page of a user's keys, ordered by id.
    pub async fn list_access_keys(&self, request: ListAccessKeys) -> Result<AccessKeys, Error> {
        answer(self.read(proto::ListAccessKeysRequest::from(request), auth_service::LIST_ACCESS_KEYS).await?)
    }

    /// As [`create_access_key`](Self::create_access_key), and tells whether the key got the end of the caller's.
    pub async fn issue_access_key(&self, user: &str) -> Result<IssuedAccessKey, Error> {
        let request = CreateAccessKey { user: user.to_owned() };
        done(self.once(proto::CreateAccessKeyRequest::from(request), auth_service::CREATE_ACCESS_KEY).await?)
    }

    /// Creates a key that expires. The request is sent once.
    pub async fn create_expiring_access_key(
        &self,
        request: CreateExpiringAccessKey,
    ) -> Result<IssuedAccessKey, Error> {
        done(
            self.once(
                proto::CreateExpiringAccessKeyRequest::from(request),
                auth_service::CREATE_EXPIRING_ACCESS_KEY,
            )
            .await?,
        )
    }

    /// Lists a page of a user's keys with their end and their last use.
    pub async fn list_access_key_infos(&self, request: ListAccessKeys) -> Result<AccessKeyInfos, Error> {
        answer(self.read(proto::ListAccessKeysRequest::from(request), auth_service::LIST_ACCESS_KEYS).await?)
    }

    /// Deletes one of a user's keys.
    ///
    /// # Errors
    /// `key_not_found`.
    pub async fn delete_access_key(&self, user: &str, id: &str) -> Result<(), Error> {
        let request = DeleteAccessKey { user: user.to_owned(), id: id.to_owned() };
        self.once(proto::DeleteAccessKeyRequest::from(request), auth_service::DELETE_ACCESS_KEY).await?;
        Ok(())
    }
}
