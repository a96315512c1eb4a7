//! Users and their access keys.

use braid_auth::{KeyInfo, Span, User};
use braid_types::Error;
use braid_wire as wire;

use super::Service;
use super::call::{Reply, call};
use crate::caller::Caller;

impl Service {
    /// Creates a user.
    pub fn create_user<'a>(&'a self, caller: &'a Caller, request: wire::CreateUser) -> Reply<'a, wire::User> {
        let handle = move |request: wire::CreateUser| async move {
            Ok(user(self.keys.create_user(&request.name).await?))
        };
        self.change(caller, call!("grpc.auth.create_user"), request, handle)
    }

    /// Returns a user.
    pub fn get_user<'a>(&'a self, caller: &'a Caller, request: wire::GetUser) -> Reply<'a, wire::User> {
        let handle =
            move |request: wire::GetUser| async move { Ok(user(self.keys.user(&request.name).await?)) };
        self.read(caller, call!("grpc.auth.get_user"), request, handle)
    }

    /// Lists a page of users.
    pub fn list_users<'a>(&'a self, caller: &'a Caller, request: wire::ListUsers) -> Reply<'a, wire::Users> {
        let handle = move |request: wire::ListUsers| async move {
            let limit = wire::page_items(request.page_size);
            let part =
                self.keys.users(Span { prefix: &request.prefix, after: &request.after, limit }).await?;
            Ok(wire::Users { users: part.items.into_iter().map(user).collect(), more: part.more })
        };
        self.read(caller, call!("grpc.auth.list_users"), request, handle)
    }

    /// Deletes a user with all access keys.
    pub fn delete_user<'a>(&'a self, caller: &'a Caller, request: wire::DeleteUser) -> Reply<'a, ()> {
        let handle = move |request: wire::DeleteUser| async move {
            self.keys.delete_user(&request.name).await?;
            Ok(())
        };
        self.change(caller, call!("grpc.auth.delete_user"), request, handle)
    }

    /// Creates an access key.
    pub fn create_access_key<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateAccessKey,
    ) -> Reply<'a, wire::NewAccessKey> {
        let handle = move |request: wire::CreateAccessKey| async move {
            let made = self.keys.create_key_of(&request.user).await?;
            let info = self.keys.key_of(&request.user, &made.id).await;
            let info = info.map_err(|error| Error::from(error).that_may_have_happened())?;
            Ok(wire::NewAccessKey { key: key(info), secret: made.secret.expose().to_owned() })
        };
        self.change(caller, call!("grpc.auth.create_access_key"), request, handle)
    }

    /// Returns an access key, without its secret.
    pub fn get_access_key<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetAccessKey,
    ) -> Reply<'a, wire::AccessKey> {
        let handle = move |request: wire::GetAccessKey| async move {
            Ok(key(self.keys.key_of(&request.user, &request.id).await?))
        };
        self.read(caller, call!("grpc.auth.get_access_key"), request, handle)
    }

    /// Lists a page of a user's access keys.
    pub fn list_access_keys<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListAccessKeys,
    ) -> Reply<'a, wire::AccessKeys> {
        let handle = move |request: wire::ListAccessKeys| async move {
            let limit = wire::page_items(request.page_size);
            let span = Span { prefix: &request.prefix, after: &request.after, limit };
            let part = self.keys.keys_of(&request.user, span).await?;
            Ok(wire::AccessKeys { keys: part.items.into_iter().map(key).collect(), more: part.more })
        };
        self.read(caller, call!("grpc.auth.list_access_keys"), request, handle)
    }

    /// Deletes an access key.
    pub fn delete_access_key<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteAccessKey,
    ) -> Reply<'a, ()> {
        let handle = move |request: wire::DeleteAccessKey| async move {
            self.keys.delete_key(&request.user, &request.id).await?;
            Ok(())
        };
        self.change(caller, call!("grpc.auth.delete_access_key"), request, handle)
    }
}

fn user(user: User) -> wire::User {
    wire::User { name: user.name, created_at: user.created }
}

fn key(key: KeyInfo) -> wire::AccessKey {
    wire::AccessKey { id: key.id, user: key.user, created_at: key.created }
}
