//! Who has written the commits of a pull request. An approval counts only for those that its user has not written.

use std::collections::BTreeSet;

use braid_catalog::extend::{list_commits_between, list_writers};
use braid_catalog::{Catalog, RepositoryRecord};
use braid_checks::Paths;
use braid_types::{Code, CommitId, Result};

use super::changed_files::ChangedFiles;

/// The commits that a source has and its destination lacks.
pub(super) struct Authorship<'a> {
    catalog: &'a Catalog,
    repository: RepositoryRecord,
    commits: Vec<WrittenCommit>,
}

struct WrittenCommit {
    id: CommitId,
    parent: Option<CommitId>,
    writers: BTreeSet<String>,
}

impl<'a> Authorship<'a> {
    pub(super) async fn load(
        catalog: &'a Catalog,
        repository: RepositoryRecord,
        onto: CommitId,
        head: CommitId,
    ) -> Result<Self> {
        let mut commits = Vec::new();
        for (id, commit) in list_commits_between(catalog, &repository, [onto, head], usize::MAX).await? {
            commits.push(WrittenCommit {
                id,
                parent: commit.parents.first().copied(),
                writers: list_writers(&commit),
            });
        }
        Ok(Self { catalog, repository, commits })
    }

    /// Returns whether some commits change these paths, and a user has written all of them.
    pub(super) async fn is_all_by(&self, user: &str, paths: Option<&Paths>) -> Result<bool> {
        let (own, others) = self.commits.iter().partition(|commit| commit.writers.contains(user));
        Ok(self.any_changes(own, paths).await? && !self.any_changes(others, paths).await?)
    }

    /// Returns how many of these users have not written a commit, for the commit with the fewest among those that change these paths.
    pub(super) async fn fewest_others(&self, users: &[&str], paths: Option<&Paths>) -> Result<usize> {
        let mut fewest = users.len();
        for commit in &self.commits {
            let others = users.iter().filter(|user| !commit.writers.contains(**user)).count();
            if others < fewest && self.changes(commit, paths).await? {
                fewest = others;
            }
        }
        Ok(fewest)
    }

    async fn any_changes(&self, commits: Vec<&WrittenCommit>, paths: Option<&Paths>) -> Result<bool> {
        for commit in commits {
            if self.changes(commit, paths).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Without paths, every commit counts. So does one that has expired.
    async fn changes(&self, commit: &WrittenCommit, paths: Option<&Paths>) -> Result<bool> {
        let Some(paths) = paths else { return Ok(true) };
        match ChangedFiles::between(self.catalog, &self.repository, [commit.parent, Some(commit.id)]).await {
            Err(expired) if expired.code() == Code::DataNotFound => Ok(true),
            files => files?.include(paths).await,
        }
    }
}
