//! Groups, policies and grants.

use braid_types::{Code, Error, RepositoryName, Time};

use crate::field::{Field, record};
use crate::page::batch;
use crate::proto::{self, subject::Kind};

/// Who is given a policy or a grant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    /// A user.
    User(String),
    /// A group.
    Group(String),
}

impl Subject {
    /// Returns the name of the user or the group.
    pub fn name(&self) -> &str {
        let (Self::User(name) | Self::Group(name)) = self;
        name
    }
}

impl Field for Subject {
    type Wire = proto::Subject;

    fn read(wire: proto::Subject) -> Result<Self, Error> {
        match wire.kind {
            Some(Kind::User(name)) => Ok(Self::User(name)),
            Some(Kind::Group(name)) => Ok(Self::Group(name)),
            None => Err(Error::new(Code::InvalidArgument, "subject", "it must name a user or a group")),
        }
    }

    fn write(self) -> proto::Subject {
        let kind = match self {
            Self::User(name) => Kind::User(name),
            Self::Group(name) => Kind::Group(name),
        };
        proto::Subject { kind: Some(kind) }
    }
}

record! {
    /// A role on some repositories, refs and paths.
    Grant = Grant {
        /// `reader`, `writer`, `maintainer` or `admin`.
        role: String,
        /// The name of a repository, or a pattern with `*` and `?`. Empty only for the admin of the whole installation.
        repository: String,
        /// The name of a branch or a tag, or a pattern; empty for all.
        reference: String,
        /// A directory or an object, without wildcards; empty for all. With a final `/`, it is only the directory.
        path: String,
    } with new
}

record! {
    /// A grant, and who has it.
    SubjectGrant = SubjectGrant {
        /// The user or the group.
        subject: Subject as required,
        /// The grant.
        grant: Grant as required,
    } with new
}

record! {
    /// A group of users.
    Group = Group {
        /// 1 to 255 bytes without `/` and control characters.
        name: String,
        /// May be empty.
        description: String,
        /// The creation time; the epoch if it is built in.
        created_at: Time as required,
    } with new
}

record! {
    /// A page of groups, sorted by name.
    Groups = ListGroupsResponse {
        /// The groups.
        groups: Vec<Group>,
        /// Whether more follow.
        more: bool,
    } with new
}

record! {
    /// A policy.
    Policy = Policy {
        /// 1 to 255 bytes without `/` and control characters.
        name: String,
        /// Its statements, in lakeFS's JSON: `{"statement": […]}`.
        document: String,
        /// The creation time; the epoch if it is built in.
        created_at: Time as required,
    } with new and {
        /// It changes with the statements, and differs from that of a deleted policy of the same name.
        revision: String,
    }
}

record! {
    /// A page of policies, sorted by name.
    Policies = ListPoliciesResponse {
        /// The policies.
        policies: Vec<Policy>,
        /// Whether more follow.
        more: bool,
    } with new
}

record! {
    /// What a user or a group was given.
    Access = Access {
        /// Who vouches for a user from OIDC or a certificate; otherwise empty.
        origin: String,
        /// The groups of a user, sorted by name.
        groups: Vec<Group>,
        /// The policies, sorted by name.
        policies: Vec<Policy>,
        /// The grants.
        grants: Vec<Grant>,
        /// Whether it is a suspended user.
        suspended: bool,
        /// Tells the user or the group from deleted ones of the same name.
        subject_id: String,
    }
}

impl Access {
    /// Creates it for a group, or a user that is not suspended.
    pub fn new(
        origin: impl Into<String>,
        groups: impl Into<Vec<Group>>,
        policies: impl Into<Vec<Policy>>,
        grants: impl Into<Vec<Grant>>,
    ) -> Self {
        Self {
            origin: origin.into(),
            groups: groups.into(),
            policies: policies.into(),
            grants: grants.into(),
            suspended: false,
            subject_id: String::new(),
        }
    }
}

record! {
    /// A policy or a grant that applies to a permission.
    AccessMatch = AccessMatch {
        /// Its name, such as `policy 'x'`.
        source: String,
        /// Whether it denies.
        denies: bool,
        /// Whether it applies to only a part of the resource.
        partly: bool,
    } with new
}

record! {
    /// Whether a permission is given, and why.
    AccessDecision = AccessDecision {
        /// Whether it is given on all of the resource.
        allowed: bool,
        /// Whether it may be given on a part of it.
        partly: bool,
        /// The action and the resource, as they were understood.
        permission: String,
        /// What applies to them.
        matches: Vec<AccessMatch>,
    } with new
}

record! {
    /// Creates a user with these grants and no other right.
    CreateUserWithGrants = CreateUserWithGrantsRequest {
        /// The name.
        name: String,
        /// The grants; may be empty.
        grants: Vec<Grant>,
    } with new
}

