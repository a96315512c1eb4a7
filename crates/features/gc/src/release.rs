//! What a collection holds: the condemnations of tree files, and the repository's flag that makes writers look at them.
//!
//! One function releases both. A collection calls it when it begins, ends, fails or is cancelled, and a restore calls it for a
//! collection that was running when the backup was made.

use braid_catalog::extend::{Context, GcKey, reload_repository, scan_all};
use braid_catalog::{RepositoryRecord, RepositoryState};
use braid_types::Result;

use crate::barrier::advance_epoch;
use crate::job::LeasedCollection;

const LATE_DELETION: &str = "a deletion that got no answer, and may still reach the bucket";

/// The epoch advances first, to stop writers that wrote a file before it was deleted.
async fn release(
    context: &Context,
    repository: &RepositoryRecord,
    job: Option<&LeasedCollection<'_>>,
) -> Result<()> {
    let snapshot = context.snapshot().await?;
    if reload_repository(&snapshot, repository).await?.is_deleting_files {
        advance_epoch(context, repository, job, false).await?;
    }
    let rows =
        scan_all(&snapshot, GcKey::Condemnation.range(&repository.id), |key, _| Ok((key.clone(), None)))
            .await?;
    match job {
        Some(job) => job.write(rows).await,
        None => context.write_rows(rows).await,
    }
}

impl LeasedCollection<'_> {
    /// Waits for the deletions of this run first, since a file that is written again has the same name.
    pub(super) async fn release_files(&self) -> Result<()> {
        self.run.lock().waits_for = self.lease.is_deleting().then(|| LATE_DELETION.to_owned());
        let settled = self.lease.settle(self.context, &self.repository, || self.save_progress()).await;
        self.run.lock().waits_for = None;
        settled?;
        release(self.context, &self.repository, Some(self)).await
    }
}

/// Releases what a collection has held whose row is gone.
pub async fn release_files(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    match repository.state {
        RepositoryState::Deleting => Ok(()),
        _ => release(context, repository, None).await,
    }
}
