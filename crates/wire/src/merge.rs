//! Merges and related operations: conflicts, revert, cherry-pick.

use std::collections::BTreeMap;

use braid_types::{BranchName, ObjectPath, RefExpression, RepositoryName};

use crate::field::{enumeration, message};
use crate::object::Object;
use crate::page::batch;

/// The strategy for paths that both sides of a merge changed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum MergeStrategy {
    /// Fails the merge.
    #[default]
    Refuse,
    /// Takes the source's version.
    SourceWins,
    /// Keeps the destination's version.
    DestinationWins,
}

/// Merges a ref into a branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Merge {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to merge.
    pub source: RefExpression,
    /// The branch to merge into.
    pub destination: BranchName,
    /// The strategy for conflicts.
    pub strategy: MergeStrategy,
    /// The commit message. The server generates one if it is not given.
    pub message: Option<String>,
    /// The commit's metadata.
    pub metadata: BTreeMap<String, String>,
    /// Whether the commit has the destination's head as its only parent.
    pub squash: bool,
    /// Whether to merge even if the source changed nothing.
    pub allow_empty: bool,
}

/// Returns the paths on which a merge would conflict.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListMergeConflicts {
    /// The repository.
    pub repository: RepositoryName,
    /// The ref to merge.
    pub source: RefExpression,
    /// The branch to merge into.
    pub destination: BranchName,
}

/// A path that the two sides changed differently.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergeConflict {
    /// The path.
    pub path: ObjectPath,
    /// The object in the merge base.
    pub base: Option<Object>,
    /// The object in the source.
    pub source: Option<Object>,
    /// The object in the destination.
    pub destination: Option<Object>,
}

/// Undoes a commit in a new one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Revert {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch to commit to.
    pub branch: BranchName,
    /// The commit to undo.
    pub reference: RefExpression,
    /// The parent to compare with, counted from 1. Required for a merge commit.
    pub parent_number: Option<u32>,
    /// Whether to commit even if nothing changes.
    pub allow_empty: bool,
    /// The commit message. The server generates one if it is not given.
    pub message: Option<String>,
    /// The commit's metadata.
    pub metadata: BTreeMap<String, String>,
}

/// Reapplies a commit as a new one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CherryPick {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch to commit to.
    pub branch: BranchName,
    /// The commit to reapply.
    pub reference: RefExpression,
    /// The parent to compare with, counted from 1. Required for a merge commit.
    pub parent_number: Option<u32>,
    /// The commit message. Defaults to that of the picked commit.
    pub message: Option<String>,
    /// Metadata to add to that of the picked commit.
    pub metadata: BTreeMap<String, String>,
}

message!(Merge = MergeRequest {
    repository,
    source,
    destination,
    strategy,
    message,
    metadata,
    squash,
    allow_empty;
    choices
} mutation);
message!(ListMergeConflicts = ListMergeConflictsRequest { repository, source, destination });
message!(MergeConflict = MergeConflict { path, base: optional, source: optional, destination: optional });
message!(Revert = RevertRequest {
    repository,
    branch,
    reference,
    parent_number,
    allow_empty,
    message,
    metadata;
    strategy, choices
} mutation);
message!(CherryPick = CherryPickRequest {
    repository,
    branch,
    reference,
    parent_number,
    message,
    metadata;
    strategy, choices, allow_empty
} mutation);
batch!(MergeConflict = ListMergeConflictsResponse.conflicts);
enumeration!(MergeStrategy = MergeStrategy {
    Unspecified => Refuse,
    SourceWins => SourceWins,
    DestinationWins => DestinationWins,
});
