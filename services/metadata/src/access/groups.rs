//! Groups and policies, and what a user or a group was given.

use braid_auth::{AccessChange, Group, Policy, Principal, Subject};
use braid_policy::{Action, Coverage, Document, Resource};
use braid_types::{Code, Error};
use braid_wire as wire;

use super::grants::shown_grant;
use super::users::{span, user};
use crate::call::stream::fitting;
use crate::call::{Reply, call};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::{GetPolicyHolders, PolicyHolders};

impl Service {
    /// Creates a group.
    pub fn create_group<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateGroup,
    ) -> Reply<'a, wire::Group> {
        let call = call!(CREATE_GROUP);
        let handle = move |request: wire::CreateGroup, _| async move {
            self.change_access(AccessChange::CreateGroup(request.name.clone(), request.description)).await?;
            self.keys.group(&request.name).await.map(group).map_err(after_change)
        };
        self.manage(caller, call, request, handle)
    }

    /// Returns a group.
    pub fn get_group<'a>(&'a self, caller: &'a Caller, request: wire::GetGroup) -> Reply<'a, wire::Group> {
        let call = call!(GET_GROUP);
        let handle =
            move |request: wire::GetGroup, _| async move { Ok(group(self.keys.group(&request.name).await?)) };
        self.manage(caller, call, request, handle)
    }

    /// Lists a page of groups.
    pub fn list_groups<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListGroups,
    ) -> Reply<'a, wire::Groups> {
        let call = call!(LIST_GROUPS);
        let handle = move |request: wire::ListGroups, _| async move {
            let part = self.keys.groups(span(&request.prefix, &request.after, request.page_size)).await?;
            let mut groups: Vec<_> = part.items.into_iter().map(group).collect();
            let rest = groups.split_off(fitting(&groups, caller.message_size()));
            Ok(wire::Groups::new(groups, part.more || !rest.is_empty()))
        };
        self.manage(caller, call, request, handle)
    }

    /// Deletes a group.
    pub fn delete_group<'a>(&'a self, caller: &'a Caller, request: wire::DeleteGroup) -> Reply<'a, ()> {
        let call = call!(DELETE_GROUP);
        let handle = move |request: wire::DeleteGroup, _| async move {
            self.change_access(AccessChange::DeleteGroup(request.name)).await
        };
        self.manage(caller, call, request, handle)
    }

    /// Adds a user to a group.
    pub fn add_group_member<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::AddGroupMember,
    ) -> Reply<'a, ()> {
        let call = call!(ADD_GROUP_MEMBER).about(format!("user '{}'", request.user));
        let handle = move |request: wire::AddGroupMember, _| async move {
            self.change_access(AccessChange::AddMember(request.group, request.user)).await
        };
        self.manage(caller, call, request, handle)
    }

    /// Removes a user from a group.
    pub fn remove_group_member<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::RemoveGroupMember,
    ) -> Reply<'a, ()> {
        let call = call!(REMOVE_GROUP_MEMBER).about(format!("user '{}'", request.user));
        let handle = move |request: wire::RemoveGroupMember, _| async move {
            self.change_access(AccessChange::RemoveMember(request.group, request.user)).await
        };
        self.manage(caller, call, request, handle)
    }

    /// Lists a page of a group's members.
    pub fn list_group_members<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListGroupMembers,
    ) -> Reply<'a, wire::Users> {
        let call = call!(LIST_GROUP_MEMBERS);
        let handle = move |request: wire::ListGroupMembers, _| async move {
            let part = self
                .keys
                .members(&request.group, span(&request.prefix, &request.after, request.page_size))
                .await?;
            Ok(wire::Users { users: part.items.into_iter().map(user).collect(), more: part.more })
        };
        self.manage(caller, call, request, handle)
    }

    /// Creates a policy.
    pub fn create_policy<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreatePolicy,
    ) -> Reply<'a, wire::Policy> {
        let call = call!(CREATE_POLICY).about(statements(&request.document));
        let handle = move |request: wire::CreatePolicy, _| async move {
            let document = Document::parse(&request.document)?;
            let warnings = document.warnings();
            self.change_access(AccessChange::CreatePolicy(request.name.clone(), document)).await?;
            warnings.iter().for_each(|warning| caller.warnings.add(warning));
            self.keys.policy(&request.name).await.map(policy).map_err(after_change)
        };
        self.manage(caller, call, request, handle)
    }

    /// Replaces the statements of a policy.
    pub fn update_policy<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::UpdatePolicy,
    ) -> Reply<'a, wire::Policy> {
        let call = call!(UPDATE_POLICY).about(statements(&request.document));
        let handle = move |request: wire::UpdatePolicy, _| async move {
            let document = Document::parse(&request.document)?;
            let warnings = document.warnings();
            let change = AccessChange::UpdatePolicy(request.name.clone(), document);
            self.change_policy(&request.name, request.if_revision.as_deref(), change).await?;
            warnings.iter().for_each(|warning| caller.warnings.add(warning));
            self.keys.policy(&request.name).await.map(policy).map_err(after_change)
        };
        self.manage(caller, call, request, handle)
    }

    /// Returns a policy.
    pub fn get_policy<'a>(&'a self, caller: &'a Caller, request: wire::GetPolicy) -> Reply<'a, wire::Policy> {
        let call = call!(GET_POLICY);
        let handle = move |request: wire::GetPolicy, _| async move {
            Ok(policy(self.keys.policy(&request.name).await?))
        };
        self.manage(caller, call, request, handle)
    }

    /// Returns whom a policy is attached to.
    pub fn get_policy_holders<'a>(
        &'a self,
        caller: &'a Caller,
        request: GetPolicyHolders,
    ) -> Reply<'a, PolicyHolders> {
        let handle = move |request: GetPolicyHolders, by: Principal| async move {
            let mut holders = PolicyHolders::default();
            for holder in self.keys.policy_holders(&request.name).await? {
                let (count, listing, shown) = match holder {
                    Subject::User(name) => (&mut holders.users, Action::ListUsers, wire::Subject::User(name)),
                    Subject::Group(name) => {
                        (&mut holders.groups, Action::ListGroups, wire::Subject::Group(name))
                    }
                };
                *count += 1;
                if by.rights.allows(&listing.on(Resource::Installation)) {
                    holders.named.push(shown);
                }
            }
            Ok(holders)
        };
        self.manage(caller, call!(GET_POLICY), request, handle)
    }

    /// Lists a page of policies.
    pub fn list_policies<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListPolicies,
    ) -> Reply<'a, wire::Policies> {
        let call = call!(LIST_POLICIES);
        let handle = move |request: wire::ListPolicies, _| async move {
            let part = self.keys.policies(span(&request.prefix, &request.after, request.page_size)).await?;
            let mut policies: Vec<_> = part.items.into_iter().map(policy).collect();
            let rest = policies.split_off(fitting(&policies, caller.message_size()));
            Ok(wire::Policies::new(policies, part.more || !rest.is_empty()))
        };
        self.manage(caller, call, request, handle)
    }

    /// Deletes a policy.
    pub fn delete_policy<'a>(&'a self, caller: &'a Caller, request: wire::DeletePolicy) -> Reply<'a, ()> {
        let call = call!(DELETE_POLICY);
        let handle = move |request: wire::DeletePolicy, _| async move {
            let change = AccessChange::DeletePolicy(request.name.clone());
            self.change_policy(&request.name, request.if_revision.as_deref(), change).await
        };
        self.manage(caller, call, request, handle)
    }

    /// Attaches a policy to a user or a group.
    pub fn attach_policy<'a>(&'a self, caller: &'a Caller, request: wire::AttachPolicy) -> Reply<'a, ()> {
        let call = call!(ATTACH_POLICY).about(format!("policy '{}'", request.policy));
        let handle = move |request: wire::AttachPolicy, _| async move {
            self.change_access(AccessChange::Attach(subject(request.subject), request.policy)).await
        };
        self.manage(caller, call, request, handle)
    }

    /// Detaches a policy.
    pub fn detach_policy<'a>(&'a self, caller: &'a Caller, request: wire::DetachPolicy) -> Reply<'a, ()> {
        let call = call!(DETACH_POLICY).about(format!("policy '{}'", request.policy));
        let handle = move |request: wire::DetachPolicy, _| async move {
            self.change_access(AccessChange::Detach(subject(request.subject), request.policy)).await
        };
        self.manage(caller, call, request, handle)
    }

    /// Returns what a user or a group was given.
    pub fn get_access<'a>(&'a self, caller: &'a Caller, request: wire::GetAccess) -> Reply<'a, wire::Access> {
        let call = call!(GET_ACCESS);
        let handle = move |request: wire::GetAccess, _| async move {
            let access = self.keys.access(&subject(request.subject), request.effective).await?;
            let groups: Vec<_> = access.groups.into_iter().map(group).collect();
            let policies: Vec<_> = access.policies.into_iter().map(policy).collect();
            let grants: Vec<_> = access.grants.into_iter().map(shown_grant).collect();
            let mut shown = wire::Access::new(access.origin, groups, policies, grants);
            shown.suspended = access.is_suspended;
            shown.subject_id = format!("{:016x}", access.id);
            Ok(shown)
        };
        self.manage(caller, call, request, handle)
    }

    /// Tells whether a user may do something from the caller's address, and why.
    pub fn check_access<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CheckAccess,
    ) -> Reply<'a, wire::AccessDecision> {
        let call = call!(CHECK_ACCESS);
        let handle = move |request: wire::CheckAccess, principal: Principal| async move {
            let action = action(&request.action)?;
            let resource = action.resource(&request.resource).map_err(|expected| {
                Error::new(
                    Code::InvalidArgument,
                    &request.resource,
                    format!("{} takes {expected}", action.name()),
                )
            })?;
            let rights = match request.user.is_empty() {
                true => principal.rights,
                false => self.keys.rights_of(&request.user).await?.from_address(principal.rights.address()),
            };
            let permission = action.on(resource);
            let matches = rights.explain(&permission).into_iter();
            let matches: Vec<_> = matches
                .map(|found| wire::AccessMatch::new(found.source, found.is_deny, found.is_partial))
                .collect();
            let is_allowed = rights.allows(&permission);
            let is_partial = !is_allowed && rights.coverage(&permission) == Coverage::Some;
            Ok(wire::AccessDecision::new(is_allowed, is_partial, permission.to_string(), matches))
        };
        self.manage(caller, call, request, handle)
    }

    pub(super) fn change_access(&self, change: AccessChange) -> Reply<'_, ()> {
        Box::pin(async move { Ok(self.keys.change_access(&change).await?) })
    }

    async fn change_policy(
        &self,
        name: &str,
        if_revision: Option<&str>,
        change: AccessChange,
    ) -> Result<(), Error> {
        match if_revision {
            Some(revision) => Ok(self.keys.change_access_if_policy_is(name, revision, &change).await?),
            None => self.change_access(change).await,
        }
    }
}

pub(crate) fn action(name: &str) -> Result<Action, Error> {
    Action::from_name(name).ok_or_else(|| {
        let message = format!(
            "there is no action '{name}': actions are such as ReadObject, WriteObject or MergeBranch"
        );
        Error::new(Code::InvalidArgument, name, message)
    })
}

fn statements(json: &str) -> String {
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
