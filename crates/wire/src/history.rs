//! Searches in history, and packs.

use braid_types::{CommitId, ObjectPath, PackProgress, PathPrefix, RefExpression, RepositoryName, Time};

use crate::field::message;
use crate::page::batch;

/// Returns, for each committed object under a prefix, the commit that put it there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Blame {
    /// The repository.
    pub repository: RepositoryName,
    /// The commit whose objects are listed.
    pub reference: RefExpression,
    /// Only paths with this prefix.
    pub prefix: PathPrefix,
}

/// An object, and the commit that put it there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlameLine {
    /// The object's path.
    pub path: ObjectPath,
    /// The commit.
    pub commit_id: CommitId,
    /// Its committer.
    pub committer: String,
    /// Its time.
    pub created_at: Time,
    /// The first line of its message, up to 200 characters.
    pub summary: String,
}

/// Returns the commits that have an object of this size and checksum, at any path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListCommitsContaining {
    /// The repository.
    pub repository: RepositoryName,
    /// The size in bytes.
    pub size: u64,
    /// The checksum, in the form that objects report.
    pub checksum: String,
}

/// Packs the history of a repository.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pack {
    /// The repository.
    pub repository: RepositoryName,
    /// Drop the existing packs first.
    pub rebuild: bool,
}

message!(Blame = BlameRequest { repository, reference, prefix });
message!(BlameLine = BlameLine { path, commit_id, committer, created_at: required, summary });
batch!(BlameLine = BlameResponse.lines);
message!(ListCommitsContaining = ListCommitsContainingRequest { repository, size, checksum });
message!(Pack = PackRequest { repository, rebuild });
message!(PackProgress = PackProgress { commits, commits_total, changes, bytes });
batch!(PackProgress = PackResponse.progress);
