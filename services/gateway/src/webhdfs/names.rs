//! Making, renaming and deleting names.

use std::collections::BTreeMap;

use axum::response::IntoResponse;
use braid_metadata::{FileAddress, FilesRequests, Service};
use braid_types::{Code, Error, Reason, RenameMode};
use braid_wire::{DeletePath, MakeDirectory, RenamePath};

use super::error::{Exception, is_missing};
use super::location::{HdfsTarget, Location};
use super::status::{DIRECTORY_MODE, MODE};
use super::{Answer, Call, boolean};

impl Call {
    /// Returns the attributes of something new. The `usual` mode is not stored.
    pub(super) fn new_attributes(&self, usual: &str) -> Result<BTreeMap<String, String>, Error> {
        let mode = self.query.mode()?.map(|mode| format!("{mode:o}")).filter(|mode| mode != usual);
        Ok(mode.map(|mode| (MODE.to_owned(), mode)).into_iter().collect())
    }

    pub(super) async fn make_directory(&self) -> Answer {
        if !matches!(self.location.place()?, HdfsTarget::InRef(_)) && self.status().await.is_ok() {
            return Ok(boolean(true));
        }
        let (at, attributes) = (self.location.to_make()?, self.new_attributes(DIRECTORY_MODE)?);
        let mut request = MakeDirectory::new(at.repository, at.branch, at.path);
        request.attributes = attributes;
        self.service.call(Service::make_directory, request).await?;
        Ok(boolean(true))
    }

    /// Without options most refusals are `false`. With options they must be errors, because the client reads no body.
    pub(super) async fn rename(&self) -> Answer {
        let mode = match self.query.flags("renameoptions", &["NONE", "OVERWRITE", "TO_TRASH"])?[..] {
            [] => RenameMode::IntoDirectory,
            ref options if options.contains(&"OVERWRITE") => RenameMode::Replace,
            _ => RenameMode::NoReplace,
        };
        let source = self.location.on_branch()?;
        let destination = Location::of_path(self.query.required("destination")?)?.beside(&source)?;
        let request = RenamePath::new(source.repository, source.branch, source.path, destination, mode);
        let is_false = |error: &Error| {
            matches!(error.code(), Code::ObjectNotFound | Code::DestinationExists | Code::IntoItself)
                && !error.may_have_happened()
        };
        match self.service.call(Service::rename_path, request).await {
            Ok(()) if mode == RenameMode::IntoDirectory => Ok(boolean(true)),
            Ok(()) => Ok(().into_response()),
            Err(error) if mode == RenameMode::IntoDirectory && is_false(&error) => Ok(boolean(false)),
            Err(error) if error.reason() == Some(Reason::DirectoryNotEmpty) => {
                Err(Exception::io(error.message()))
            }
            Err(error) => Err(error.into()),
        }
    }

    pub(super) async fn delete(&self) -> Answer {
        let recursive = self.query.switch("recursive")?.unwrap_or(false);
        let deleted = async {
            let FileAddress { repository, branch, path } = self.location.on_branch()?;
            self.service
                .call(Service::delete_path, DeletePath::new(repository, branch, path, recursive))
                .await
        };
        match deleted.await {
            Err(error) if is_missing(&error) && error.code() != Code::BranchNotFound => Ok(boolean(false)),
            deleted => Ok(boolean(deleted?)),
        }
    }
}
