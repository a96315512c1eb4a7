//! The files of a branch before and after a change, and who can see that change.

use braid_catalog::extend::CommitFiles;
use braid_catalog::{Catalog, RepositoryRecord};
use braid_checks::Paths;
use braid_service::Service;
use braid_service::extend::PathVisibility;
use braid_types::{CommitId, Result};

use crate::checks::trees::{merge_base_files, open_commit_files};

/// A branch before and after a change.
pub(crate) struct ChangedFiles {
    pub(super) before: CommitFiles,
    pub(super) after: CommitFiles,
}

impl ChangedFiles {
    /// Opens two commits. One that is `None` has no objects.
    pub(crate) async fn between(
        catalog: &Catalog,
        repository: &RepositoryRecord,
        [before, after]: [Option<CommitId>; 2],
    ) -> Result<Self> {
        let before = open_commit_files(catalog, repository, before).await?;
        Ok(Self { before, after: open_commit_files(catalog, repository, after).await? })
    }

    /// Returns whether every path that changes, or every one among `paths`, may be listed and read.
    pub(crate) async fn are_shown_by(
        &self,
        visibility: &PathVisibility,
        paths: Option<&Paths>,
    ) -> Result<bool> {
        let shown = visibility.visible.clone().and(&visibility.readable);
        let selects = |path: &str| paths.is_none_or(|paths| paths.contains(path));
        for prefix in paths.map_or_else(|| vec![""], Paths::prefixes) {
            if self.before.changes_outside(&self.after, &shown, (prefix, &selects)).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns whether one of `paths` changes.
    pub(crate) async fn include(&self, paths: &Paths) -> Result<bool> {
        for prefix in paths.prefixes() {
            let mut diff = self.before.diff(&self.after, prefix);
            while let Some([old, new]) = diff.next().await? {
                if new.or(old).is_some_and(|object| paths.contains(object.path.as_str())) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }
}

/// Opens what a merge of `source` into `destination` proposes: its base, and the source.
pub(crate) async fn open_proposed_files(
    service: &Service,
    repository: &RepositoryRecord,
    destination: CommitId,
    source: CommitId,
) -> Result<ChangedFiles> {
    let before = merge_base_files(&service.catalog, repository, destination, source).await?;
    Ok(ChangedFiles { before, after: open_commit_files(&service.catalog, repository, Some(source)).await? })
}
