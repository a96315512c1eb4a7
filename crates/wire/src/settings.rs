//! Repository settings.

use std::collections::BTreeMap;

use braid_types::{BranchName, RepositoryName, RepositoryOptions};

use crate::field::message;

/// Sets whether a repository is read-only.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetReadOnly {
    /// The repository.
    pub repository: RepositoryName,
    /// Whether the repository is read-only.
    pub read_only: bool,
}

/// Gives a repository the latest format of trees.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UpgradeRepository {
    /// The repository.
    pub repository: RepositoryName,
}

/// Makes another branch the default one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetDefaultBranch {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch, which must exist.
    pub branch: BranchName,
}

/// Returns a repository's metadata.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetRepositoryMetadata {
    /// The repository.
    pub repository: RepositoryName,
}

/// A repository's metadata.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RepositoryMetadata {
    /// User-defined keys and values.
    pub metadata: BTreeMap<String, String>,
}

/// Changes a repository's metadata.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UpdateRepositoryMetadata {
    /// The repository.
    pub repository: RepositoryName,
    /// The keys and values to set.
    pub set: BTreeMap<String, String>,
    /// The keys to remove.
    pub remove: Vec<String>,
}

/// Returns the branch protection rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetBranchProtection {
    /// The repository.
    pub repository: RepositoryName,
}

/// Rules that protect branches from direct changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BranchProtection {
    /// Patterns of their names.
    pub patterns: Vec<String>,
    /// Changes whenever the patterns do.
    pub revision: String,
}

/// Replaces the rules that protect branches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetBranchProtection {
    /// The repository.
    pub repository: RepositoryName,
    /// Patterns of branch names.
    pub patterns: Vec<String>,
    /// Fail unless the rules currently have this revision.
    pub if_revision: Option<String>,
}

/// Returns the retention rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetRetention {
    /// The repository.
    pub repository: RepositoryName,
}

/// The retention of one branch's commits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BranchRetention {
    /// The branch, which need not exist.
    pub branch: BranchName,
    /// The retention in days.
    pub days: u32,
}

/// Retention rules for commits that no branch needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Retention {
    /// The retention in days for branches without a rule of their own.
    pub default_days: u32,
    /// Rules for individual branches.
    pub branches: Vec<BranchRetention>,
}

/// Sets the retention rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetRetention {
    /// The repository.
    pub repository: RepositoryName,
    /// The rules.
    pub retention: Retention,
}

/// Deletes the retention rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeleteRetention {
    /// The repository.
    pub repository: RepositoryName,
}

message!(SetReadOnly = SetReadOnlyRequest { repository, read_only } mutation);
message!(UpgradeRepository = UpgradeRepositoryRequest { repository } mutation);
message!(SetDefaultBranch = SetDefaultBranchRequest { repository, branch } mutation);
message!(GetRepositoryMetadata = GetRepositoryMetadataRequest { repository });
message!(RepositoryMetadata = RepositoryMetadata { metadata });
message!(UpdateRepositoryMetadata = UpdateRepositoryMetadataRequest { repository, set, remove } mutation);
message!(GetBranchProtection = GetBranchProtectionRequest { repository });
message!(BranchProtection = BranchProtection { patterns, revision });
message!(SetBranchProtection = SetBranchProtectionRequest { repository, patterns, if_revision } mutation);
message!(GetRetention = GetRetentionRequest { repository });
message!(BranchRetention = BranchRetention { branch, days });
message!(Retention = Retention { default_days, branches });
message!(SetRetention = SetRetentionRequest { repository, retention: required } mutation);
message!(DeleteRetention = DeleteRetentionRequest { repository } mutation);

/// Returns a repository's options.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetOptions {
    /// The repository.
    pub repository: RepositoryName,
}

/// Sets the given options, and returns all options.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UpdateOptions {
    /// The repository.
    pub repository: RepositoryName,
    /// The options to set.
    pub options: RepositoryOptions,
}

message!(GetOptions = GetOptionsRequest { repository });
message!(UpdateOptions = UpdateOptionsRequest { repository, options: required } mutation);
message!(RepositoryOptions = RepositoryOptions { inline_limit, event_retention_days });
