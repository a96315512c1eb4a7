//! A commit as the reader of Delta logs sees it.

use braid_boxed::boxed;
use braid_catalog::extend::CommitFiles;
use braid_tables::delta::{Checkpoints, Tree};
use braid_types::integrity::StorageHistory;
use braid_types::{Entry, Result};
use bytes::Bytes;

use crate::files::TableFiles;

/// The files of one commit, as a [`Tree`] in which Delta logs are read.
pub struct CommitTree<'a> {
    /// The commit whose entries are listed.
    pub commit: &'a CommitFiles,
    /// Reads the content of those entries.
    pub files: &'a TableFiles,
    /// What the repository knows about copies of its storage, for checking the content that is read.
    pub history: StorageHistory,
}

#[boxed]
impl Tree for CommitTree<'_> {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        self.commit.entry(path).await
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        self.commit.entries_between(from, until, limit).await
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        self.files.read_at_path(self.commit.namespace(), self.history, path, entry).await
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        &self.files.checkpoints
    }
}
