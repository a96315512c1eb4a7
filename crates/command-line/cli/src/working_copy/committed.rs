//! The committed version of a file, for comparing it with the local one.

use std::fs::File;

use braid_client::{Progress, TransferError};
use braid_types::{CommitId, ObjectPath};
use tokio::io::AsyncWriteExt;

use crate::failure::Failure;
use crate::working_copy::WorkingCopy;
use crate::working_copy::remote::named;

impl WorkingCopy {
    /// Downloads the object at `path` in the folder's commit into a temporary file without a name. Returns that file and the
    /// object's content type.
    pub(crate) async fn committed(&self, path: &str) -> Result<(File, String), Failure> {
        let path = ObjectPath::existing(format!("{}{path}", self.link.source.prefix))?;
        Ok(self.download_temporary(&path, &self.link.commit, None).await?)
    }

    /// Does that for an object of any commit.
    pub(super) async fn download_temporary(
        &self,
        path: &ObjectPath,
        commit: &CommitId,
        progress: Option<Progress>,
    ) -> Result<(File, String), TransferError> {
        let (repository, commit) = (&self.link.source.repository, named(commit)?);
        let unwritable = |source| TransferError::Sink { path: path.to_string(), source };
        let mut file = tokio::fs::File::from_std(tempfile::tempfile().map_err(unwritable)?);
        let object = Box::pin(self.client.download(repository, &commit, path, &mut file, progress)).await?;
        file.flush().await.map_err(unwritable)?;
        Ok((file.into_std().await, object.entry.content_type))
    }
}
