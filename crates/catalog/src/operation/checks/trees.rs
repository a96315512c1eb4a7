//! What checks read of commits. These reads are not limited to the paths that a caller may see.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{Diff, Pool, RangeStore, Record, TreeId, Usage, prefix_end};
use braid_types::{CommitId, Result};

use crate::context::Context;
use crate::gc_guards::refuse_expired;
use crate::record::RepositoryRecord;
use crate::view::Object;

/// The objects of one commit.
#[derive(Clone)]
pub struct CommitFiles {
    ranges: Arc<dyn RangeStore>,
    pool: Pool,
    tree: TreeId,
    namespace: Arc<str>,
}

/// The objects that differ between two commits, in order.
pub struct CommitDiff {
    diff: Diff,
    namespace: Arc<str>,
}

impl Context {
    /// Opens a commit, which may be prepared. Without one there are no objects.
    #[boxed]
    pub async fn commit_files(
        &self,
        repository: &RepositoryRecord,
        commit: Option<CommitId>,
    ) -> Result<CommitFiles> {
        let tree = match commit {
            Some(commit) => {
                let snapshot = self.snapshot().await?;
                refuse_expired(&snapshot, repository, &commit).await?;
                self.load_commit(&snapshot, repository, &commit).await?.metarange
            }
            None => None,
        };
        let (ranges, namespace) = (self.ranges(repository).await?, Arc::clone(&repository.storage_namespace));
        Ok(CommitFiles { ranges, pool: self.pool().clone(), tree, namespace })
    }
}

impl CommitFiles {
    /// Returns the totals of the paths that begin with `prefix`.
    #[boxed]
    pub async fn usage(&self, prefix: &str) -> Result<Usage> {
        Ok(braid_tree::usage(&*self.ranges, self.tree, prefix.as_bytes()).await?)
    }

    /// Returns the changes from this commit to a later one, of the paths that begin with `prefix`.
    pub fn diff(&self, later: &Self, prefix: &str) -> CommitDiff {
        let diff =
            Diff::new(Arc::clone(&self.ranges), &self.pool, self.tree, later.tree).under(prefix.as_bytes());
        CommitDiff { diff, namespace: Arc::clone(&self.namespace) }
    }

    /// Returns the objects whose paths begin with `prefix`, as if they were added.
    pub fn list(&self, prefix: &str) -> CommitDiff {
        Self { tree: None, ..self.clone() }.diff(self, prefix)
    }
}

impl CommitDiff {
    /// Returns the next path's object before and after.
    pub async fn next(&mut self) -> Result<Option<[Option<Object>; 2]>> {
        let Some(found) = Box::pin(self.diff.next()).await? else { return Ok(None) };
        let object = |side: Option<Record>| {
            side.map(|record| Object::from_record(&record, &self.namespace)).transpose()
        };
        Ok(Some([object(found.left)?, object(found.right)?]))
    }

    /// Goes on after the paths of a directory.
    pub fn skip(&mut self, directory: &str) {
        prefix_end(directory.as_bytes()).iter().for_each(|end| self.diff.seek(end));
    }
}
