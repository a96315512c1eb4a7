//! Commits and history.

use std::collections::BTreeMap;

use braid_types::{
    BranchName, Commit, CommitId, Error, MetarangeId, ObjectPath, PathPrefix, RefExpression, RepositoryName,
    Time,
};

use crate::field::{Field, conversions, in_field, message, required};
use crate::mutation::mutation;
use crate::page::batch;
use crate::proto;

/// A commit with its id.
///
/// The id is as reported by the server. Commits that lakeFS wrote in an older format do not hash to it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommitInfo {
    /// Its id.
    pub id: CommitId,
    /// The commit.
    pub commit: Commit,
}

/// Commits a branch's uncommitted changes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommitBranch {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The commit message.
    pub message: String,
    /// The commit's metadata.
    pub metadata: BTreeMap<String, String>,
    /// Whether to commit even if nothing changed.
    pub allow_empty: bool,
    /// The commit's time, instead of the current time.
    pub date: Option<Time>,
}

impl CommitBranch {
    /// Creates a request to commit any uncommitted changes of `branch`, with the current time and no
    /// metadata.
    pub fn new(repository: RepositoryName, branch: BranchName, message: impl Into<String>) -> Self {
        let (message, metadata) = (message.into(), BTreeMap::new());
        Self { repository, branch, message, metadata, allow_empty: false, date: None }
    }
}

/// Commits the uncommitted changes of some paths. All others stay uncommitted.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct CommitPaths {
    /// The branch and the commit's text.
    pub commit: CommitBranch,
    /// The paths: `a/` is a directory, and `a` is an object and the directory `a/`.
    pub paths: Vec<PathPrefix>,
}

impl CommitPaths {
    /// Limits a commit to the changes at or below `paths`.
    pub fn new(commit: CommitBranch, paths: Vec<PathPrefix>) -> Self {
        Self { commit, paths }
    }
}

/// Commits a tree as it is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommitTree {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The tree.
    pub metarange_id: MetarangeId,
    /// The commit message.
    pub message: String,
    /// The commit's metadata.
    pub metadata: BTreeMap<String, String>,
    /// The commit's time, instead of the current time.
    pub date: Option<Time>,
}

/// Returns one commit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetCommit {
    /// The repository.
    pub repository: RepositoryName,
    /// The commit.
    pub reference: RefExpression,
}

/// Returns the commit history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Log {
    /// The repository.
    pub repository: RepositoryName,
    /// The newest commit.
    pub reference: RefExpression,
    /// Maximum number of commits to return.
    pub limit: Option<u32>,
    /// Whether to follow first parents only.
    pub first_parent: bool,
    /// Only commits at or after this time.
    pub since: Option<Time>,
    /// The last commit to show.
    pub stop_at: Option<RefExpression>,
    /// Start after this commit, which must be part of this history.
    pub after: Option<CommitId>,
    /// With `prefixes`: only commits that changed one of these paths. Both empty: all commits.
    pub paths: Vec<ObjectPath>,
    /// With `paths`: only commits that changed something under one of these.
    pub prefixes: Vec<PathPrefix>,
}

message!(CommitBranch = CommitRequest {
    repository,
    branch,
    message,
    metadata,
    allow_empty,
    date: optional,
} mutation);
message!(CommitTree = CommitTreeRequest {
    repository,
    branch,
    metarange_id,
    message,
    metadata,
    date: optional,
} mutation);
message!(GetCommit = GetCommitRequest { repository, reference });
message!(
    Log = LogRequest {
        repository,
        reference,
        limit,
        first_parent,
        since: optional,
        stop_at,
        after,
        paths,
        prefixes
    }
);
conversions!(CommitPaths = CommitPathsRequest);
mutation!(CommitPathsRequest);
conversions!(CommitInfo = Commit);
batch!(CommitInfo = LogResponse.commits);

impl Field for CommitPaths {
    type Wire = proto::CommitPathsRequest;

    fn read(wire: Self::Wire) -> Result<Self, Error> {
        let proto::CommitPathsRequest {
            repository,
            branch,
            message,
            metadata,
            allow_empty,
            date,
            request_id,
            paths,
        } = wire;
        let commit =
            proto::CommitRequest { repository, branch, message, metadata, allow_empty, date, request_id };
        Ok(Self { commit: Field::read(commit)?, paths: in_field("paths", Field::read(paths))? })
    }

    fn write(self) -> Self::Wire {
        let proto::CommitRequest { repository, branch, message, metadata, allow_empty, date, request_id } =
            self.commit.write();
        let paths = self.paths.write();
        proto::CommitPathsRequest {
            repository,
            branch,
            message,
            metadata,
            allow_empty,
            date,
            request_id,
            paths,
        }
    }
}

impl Field for CommitInfo {
    type Wire = proto::Commit;

    fn read(wire: proto::Commit) -> Result<Self, Error> {
        let commit = Commit {
            parents: in_field("parents", Field::read(wire.parents))?,
            metarange: in_field("metarange_id", Field::read(wire.metarange_id))?,
            committer: wire.committer,
            message: wire.message,
            metadata: wire.metadata,
            time: in_field("created_at", required(wire.created_at))?,
            generation: wire.generation,
            version: wire.version,
        };
        Ok(Self { id: in_field("id", Field::read(wire.id))?, commit })
    }

    fn write(self) -> proto::Commit {
        proto::Commit {
            id: self.id.write(),
            parents: self.commit.parents.write(),
            metarange_id: self.commit.metarange.write(),
            committer: self.commit.committer,
            message: self.commit.message,
            metadata: self.commit.metadata,
            created_at: Some(self.commit.time.write()),
            generation: self.commit.generation,
            version: self.commit.version,
        }
    }
}
