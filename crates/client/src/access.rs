//! Calls about groups, policies and grants. A change is sent once: it is not retried after an unknown outcome.

use braid_types::Error;
use braid_wire::rpc::access_service;
use braid_wire::{
    Access, AccessDecision, AddGrant, AddGroupMember, AttachPolicy, BindGroup, CheckAccess, CreateGroup,
    CreatePolicy, CreateUserWithGrants, DeleteGroup, DeletePolicy, DetachPolicy, GetAccess, GetGroup,
    GetPolicy, Group, GroupBindings, Groups, ListGroupBindings, ListGroupMembers, ListGroups, ListPolicies,
    ListRepositoryGrants, Policies, Policy, RebindUser, RemoveGrant, RemoveGroupMember, SubjectGrant,
    UnbindGroup, UnbindUser, UpdatePolicy, User, Users, proto,
};

use crate::Client;
use crate::call::{Entries, answer, done};

impl Client {
    /// Creates a user with these grants and no other right.
    pub async fn create_user_with_grants(&self, request: CreateUserWithGrants) -> Result<User, Error> {
        done(
            self.once(
                proto::CreateUserWithGrantsRequest::from(request),
                access_service::CREATE_USER_WITH_GRANTS,
            )
            .await?,
        )
    }

    /// Creates a group.
    pub async fn create_group(&self, request: CreateGroup) -> Result<Group, Error> {
        done(self.once(proto::CreateGroupRequest::from(request), access_service::CREATE_GROUP).await?)
    }

    /// Returns a group.
    pub async fn get_group(&self, request: GetGroup) -> Result<Group, Error> {
        answer(self.read(proto::GetGroupRequest::from(request), access_service::GET_GROUP).await?)
    }

    /// Lists a page of groups, ordered by name.
    pub async fn list_groups(&self, request: ListGroups) -> Result<Groups, Error> {
        answer(self.read(proto::ListGroupsRequest::from(request), access_service::LIST_GROUPS).await?)
    }

    /// Deletes a group.
    pub async fn delete_group(&self, request: DeleteGroup) -> Result<(), Error> {
        self.once(proto::DeleteGroupRequest::from(request), access_service::DELETE_GROUP).await.map(drop)
    }

    /// Adds a user to a group.
    pub async fn add_group_member(&self, request: AddGroupMember) -> Result<(), Error> {
        self.once(proto::AddGroupMemberRequest::from(request), access_service::ADD_GROUP_MEMBER)
            .await
            .map(drop)
    }

    /// Removes a user from a group.
    pub async fn remove_group_member(&self, request: RemoveGroupMember) -> Result<(), Error> {
        self.once(proto::RemoveGroupMemberRequest::from(request), access_service::REMOVE_GROUP_MEMBER)
            .await
            .map(drop)
    }

    /// Lists a page of a group's members, ordered by name.
    pub async fn list_group_members(&self, request: ListGroupMembers) -> Result<Users, Error> {
        answer(
            self.read(proto::ListGroupMembersRequest::from(request), access_service::LIST_GROUP_MEMBERS)
                .await?,
        )
    }

    /// Makes those who have a claim of an OIDC issuer members of a group, from their next sign-in.
    pub async fn bind_group(&self, request: BindGroup) -> Result<(), Error> {
        self.once(proto::BindGroupRequest::from(request), access_service::BIND_GROUP).await.map(drop)
    }

    /// Ends a binding, and at once the memberships that only it gave.
    pub async fn unbind_group(&self, request: UnbindGroup) -> Result<(), Error> {
        self.once(proto::UnbindGroupRequest::from(request), access_service::UNBIND_GROUP).await.map(drop)
    }

    /// Returns the claims that lead into a group.
    pub async fn list_group_bindings(&self, request: ListGroupBindings) -> Result<GroupBindings, Error> {
        answer(
            self.read(proto::ListGroupBindingsRequest::from(request), access_service::LIST_GROUP_BINDINGS)
                .await?,
        )
    }