record! {
    /// Creates a group.
    CreateGroup = CreateGroupRequest {
        /// The name.
        name: String,
        /// May be empty.
        description: String,
    } with new
}

record! {
    /// Returns a group.
    GetGroup = GetGroupRequest {
        /// The name.
        name: String,
    } with new
}

record! {
    /// Returns a page of groups.
    #[derive(Default)]
    ListGroups = ListGroupsRequest {
        /// Only names with this prefix.
        prefix: String,
        /// Only names after this one, which need not exist.
        after: String,
        /// Maximum number of items. At most 1,000, which is the default.
        page_size: Option<u32>,
    }
}

record! {
    /// Deletes a group.
    DeleteGroup = DeleteGroupRequest {
        /// The name.
        name: String,
    } with new
}

record! {
    /// Adds a user to a group.
    AddGroupMember = AddGroupMemberRequest {
        /// The group.
        group: String,
        /// The user.
        user: String,
    } with new
}

record! {
    /// Removes a user from a group.
    RemoveGroupMember = RemoveGroupMemberRequest {
        /// The group.
        group: String,
        /// The user.
        user: String,
    } with new
}

record! {
    /// Returns a page of a group's members.
    #[derive(Default)]
    ListGroupMembers = ListGroupMembersRequest {
        /// The group.
        group: String,
        /// Only names with this prefix.
        prefix: String,
        /// Only names after this one, which need not exist.
        after: String,
        /// Maximum number of items. At most 1,000, which is the default.
        page_size: Option<u32>,
    }
}

record! {
    /// Creates a policy.
    CreatePolicy = CreatePolicyRequest {
        /// The name.
        name: String,
        /// Its statements, in lakeFS's JSON: `{"statement": […]}`.
        document: String,
    } with new
}

record! {
    /// Replaces the statements of a policy.
    UpdatePolicy = UpdatePolicyRequest {
        /// The name.
        name: String,
        /// Its statements, in lakeFS's JSON: `{"statement": […]}`.
        document: String,
    } with new and {
        /// Fail with the reason `revision_changed` unless the policy has this revision.
        if_revision: Option<String>,
    }
}

record! {
    /// Returns a policy.
    GetPolicy = GetPolicyRequest {
        /// The name.
        name: String,
    } with new
}

record! {
    /// Returns a page of policies.
    #[derive(Default)]
    ListPolicies = ListPoliciesRequest {
        /// Only names with this prefix.
        prefix: String,
        /// Only names after this one, which need not exist.
        after: String,
        /// Maximum number of items. At most 1,000, which is the default.
        page_size: Option<u32>,
    }
}

record! {
    /// Deletes a policy.
    DeletePolicy = DeletePolicyRequest {
        /// The name.
        name: String,
    } with new and {
        /// Fail with the reason `revision_changed` unless the policy has this revision.
        if_revision: Option<String>,
    }
}

record! {
    /// Attaches a policy.
    AttachPolicy = AttachPolicyRequest {
        /// The user or the group.
        subject: Subject as required,
        /// The policy.
        policy: String,
    } with new
}

record! {
    /// Detaches a policy.
    DetachPolicy = DetachPolicyRequest {
        /// The user or the group.
        subject: Subject as required,
        /// The policy.
        policy: String,
    } with new
}

record! {
    /// Gives a role.
    AddGrant = AddGrantRequest {
        /// The user or the group.
        subject: Subject as required,
        /// The grant.
        grant: Grant as required,
    } with new
}

record! {
    /// Takes a role away.
    RemoveGrant = RemoveGrantRequest {
        /// The user or the group.
        subject: Subject as required,
        /// The grant, as it was given.
        grant: Grant as required,
    } with new
}

record! {
    /// Returns what a user or a group was given.
    GetAccess = GetAccessRequest {
        /// The user or the group.
        subject: Subject as required,
        /// Whether to add what a user has through its groups.
        effective: bool,
    } with new
}

record! {
    /// Explains a decision.
    CheckAccess = CheckAccessRequest {
        /// The user; empty for the caller.
        user: String,
        /// An action, such as `fs:ReadObject` or `ReadObject`.
        action: String,
        /// `REPOSITORY/REF/PATH` or a beginning of that; the name of a user, a group or a policy; a URI; or empty.
        resource: String,
    } with new
}

record! {
    /// Returns the grants that name a repository, also by a pattern.
    ListRepositoryGrants = ListRepositoryGrantsRequest {
        /// The repository, which need not exist.
        repository: RepositoryName,
    } with new
}

batch!(SubjectGrant = ListGrantsResponse.grants);
