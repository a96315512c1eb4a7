//! Credentials for jobs, and listing and revoking sessions and tokens.

use std::time::Duration;

use braid_auth::{Principal, TokenInfo};
use braid_service::extend::count_fitting_items;
use braid_service::{Caller, Reply, Service, call};
use braid_types::Error;
use braid_wire as wire;

use crate::grants::{grant, new_grant, render_grant, warn_of_blanks};
use crate::users::span;

/// Length of the id of a token. A longer text may be a secret in the wrong place.
const ID_BYTES: usize = 20;

/// Creates short-lived credentials with a part of the caller's rights.
pub(crate) fn create_token<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::CreateToken,
) -> Reply<'a, wire::TemporaryCredentials> {
    let id = service.keys.new_token_id();
    let about = grant(&request.scope).map(|scope| format!("token {id}: {scope}")).unwrap_or_default();
    let handle = move |request: wire::CreateToken, maker: Principal| {
        let id = id.clone();
        async move {
            let lifetime = request.lifetime_seconds.map(|seconds| Duration::from_secs(seconds.into()));
            let scope = new_grant(&request.scope)?;
            warn_of_blanks(caller, &scope);
            let made = service.keys.issue_token(&maker, &id, scope, lifetime).await?;
            let (bearer, secret) = (made.bearer, made.key.secret.expose());
            let mut shown = wire::TemporaryCredentials::new(
                bearer.token,
                made.key.id,
                secret,
                made.session_token,
                bearer.expires,
            );
            shown.id = id;
            Ok(shown)
        }
    };
    service.manage(caller, call!(CREATE_TOKEN).about(about), request, handle)
}

/// Lists a page of a user's valid sessions and tokens.
pub(crate) fn list_tokens<'a>(
    service: &'a Service,
    caller: &'a Caller,
    mut request: wire::ListTokens,
) -> Reply<'a, wire::TokenInfos> {
    default_to_caller(&mut request.user, caller);
    let handle = move |request: wire::ListTokens, _| async move {
        let part = service.keys.tokens_of(&request.user, span("", &request.after, request.page_size)).await?;
        let mut tokens: Vec<_> =
            part.items.into_iter().map(|token| shown(token, &request.user, &caller.principal)).collect();
        let rest = tokens.split_off(count_fitting_items(&tokens, caller.message_size()));
        Ok(wire::TokenInfos::new(tokens, part.more || !rest.is_empty()))
    };
    service.manage(caller, call!(LIST_TOKENS), request, handle)
}

/// Ends a session or a token, and all that was made from it.
pub(crate) fn revoke_token<'a>(
    service: &'a Service,
    caller: &'a Caller,
    mut request: wire::RevokeToken,
) -> Reply<'a, ()> {
    default_to_caller(&mut request.user, caller);
    let about = if request.id.len() <= ID_BYTES { format!("token {}", request.id) } else { String::new() };
    let handle = move |request: wire::RevokeToken, _| async move {
        Ok(service.keys.revoke_token(&request.user, &request.id).await?)
    };
    service.manage(caller, call!(REVOKE_TOKEN).about(about), request, handle)
}

/// Ends all sessions and tokens of a user.
pub(crate) fn revoke_all_tokens<'a>(
    service: &'a Service,
    caller: &'a Caller,
    mut request: wire::RevokeAllTokens,
) -> Reply<'a, ()> {
    default_to_caller(&mut request.user, caller);
    let handle = move |request: wire::RevokeAllTokens, _| async move {
        Ok(service.keys.revoke_all_tokens(&request.user).await?)
    };
    service.manage(caller, call!(REVOKE_ALL_TOKENS), request, handle)
}

/// Deletes the rows of expired sessions, tokens and answers to forms.
pub async fn expire_tokens(service: &Service) -> Result<(), Error> {
    service.keys.forget_expired_answers().await?;
    if service.keys.has_expired_tokens().await? {
        let now = service.catalog.checked_now().await?;
        service.keys.forget_expired_tokens(now).await?;
    }
    Ok(())
}

fn default_to_caller(user: &mut String, caller: &Caller) {
    if user.is_empty() {
        user.clone_from(&caller.principal.user);
    }
}

fn shown(token: TokenInfo, user: &str, caller: &Principal) -> wire::TokenInfo {
    wire::TokenInfo {
        current: caller.user == user && caller.token_id() == token.id,
        id: token.id,
        user: user.to_owned(),
        address: token.address,
        created_at: token.created,
        expires_at: token.expires,
        access_key_id: token.key_id,
        parent_id: token.parent_id,
        scopes: token.scopes.into_iter().map(render_grant).collect(),
    }
}
