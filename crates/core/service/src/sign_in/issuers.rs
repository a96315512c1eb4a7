//! Preparing the store for issuers, and recording what their claims change.

use braid_audit::Priority;
use braid_auth::{Binding, MembershipChange, Principal, Upgraded};
use braid_policy::{Action, BUILT_IN_GROUPS, Resource};
use braid_types::Error;
use braid_wire as wire;

use crate::call::{Reply, audit};
use crate::service::Service;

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
pub fn audit_membership(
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

pub fn show_binding(service: &Service, binding: &Binding) -> wire::GroupBinding {
    let issuer =
        service.issuers.find(&binding.issuer).map_or(binding.issuer.as_str(), braid_oidc::Issuer::name);
    wire::GroupBinding::new(issuer, binding.claim.as_str())
}

pub fn described(binding: &wire::GroupBinding) -> String {
    format!("claim '{}' of {}", binding.claim, binding.issuer)
}
