//! Actions. Those of the service `braid`, and those that are part of another, are Braid's own; all others have lakeFS's names.

use crate::glob::Glob;

/// What an action can change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Impact {
    /// Nothing.
    Read,
    /// Objects and refs.
    Data,
    /// Anything else.
    Administration,
}

macro_rules! actions {
    ($($(#[$doc:meta])* $name:ident in $service:ident: $impact:ident,)*) => {
        /// Something that a request does.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Action {
            $($(#[$doc])* $name,)*
        }

        impl Action {
            /// Every action.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// Returns the name in policies, such as `fs:ReadObject`.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$name => concat!(stringify!($service), ":", stringify!($name)),)*
                }
            }

            /// Returns what the action can change.
            pub fn impact(self) -> Impact {
                match self {
                    $(Self::$name => Impact::$impact,)*
                }
            }
        }
    };
}

actions! {
    /// List repositories.
    ListRepositories in fs: Read,
    /// Create a repository.
    CreateRepository in fs: Administration,
    /// Give a repository this storage.
    AttachStorageNamespace in fs: Administration,
    /// Read a repository's description and options.
    ReadRepository in fs: Read,
    /// Change a repository's description and options.
    UpdateRepository in fs: Administration,
    /// Delete a repository.
    DeleteRepository in fs: Administration,
    /// List objects, their differences or their totals.
    ListObjects in fs: Read,
    /// Read an object's metadata and data.
    ReadObject in fs: Read,
    /// Write an object or its attributes.
    WriteObject in fs: Data,
    /// Delete an object.
    DeleteObject in fs: Data,
    /// List branches.
    ListBranches in fs: Read,
    /// Create a branch.
    CreateBranch in fs: Data,
    /// Read a branch and its history.
    ReadBranch in fs: Read,
    /// Delete a branch.
    DeleteBranch in fs: Data,
    /// Reset a branch, or revert a commit on it.
    RevertBranch in fs: Data,
    /// List tags.
    ListTags in fs: Read,
    /// Create a tag.
    CreateTag in fs: Data,
    /// Read a tag.
    ReadTag in fs: Read,
    /// Delete a tag.
    DeleteTag in fs: Data,
    /// Search the commit graph.
    ListCommits in fs: Read,
    /// Add commits to a branch in any way. It includes [`Self::CommitBranch`] and [`Self::MergeBranch`].
    CreateCommit in fs: Data,
    /// Read a commit.
    ReadCommit in fs: Read,
    /// Refer to data in this storage.
    ImportFromStorage in fs: Administration,
    /// Cancel an import.
    ImportCancel in fs: Administration,
    /// Read the server's version and limits, and one's own identity.
    ReadConfig in fs: Read,
    /// List pull requests.
    ListPullRequests in pr: Read,
    /// Read a pull request.
    ReadPullRequest in pr: Read,
    /// Open, change or close a pull request.
    WritePullRequest in pr: Administration,
    /// Read the patterns of protected branches.
    GetBranchProtectionRules in branches: Read,
    /// Change the patterns of protected branches.
    SetBranchProtectionRules in branches: Administration,
    /// Read the retention rules, and the state of garbage collection.
    GetGarbageCollectionRules in retention: Read,
    /// Change the retention rules.
    SetGarbageCollectionRules in retention: Administration,
    /// Find the expired commits.
    PrepareGarbageCollectionCommits in retention: Administration,
    /// Export the addresses of uncommitted objects. Only lakeFS asks for it.
    PrepareGarbageCollectionUncommitted in retention: Administration,
    /// Write a metarange. Only lakeFS asks for it.
    CreateMetaRange in fs: Administration,
    /// Read the runs of checks and hooks.
    ReadAction in ci: Read,
    /// List users.
    ListUsers in auth: Read,
    /// Create a user.
    CreateUser in auth: Administration,
    /// Read a user.
    ReadUser in auth: Read,
    /// Delete a user.
    DeleteUser in auth: Administration,
    /// List a user's access keys.
    ListCredentials in auth: Read,
    /// Create an access key.
    CreateCredentials in auth: Administration,
    /// Read an access key, without its secret.
    ReadCredentials in auth: Read,
    /// Delete an access key.
    DeleteCredentials in auth: Administration,
    /// List groups.
    ListGroups in auth: Read,
    /// Create a group.
    CreateGroup in auth: Administration,
    /// Read a group, its members and its rights.
    ReadGroup in auth: Read,
    /// Delete a group.
    DeleteGroup in auth: Administration,
    /// Add a user to a group.
    AddGroupMember in auth: Administration,
    /// Remove a user from a group.
    RemoveGroupMember in auth: Administration,
    /// List policies.
    ListPolicies in auth: Read,
    /// Create a policy.
    CreatePolicy in auth: Administration,
    /// Read a policy.
    ReadPolicy in auth: Read,
    /// Replace a policy's statements.
    UpdatePolicy in auth: Administration,
    /// Delete a policy.
    DeletePolicy in auth: Administration,
    /// Give a user or a group any policy or role.
    AttachPolicy in auth: Administration,
    /// Take a policy or a role from a user or a group.
    DetachPolicy in auth: Administration,
    /// List the grants on a repository.
    ListGrants in auth: Read,
    /// Give a role on one repository, with no permission that the caller lacks.
    GrantRole in auth: Administration,
    /// Take away a role on one repository.
    RevokeRole in auth: Administration,
    /// List a user's sessions and tokens.
    ListTokens in auth: Read,
    /// End a user's sessions and tokens.
    RevokeToken in auth: Administration,
    /// Suspend or resume a user.
    SuspendUser in auth: Administration,
    /// Commit or cherry-pick to a branch.
    CommitBranch in braid: Data,
    /// Merge into a branch.
    MergeBranch in braid: Data,
    /// Comment on a pull request, or approve it.
    ReviewPullRequest in braid: Administration,
    /// Write all refs and commits to a repository's storage.
    DumpRefs in braid: Administration,
    /// Fill a repository from a dump.
    RestoreRefs in braid: Administration,
    /// Create short-lived credentials with a part of one's own rights.
    CreateToken in braid: Administration,
    /// Read the audit log of the installation or of a repository. It shows all paths.
    ReadAudit in braid: Read,
    /// Read the files of trees, which show all paths.
    ReadTreeFiles in braid: Read,
    /// Change the attributes of a branch or a commit.
    WriteRefAttributes in braid: Data,
    /// Delete data from a repository's storage, or stop and undo that.
    DeleteData in braid: Administration,
    /// Plan, start, approve and cancel erasures, and read their receipts. Those show paths.
    EraseData in braid: Administration,
    /// Set and release legal holds, and decide whether erasures need an approval.
    ManageErasureRules in braid: Administration,
    /// Check a repository, pack its history or load it into the cache.
    MaintainRepository in braid: Administration,
    /// Read the change feed, and list its consumers and webhooks.
    WatchEvents in braid: Read,
    /// Move or delete a consumer of the change feed.
    WriteConsumer in braid: Data,
    /// Create a consumer of the change feed, and move or delete those that one has created.
    WriteOwnConsumer in braid: Data,
    /// Create and delete webhooks, and read their secrets and dead letters.
    ManageWebhooks in braid: Administration,
    /// List workers and coordinators.
    ReadCluster in braid: Read,
    /// Drain workers, and change the group of coordinators.
    ManageCluster in braid: Administration,
    /// List backups.
    ListBackups in braid: Read,
    /// Make and delete backups, and take over after a restore.
    ManageBackups in braid: Administration,
    /// Write hooks and checks that get a repository's secrets, and reach the hosts that are bound to it.
    UseSecrets in braid: Administration,
    /// Set and delete a repository's secrets.
    ManageSecrets in braid: Administration,
    /// Bind the server's variables and allowed hosts to repositories.
    ManageServerBindings in braid: Administration,
}

/// Actions of lakeFS for features that Braid lacks. A policy may name them.
const UNUSED: &str = "auth:CreateUserExternalPrincipal auth:DeleteUserExternalPrincipal auth:ReadExternalPrincipal \
    catalog:ListNamespaces catalog:GetNamespace catalog:CreateNamespace catalog:UpdateNamespace catalog:DeleteNamespace \
    catalog:ListTables catalog:ReadTable catalog:CreateTable catalog:UpdateTable catalog:DeleteTable \
    catalog:ListViews catalog:ReadView catalog:CreateView catalog:UpdateView catalog:DeleteView";

impl Action {
    /// Returns the action with this name, with or without its service.
    pub fn from_name(name: &str) -> Option<Self> {
        let is_named = |action: &&Self| {
            action.name() == name || action.name().split_once(':').is_some_and(|(_, short)| short == name)
        };
        Self::ALL.iter().find(is_named).copied()
    }

    /// Returns whether an action of a policy, which may have wildcards, matches this one's name.
    pub fn is_named_by(self, pattern: &str) -> bool {
        Glob::parse(pattern).matches(self.name())
    }

    /// Returns the wider action that includes this one.
    pub fn part_of(self) -> Option<Self> {
        match self {
            Self::CommitBranch | Self::MergeBranch => Some(Self::CreateCommit),
            Self::ReviewPullRequest => Some(Self::WritePullRequest),
            Self::WriteOwnConsumer => Some(Self::WriteConsumer),
            Self::ListGrants | Self::GrantRole => Some(Self::AttachPolicy),
            Self::RevokeRole => Some(Self::DetachPolicy),
            Self::ListTokens => Some(Self::ListCredentials),
            Self::RevokeToken => Some(Self::DeleteCredentials),
            Self::SuspendUser => Some(Self::DeleteUser),
            _ => None,
        }
    }

    /// Returns whether the action reads or changes users, keys, groups or policies.
    pub fn manages_access(self) -> bool {
        self.name().starts_with("auth:") || self == Self::CreateToken
    }
}

/// A set of actions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Actions(u128);

impl Actions {
    pub(crate) const ALL: Self = Self((1 << Action::ALL.len()) - 1);

    pub(crate) fn of(actions: &[Action]) -> Self {
        Self(actions.iter().fold(0, |set, action| set | 1 << *action as u32))
    }

    /// Returns the actions that a pattern names; `None` if it matches no name.
    pub(crate) fn matching(pattern: &str) -> Option<Self> {
        let glob = Glob::parse(pattern);
        let is_named = |action: Action| glob.matches(action.name());
        let named =
            Action::ALL.iter().filter(|action| is_named(**action) || action.part_of().is_some_and(is_named));
        let named = Self::of(&named.copied().collect::<Vec<_>>());
        (named.0 != 0 || UNUSED.split(' ').any(|name| glob.matches(name))).then_some(named)
    }

    pub(crate) fn contains(self, action: Action) -> bool {
        self.0 >> action as u32 & 1 == 1
    }

    pub(crate) fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}
