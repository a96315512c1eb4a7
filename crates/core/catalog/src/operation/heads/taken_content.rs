//! Who has written the content that a new commit takes from others.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_tree::Diff;
use braid_types::{Code, CommitId, Result};

use super::plan::PublishPlan;
use crate::graph::find_commits_between;
use crate::guards::gc::load_live_tree;
use crate::guards::packed::find_merge_base;
use crate::model::writers::{Writers, list_writers};
use crate::record::RepositoryRecord;

/// Maximum number of changes of one commit whose checksums are compared. A larger commit counts as related.
const COMPARED_CHANGES: usize = 100_000;

#[boxed]
impl PublishPlan<'_> {
    /// Returns the writers of the commits that `head` reaches and no base does.
    pub(crate) async fn writers_between(
        &self,
        repository: &RepositoryRecord,
        bases: &[CommitId],
        head: CommitId,
    ) -> Result<Writers> {
        let commits = find_commits_between(&self.commits_of(repository), bases, head, usize::MAX).await?;
        Ok(commits.iter().flat_map(|(_, commit)| list_writers(commit)).collect())
    }

    /// Returns the writers of what a branch with this `head` gets if it takes content of the commit `taken`.
    pub(crate) async fn writers_beyond(
        &self,
        repository: &RepositoryRecord,
        head: CommitId,
        taken: CommitId,
    ) -> Result<Writers> {
        let base = find_merge_base(self.context, &self.draft, repository, head, taken).await?;
        self.writers_between(repository, base.as_slice(), taken).await
    }

    /// Returns the writers of a cherry-pick of `picked` against its `parent`, onto a branch with this `head`.
    ///
    /// A revert, a move or an edit of attributes shows content that an ancestor has added. Where checks can ask for approvals, those
    /// ancestors are found by the checksums of their objects.
    pub(crate) async fn writers_of_pick(
        &self,
        repository: &RepositoryRecord,
        head: CommitId,
        picked: CommitId,
        parent: Option<CommitId>,
    ) -> Result<Writers> {
        let mut writers = self.writers_between(repository, parent.as_slice(), picked).await?;
        let Some(parent) = parent.filter(|_| repository.checks.revision > 0) else { return Ok(writers) };
        let base = find_merge_base(self.context, &self.draft, repository, head, parent).await?;
        let mut ancestors =
            find_commits_between(&self.commits_of(repository), base.as_slice(), parent, usize::MAX).await?;
        ancestors.retain(|(_, commit)| !list_writers(commit).is_subset(&writers));
        if ancestors.is_empty() {
            return Ok(writers);
        }
        let brought = self.added_checksums(repository, Some(parent), picked).await?;
        for (id, commit) in ancestors {
            let added = self.added_checksums(repository, commit.parents.first().copied(), id).await?;
            if brought.as_ref().zip(added).is_none_or(|(brought, added)| !brought.is_disjoint(&added)) {
                writers.extend(list_writers(&commit));
            }
        }
        Ok(writers)
    }

    /// Returns the checksums of the objects that a commit adds or changes; `None` if they are too many, or have expired.
    async fn added_checksums(
        &self,
        repository: &RepositoryRecord,
        parent: Option<CommitId>,
        commit: CommitId,
    ) -> Result<Option<HashSet<String>>> {
        let mut trees = [None; 2];
        for (tree, id) in trees.iter_mut().zip([parent, Some(commit)]) {
            let Some(id) = id else { continue };
            *tree = match load_live_tree(self.context, &self.draft, repository, &id).await {
                Err(expired) if expired.code() == Code::DataNotFound => return Ok(None),
                found => found?,
            };
        }
        let mut diff = Diff::new(self.ranges(repository).await?, self.context.pool(), trees[0], trees[1]);
        let mut checksums = HashSet::new();
        for _ in 0..COMPARED_CHANGES {
            let Some(difference) = Box::pin(diff.next()).await? else { return Ok(Some(checksums)) };
            checksums.extend(
                difference.right.map(|record| record.entry()).transpose()?.map(|entry| entry.checksum),
            );
        }
        Ok(None)
    }
}
