//! Users and their access keys.

use braid_auth::{KeyInfo, NewKey, Principal, Span, User};
use braid_service::{Caller, GetOwnUser, Reply, Service, call};
use braid_types::{Code, Error, Time};
use braid_wire as wire;
use futures::FutureExt;
use futures::future::ready;

use crate::groups::after_change;

/// Creates a user without permissions.
pub(crate) async fn create_user(
    service: &Service,
    _: &Caller,
    request: wire::CreateUser,
    _: Principal,
) -> Result<wire::User, Error> {
    Ok(user(service.keys.create_user(&request.name, &[]).await?))
}

/// Returns a user.
pub(crate) async fn get_user(
    service: &Service,
    _: &Caller,
    request: wire::GetUser,
    _: Principal,
) -> Result<wire::User, Error> {
    Ok(user(service.keys.user(&request.name).await?))
}

/// Returns the caller's user.
pub(crate) async fn get_own_user(
    service: &Service,
    caller: &Caller,
    _: GetOwnUser,
) -> Result<wire::User, Error> {
    Ok(user(service.keys.user(&caller.principal.user).await?))
}

/// Lists a page of users.
pub(crate) async fn list_users(
    service: &Service,
    _: &Caller,
    request: wire::ListUsers,
    _: Principal,
) -> Result<wire::Users, Error> {
    let part = service.keys.users(span(&request.prefix, &request.after, request.page_size)).await?;
    Ok(wire::Users { users: part.items.into_iter().map(user).collect(), more: part.more })
}

/// Refuses all credentials of a user, and ends its sessions and tokens for good.
pub(crate) async fn suspend_user(
    service: &Service,
    _: &Caller,
    request: wire::SuspendUser,
    _: Principal,
) -> Result<(), Error> {
    Ok(service.keys.set_suspended(&request.user, true).await?)
}

/// Ends a suspension.
pub(crate) async fn resume_user(
    service: &Service,
    _: &Caller,
    request: wire::ResumeUser,
    _: Principal,
) -> Result<(), Error> {
    Ok(service.keys.set_suspended(&request.user, false).await?)
}

/// Deletes a user with all access keys and rights.
pub(crate) async fn delete_user(
    service: &Service,
    _: &Caller,
    request: wire::DeleteUser,
    _: Principal,
) -> Result<(), Error> {
    Ok(service.keys.delete_user(&request.name).await?)
}

/// Creates an access key. It ends with its maker's credentials, if those limit it.
pub(crate) fn create_access_key<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::CreateAccessKey,
) -> Reply<'a, wire::NewAccessKey> {
    let made = service.keys.new_key();
    let call = call!(CREATE_ACCESS_KEY).about(format!("access key {}", made.id));
    let handle = move |request: wire::CreateAccessKey, maker: Principal| {
        let expires = maker.key_limit(&request.user);
        add_key(service, request.user, made.clone(), expires)
    };
    service.manage(caller, call, request, handle)
}

/// Creates an access key that expires.
pub(crate) fn create_expiring_access_key<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::CreateExpiringAccessKey,
) -> Reply<'a, wire::NewAccessKey> {
    let made = service.keys.new_key();
    let call = call!(CREATE_EXPIRING_ACCESS_KEY)
        .about(format!("access key {}, until {}", made.id, request.expires_at));
    let handle = move |request: wire::CreateExpiringAccessKey, maker: Principal| {
        let expires = request.expires_at.whole_seconds();
        let message = match maker.key_limit(&request.user) {
            _ if expires <= service.clock.now() => format!("the key would have expired at {expires}"),
            Some(limit) if expires > limit => {
                format!("the key can last until {limit}, when the credentials end that make it")
            }
            _ => return add_key(service, request.user, made.clone(), Some(expires)),
        };
        ready(Err(Error::new(Code::InvalidArgument, "expires_at", message))).boxed()
    };
    service.manage(caller, call, request, handle)
}

/// Returns an access key, without its secret.
pub(crate) async fn get_access_key(
    service: &Service,
    _: &Caller,
    request: wire::GetAccessKey,
    _: Principal,
) -> Result<wire::AccessKey, Error> {
    Ok(key(service.keys.key_of(&request.user, &request.id).await?))
}

/// Lists a page of a user's access keys.
pub(crate) async fn list_access_keys(
    service: &Service,
    _: &Caller,
    request: wire::ListAccessKeys,
    _: Principal,
) -> Result<wire::AccessKeys, Error> {
    let part =
        service.keys.keys_of(&request.user, span(&request.prefix, &request.after, request.page_size)).await?;
    Ok(wire::AccessKeys { keys: part.items.into_iter().map(key).collect(), more: part.more })
}

/// Deletes an access key.
pub(crate) fn delete_access_key<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::DeleteAccessKey,
) -> Reply<'a, ()> {
    // A longer text may be a secret in the wrong place.
    let id = if request.id.len() <= 20 { format!("access key {}", request.id) } else { String::new() };
    let call = call!(DELETE_ACCESS_KEY).about(id);
    let handle = move |request: wire::DeleteAccessKey, _| async move {
        Ok(service.keys.delete_key(&request.user, &request.id).await?)
    };
    service.manage(caller, call, request, handle)
}

fn add_key(
    service: &Service,
    user: String,
    made: NewKey,
    expires: Option<Time>,
) -> Reply<'_, wire::NewAccessKey> {
    Box::pin(async move {
        service.keys.add_key(&user, &made, expires).await?;
        let info = service.keys.key_of(&user, &made.id).await.map_err(after_change)?;
        Ok(wire::NewAccessKey { key: key(info), secret: made.secret.expose().into() })
    })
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
