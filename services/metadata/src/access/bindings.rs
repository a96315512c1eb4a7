//! Which claims lead into a group, and which identity a user has.

use braid_audit::Priority;
use braid_auth::{Binding, MembershipChange, Principal, Upgraded};
use braid_policy::{Action, BUILT_IN_GROUPS, Resource};
use braid_types::{Code, Error};
use braid_wire as wire;

use crate::call::audit;
use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;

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

/// Records the first issuer, and binds the claims that an older version has let into groups. It takes effect once for an
/// installation. A server calls it at its start; whatever depends on it calls it again.
pub fn prepare_issuers(service: &Service) -> Reply<'_, ()> {
    Box::pin(async move {
        let Some(first) = service.issuers.first_url() else { return Ok(()) };
        let prepare = move || async move {
            report_upgrade(service, &service.keys.prepare_issuers(first).await?);
            Ok::<(), Error>(())
        };
        service.issuers_prepared.get_or_try_init(prepare).await?;
        Ok(())
    })
}

/// Records that a user has joined or left a group by its claims.
pub(super) fn audit_membership(
    service: &Service,
    by: &Principal,
    operation: &str,
    user: &str,
    change: &MembershipChange,
) {
    let (action, detail) = match change.claims.first() {
        Some(claim) => (Action::AddGroupMember, format!("user '{user}', by the claim '{claim}'")),
        None => (Action::RemoveGroupMember, format!("user '{user}', who has no bound claim")),
    };
    let mut record = audit::record(by, operation, &[action.on(Resource::Group(&change.group))]);
    record.detail = detail;
    service.audit.add(audit::ended(record, None), Priority::High);
}

fn report_upgrade(service: &Service, upgraded: &Upgraded) {
    for (group, binding) in &upgraded.bindings {
        let shown = show_binding(service, binding);
        let (group, issuer, claim) = (group.as_str(), shown.issuer.as_str(), shown.claim.as_str());
        if BUILT_IN_GROUPS.iter().any(|(name, _)| *name == group) {
            tracing::warn!(
                group,
                issuer,
                claim,
                "a built-in group has members by a claim, and is now bound to it; `braid group unbind` ends that"
            );
        } else {
            tracing::info!(group, issuer, claim, "a group has members by a claim, and is now bound to it");
        }
        let needed = [Action::AddGroupMember.on(Resource::Group(group))];
        let mut record = audit::record(&Principal::anonymous(), "access.bind_group", &needed);
        record.detail = format!("{}, by the upgrade", described(&shown));
        service.audit.add(audit::ended(record, None), Priority::High);
    }
    for users in &upgraded.duplicates {
        tracing::warn!(
            ?users,
            "one identity has several users; its next sign-in keeps the one that it names, so delete the others"
        );
    }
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

fn show_binding(service: &Service, binding: &Binding) -> wire::GroupBinding {
    let issuer =
        service.issuers.find(&binding.issuer).map_or(binding.issuer.as_str(), braid_oidc::Issuer::name);
    wire::GroupBinding::new(issuer, binding.claim.as_str())
}

pub(crate) fn described(binding: &wire::GroupBinding) -> String {
    format!("claim '{}' of {}", binding.claim, binding.issuer)
}
