//! Groups and policies, and what a user or a group was given.

use braid_auth::{AccessChange, Group, Policy, Principal, Subject};
use braid_policy::{Action, Coverage, Document, Resource};
use braid_service::extend::count_fitting_items;
use braid_service::{Caller, GetPolicyHolders, PolicyHolders, Reply, Service};
use braid_types::{Code, Error};
use braid_wire as wire;

use crate::grants::render_grant;
use crate::users::{span, user};

/// Creates a group.
pub(crate) async fn create_group(
    service: &Service,
    _: &Caller,
    request: wire::CreateGroup,
    _: Principal,
) -> Result<wire::Group, Error> {
    change_access(service, AccessChange::CreateGroup(request.name.clone(), request.description)).await?;
    service.keys.group(&request.name).await.map(group).map_err(after_change)
}

/// Returns a group.
pub(crate) async fn get_group(
    service: &Service,
    _: &Caller,
    request: wire::GetGroup,
    _: Principal,
) -> Result<wire::Group, Error> {
    Ok(group(service.keys.group(&request.name).await?))
}

/// Lists a page of groups.
pub(crate) async fn list_groups(
    service: &Service,
    caller: &Caller,
    request: wire::ListGroups,
    _: Principal,
) -> Result<wire::Groups, Error> {
    let part = service.keys.groups(span(&request.prefix, &request.after, request.page_size)).await?;
    let mut groups: Vec<_> = part.items.into_iter().map(group).collect();
    let rest = groups.split_off(count_fitting_items(&groups, caller.message_size()));
    Ok(wire::Groups::new(groups, part.more || !rest.is_empty()))
}

/// Deletes a group.
pub(crate) async fn delete_group(
    service: &Service,
    _: &Caller,
    request: wire::DeleteGroup,
    _: Principal,
) -> Result<(), Error> {
    change_access(service, AccessChange::DeleteGroup(request.name)).await
}

/// Adds a user to a group.
pub(crate) async fn add_group_member(
    service: &Service,
    _: &Caller,
    request: wire::AddGroupMember,
    _: Principal,
) -> Result<(), Error> {
    change_access(service, AccessChange::AddMember(request.group, request.user)).await
}

/// Removes a user from a group.
pub(crate) async fn remove_group_member(
    service: &Service,
    _: &Caller,
    request: wire::RemoveGroupMember,
    _: Principal,
) -> Result<(), Error> {
    change_access(service, AccessChange::RemoveMember(request.group, request.user)).await
}

/// Lists a page of a group's members.
pub(crate) async fn list_group_members(
    service: &Service,
    _: &Caller,
    request: wire::ListGroupMembers,
    _: Principal,
) -> Result<wire::Users, Error> {
    let part = service
        .keys
        .members(&request.group, span(&request.prefix, &request.after, request.page_size))
        .await?;
    Ok(wire::Users { users: part.items.into_iter().map(user).collect(), more: part.more })
}

/// Creates a policy.
pub(crate) async fn create_policy(
    service: &Service,
    caller: &Caller,
    request: wire::CreatePolicy,
    _: Principal,
) -> Result<wire::Policy, Error> {
    let document = Document::parse(&request.document)?;
    let warnings = document.warnings();
    change_access(service, AccessChange::CreatePolicy(request.name.clone(), document)).await?;
    warnings.iter().for_each(|warning| caller.warnings.add(warning));
    service.keys.policy(&request.name).await.map(policy).map_err(after_change)
}

/// Replaces the statements of a policy.
pub(crate) async fn update_policy(
    service: &Service,
    caller: &Caller,
    request: wire::UpdatePolicy,
    _: Principal,
) -> Result<wire::Policy, Error> {
    let document = Document::parse(&request.document)?;
    let warnings = document.warnings();
    let change = AccessChange::UpdatePolicy(request.name.clone(), document);
    change_policy(service, &request.name, request.if_revision.as_deref(), change).await?;
    warnings.iter().for_each(|warning| caller.warnings.add(warning));
    service.keys.policy(&request.name).await.map(policy).map_err(after_change)
}

/// Returns a policy.
pub(crate) async fn get_policy(
    service: &Service,
    _: &Caller,
    request: wire::GetPolicy,
    _: Principal,
) -> Result<wire::Policy, Error> {
    Ok(policy(service.keys.policy(&request.name).await?))
}

/// Returns whom a policy is attached to.
pub(crate) async fn get_policy_holders(
    service: &Service,
    _: &Caller,
    request: GetPolicyHolders,
    by: Principal,
) -> Result<PolicyHolders, Error> {
    let mut holders = PolicyHolders::default();
    for holder in service.keys.policy_holders(&request.name).await? {
        let (count, listing, shown) = match holder {
            Subject::User(name) => (&mut holders.users, Action::ListUsers, wire::Subject::User(name)),
            Subject::Group(name) => (&mut holders.groups, Action::ListGroups, wire::Subject::Group(name)),
        };
        *count += 1;
        if by.rights.allows(&listing.on(Resource::Installation)) {
            holders.named.push(shown);
        }
    }
    Ok(holders)
}

