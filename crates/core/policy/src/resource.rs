//! Resources, and their names in policies.

use std::fmt;

use braid_types::upload_branch;

use crate::action::Action;
use crate::ref_facts::RefFacts;

/// The ref in a resource that stands for all refs.
pub const EVERY_REF: &str = "";

/// What the name of a repository follows in an ARN, after `arn:lakefs:`.
pub(crate) const REPOSITORY: &str = "fs:::repository/";
pub(crate) const OBJECT: &str = "/object/";
pub(crate) const BRANCH: &str = "/branch/";
pub(crate) const TAG: &str = "/tag/";
pub(crate) const STORAGE: &str = "fs:::namespace/";
pub(crate) const USER: &str = "auth:::user/";
pub(crate) const GROUP: &str = "auth:::group/";
pub(crate) const POLICY: &str = "auth:::policy/";

/// What an action is done to. Within a repository, the first field is the repository's name. A ref is the name
/// of a branch or a tag, or a commit id, without modifiers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Resource<'a> {
    /// The whole installation.
    Installation,
    /// A user.
    User(&'a str),
    /// A group.
    Group(&'a str),
    /// A policy.
    Policy(&'a str),
    /// A URI in an object store.
    Storage(&'a str),
    /// All URIs with a prefix.
    StoragePrefix(&'a str),
    /// At least one repository.
    SomeRepository,
    /// A repository.
    Repository(&'a str),
    /// At least one ref of a repository.
    SomeRef(&'a str),
    /// A ref.
    Ref(&'a str, &'a str),
    /// A path at a ref.
    Object(&'a str, &'a str, &'a str),
    /// All paths with a prefix at a ref.
    Prefix(&'a str, &'a str, &'a str),
    /// At least one path with a prefix at a ref.
    Within(&'a str, &'a str, &'a str),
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

/// A [`Permission`] that owns its names.
#[derive(Debug, Clone)]
pub struct OwnedPermission {
    action: Action,
    /// The resource with empty names.
    kind: Resource<'static>,
    names: Vec<String>,
}

impl From<&Permission<'_>> for OwnedPermission {
    fn from(permission: &Permission<'_>) -> Self {
        let mut names = Vec::new();
        let kind = permission.resource.renamed(|name| {
            names.push(name.to_owned());
            ""
        });
        Self { action: permission.action, kind, names }
    }
}

impl OwnedPermission {
    /// Returns the permission.
    pub fn get(&self) -> Permission<'_> {
        let mut names = self.names.iter();
        self.action.on(self.kind.renamed(|_| names.next().map_or("", String::as_str)))
    }
}

impl Action {
    /// Returns the permission for this action on `resource`.
    pub fn on(self, resource: Resource<'_>) -> Permission<'_> {
        Permission { action: self, resource }
    }

    /// Returns the resource of this action that `text` names: `REPOSITORY/REF/PATH` or a beginning of that, a name, a
    /// URI, or nothing.
    ///
    /// # Errors
    /// What is expected instead.
    pub fn resource(self, text: &str) -> Result<Resource<'_>, &'static str> {
        use Action::*;
        let mut parts = text.splitn(3, '/');
        let [repository, reference, path] = [(); 3].map(|()| parts.next().unwrap_or_default());
        let reference = reference.trim_end_matches(['@', '$']).split(['~', '^']).next().unwrap_or_default();
        let reference = ["@{", "@.."]
            .iter()
            .find_map(|mark| reference.split_once(mark))
            .map_or(reference, |(base, _)| base);
        let when = |is_valid: bool, resource, expected| if is_valid { Ok(resource) } else { Err(expected) };
        let named = |resource, expected| when(!text.is_empty(), resource, expected);
        match self {
            ListUsers | ListGroups | ListPolicies | ReadConfig | ListBackups | ManageBackups
            | ReadCluster | ManageCluster | ManageServerBindings | CreateToken => {
                when(text.is_empty(), Resource::Installation, "no resource")
            }
            ReadAudit if text.is_empty() => Ok(Resource::Installation),
            CreateGroup | ReadGroup | DeleteGroup | AddGroupMember | RemoveGroupMember => {
                named(Resource::Group(text), "the name of a group")
            }
            CreatePolicy | ReadPolicy | UpdatePolicy | DeletePolicy => {
                named(Resource::Policy(text), "the name of a policy")
            }
            _ if self.manages_access() && !matches!(self, ListGrants | GrantRole | RevokeRole) => {
                named(Resource::User(text), "the name of a user")
            }
            ImportFromStorage if text.ends_with('/') => Ok(Resource::StoragePrefix(text)),
            ImportFromStorage | AttachStorageNamespace => named(Resource::Storage(text), "a URI"),
            ListRepositories if text.is_empty() => Ok(Resource::SomeRepository),
            ListObjects | ReadObject | WriteObject | DeleteObject
                if path.is_empty() || path.ends_with('/') =>
            {
                named(Resource::Prefix(repository, reference, path), "REPOSITORY/REF/PATH")
            }
            ListObjects | ReadObject | WriteObject | DeleteObject => {
                Ok(Resource::Object(repository, reference, path))
            }
            ListBranches | CreateBranch | ReadBranch | DeleteBranch | RevertBranch | CommitBranch
            | MergeBranch | CreateCommit | ListTags | CreateTag | ReadTag | DeleteTag | ListCommits
            | ReadCommit | WriteRefAttributes | ImportCancel | WatchEvents => when(
                !text.is_empty() && path.is_empty(),
                Resource::Ref(repository, reference),
                "REPOSITORY/REF",
            ),
            _ => when(
                !text.is_empty() && reference.is_empty(),
                Resource::Repository(repository),
                "the name of a repository",
            ),
        }
    }

    /// Returns the part of an ARN that precedes a ref; `None` if lakeFS asks for the action on the repository.
    fn ref_kind(self) -> Option<&'static str> {
        match self {
            Self::CreateTag | Self::ReadTag | Self::DeleteTag => Some(TAG),
            Self::ListBranches
            | Self::ListTags
            | Self::ListCommits
            | Self::ReadCommit
            | Self::WatchEvents => None,
            _ => Some(BRANCH),
        }
    }
}

impl<'a> Resource<'a> {
    /// Returns the repository that the resource is or is in.
    pub fn repository(self) -> Option<&'a str> {
        match self {
            Self::Repository(name)
            | Self::SomeRef(name)
            | Self::Ref(name, _)
            | Self::Object(name, ..)
            | Self::Prefix(name, ..)
            | Self::Within(name, ..) => Some(name),
            _ => None,
        }
    }

    /// Returns the ref that the resource is or is at.
    pub fn reference(self) -> Option<&'a str> {
        match self {
            Self::SomeRef(_) => Some(EVERY_REF),
            Self::Ref(_, name)
            | Self::Object(_, name, _)
            | Self::Prefix(_, name, _)
            | Self::Within(_, name, _) => Some(name),
            _ => None,
        }
    }

    /// Returns the path or the prefix, and whether it is a prefix.
    pub fn path(self) -> Option<(&'a str, bool)> {
        match self {
            Self::Object(.., path) => Some((path, false)),
            Self::Prefix(.., prefix) | Self::Within(.., prefix) => Some((prefix, true)),
            _ => None,
        }
    }

    /// Returns the same kind of resource with other names, which are asked for in order.
    fn renamed<'b>(self, mut new: impl FnMut(&'a str) -> &'b str) -> Resource<'b> {
        match self {
            Self::Installation => Resource::Installation,
            Self::SomeRepository => Resource::SomeRepository,
            Self::User(name) => Resource::User(new(name)),
            Self::Group(name) => Resource::Group(new(name)),
            Self::Policy(name) => Resource::Policy(new(name)),
            Self::Storage(uri) => Resource::Storage(new(uri)),
            Self::StoragePrefix(uri) => Resource::StoragePrefix(new(uri)),
            Self::Repository(name) => Resource::Repository(new(name)),
            Self::SomeRef(name) => Resource::SomeRef(new(name)),
            Self::Ref(name, at) => Resource::Ref(new(name), new(at)),
            Self::Object(name, at, path) => Resource::Object(new(name), new(at), new(path)),
            Self::Prefix(name, at, path) => Resource::Prefix(new(name), new(at), new(path)),
            Self::Within(name, at, path) => Resource::Within(new(name), new(at), new(path)),
        }
    }

    /// Returns whether a right to any part of the resource is enough.
    pub(crate) fn takes_part(self) -> bool {
        matches!(self, Self::SomeRepository | Self::SomeRef(_) | Self::Within(..))
    }
}

/// A permission in the terms of rules.
pub(crate) struct Query<'a> {
    pub(crate) action: Action,
    /// The ARN after `arn:lakefs:`; empty for the installation.
    pub(crate) arn: String,
    /// Whether all ARNs that begin with `arn` are meant.
    pub(crate) is_prefix: bool,
    pub(crate) repository: Option<&'a str>,
    pub(crate) reference: Option<&'a str>,
    /// Whether the ref is known to be a branch that the caller has created.
    pub(crate) is_own: bool,
}

impl<'a> Query<'a> {
    pub(crate) fn new(
        &Permission { action, resource }: &Permission<'a>,
        facts: Option<&'a RefFacts>,
    ) -> Self {
        // A working copy's branch has the rights of the branch that it is for. Who may create it may delete it.
        let target = resource.reference().and_then(upload_branch::target);
        let action =
            if target.is_some() && action == Action::DeleteBranch { Action::CreateBranch } else { action };
        let known = facts.zip(resource.repository().zip(resource.reference()));
        let is_own = known.is_some_and(|(facts, (repository, name))| facts.is_own(repository, name));
        let target = target.or_else(|| {
            known.and_then(|(facts, (repository, name))| facts.stand_in(action, repository, name))
        });
        let of_ref = |repository, name: &'a str| match action.ref_kind() {
            Some(kind) => ([REPOSITORY, repository, kind, name], name == EVERY_REF),
            None => ([REPOSITORY, repository, "", ""], false),
        };
        let (parts, is_prefix) = match resource {
            Resource::Installation => ([""; 4], false),
            Resource::User(name) => ([USER, name, "", ""], false),
            Resource::Group(name) => ([GROUP, name, "", ""], false),
            Resource::Policy(name) => ([POLICY, name, "", ""], false),
            Resource::Storage(uri) => ([STORAGE, uri, "", ""], false),
            Resource::StoragePrefix(uri) => ([STORAGE, uri, "", ""], true),
            Resource::SomeRepository => ([REPOSITORY, "", "", ""], true),
            Resource::Repository(name) => ([REPOSITORY, name, "", ""], false),
            Resource::SomeRef(repository) => of_ref(repository, EVERY_REF),
            Resource::Ref(repository, name) => of_ref(repository, target.unwrap_or(name)),
            Resource::Object(repository, _, path) => ([REPOSITORY, repository, OBJECT, path], false),
            Resource::Prefix(repository, _, prefix) | Resource::Within(repository, _, prefix) => {
                ([REPOSITORY, repository, OBJECT, prefix], true)
            }
        };
        let (repository, reference) = (resource.repository(), target.or(resource.reference()));
        Self { action, arn: parts.concat(), is_prefix, repository, reference, is_own }
    }

    /// Returns the length of the repository's ARN; 0 outside of a repository.
    pub(crate) fn repository_end(&self) -> usize {
        self.repository.map_or(0, |name| REPOSITORY.len() + name.len())
    }
}

impl fmt::Display for Resource<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reference = self.reference().filter(|name| *name != EVERY_REF).unwrap_or("*");
        match self {
            Self::Installation => f.write_str("the installation"),
            Self::User(name) => write!(f, "user '{name}'"),
            Self::Group(name) => write!(f, "group '{name}'"),
            Self::Policy(name) => write!(f, "policy '{name}'"),
            Self::Storage(uri) => write!(f, "storage '{uri}'"),
            Self::StoragePrefix(uri) => write!(f, "storage '{uri}*'"),
            Self::SomeRepository => f.write_str("any repository"),
            Self::Repository(name) | Self::SomeRef(name) => write!(f, "'{name}'"),
            Self::Ref(name, _) => write!(f, "'{name}/{reference}'"),
            Self::Object(name, _, path) => write!(f, "'{name}/{reference}/{path}'"),
            Self::Prefix(name, _, prefix) => write!(f, "all of '{name}/{reference}/{prefix}*'"),
            Self::Within(name, _, prefix) => write!(f, "'{name}/{reference}/{prefix}*'"),
        }
    }
}

impl fmt::Display for Permission<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.action.name())?;
        if let Some(whole) = self.action.part_of() {
            write!(f, " (part of {})", whole.name())?;
        }
        write!(f, " on {}", self.resource)
    }
}
