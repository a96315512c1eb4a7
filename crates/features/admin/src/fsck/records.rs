//! Uncached reads of stored records.

use std::sync::Arc;

use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Context, build_no_repository_error, load_repository, record};
use braid_kv::Snapshot;
use braid_types::{Commit, CommitId, Result};

/// Reader of a repository's records.
pub(super) struct Records {
    pub(super) context: Context,
    pub(super) repository: RepositoryRecord,
}

/// The stored state of a commit.
pub(super) enum StoredCommitState {
    Sound(Commit),
    Damaged(String),
    Missing,
}

impl Records {
    /// Reads the record of a commit, bypassing the cache.
    ///
    /// # Errors
    /// `repository_not_found` if the commit is gone because the repository is.
    pub(super) async fn commit(
        &self,
        snapshot: &Arc<dyn Snapshot>,
        id: &CommitId,
    ) -> Result<StoredCommitState> {
        let Some(bytes) = snapshot.get(&record::commit::key(&self.repository.id, id)).await? else {
            let now = load_repository(snapshot, &self.repository.name).await?;
            if now.id != self.repository.id {
                return Err(build_no_repository_error(&self.repository.name));
            }
            return Ok(StoredCommitState::Missing);
        };
        match record::commit::decode(id, &bytes) {
            Ok(commit) => Ok(StoredCommitState::Sound(commit)),
            // This includes records of an unknown format: the format byte itself may be damaged.
            Err(error) => Ok(StoredCommitState::Damaged(error.message().to_owned())),
        }
    }
}
