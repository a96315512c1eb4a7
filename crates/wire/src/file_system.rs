//! A ref as a file system.

use std::collections::BTreeMap;

use braid_types::{BranchName, FilePath, RefExpression, RenameMode, RepositoryName, Time};

use crate::field::{enumeration, record};
use crate::page::batch;
use crate::response::single;
use crate::{Link, Object};

record! {
    /// A file or a directory.
    #[derive(Default)]
    FileStatus = FileStatus {
        /// Its whole path.
        path: String,
        /// Whether it is a directory.
        directory: bool,
        /// In bytes; 0 for a directory.
        size: u64,
        /// When the file or the directory's marker was written. The start of 1970 for a directory without one.
        modified_at: Time as required,
        /// Its attributes.
        attributes: BTreeMap<String, String>,
    } with new and {
        /// The object of a file, if it was asked for.
        object: Option<Object> as optional,
    }
}
batch!(FileStatus = ListDirectoryResponse.entries);

record! {
    /// Returns the file or the directory at a path.
    GetFileStatus = GetFileStatusRequest {
        /// The repository.
        repository: RepositoryName,
        /// A branch, a tag or a commit.
        reference: RefExpression,
        /// The file or directory.
        path: FilePath,
    } with new and {
        /// Whether a file comes with its object.
        with_objects: bool,
    }
}

record! {
    /// Lists a directory in the order of the names. For a file, the file itself.
    ListDirectory = ListDirectoryRequest {
        /// The repository.
        repository: RepositoryName,
        /// A branch, a tag or a commit.
        reference: RefExpression,
        /// The file or directory.
        path: FilePath,
        /// Only names after this one, which need not exist.
        after: String,
    } with new and {
        /// The most entries; 0 for all.
        limit: u32,
        /// Whether a file comes with its object.
        with_objects: bool,
    }
}

record! {
    /// Counts the files and directories at a path.
    CountFiles = CountFilesRequest {
        /// The repository.
        repository: RepositoryName,
        /// A branch, a tag or a commit.
        reference: RefExpression,
        /// The file or directory.
        path: FilePath,
    } with new
}

record! {
    /// The sum of a file, or of a directory with all that is in it.
    FileCounts = FileCounts {
        /// Number of files.
        files: u64,
        /// Number of directories, itself included.
        directories: u64,
        /// Size of the files.
        bytes: u64,
    } with new
}

record! {
    /// Stages an upload as a file.
    CreateFile = CreateFileRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The upload, and its conditions.
        link: Link as required,
        /// Whether missing directories around it are created.
        parents: bool,
    } mutation, new(repository: RepositoryName, branch: BranchName, link: Link, parents: bool) without
}

record! {
    /// Creates a directory and those around it, unless it exists.
    MakeDirectory = MakeDirectoryRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The directory.
        path: FilePath,
        /// Its attributes, if it is new.
        attributes: BTreeMap<String, String>,
    } mutation, new(repository: RepositoryName, branch: BranchName, path: FilePath) without attributes
}

enumeration!(RenameMode = RenameMode { NoReplace => NoReplace, Replace => Replace, IntoDirectory => IntoDirectory });

record! {
    /// Renames a file or a directory.
    RenamePath = RenamePathRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// Its path.
        source: FilePath,
        /// Its new path, in a directory that exists.
        destination: FilePath,
        /// What to do if that exists.
        mode: RenameMode,
        /// Whether the new parent may be missing, and the old one gets no marker.
        implied_parents: bool,
    } mutation, new(repository: RepositoryName, branch: BranchName, source: FilePath, destination: FilePath, mode: RenameMode) without implied_parents
}

record! {
    /// Deletes a file or a directory.
    DeletePath = DeletePathRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// Its path.
        path: FilePath,
        /// Whether a directory may have entries.
        recursive: bool,
    } mutation [allow_root], new(repository: RepositoryName, branch: BranchName, path: FilePath, recursive: bool) without
}

single!(bool = DeletePathResponse.existed);
