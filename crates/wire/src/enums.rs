//! The enums of the contract. A number that is not listed is refused.

use braid_types::{DiffMode, Error, GcState, RefKind, RenameMode, RowConflictKind, SearchOrder};

use crate::field::{Field, enumeration, unknown_value};
use crate::proto;

/// The state of a worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkerState {
    /// The worker caches files for nodes.
    Active,
    /// The worker is running, but is no longer assigned files.
    Drained,
    /// The worker is not running, and will be drained when it starts.
    Stopped,
}

enumeration!(WorkerState = WorkerState { Active => Active, Drained => Drained, Stopped => Stopped });

/// The role of a coordinator in its group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CoordinatorRole {
    /// It accepts changes.
    Leader,
    /// It votes.
    Follower,
    /// It replicates the log, but does not vote.
    Learner,
}

enumeration!(
    CoordinatorRole = CoordinatorRole { Leader => Leader, Follower => Follower, Learner => Learner }
);

/// A side of a merge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum MergeSide {
    /// The branch that is changed: "ours".
    Destination,
    /// The incoming side: "theirs".
    Source,
}

enumeration!(MergeSide = MergeSide { Destination => Destination, Source => Source });

enumeration!(RowConflictKind = RowConflictKind {
    Cell => Cell,
    DeletedRow => DeletedRow,
    DeletedColumn => DeletedColumn,
    RepeatedKey => RepeatedKey,
});

/// The kind of a difference.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum DiffKind {
    /// Only the right side has it.
    Added,
    /// Only the left side has it.
    Removed,
    /// Both sides have it, with different content.
    Changed,
}

enumeration!(DiffKind = DiffKind { Added => Added, Removed => Removed, Changed => Changed });

/// The kind of item that has a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FaultSubject {
    /// A stored file.
    File,
    /// A commit's record.
    Commit,
    /// A branch.
    Branch,
    /// A tag.
    Tag,
}

enumeration!(FaultSubject = FaultSubject {
    File => File,
    Commit => Commit,
    Branch => Branch,
    Tag => Tag,
});

/// The kind of an import source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ImportSourceKind {
    /// All objects whose addresses start with the URI, imported as a directory. The name of a directory is refused if it also
    /// matches its neighbours.
    Prefix,
    /// One object, imported at a path.
    Object,
}

enumeration!(ImportSourceKind = ImportSourceKind { Prefix => Prefix, Object => Object });

/// The status of an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum ImportStatus {
    /// It is in progress.
    Running,
    /// The imported objects are on the branch.
    Finished,
    /// It failed without changing anything.
    Failed,
    /// It was cancelled before it changed anything.
    Cancelled,
}

enumeration!(
    ImportStatus = ImportStatus {
        Running => Running,
        Finished => Finished,
        Failed => Failed,
        Cancelled => Cancelled,
    }
);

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

enumeration!(MergeStrategy = MergeStrategy {
    Unspecified => Refuse,
    SourceWins => SourceWins,
    DestinationWins => DestinationWins,
});

/// The status of a pull request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PullRequestStatus {
    /// It can be merged.
    Open,
    /// It was closed without being merged.
    Closed,
    /// It was merged. This is final.
    Merged,
}

enumeration!(PullRequestStatus = PullRequestStatus { Open => Open, Closed => Closed, Merged => Merged });

/// Why an open pull request cannot be merged. It lasts only while the branches stay as they are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PullRequestObstacle {
    /// The destination has all commits of the source, for example because the branch was merged without the pull request.
    NothingToMerge,
    /// The source branch was deleted.
    SourceDeleted,
    /// The destination branch was deleted.
    DestinationDeleted,
}

enumeration!(PullRequestObstacle = PullRequestObstacle {
    NothingToMerge => NothingToMerge,
    SourceDeleted => SourceDeleted,
    DestinationDeleted => DestinationDeleted,
});

/// A filter for listing pull requests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum PullRequestFilter {
    /// All.
    #[default]
    All,
    /// Those that can be merged.
    Open,
    /// Those that were closed or merged.
    Closed,
}

enumeration!(PullRequestFilter = PullRequestFilter { Unspecified => All, Open => Open, Closed => Closed });

enumeration!(RenameMode = RenameMode { NoReplace => NoReplace, Replace => Replace, IntoDirectory => IntoDirectory });
enumeration!(GcState = GcState {
    NeverRun => NeverRun,
    Marking => Marking,
    Deleting => Deleting,
    Paused => Paused,
    Finished => Finished,
    Failed => Failed,
});
enumeration!(RefKind = RefKind { Branch => Branch, Tag => Tag, Commit => Commit });
enumeration!(SearchOrder = SearchOrder {
    Path => Path,
    Smallest => Smallest,
    Largest => Largest,
    Oldest => Oldest,
    Newest => Newest,
});

impl Field for DiffMode {
    type Wire = i32;

    fn read(wire: i32) -> Result<Self, Error> {
        match proto::DiffMode::try_from(wire) {
            Ok(proto::DiffMode::TwoDot) => Ok(Self::TwoDot),
            Ok(proto::DiffMode::ThreeDot | proto::DiffMode::Unspecified) => Ok(Self::ThreeDot),
            Err(_) => Err(unknown_value(wire)),
        }
    }

    fn write(self) -> i32 {
        match self {
            Self::TwoDot => proto::DiffMode::TwoDot.into(),
            Self::ThreeDot => proto::DiffMode::ThreeDot.into(),
        }
    }
}
