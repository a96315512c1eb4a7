//! Foreseeing that a change of rights takes away the administration of the user who makes it.

use std::collections::BTreeSet;

use braid_auth::{AccessChange, Subject};
use braid_policy::{Action, Document, Grant, Permission, Resource, Rights, Role};
use braid_service::extend::Permissions;
use braid_service::{Caller, Reply, Service};
use braid_types::Error;
use braid_wire as wire;

use crate::grants::grant;
use crate::groups::subject;

/// A request that can take rights away. Giving a group or a policy can, because a policy can deny.
#[derive(Debug, Clone)]
pub enum RightsChange {
    /// Adds a user to a group.
    AddGroupMember(wire::AddGroupMember),
    /// Removes a user from a group.
    RemoveGroupMember(wire::RemoveGroupMember),
    /// Deletes a group.
    DeleteGroup(wire::DeleteGroup),
    /// Replaces the statements of a policy.
    UpdatePolicy(wire::UpdatePolicy),
    /// Deletes a policy.
    DeletePolicy(wire::DeletePolicy),
    /// Attaches a policy.
    AttachPolicy(wire::AttachPolicy),
    /// Detaches a policy.
    DetachPolicy(wire::DetachPolicy),
    /// Takes a role away.
    RemoveGrant(wire::RemoveGrant),
}

/// What a user would no longer administer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OwnLoss {
    /// The installation.
    Installation,
    /// The repositories with these names or patterns.
    Repositories(Vec<String>),
    /// The user, group or policy that the change is about.
    Changed,
}

/// Returns what the caller would no longer administer after a change. It is `None` also if the change would be refused, so
/// it tells only of the caller's own rights. Nothing is changed or recorded.
pub(crate) fn foresee_own_loss<'a>(
    service: &'a Service,
    caller: &'a Caller,
    change: RightsChange,
) -> Reply<'a, Option<OwnLoss>> {
    Box::pin(async move {
        match rehearse_change(service, caller, &change).await {
            Err(refusal) if refusal.code().http() < 500 && !refusal.is_retryable() => Ok(None),
            other => other,
        }
    })
}

async fn rehearse_change(
    service: &Service,
    caller: &Caller,
    change: &RightsChange,
) -> Result<Option<OwnLoss>, Error> {
    let (user, rights) = (&caller.principal.user, &caller.principal.rights);
    let Some(used) = change.find_permission(rights) else { return Ok(None) };
    let grants = service.keys.access(&Subject::User(user.clone()), true).await?.grants;
    let (before, after) = service.keys.rehearse(&change.parse()?, user).await?;
    let (before, after) = (before.from_address(rights.address()), after.from_address(rights.address()));
    Ok(find_loss(&before, &after, &grants, &used))
}

impl RightsChange {
    /// Returns the permission by which these rights allow the request.
    fn find_permission(&self, rights: &Rights) -> Option<Permission<'_>> {
        let alternatives = match self {
            Self::AddGroupMember(request) => request.permissions(),
            Self::RemoveGroupMember(request) => request.permissions(),
            Self::DeleteGroup(request) => request.permissions(),
            Self::UpdatePolicy(request) => request.permissions(),
            Self::DeletePolicy(request) => request.permissions(),
            Self::AttachPolicy(request) => request.permissions(),
            Self::DetachPolicy(request) => request.permissions(),
            Self::RemoveGrant(wire::RemoveGrant { subject, grant, .. }) => vec![
                Action::DetachPolicy.on(match subject {
                    wire::Subject::Group(name) => Resource::Group(name),
                    wire::Subject::User(name) => Resource::User(name),
                }),
                Action::RevokeRole.on(Resource::Repository(&grant.repository)),
            ],
        };
        alternatives.into_iter().find(|permission| rights.allows(permission))
    }

    fn parse(&self) -> Result<AccessChange, Error> {
        Ok(match self.clone() {
            Self::AddGroupMember(request) => AccessChange::AddMember(request.group, request.user),
            Self::RemoveGroupMember(request) => AccessChange::RemoveMember(request.group, request.user),
            Self::DeleteGroup(request) => AccessChange::DeleteGroup(request.name),
            Self::UpdatePolicy(request) => {
                AccessChange::UpdatePolicy(request.name, Document::parse(&request.document)?)
            }
            Self::DeletePolicy(request) => AccessChange::DeletePolicy(request.name),
            Self::AttachPolicy(request) => AccessChange::Attach(subject(request.subject), request.policy),
            Self::DetachPolicy(request) => AccessChange::Detach(subject(request.subject), request.policy),
            Self::RemoveGrant(request) => {
                AccessChange::Revoke(subject(request.subject), grant(&request.grant)?)
            }
        })
    }
}

/// `grants` are those that the user has before, and `used` is the permission for the change.
fn find_loss(before: &Rights, after: &Rights, grants: &[Grant], used: &Permission<'_>) -> Option<OwnLoss> {
    if before.can_administer() && !after.can_administer() {
        return Some(OwnLoss::Installation);
    }
    let is_lost = |permission: &Permission<'_>| before.allows(permission) && !after.allows(permission);
    let repositories: BTreeSet<_> = grants
        .iter()
        .filter(|grant| grant.role == Role::Admin && !grant.repository.is_empty())
        .filter(|grant| is_lost(&Action::GrantRole.on(Resource::Repository(&grant.repository))))
        .map(|grant| grant.repository.clone())
        .collect();
    if !repositories.is_empty() {
        return Some(OwnLoss::Repositories(repositories.into_iter().collect()));
    }
    is_lost(used).then_some(OwnLoss::Changed)
}
