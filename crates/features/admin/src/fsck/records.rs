//! Uncached reads of stored records.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{Context, UncachedCommits, build_no_repository_error, load_repository, record};
use braid_kv::Snapshot;
use braid_types::{Commit, CommitId, Result};
use bytes::Bytes;

/// Reader of a repository's records.
pub(super) struct Records {
    pub(super) context: Context,
    pub(super) repository: RepositoryRecord,
    rows: UncachedCommits,
    /// The commits that this check has read.
    commits: HashMap<CommitId, StoredCommitState>,
}

/// The stored state of a commit.
#[derive(Clone)]
pub(super) enum StoredCommitState {
    /// It has no message and no metadata, because many commits can wait for their check.
    Sound(Arc<Commit>),
    /// It is sound, and its check is over.
    Checked {
        generation: u32,
    },
    Damaged(String),
    Missing,
}

impl StoredCommitState {
    /// Returns the generation of a commit that is intact.
    pub(super) fn generation(&self) -> Option<u32> {
        match self {
            Self::Sound(commit) => Some(commit.generation),
            Self::Checked { generation } => Some(*generation),
            Self::Damaged(_) | Self::Missing => None,
        }
    }
}

impl Records {
    pub(super) fn new(context: Context, repository: RepositoryRecord) -> Self {
        Self { context, repository, rows: UncachedCommits::default(), commits: HashMap::new() }
    }

    /// Reads the record of a commit, bypassing the cache. One check reads it once.
    ///
    /// # Errors
    /// `repository_not_found` if the commit is gone because the repository is.
    pub(super) async fn commit(
        &mut self,
        snapshot: &Arc<dyn Snapshot>,
        id: &CommitId,
    ) -> Result<StoredCommitState> {
        if !self.commits.contains_key(id) {
            let row = self.rows.read_row(&self.context, snapshot, &self.repository, *id).await?;
            self.note_row(snapshot, *id, row).await?;
        }
        Ok(self.commits[id].clone())
    }

    /// Reads these commits together, and then their parents.
    pub(super) async fn read_with_parents(
        &mut self,
        snapshot: &Arc<dyn Snapshot>,
        ids: &[CommitId],
    ) -> Result<()> {
        self.read_together(snapshot, ids.to_vec()).await?;
        let mut parents = Vec::new();
        for id in ids {
            if let StoredCommitState::Sound(commit) = &self.commits[id] {
                parents.extend_from_slice(&commit.parents);
            }
        }
        self.read_together(snapshot, parents).await
    }

    /// Returns whether this check has found a commit intact.
    pub(super) fn is_intact(&self, id: &CommitId) -> bool {
        self.commits.get(id).and_then(StoredCommitState::generation).is_some()
    }

    /// Keeps no more of a sound commit than the checks of its children need.
    pub(super) fn note_checked(&mut self, id: CommitId, generation: u32) {
        self.commits.insert(id, StoredCommitState::Checked { generation });
    }

    async fn read_together(&mut self, snapshot: &Arc<dyn Snapshot>, mut ids: Vec<CommitId>) -> Result<()> {
        ids.retain(|id| !self.commits.contains_key(id));
        ids.sort_unstable();
        ids.dedup();
        if ids.is_empty() {
            return Ok(());
        }
        let rows = self.rows.read_rows(&self.context, snapshot, &self.repository, &ids).await?;
        for (id, row) in ids.into_iter().zip(rows) {
            self.note_row(snapshot, id, row).await?;
        }
        Ok(())
    }

    async fn note_row(
        &mut self,
        snapshot: &Arc<dyn Snapshot>,
        id: CommitId,
        row: Option<Bytes>,
    ) -> Result<()> {
        if row.is_none() && load_repository(snapshot, &self.repository.name).await?.id != self.repository.id {
            return Err(build_no_repository_error(&self.repository.name));
        }
        let state = match row.map(|row| record::commit::decode(&id, &row)) {
            Some(Ok(commit)) => {
                let (message, metadata) = (String::new(), BTreeMap::new());
                StoredCommitState::Sound(Arc::new(Commit { message, metadata, ..commit }))
            }
            // This includes records of an unknown format: the format byte itself may be damaged.
            Some(Err(error)) => StoredCommitState::Damaged(error.message().to_owned()),
            None => StoredCommitState::Missing,
        };
        self.commits.insert(id, state);
        Ok(())
    }
}
