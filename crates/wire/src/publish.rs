//! The changes of a branch's head that can be published or previewed.

use braid_types::{Code, Error};

use crate::commit_set::read_nested;
use crate::field::{Field, in_field};
use crate::{
    CherryPick, CommitBranch, CommitPaths, Merge, MergePullRequest, Promote, Revert, Rollback, proto,
};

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

impl Field for HeadChange {
    type Wire = proto::HeadChange;

    fn read(wire: proto::HeadChange) -> Result<Self, Error> {
        use proto::head_change::Change as Wire;
        match wire.change {
            Some(Wire::Commit(commit)) => in_field("commit", read_nested(commit)).map(Self::Commit),
            Some(Wire::CommitPaths(commit)) => {
                in_field("commit_paths", read_nested(commit)).map(Self::CommitPaths)
            }
            Some(Wire::Revert(revert)) => in_field("revert", read_nested(revert)).map(Self::Revert),
            Some(Wire::CherryPick(pick)) => in_field("cherry_pick", read_nested(pick)).map(Self::CherryPick),
            Some(Wire::MergePullRequest(merge)) => {
                in_field("merge_pull_request", read_nested(merge)).map(Self::MergePullRequest)
            }
            Some(Wire::Merge(merge)) => in_field("merge", read_nested(merge)).map(Self::Merge),
            Some(Wire::Rollback(rollback)) => in_field("rollback", read_nested(rollback)).map(Self::Rollback),
            Some(Wire::Promote(promote)) => in_field("promote", read_nested(promote)).map(Self::Promote),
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
