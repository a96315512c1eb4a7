//! A commit as the reader of Delta logs sees it.

use braid_boxed::boxed;
use braid_catalog::extend::CommitFiles;
use braid_tables::delta::{Checkpoints, Tree};
use braid_types::integrity::StorageHistory;
use braid_types::{Entry, Result};
use bytes::Bytes;

use crate::files::TableFiles;

pub struct CommitTree<'a> {
    pub commit: &'a CommitFiles,
    pub files: &'a TableFiles,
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
