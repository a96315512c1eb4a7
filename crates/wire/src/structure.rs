//! Moving objects and directories, and deleting everything under a prefix.

use braid_types::{BranchName, ObjectPath, PathPrefix, RepositoryName};

use crate::field::message;

/// Deletes everything under a prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeletePrefix {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// The prefix of the paths to delete.
    pub prefix: PathPrefix,
}

/// Moves one object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MoveObject {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// Its path.
    pub source: ObjectPath,
    /// Its new path.
    pub destination: ObjectPath,
    /// Overwrite an existing object at the destination.
    pub overwrite: bool,
}

/// Renames a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MoveDirectory {
    /// The repository.
    pub repository: RepositoryName,
    /// The branch.
    pub branch: BranchName,
    /// Its name, with a trailing slash.
    pub source: PathPrefix,
    /// Its new name, with a trailing slash.
    pub destination: PathPrefix,
    /// Replace everything at the destination.
    pub overwrite: bool,
}

message!(DeletePrefix = DeletePrefixRequest { repository, branch, prefix } mutation);
message!(MoveObject = MoveObjectRequest { repository, branch, source, destination, overwrite } mutation);
message!(MoveDirectory = MoveDirectoryRequest { repository, branch, source, destination, overwrite } mutation);
