//! Repository settings.

use std::collections::BTreeMap;

use braid_types::{BranchName, RepositoryName, RepositoryOptions};

use crate::field::{message, record};

record! {
    /// Sets whether a repository is read-only.
    SetReadOnly = SetReadOnlyRequest {
        /// The repository.
        repository: RepositoryName,
        /// Whether the repository is read-only.
        read_only: bool,
    } mutation;

    /// Gives a repository the latest format of trees.
    UpgradeRepository = UpgradeRepositoryRequest {
        /// The repository.
        repository: RepositoryName,
    } mutation;

    /// Makes another branch the default one.
    SetDefaultBranch = SetDefaultBranchRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch, which must exist.
        branch: BranchName,
    } mutation;

    /// Returns a repository's metadata.
    GetRepositoryMetadata = GetRepositoryMetadataRequest {
        /// The repository.
        repository: RepositoryName,
    };

    /// A repository's metadata.
    #[derive(Default)]
    RepositoryMetadata = RepositoryMetadata {
        /// User-defined keys and values.
        metadata: BTreeMap<String, String>,
    };

    /// Changes a repository's metadata.
    UpdateRepositoryMetadata = UpdateRepositoryMetadataRequest {
        /// The repository.
        repository: RepositoryName,
        /// The keys and values to set.
        set: BTreeMap<String, String>,
        /// The keys to remove.
        remove: Vec<String>,
    } mutation;

    /// Returns the branch protection rules.
    GetBranchProtection = GetBranchProtectionRequest {
        /// The repository.
        repository: RepositoryName,
    };

    /// Rules that protect branches from direct changes.
    BranchProtection = BranchProtection {
        /// Patterns of their names.
        patterns: Vec<String>,
        /// Changes whenever the patterns do.
        revision: String,
    };

    /// Replaces the rules that protect branches.
    SetBranchProtection = SetBranchProtectionRequest {
        /// The repository.
        repository: RepositoryName,
        /// Patterns of branch names.
        patterns: Vec<String>,
        /// Fail unless the rules currently have this revision.
        if_revision: Option<String>,
    } mutation;

    /// Returns the retention rules.
    GetRetention = GetRetentionRequest {
        /// The repository.
        repository: RepositoryName,
    };

    /// The retention of one branch's commits.
    BranchRetention = BranchRetention {
        /// The branch, which need not exist.
        branch: BranchName,
        /// The retention in days.
        days: u32,
    };

    /// Retention rules for commits that no branch needs.
    Retention = Retention {
        /// The retention in days for branches without a rule of their own.
        default_days: u32,
        /// Rules for individual branches.
        branches: Vec<BranchRetention>,
    };

    /// Sets the retention rules.
    SetRetention = SetRetentionRequest {
        /// The repository.
        repository: RepositoryName,
        /// The rules.
        retention: Retention as required,
    } mutation [allow_zero_days];

    /// Deletes the retention rules.
    DeleteRetention = DeleteRetentionRequest {
        /// The repository.
        repository: RepositoryName,
    } mutation;
}

record! {
    /// Returns a repository's options.
    GetOptions = GetOptionsRequest {
        /// The repository.
        repository: RepositoryName,
    };

    /// Sets the given options, and returns all options.
    UpdateOptions = UpdateOptionsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The options to set.
        options: RepositoryOptions as required,
    } mutation;
}

record! {
    /// Changes a repository's metadata if some keys have the expected values.
    SwapRepositoryMetadata = SwapRepositoryMetadataRequest {
        /// The repository.
        repository: RepositoryName,
        /// The values that these keys must have now. A key that does not exist counts as empty.
        expected: BTreeMap<String, String>,
        /// The keys and values to set.
        set: BTreeMap<String, String>,
        /// The keys to remove.
        remove: Vec<String>,
    } mutation, new(repository: RepositoryName, expected: BTreeMap<String, String>) without set, remove
}

record! {
    /// Sets or deletes the retention rules if they are the expected ones.
    SwapRetention = SwapRetentionRequest {
        /// The repository.
        repository: RepositoryName,
        /// The rules that it must have now; `None` if it must have none.
        expected: Option<Retention> as optional,
        /// The new rules; `None` deletes the rules.
        retention: Option<Retention> as optional,
    } mutation [allow_zero_days], new(repository: RepositoryName, expected: Option<Retention>, retention: Option<Retention>) without
}

message!(RepositoryOptions = RepositoryOptions { inline_limit, event_retention_days });