    /// Releases a user from its issuer and `sub`, or its CA and subject. The next identity that signs in under its name
    /// becomes this user.
    pub async fn unbind_user(&self, request: UnbindUser) -> Result<(), Error> {
        self.once(proto::UnbindUserRequest::from(request), access_service::UNBIND_USER).await.map(drop)
    }

    /// Gives a user the identity of another, which is deleted.
    pub async fn rebind_user(&self, request: RebindUser) -> Result<(), Error> {
        self.once(proto::RebindUserRequest::from(request), access_service::REBIND_USER).await.map(drop)
    }

    /// Creates a policy.
    pub async fn create_policy(&self, request: CreatePolicy) -> Result<Policy, Error> {
        done(self.once(proto::CreatePolicyRequest::from(request), access_service::CREATE_POLICY).await?)
    }

    /// Replaces the statements of a policy.
    pub async fn update_policy(&self, request: UpdatePolicy) -> Result<Policy, Error> {
        done(self.once(proto::UpdatePolicyRequest::from(request), access_service::UPDATE_POLICY).await?)
    }

    /// Returns a policy.
    pub async fn get_policy(&self, request: GetPolicy) -> Result<Policy, Error> {
        answer(self.read(proto::GetPolicyRequest::from(request), access_service::GET_POLICY).await?)
    }

    /// Lists a page of policies, ordered by name.
    pub async fn list_policies(&self, request: ListPolicies) -> Result<Policies, Error> {
        answer(self.read(proto::ListPoliciesRequest::from(request), access_service::LIST_POLICIES).await?)
    }

    /// Deletes a policy, and so detaches it everywhere.
    pub async fn delete_policy(&self, request: DeletePolicy) -> Result<(), Error> {
        self.once(proto::DeletePolicyRequest::from(request), access_service::DELETE_POLICY).await.map(drop)
    }

    /// Attaches a policy to a user or a group.
    pub async fn attach_policy(&self, request: AttachPolicy) -> Result<(), Error> {
        self.once(proto::AttachPolicyRequest::from(request), access_service::ATTACH_POLICY).await.map(drop)
    }

    /// Detaches a policy.
    pub async fn detach_policy(&self, request: DetachPolicy) -> Result<(), Error> {
        self.once(proto::DetachPolicyRequest::from(request), access_service::DETACH_POLICY).await.map(drop)
    }

    /// Gives a user or a group a role.
    pub async fn add_grant(&self, request: AddGrant) -> Result<(), Error> {
        self.once(proto::AddGrantRequest::from(request), access_service::ADD_GRANT).await.map(drop)
    }

    /// Takes a role away.
    pub async fn remove_grant(&self, request: RemoveGrant) -> Result<(), Error> {
        self.once(proto::RemoveGrantRequest::from(request), access_service::REMOVE_GRANT).await.map(drop)
    }

    /// Returns what a user or a group was given.
    pub async fn get_access(&self, request: GetAccess) -> Result<Access, Error> {
        answer(self.read(proto::GetAccessRequest::from(request), access_service::GET_ACCESS).await?)
    }

    /// Tells whether a user may do something, and why.
    pub async fn check_access(&self, request: CheckAccess) -> Result<AccessDecision, Error> {
        answer(self.read(proto::CheckAccessRequest::from(request), access_service::CHECK_ACCESS).await?)
    }

    /// Streams the grants of all groups, then of all users.
    pub fn list_grants(&self) -> Entries<SubjectGrant> {
        self.stream(&proto::ListGrantsRequest {}, access_service::LIST_GRANTS)
    }

    /// Streams the grants that name a repository, also by a pattern.
    pub fn list_repository_grants(&self, request: ListRepositoryGrants) -> Entries<SubjectGrant> {
        self.stream(
            &proto::ListRepositoryGrantsRequest::from(request),
            access_service::LIST_REPOSITORY_GRANTS,
        )
    }
}
