//! Actions and resources. The actions of the group `braid` are Braid's own; all others have lakeFS's names.

use std::fmt;

macro_rules! actions {
    ($($(#[$doc:meta])* $name:ident in $group:ident,)*) => {
        /// Something that a request does.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Action {
            $($(#[$doc])* $name,)*
        }

        impl Action {
            /// Returns the name in policies, such as `fs:ReadObject`.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$name => concat!(stringify!($group), ":", stringify!($name)),)*
                }
            }
        }
    };
}

actions! {
    /// List repositories.
    ListRepositories in fs,
    /// Create a repository.
    CreateRepository in fs,
    /// Give a repository this storage.
    AttachStorageNamespace in fs,
    /// Read a repository's description and options.
    ReadRepository in fs,
    /// Change a repository's description and options.
    UpdateRepository in fs,
    /// Delete a repository.
    DeleteRepository in fs,
    /// List objects, their differences or their totals.
    ListObjects in fs,
    /// Read an object's metadata and data.
    ReadObject in fs,
    /// Write an object or its attributes.
    WriteObject in fs,
    /// Delete an object.
    DeleteObject in fs,
    /// List branches.
    ListBranches in fs,
    /// Create a branch.
    CreateBranch in fs,
    /// Read a branch and its history.
    ReadBranch in fs,
    /// Delete a branch.
    DeleteBranch in fs,
    /// Reset a branch, or revert a commit on it.
    RevertBranch in fs,
    /// List tags.
    ListTags in fs,
    /// Create a tag.
    CreateTag in fs,
    /// Read a tag.
    ReadTag in fs,
    /// Delete a tag.
    DeleteTag in fs,
    /// Search the commit graph.
    ListCommits in fs,
    /// Add a commit to a branch.
    CreateCommit in fs,
    /// Read a commit.
    ReadCommit in fs,
    /// Refer to data in this storage.
    ImportFromStorage in fs,
    /// Cancel an import.
    ImportCancel in fs,
    /// Read the server's version and limits, and one's own identity.
    ReadConfig in fs,
    /// List pull requests.
    ListPullRequests in pr,
    /// Read a pull request.
    ReadPullRequest in pr,
    /// Open, change or close a pull request.
    WritePullRequest in pr,
    /// Read the patterns of protected branches.
    GetBranchProtectionRules in branches,
    /// Change the patterns of protected branches.
    SetBranchProtectionRules in branches,
    /// Read the retention rules, and the state of garbage collection.
    GetGarbageCollectionRules in retention,
    /// Change the retention rules.
    SetGarbageCollectionRules in retention,
    /// Find the expired commits.
    PrepareGarbageCollectionCommits in retention,
    /// Export the addresses of uncommitted objects.
    PrepareGarbageCollectionUncommitted in retention,
    /// List users.
    ListUsers in auth,
    /// Create a user.
    CreateUser in auth,
    /// Read a user.
    ReadUser in auth,
    /// Delete a user.
    DeleteUser in auth,
    /// List a user's access keys.
    ListCredentials in auth,
    /// Create an access key.
    CreateCredentials in auth,
    /// Read an access key, without its secret.
    ReadCredentials in auth,
    /// Delete an access key.
    DeleteCredentials in auth,
    /// Read the files of trees, which show all paths.
    ReadTreeFiles in braid,
    /// Change the attributes of a branch or a commit.
    WriteRefAttributes in braid,
    /// Delete data from a repository's storage, or stop and undo that.
    DeleteData in braid,
    /// Check a repository, pack its history or load it into the cache.
    MaintainRepository in braid,
    /// Read the change feed, and list its consumers and webhooks.
    WatchEvents in braid,
    /// Move or delete a consumer of the change feed.
    WriteConsumer in braid,
    /// Create and delete webhooks, and read their secrets and dead letters.
    ManageWebhooks in braid,
    /// List workers and coordinators.
    ReadCluster in braid,
    /// Drain workers, and change the group of coordinators.
    ManageCluster in braid,
}

/// What an action is done to. Within a repository, the first field is the repository's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Resource<'a> {
    /// The whole installation.
    Installation,
    /// A user.
    User(&'a str),
    /// A URI in an object store.
    Storage(&'a str),
    /// A repository.
    Repository(&'a str),
    /// A branch, a tag or another ref expression, as the caller wrote it.
    Ref(&'a str, &'a str),
    /// A path at a ref.
    Object(&'a str, &'a str, &'a str),
    /// All paths with a prefix at a ref.
    Prefix(&'a str, &'a str, &'a str),
}

/// An action on a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Permission<'a> {
    /// The action.
    pub action: Action,
    /// The resource.
    pub resource: Resource<'a>,
}

impl Action {
    /// Returns the permission for this action on `resource`.
    pub fn on(self, resource: Resource<'_>) -> Permission<'_> {
        Permission { action: self, resource }
    }
}

impl<'a> Resource<'a> {
    /// Returns the repository that the resource is or is in.
    pub fn repository(self) -> Option<&'a str> {
        match self {
            Self::Installation | Self::User(_) | Self::Storage(_) => None,
            Self::Repository(name) | Self::Ref(name, _) | Self::Object(name, ..) | Self::Prefix(name, ..) => {
                Some(name)
            }
        }
    }
}

impl fmt::Display for Permission<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on ", self.action.name())?;
        match self.resource {
            Resource::Installation => f.write_str("the installation"),
            Resource::User(name) => write!(f, "user '{name}'"),
            Resource::Storage(uri) => write!(f, "storage '{uri}'"),
            Resource::Repository(name) => write!(f, "'{name}'"),
            Resource::Ref(name, reference) => write!(f, "'{name}/{reference}'"),
            Resource::Object(name, reference, path) => write!(f, "'{name}/{reference}/{path}'"),
            Resource::Prefix(name, reference, prefix) => write!(f, "'{name}/{reference}/{prefix}*'"),
        }
    }
}
