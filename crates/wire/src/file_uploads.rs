//! Uploads on their way to becoming files: assembling, extending, reading and staging them.

use braid_types::{BranchName, ObjectPath, RefExpression, RepositoryName};

use crate::field::record;
use crate::{ApplyOperation, CompletedPart, Link, Precondition, UploadAddress};

record! {
    /// Applies all changes atomically, unless a written path would hide a directory or be below a file.
    ApplyFiles = ApplyFilesRequest {
        /// Conditions that must hold before any operation runs.
        preconditions: Vec<Precondition>,
        /// The operations, in order.
        operations: Vec<ApplyOperation>,
    } mutation, new(operations: Vec<ApplyOperation>) without preconditions
}

record! {
    /// Assembles the parts of an upload without staging it.
    AssembleMultipartUpload = AssembleMultipartUploadRequest {
        /// The upload.
        upload: UploadAddress as required,
        /// Its parts, by ascending number.
        parts: Vec<CompletedPart>,
    } with new
}

record! {
    /// Makes a new upload from a file and an upload that follows it.
    PrepareAppend = PrepareAppendRequest {
        /// The repository.
        repository: RepositoryName,
        /// The branch.
        branch: BranchName,
        /// The data to add, uploaded for the file's path. The result has its content type and metadata.
        link: Link as required,
    } with new
}

record! {
    /// Returns a URL of the object store for a file, or for an upload that is not staged yet.
    PresignFile = PresignFileRequest {
        /// The repository.
        repository: RepositoryName,
        /// A branch, a tag or a commit.
        reference: RefExpression,
        /// The file.
        path: ObjectPath,
        /// A lifetime up to that of the server's other URLs.
        lifetime_seconds: Option<u32>,
        /// An upload for this branch and path, which is read in place of the file.
        upload: Option<Link> as optional,
    }, new(repository: RepositoryName, reference: RefExpression, path: ObjectPath) without lifetime_seconds, upload
}
