//! Changes of heads that name the state which they expect, and their previews.

use std::collections::BTreeMap;

use braid_types::{BranchName, Code, CommitId, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName};

use crate::commit_set::alone;
use crate::field::{Field, in_field, record};
use crate::{
    CherryPick, CommitBranch, CommitPaths, Merge, MergePullRequest, Revert, Rollback, SetMember, proto,
};

record! {
    /// The state that a change expects. A part that is `None` may be anything.
    #[derive(Default)]
    ExpectedState = ExpectedState {
        /// The head of the branch that changes.
        head_commit_id: Option<CommitId>,
        /// The commit that the source names.
        source_commit_id: Option<CommitId>,
        /// For a commit, the [digest](ChangesDigest) of the changes that it takes.
        changes_digest: Option<String>,
    } with new
}

/// A change of a branch's head.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HeadChange {
    /// A commit of all uncommitted changes.
    Commit(CommitBranch),
    /// A commit of some paths.
    CommitPaths(CommitPaths),
    /// A revert.
    Revert(Revert),
    /// A cherry-pick.
    CherryPick(CherryPick),
    /// The merge of a pull request.
    MergePullRequest(MergePullRequest),
    /// A merge.
    Merge(Merge),
    /// A rollback.
    Rollback(Rollback),
    /// The promotion of a directory.
    Promote(Promote),
}

record! {
    /// Gives a branch exactly the source's version of a directory, by one commit that passes the checks of a merge.
    Promote = PromoteRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref to take the directory from.
        source: RefExpression,
        /// The branch to commit to.
        destination: BranchName,
        /// `a/` is a directory, and `a` is an object and the directory `a/`.
        path: ObjectPath,
        /// The commit message. The server generates one if it is not given.
        message: Option<String>,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
        /// Whether to commit even if nothing changes, and to delete the directory if the source lacks it.
        allow_empty: bool,
    } mutation, new(repository: RepositoryName, source: RefExpression, destination: BranchName, path: ObjectPath)
        without message, metadata, allow_empty
}

record! {
    /// Makes a change if the refs are in the expected state.
    Publish = PublishRequest {
        /// The change.
        change: HeadChange as required,
        /// The state.
        expected: ExpectedState as required,
    } mutation, new(change: HeadChange, expected: ExpectedState) without
}

record! {
    /// Applies a commit set if the refs are in the expected state.
    PublishSet = PublishSetRequest {
        /// The members, in order.
        members: Vec<SetMember>,
        /// One for each member. It is compared with what the earlier members leave.
        expected: Vec<ExpectedState>,
    } mutation, new(members: Vec<SetMember>, expected: Vec<ExpectedState>) without
}

record! {
    /// Returns the commit that a merge, a promotion, a revert, a rollback or a cherry-pick would make. It can be read by its id for two hours.
    Preview = PreviewRequest {
        /// The change.
        change: HeadChange as required,
        /// The state that it expects.
        expected: Option<ExpectedState> as optional,
    }, new(change: HeadChange) without expected
}

record! {
    /// Returns the commits of two refs, and whether the caller can see all that the source changes.
    CompareRefs = CompareRefsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The ref whose changes are reviewed.
        source: RefExpression,
        /// The ref that it is compared with.
        destination: RefExpression,
        /// Compares the two trees as they are, and not the source with the merge base.
        two_dot: bool,
    }, new(repository: RepositoryName, source: RefExpression, destination: RefExpression) without two_dot
}

record! {
    /// Two refs at one moment.
    Comparison = Comparison {
        /// The commit of the source.
        source_commit_id: CommitId,
        /// The commit of the destination.
        destination_commit_id: CommitId,
        /// Whether a path changes that the caller may not list or read.
        has_hidden_changes: bool,
    } with new
}

record! {
    /// Returns a digest of the uncommitted changes that the caller may list.
    GetChangesDigest = GetChangesDigestRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// As in [`CommitPaths`]. Without any, all changes count.
        paths: Vec<PathPrefix>,
        /// If the branch has more changes than this, there is no digest.
        limit: Option<u32>,
    }, new(repository: RepositoryName, branch: BranchName) without paths, limit
}

record! {
    /// Stands for the uncommitted changes of a branch.
    #[derive(Default)]
    ChangesDigest = ChangesDigest {
        /// `None` if there are more changes than the limit.
        digest: Option<String>,
        /// The number of changed paths.
        count: u64,
    } with new
}

impl Field for HeadChange {
    type Wire = proto::HeadChange;

    fn read(wire: proto::HeadChange) -> Result<Self, Error> {
        use proto::head_change::Change as Wire;
        match wire.change {
            Some(Wire::Commit(commit)) => in_field("commit", alone(commit)).map(Self::Commit),
            Some(Wire::CommitPaths(commit)) => in_field("commit_paths", alone(commit)).map(Self::CommitPaths),
            Some(Wire::Revert(revert)) => in_field("revert", alone(revert)).map(Self::Revert),
            Some(Wire::CherryPick(pick)) => in_field("cherry_pick", alone(pick)).map(Self::CherryPick),
            Some(Wire::MergePullRequest(merge)) => {
                in_field("merge_pull_request", alone(merge)).map(Self::MergePullRequest)
            }
            Some(Wire::Merge(merge)) => in_field("merge", alone(merge)).map(Self::Merge),
            Some(Wire::Rollback(rollback)) => in_field("rollback", alone(rollback)).map(Self::Rollback),
            Some(Wire::Promote(promote)) => in_field("promote", alone(promote)).map(Self::Promote),
            None => Err(Error::new(Code::InvalidArgument, "change", "one kind of change must be given")),
        }
    }

    fn write(self) -> proto::HeadChange {
        use proto::head_change::Change as Wire;
        let change = match self {
            Self::Commit(commit) => Wire::Commit(commit.write()),
            Self::CommitPaths(commit) => Wire::CommitPaths(commit.write()),
            Self::Revert(revert) => Wire::Revert(revert.write()),
            Self::CherryPick(pick) => Wire::CherryPick(pick.write()),
            Self::MergePullRequest(merge) => Wire::MergePullRequest(merge.write()),
            Self::Merge(merge) => Wire::Merge(merge.write()),
            Self::Rollback(rollback) => Wire::Rollback(rollback.write()),
            Self::Promote(promote) => Wire::Promote(promote.write()),
        };
        proto::HeadChange { change: Some(change) }
    }
}
