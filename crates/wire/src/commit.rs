//! Commits and history.

use std::collections::BTreeMap;

use braid_types::{
    BranchName, Commit, CommitId, Error, MetarangeId, ObjectPath, PathPrefix, RefExpression, RepositoryName,
    Time,
};

use crate::field::{Field, conversions, in_field, record, required};
use crate::mutation::mutation;
use crate::page::batch;
use crate::proto;
use crate::response::single;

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

record! {
    /// Commits a branch's uncommitted changes.
    CommitBranch = CommitRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The commit message.
        message: String,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
        /// Whether to commit even if nothing changed.
        allow_empty: bool,
        /// The commit's time, instead of the current time.
        date: Option<Time> as optional,
    } mutation;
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

record! {
    /// Commits a tree as it is.
    CommitTree = CommitTreeRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The tree.
        metarange_id: MetarangeId,
        /// The commit message.
        message: String,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
        /// The commit's time, instead of the current time.
        date: Option<Time> as optional,
    } mutation;

    /// Returns one commit.
    GetCommit = GetCommitRequest {
        /// The repository.
        repository: RepositoryName,
        /// The commit.
        reference: RefExpression,
    };

    /// Returns the commit history.
    Log = LogRequest {
        /// The repository.
        repository: RepositoryName,
        /// The newest commit.
        reference: RefExpression,
        /// Maximum number of commits to return.
        limit: Option<u32>,
        /// Whether to follow first parents only.
        first_parent: bool,
        /// Only commits at or after this time.
        since: Option<Time> as optional,
        /// The last commit to show.
        stop_at: Option<RefExpression>,
        /// Start after this commit, which must be part of this history.
        after: Option<CommitId>,
        /// With `prefixes`: only commits that changed one of these paths. Both empty: all commits.
        paths: Vec<ObjectPath>,
        /// With `paths`: only commits that changed something under one of these.
        prefixes: Vec<PathPrefix>,
    };
}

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

single!(bool = Durability.durable);