/// Lists a page of policies.
pub(crate) async fn list_policies(
    service: &Service,
    caller: &Caller,
    request: wire::ListPolicies,
    _: Principal,
) -> Result<wire::Policies, Error> {
    let part = service.keys.policies(span(&request.prefix, &request.after, request.page_size)).await?;
    let mut policies: Vec<_> = part.items.into_iter().map(policy).collect();
    let rest = policies.split_off(count_fitting_items(&policies, caller.message_size()));
    Ok(wire::Policies::new(policies, part.more || !rest.is_empty()))
}

/// Deletes a policy.
pub(crate) async fn delete_policy(
    service: &Service,
    _: &Caller,
    request: wire::DeletePolicy,
    _: Principal,
) -> Result<(), Error> {
    let change = AccessChange::DeletePolicy(request.name.clone());
    change_policy(service, &request.name, request.if_revision.as_deref(), change).await
}

/// Attaches a policy to a user or a group.
pub(crate) async fn attach_policy(
    service: &Service,
    _: &Caller,
    request: wire::AttachPolicy,
    _: Principal,
) -> Result<(), Error> {
    change_access(service, AccessChange::Attach(subject(request.subject), request.policy)).await
}

/// Detaches a policy.
pub(crate) async fn detach_policy(
    service: &Service,
    _: &Caller,
    request: wire::DetachPolicy,
    _: Principal,
) -> Result<(), Error> {
    change_access(service, AccessChange::Detach(subject(request.subject), request.policy)).await
}

/// Returns what a user or a group was given.
pub(crate) async fn get_access(
    service: &Service,
    _: &Caller,
    request: wire::GetAccess,
    _: Principal,
) -> Result<wire::Access, Error> {
    let access = service.keys.access(&subject(request.subject), request.effective).await?;
    let groups: Vec<_> = access.groups.into_iter().map(group).collect();
    let policies: Vec<_> = access.policies.into_iter().map(policy).collect();
    let grants: Vec<_> = access.grants.into_iter().map(render_grant).collect();
    let mut shown = wire::Access::new(access.origin, groups, policies, grants);
    shown.suspended = access.is_suspended;
    shown.subject_id = format!("{:016x}", access.id);
    Ok(shown)
}

/// Tells whether a user may do something from the caller's address, and why.
pub(crate) async fn check_access(
    service: &Service,
    _: &Caller,
    request: wire::CheckAccess,
    principal: Principal,
) -> Result<wire::AccessDecision, Error> {
    let action = parse_action_name(&request.action)?;
    let resource = action.resource(&request.resource).map_err(|expected| {
        Error::new(Code::InvalidArgument, &request.resource, format!("{} takes {expected}", action.name()))
    })?;
    let rights = match request.user.is_empty() {
        true => principal.rights,
        false => service.keys.rights_of(&request.user).await?.from_address(principal.rights.address()),
    };
    let permission = action.on(resource);
    let matches = rights.explain(&permission).into_iter();
    let matches: Vec<_> =
        matches.map(|found| wire::AccessMatch::new(found.source, found.is_deny, found.is_partial)).collect();
    let is_allowed = rights.allows(&permission);
    let is_partial = !is_allowed && rights.coverage(&permission) == Coverage::Some;
    Ok(wire::AccessDecision::new(is_allowed, is_partial, permission.to_string(), matches))
}

pub(super) fn change_access(service: &Service, change: AccessChange) -> Reply<'_, ()> {
    Box::pin(async move { Ok(service.keys.change_access(&change).await?) })
}

async fn change_policy(
    service: &Service,
    name: &str,
    if_revision: Option<&str>,
    change: AccessChange,
) -> Result<(), Error> {
    match if_revision {
        Some(revision) => Ok(service.keys.change_access_if_policy_is(name, revision, &change).await?),
        None => change_access(service, change).await,
    }
}

/// Parses the name of an action of a policy, such as `ReadObject`. An unknown name is an invalid argument.
pub fn parse_action_name(name: &str) -> Result<Action, Error> {
    Action::from_name(name).ok_or_else(|| {
        let message = format!(
            "there is no action '{name}': actions are such as ReadObject, WriteObject or MergeBranch"
        );
        Error::new(Code::InvalidArgument, name, message)
    })
}

pub(crate) fn normalize_statements(json: &str) -> String {
    Document::parse(json).map(|document| document.to_json()).unwrap_or_default()
}

pub(super) fn subject(subject: wire::Subject) -> Subject {
    match subject {
        wire::Subject::Group(name) => Subject::Group(name),
        user => Subject::User(user.name().to_owned()),
    }
}

fn group(group: Group) -> wire::Group {
    wire::Group::new(group.name, group.description, group.created)
}

fn policy(policy: Policy) -> wire::Policy {
    wire::Policy { revision: policy.revision, ..wire::Policy::new(policy.name, policy.json, policy.created) }
}

pub(super) fn after_change(error: braid_auth::AuthError) -> Error {
    Error::from(error).that_may_have_happened()
}
