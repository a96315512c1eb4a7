//! Merges and related operations: conflicts, revert, cherry-pick.

use std::collections::BTreeMap;

use braid_types::{BranchName, ObjectPath, RefExpression, RepositoryName};

use crate::ConflictChoice;
use crate::field::{enumeration, record};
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

record! {
    /// Merges a ref into a branch.
    Merge = MergeRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to merge.
        source: RefExpression,
        /// The branch to merge into.
        destination: BranchName,
        /// The strategy for conflicts that no choice resolves.
        strategy: MergeStrategy,
        /// The commit message. The server generates one if it is not given.
        message: Option<String>,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
        /// Whether the commit has the destination's head as its only parent.
        squash: bool,
        /// Whether to merge even if the source changed nothing.
        allow_empty: bool,
        /// Resolutions of conflicts by path pattern.
        choices: Vec<ConflictChoice>,
    } mutation;

    /// Returns the paths on which a merge would conflict.
    ListMergeConflicts = ListMergeConflictsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to merge.
        source: RefExpression,
        /// The branch to merge into.
        destination: BranchName,
    };

    /// A path that the two sides changed differently.
    MergeConflict = MergeConflict {
        /// The path.
        path: ObjectPath,
        /// The object in the merge base.
        base: Option<Object> as optional,
        /// The object in the source.
        source: Option<Object> as optional,
        /// The object in the destination.
        destination: Option<Object> as optional,
    };

    /// Undoes a commit in a new one.
    Revert = RevertRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch to commit to.
        branch: BranchName,
        /// The commit to undo.
        reference: RefExpression,
        /// The parent to compare with, counted from 1. Required for a merge commit.
        parent_number: Option<u32>,
        /// Whether to commit even if nothing changes.
        allow_empty: bool,
        /// The commit message. The server generates one if it is not given.
        message: Option<String>,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
        /// The strategy for conflicts that no choice resolves.
        strategy: MergeStrategy,
        /// Resolutions of conflicts by path pattern.
        choices: Vec<ConflictChoice>,
    } mutation;

    /// Reapplies a commit as a new one.
    CherryPick = CherryPickRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch to commit to.
        branch: BranchName,
        /// The commit to reapply.
        reference: RefExpression,
        /// The parent to compare with, counted from 1. Required for a merge commit.
        parent_number: Option<u32>,
        /// The commit message. Defaults to that of the picked commit.
        message: Option<String>,
        /// Metadata to add to that of the picked commit.
        metadata: BTreeMap<String, String>,
        /// Whether to commit even if nothing changes.
        allow_empty: bool,
        /// The strategy for conflicts that no choice resolves.
        strategy: MergeStrategy,
        /// Resolutions of conflicts by path pattern.
        choices: Vec<ConflictChoice>,
    } mutation;
}

batch!(MergeConflict = ListMergeConflictsResponse.conflicts);
enumeration!(MergeStrategy = MergeStrategy {
    Unspecified => Refuse,
    SourceWins => SourceWins,
    DestinationWins => DestinationWins,
});
