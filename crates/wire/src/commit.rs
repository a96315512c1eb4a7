//! A commit with its id, and the request that commits some paths.

use std::collections::BTreeMap;

use braid_types::{BranchName, Commit, CommitId, Error, PathPrefix, RepositoryName};

use crate::field::{Field, conversions, in_field, required};
use crate::mutation::mutation;
use crate::response::single;
use crate::{CommitBranch, proto};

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

conversions!(CommitPaths = CommitPathsRequest);
mutation!(CommitPathsRequest);
conversions!(CommitInfo = Commit);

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
