//! The committed version of a file, for comparing it with the local one.

use std::fs::File;

use braid_types::ObjectPath;
use tokio::io::AsyncWriteExt;

use crate::failure::Failure;
use crate::working_copy::WorkingCopy;
use crate::working_copy::link::Source;
use crate::working_copy::remote::named;

impl WorkingCopy {
    /// Downloads the object at `path` in the folder's commit into a temporary file without a name. Returns that file and the
    /// object's content type.
    pub(crate) async fn committed(&self, path: &str) -> Result<(File, String), Failure> {
        let Source { repository, prefix, .. } = &self.link.source;
        let (commit, path) = (named(&self.link.commit)?, ObjectPath::existing(format!("{prefix}{path}"))?);
        let unwritable = || Failure::local(format!("write '{path}' to a temporary file"));
        let mut file = tokio::fs::File::from_std(tempfile::tempfile().map_err(unwritable())?);
        let object = Box::pin(self.client.download(repository, &commit, &path, &mut file, None)).await?;
        file.flush().await.map_err(unwritable())?;
        Ok((file.into_std().await, object.entry.content_type))
    }
}
