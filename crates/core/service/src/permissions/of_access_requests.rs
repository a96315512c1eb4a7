//! The permissions that requests about users, keys and rights need.

use braid_policy::{Action, Permission, Resource};
use braid_wire::{self as wire, Subject};

use super::needs::{Permissions, ResourceName, fixed, needs};
use crate::service::requests as local;

fixed! {
    local::GetOwnUser => [ReadConfig: Installation];
    wire::ListUsers => [ListUsers: Installation];
    wire::CreateUser => [CreateUser: User(name)];
    wire::GetUser => [ReadUser: User(name)];
    wire::DeleteUser => [DeleteUser: User(name)];
    wire::ListAccessKeys => [ListCredentials: User(user)];
    wire::CreateAccessKey => [CreateCredentials: User(user)];
    wire::GetAccessKey => [ReadCredentials: User(user)];
    wire::DeleteAccessKey => [DeleteCredentials: User(user)];
    wire::CreateExpiringAccessKey => [CreateCredentials: User(user)];
    // These let another sign in as the user. `CreateCredentials` is not enough, because all have it for themselves.
    wire::UnbindUser => [CreateCredentials: User(user), DeleteUser: User(user)];
    wire::RebindUser => [CreateCredentials: User(user), DeleteUser: User(user), DeleteUser: User(source)];
    wire::SuspendUser => [SuspendUser: User(user)];
    wire::ResumeUser => [SuspendUser: User(user)];

    wire::CreateToken => [CreateToken: Installation];
    wire::ListTokens => [ListTokens: User(user)];
    wire::RevokeToken => [RevokeToken: User(user)];
    wire::RevokeAllTokens => [RevokeToken: User(user)];

    wire::ListGroups => [ListGroups: Installation];
    wire::CreateGroup => [CreateGroup: Group(name)];
    wire::GetGroup => [ReadGroup: Group(name)];
    wire::DeleteGroup => [DeleteGroup: Group(name)];
    wire::ListGroupMembers => [ReadGroup: Group(group)];
    wire::AddGroupMember => [AddGroupMember: Group(group)];
    wire::RemoveGroupMember => [RemoveGroupMember: Group(group)];
    wire::BindGroup => [AddGroupMember: Group(group)];
    wire::UnbindGroup => [RemoveGroupMember: Group(group)];
    wire::ListGroupBindings => [ReadGroup: Group(group)];

    wire::ListPolicies => [ListPolicies: Installation];
    wire::CreatePolicy => [CreatePolicy: Policy(name)];
    wire::GetPolicy => [ReadPolicy: Policy(name)];
    local::GetPolicyHolders => [ReadPolicy: Policy(name)];
    wire::UpdatePolicy => [UpdatePolicy: Policy(name)];
    wire::DeletePolicy => [DeletePolicy: Policy(name)];

    local::ListGrants => [ListUsers: Installation, ListGroups: Installation, ListPolicies: Installation];
    wire::VerifyAudit => [ReadAudit: Installation];
    wire::ListRepositoryGrants => [ListGrants: Repository(repository)];
}

impl Permissions for wire::ReadAudit {
    fn permissions(&self) -> Vec<Permission<'_>> {
        if self.repository.is_empty() {
            needs!(self; ReadAudit: Installation)
        } else {
            needs!(self; ReadAudit: Repository(repository))
        }
    }
}

impl Permissions for local::ChangeGrant {
    fn permissions(&self) -> Vec<Permission<'_>> {
        let action = match (self.is_delegated, self.is_given) {
            (false, true) => Action::AttachPolicy,
            (false, false) => Action::DetachPolicy,
            (true, true) => Action::GrantRole,
            (true, false) => Action::RevokeRole,
        };
        let resource = match &self.subject {
            _ if self.is_delegated => Resource::Repository(&self.grant.repository),
            Subject::Group(name) => Resource::Group(name),
            user => Resource::User(user.name()),
        };
        vec![action.on(resource)]
    }
}

/// Implements [`Permissions`] for requests about a user or a group, with the action for each.
macro_rules! on_subject {
    ($($type:ty => $on_user:ident, $on_group:ident;)*) => {$(
        impl Permissions for $type {
            fn permissions(&self) -> Vec<Permission<'_>> {
                vec![match &self.subject {
                    Subject::Group(name) => Action::$on_group.on(Resource::Group(name)),
                    user => Action::$on_user.on(Resource::User(user.name())),
                }]
            }
        }
    )*};
}

on_subject! {
    wire::AttachPolicy => AttachPolicy, AttachPolicy;
    wire::DetachPolicy => DetachPolicy, DetachPolicy;
    wire::GetAccess => ReadUser, ReadGroup;
}

impl Permissions for wire::CreateUserWithGrants {
    fn permissions(&self) -> Vec<Permission<'_>> {
        match self.grants.is_empty() {
            true => needs!(self; CreateUser: User(name)),
            false => needs!(self; CreateUser: User(name), AttachPolicy: User(name)),
        }
    }
}

impl Permissions for wire::CheckAccess {
    fn permissions(&self) -> Vec<Permission<'_>> {
        if self.user.is_empty() {
            needs!(self; ReadConfig: Installation)
        } else {
            needs!(self; ReadUser: User(user))
        }
    }
}

/// These carry their own credentials.
macro_rules! open {
    ($($type:ty),*) => {$(
        impl Permissions for $type {
            fn permissions(&self) -> Vec<Permission<'_>> {
                Vec::new()
            }
        }
    )*};
}

open!(wire::ExchangeToken, wire::StartDeviceLogin, wire::PollDeviceLogin, wire::SignOut);
open!(local::LogIn, local::StartBrowserLogin, local::FinishBrowserLogin);
