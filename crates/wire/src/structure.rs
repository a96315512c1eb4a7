//! Moving objects and directories, and deleting everything under a prefix.

use braid_types::{BranchName, ObjectPath, PathPrefix, RepositoryName};

use crate::field::record;
use crate::response::single;

record! {
    /// Deletes everything under a prefix.
    DeletePrefix = DeletePrefixRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The prefix of the paths to delete; empty for all objects.
        prefix: PathPrefix,
    } mutation [allow_empty_prefix];

    /// Moves one object.
    MoveObject = MoveObjectRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// Its path.
        source: ObjectPath,
        /// Its new path.
        destination: ObjectPath,
        /// Overwrite an existing object at the destination.
        overwrite: bool,
    } mutation;

    /// Renames a directory.
    MoveDirectory = MoveDirectoryRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// Its name, with a trailing slash.
        source: PathPrefix,
        /// Its new name, with a trailing slash.
        destination: PathPrefix,
        /// Replace everything at the destination.
        overwrite: bool,
    } mutation;
}

single!(bool = DeletePrefixResponse.existed);
