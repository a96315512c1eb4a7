//! Users and their access keys.

use braid_auth::{KeyInfo, NewKey, Principal, Span, User};
use braid_types::{Code, Error, Time};
use braid_wire as wire;
use futures::FutureExt;
use futures::future::ready;

use super::groups::after_change;
use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::GetOwnUser;

impl Service {
    /// Creates a user without permissions.
    pub fn create_user<'a>(&'a self, caller: &'a Caller, request: wire::CreateUser) -> Reply<'a, wire::User> {
        let call = call!(CREATE_USER);
        let handle = move |request: wire::CreateUser, _| async move {
            Ok(user(self.keys.create_user(&request.name, &[]).await?))
        };
        self.manage(caller, call, request, handle)
    }

    /// Returns a user.
    pub fn get_user<'a>(&'a self, caller: &'a Caller, request: wire::GetUser) -> Reply<'a, wire::User> {
        let call = call!(GET_USER);
        let handle =
            move |request: wire::GetUser, _| async move { Ok(user(self.keys.user(&request.name).await?)) };
        self.manage(caller, call, request, handle)
    }

    /// Returns the caller's user.
    pub fn get_own_user<'a>(&'a self, caller: &'a Caller, request: GetOwnUser) -> Reply<'a, wire::User> {
        let handle = move |_| async move { Ok(user(self.keys.user(&caller.principal.user).await?)) };
        self.read(caller, call!(GET_USER), request, handle)
    }

    /// Lists a page of users.
    pub fn list_users<'a>(&'a self, caller: &'a Caller, request: wire::ListUsers) -> Reply<'a, wire::Users> {
        let call = call!(LIST_USERS);
        let handle = move |request: wire::ListUsers, _| async move {
            let part = self.keys.users(span(&request.prefix, &request.after, request.page_size)).await?;
            Ok(wire::Users { users: part.items.into_iter().map(user).collect(), more: part.more })
        };
        self.manage(caller, call, request, handle)
    }

    /// Refuses all credentials of a user, and ends its sessions and tokens for good.
    pub fn suspend_user<'a>(&'a self, caller: &'a Caller, request: wire::SuspendUser) -> Reply<'a, ()> {
        let call = call!(SUSPEND_USER);
        let handle = move |request: wire::SuspendUser, _| async move {
            Ok(self.keys.set_suspended(&request.user, true).await?)
        };
        self.manage(caller, call, request, handle)
    }

    /// Ends a suspension.
    pub fn resume_user<'a>(&'a self, caller: &'a Caller, request: wire::ResumeUser) -> Reply<'a, ()> {
        let call = call!(RESUME_USER);
        let handle = move |request: wire::ResumeUser, _| async move {
            Ok(self.keys.set_suspended(&request.user, false).await?)
        };
        self.manage(caller, call, request, handle)
    }

    /// Deletes a user with all access keys and rights.
    pub fn delete_user<'a>(&'a self, caller: &'a Caller, request: wire::DeleteUser) -> Reply<'a, ()> {
        let call = call!(DELETE_USER);
        let handle = move |request: wire::DeleteUser, _| async move {
            Ok(self.keys.delete_user(&request.name).await?)
        };
        self.manage(caller, call, request, handle)
    }

    /// Creates an access key. It ends with its maker's credentials, if those limit it.
    pub fn create_access_key<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateAccessKey,
    ) -> Reply<'a, wire::NewAccessKey> {
        let made = self.keys.new_key();
        let call = call!(CREATE_ACCESS_KEY).about(format!("access key {}", made.id));
        let handle = move |request: wire::CreateAccessKey, maker: Principal| {
            let expires = maker.key_limit(&request.user);
            self.add_key(request.user, made.clone(), expires)
        };
        self.manage(caller, call, request, handle)
    }

    /// Creates an access key that expires.
    pub fn create_expiring_access_key<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateExpiringAccessKey,
    ) -> Reply<'a, wire::NewAccessKey> {
        let made = self.keys.new_key();
        let call = call!(CREATE_EXPIRING_ACCESS_KEY)
            .about(format!("access key {}, until {}", made.id, request.expires_at));
        let handle = move |request: wire::CreateExpiringAccessKey, maker: Principal| {
            let expires = request.expires_at.whole_seconds();
            let message = match maker.key_limit(&request.user) {
                _ if expires <= self.clock.now() => format!("the key would have expired at {expires}"),
                Some(limit) if expires > limit => {
                    format!("the key can last until {limit}, when the credentials end that make it")
                }
                _ => return self.add_key(request.user, made.clone(), Some(expires)),
            };
            ready(Err(Error::new(Code::InvalidArgument, "expires_at", message))).boxed()
        };
        self.manage(caller, call, request, handle)
    }

    /// Returns an access key, without its secret.
    pub fn get_access_key<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetAccessKey,
    ) -> Reply<'a, wire::AccessKey> {
        let call = call!(GET_ACCESS_KEY);
        let handle = move |request: wire::GetAccessKey, _| async move {
            Ok(key(self.keys.key_of(&request.user, &request.id).await?))
        };
        self.manage(caller, call, request, handle)
    }

    /// Lists a page of a user's access keys.
    pub fn list_access_keys<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListAccessKeys,
    ) -> Reply<'a, wire::AccessKeys> {
        let call = call!(LIST_ACCESS_KEYS);
        let handle = move |request: wire::ListAccessKeys, _| async move {
            let part = self
                .keys
                .keys_of(&request.user, span(&request.prefix, &request.after, request.page_size))
                .await?;
            Ok(wire::AccessKeys { keys: part.items.into_iter().map(key).collect(), more: part.more })
        };
        self.manage(caller, call, request, handle)
    }

    /// Deletes an access key.
    pub fn delete_access_key<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteAccessKey,
    ) -> Reply<'a, ()> {
        // A longer text may be a secret in the wrong place.
        let id = if request.id.len() <= 20 { format!("access key {}", request.id) } else { String::new() };
        let call = call!(DELETE_ACCESS_KEY).about(id);
        let handle = move |request: wire::DeleteAccessKey, _| async move {
            Ok(self.keys.delete_key(&request.user, &request.id).await?)
        };
        self.manage(caller, call, request, handle)
    }

    fn add_key(&self, user: String, made: NewKey, expires: Option<Time>) -> Reply<'_, wire::NewAccessKey> {
        Box::pin(async move {
            self.keys.add_key(&user, &made, expires).await?;
            let info = self.keys.key_of(&user, &made.id).await.map_err(after_change)?;
            Ok(wire::NewAccessKey { key: key(info), secret: made.secret.expose().into() })
        })
    }
}

pub(super) fn span<'a>(prefix: &'a str, after: &'a str, page_size: Option<u32>) -> Span<'a> {
    Span { prefix, after, limit: wire::page_items(page_size) }
}

pub(super) fn user(user: User) -> wire::User {
    wire::User { name: user.name, created_at: user.created, suspended: user.is_suspended }
}

fn key(key: KeyInfo) -> wire::AccessKey {
    wire::AccessKey {
        id: key.id,
        user: key.user,
        created_at: key.created,
        expires_at: key.expires,
        last_used_at: key.last_used,
    }
}
