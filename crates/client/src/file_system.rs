//! A ref as a file system: a name is a file or a directory, and a directory outlives its entries.

use braid_types::Error;
use braid_wire::rpc::file_system_service;
use braid_wire::{
    ApplyFiles, ApplyResult, CountFiles, CreateFile, DeletePath, Download, FileCounts, FileStatus,
    GetFileStatus, Link, ListDirectory, MakeDirectory, Object, PrepareAppend, PresignFile, RenamePath, proto,
};

use crate::call::{Entries, answer, as_many, done};
use crate::client::Client;

impl Client {
    /// Returns the file or the directory at a path.
    pub async fn get_file_status(&self, request: GetFileStatus) -> Result<FileStatus, Error> {
        answer(
            self.read(proto::GetFileStatusRequest::from(request), file_system_service::GET_FILE_STATUS)
                .await?,
        )
    }

    /// Streams the entries of a directory in the order of their names, from one snapshot.
    pub fn list_directory(&self, request: ListDirectory) -> Entries<FileStatus> {
        self.stream(&proto::ListDirectoryRequest::from(request), file_system_service::LIST_DIRECTORY)
    }

    /// Counts the files and directories at a path.
    pub async fn count_files(&self, request: CountFiles) -> Result<FileCounts, Error> {
        answer(
            self.read_long(proto::CountFilesRequest::from(request), file_system_service::COUNT_FILES).await?,
        )
    }

    /// Stages an upload as a file.
    ///
    /// # Errors
    /// `destination_exists`; `object_not_found` for a missing parent; `precondition_failed` below a file.
    pub async fn create_file(&self, request: CreateFile) -> Result<Object, Error> {
        answer(self.mutate(proto::CreateFileRequest::from(request), file_system_service::CREATE_FILE).await?)
    }

    /// Creates a directory and those around it, unless it exists.
    pub async fn make_directory(&self, request: MakeDirectory) -> Result<(), Error> {
        self.mutate(proto::MakeDirectoryRequest::from(request), file_system_service::MAKE_DIRECTORY)
            .await
            .map(drop)
    }

    /// Renames a file or a directory.
    ///
    /// # Errors
    /// `object_not_found`, `destination_exists`, `into_itself`, `busy`; `precondition_failed` with its reason.
    pub async fn rename_path(&self, request: RenamePath) -> Result<(), Error> {
        self.mutate(proto::RenamePathRequest::from(request), file_system_service::RENAME_PATH).await.map(drop)
    }

    /// Like [`apply`](Self::apply), unless a written path would hide a directory or be below a file.
    ///
    /// # Errors
    /// Also `destination_exists` and `invalid_path`.
    pub async fn apply_files(&self, request: ApplyFiles) -> Result<Vec<ApplyResult>, Error> {
        let asked = request.operations.len();
        let results = done(
            self.mutate(proto::ApplyFilesRequest::from(request), file_system_service::APPLY_FILES).await?,
        )?;
        as_many(asked, results).map_err(Error::that_may_have_happened)
    }

    /// Makes a new upload from a file and an upload that follows it. Its link requires the file's present generation.
    pub async fn prepare_append(&self, request: PrepareAppend) -> Result<Link, Error> {
        answer(
            self.read_long(proto::PrepareAppendRequest::from(request), file_system_service::PREPARE_APPEND)
                .await?,
        )
    }

    /// Returns a URL of the object store for a file, or for an upload that is not staged yet.
    pub async fn presign_file(&self, request: PresignFile) -> Result<Download, Error> {
        answer(self.read(proto::PresignFileRequest::from(request), file_system_service::PRESIGN_FILE).await?)
    }

    /// Deletes a file or a directory. Returns whether it existed.
    pub async fn delete_path(&self, request: DeletePath) -> Result<bool, Error> {
        Ok(self
            .mutate(proto::DeletePathRequest::from(request), file_system_service::DELETE_PATH)
            .await?
            .existed)
    }
}
