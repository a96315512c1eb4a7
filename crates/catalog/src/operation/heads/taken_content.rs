//! Who has written the content that a new commit takes from others.

use braid_boxed::boxed;
use braid_types::{CommitId, MetarangeId, Result};
use futures::TryStreamExt;

use super::plan::Plan;
use crate::graph::between;
use crate::model::writers::{Writers, writers_of};
use crate::record::{self, RepositoryRecord};
use crate::view::scan_rows;

#[boxed]
impl Plan<'_> {
    /// Returns the writers of the commits that `head` reaches and no base does.
    pub(crate) async fn writers_between(
        &self,
        repository: &RepositoryRecord,
        bases: &[CommitId],
        head: CommitId,
    ) -> Result<Writers> {
        let commits = between(&self.commits_of(repository), bases, head, usize::MAX).await?;
        Ok(commits.iter().flat_map(|(_, commit)| writers_of(commit)).collect())
    }

    /// Returns the writers of what a branch with this `head` gets if it takes content of the commit `taken`.
    pub(crate) async fn writers_beyond(
        &self,
        repository: &RepositoryRecord,
        head: CommitId,
        taken: CommitId,
    ) -> Result<Writers> {
        let base = self.context.find_merge_base(&self.draft, repository, head, taken).await?;
        self.writers_between(repository, base.as_slice(), taken).await
    }

    /// The same for a tree that comes without its commit. No index leads there, so this reads all commits, and only where
    /// checks can ask for approvals.
    pub(crate) async fn writers_of_tree(
        &self,
        repository: &RepositoryRecord,
        head: CommitId,
        tree: MetarangeId,
    ) -> Result<Writers> {
        let mut writers = Writers::new();
        if repository.checks.revision == 0 {
            return Ok(writers);
        }
        let snapshot = self.context.snapshot().await?;
        let mut rows = scan_rows(&snapshot, record::commit::range(&repository.id));
        while let Some((key, row)) = rows.try_next().await? {
            let id = record::commit::parse_key(&repository.id, &key)?;
            if record::commit::decode(&id, &row)?.metarange == Some(tree) {
                writers.extend(self.writers_beyond(repository, head, id).await?);
            }
        }
        Ok(writers)
    }
}
