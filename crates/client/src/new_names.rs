//! The calls that give data a name, and refuse one that could not be downloaded.

use braid_types::{Code, Error, check_downloadable};
use braid_wire::{CopyObject, Import, MoveDirectory, MoveObject, Object, StartImport, UploadTarget, rpc};

use crate::client::Client;

/// Checks the path of an upload. Only the empty marker of a directory can end in a slash.
pub(crate) fn check_target(UploadTarget { path, size, .. }: &UploadTarget) -> Result<(), Error> {
    if path.as_str().ends_with('/') && size.is_some_and(|size| size > 0) {
        let message =
            format!("'{path}' names a directory, so no client could download its data: add a file's name");
        return Err(Error::new(Code::InvalidPath, path.as_str(), message));
    }
    check_downloadable(path.as_str())
}

impl Client {
    /// Copies an object without copying its data.
    ///
    /// # Errors
    /// `object_not_found`, `precondition_failed`.
    pub async fn copy_object(&self, request: CopyObject) -> Result<Object, Error> {
        // An object keeps the name that it has when its metadata is replaced, or when it is copied from another ref.
        if request.path != request.source {
            check_downloadable(request.path.as_str())?;
        }
        self.call_on((request.repository.clone(), request.branch.clone()), rpc::COPY_OBJECT, request).await
    }

    /// Moves one object.
    ///
    /// # Errors
    /// `object_not_found`, `destination_exists`, `into_itself`.
    pub async fn move_object(&self, request: MoveObject) -> Result<(), Error> {
        check_downloadable(request.destination.as_str())?;
        self.call_on((request.repository.clone(), request.branch.clone()), rpc::MOVE_OBJECT, request).await
    }

    /// Atomically renames a directory.
    ///
    /// # Errors
    /// `object_not_found`, `destination_exists`, `into_itself`, `invalid_path`, `busy`.
    pub async fn move_directory(&self, request: MoveDirectory) -> Result<(), Error> {
        check_downloadable(request.destination.as_str())?;
        self.call(rpc::MOVE_DIRECTORY, request).await
    }

    /// Starts an import in the background.
    ///
    /// # Errors
    /// `invalid_argument` if a source cannot be imported, `limit_exceeded`, `protected_branch`.
    pub async fn start_import(&self, request: StartImport) -> Result<Import, Error> {
        request.sources.iter().try_for_each(|source| check_downloadable(&source.destination))?;
        self.call(rpc::START_IMPORT, request).await
    }
}
