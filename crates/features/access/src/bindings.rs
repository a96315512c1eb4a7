//! Which claims lead into a group, and which identity a user has.

use braid_auth::{Binding, MembershipChange, Principal};
use braid_service::extend::{audit_membership, show_binding};
use braid_service::{Caller, Reply, Service, call, prepare_issuers};
use braid_types::{Code, Error};
use braid_wire as wire;

/// Makes those who have a claim members of a group, from their next sign-in.
pub(crate) async fn bind_group(
    service: &Service,
    _: &Caller,
    request: wire::BindGroup,
    _: Principal,
) -> Result<(), Error> {
    let issuer = find_issuer_with_groups(service, &request.binding.issuer)?;
    let binding = Binding { issuer, claim: request.binding.claim };
    prepare_issuers(service).await?;
    Ok(service.keys.bind_group(&request.group, &binding).await?)
}

/// Ends a binding, and the memberships that only it gave.
pub(crate) async fn unbind_group(
    service: &Service,
    _: &Caller,
    request: wire::UnbindGroup,
    by: Principal,
) -> Result<(), Error> {
    let named = request.binding.issuer.as_str();
    let issuer = service.issuers.find(named).map_or(named, braid_oidc::Issuer::url).to_owned();
    let binding = Binding { issuer, claim: request.binding.claim.clone() };
    prepare_issuers(service).await?;
    let removed = service.keys.unbind_group(&request.group, &binding).await?;
    let change = MembershipChange { group: request.group, claims: Vec::new() };
    for user in &removed {
        audit_membership(service, &by, "access.unbind_group", user, &change);
    }
    Ok(())
}

/// Returns the claims that lead into a group.
pub(crate) async fn list_group_bindings(
    service: &Service,
    _: &Caller,
    request: wire::ListGroupBindings,
    _: Principal,
) -> Result<wire::GroupBindings, Error> {
    prepare_issuers(service).await?;
    let bindings = service.keys.bindings(&request.group).await?;
    let shown: Vec<_> = bindings.iter().map(|binding| show_binding(service, binding)).collect();
    Ok(wire::GroupBindings::new(shown))
}

/// Releases a user from its identity.
pub(crate) async fn unbind_user(
    service: &Service,
    _: &Caller,
    request: wire::UnbindUser,
    _: Principal,
) -> Result<(), Error> {
    Ok(service.keys.unbind_user(&request.user).await?)
}

/// Gives a user the identity of another, which is deleted.
pub(crate) fn rebind_user<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::RebindUser,
) -> Reply<'a, ()> {
    let about = format!("user '{}' gets the identity of '{}'", request.user, request.source);
    let call = call!(REBIND_USER).about(about);
    let handle = move |request: wire::RebindUser, _| async move {
        Ok(service.keys.rebind_user(&request.user, &request.source).await?)
    };
    service.manage(caller, call, request, handle)
}

/// Returns the URL of an issuer whose claims can be bound.
fn find_issuer_with_groups(service: &Service, name: &str) -> Result<String, Error> {
    let message = match (service.issuers.find(name), service.issuers.names().join(", ")) {
        (Some(issuer), _) if issuer.has_groups() => return Ok(issuer.url().to_owned()),
        (Some(_), _) => {
            format!("the issuer '{name}' claims no groups: add groups-claim to it in --oidc-issuers")
        }
        (None, names) if names.is_empty() => {
            "the server has no issuer: start it with --oidc-issuers".to_owned()
        }
        (None, names) => format!("there is no issuer '{name}': the server has {names}"),
    };
    Err(Error::new(Code::InvalidArgument, name, message))
}
