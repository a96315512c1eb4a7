//! The commits of a pull request.

use braid_catalog::{PullRecord, PullState};
use braid_policy::Action;
use braid_types::{BranchName, Code, CommitId, Error, RepositoryName, Result};
use braid_wire::{ListPullRequestCommits, PullRequestCommits};

use super::authorize_branches;
use crate::call::stream::fitting;
use crate::call::{Reply, call};
use crate::convert;
use crate::service::Service;
use crate::service::caller::Caller;

/// Maximum number of commits in the answer.
const COMMITS: usize = 100;

impl Service {
    /// Lists the commits that a pull request proposes, or proposed when it was closed or merged.
    pub fn list_pull_request_commits<'a>(
        &'a self,
        caller: &'a Caller,
        request: ListPullRequestCommits,
    ) -> Reply<'a, PullRequestCommits> {
        let call = call!(LIST_PULL_REQUEST_COMMITS, request.repository);
        self.read(caller, call, request, move |request| Box::pin(self.pull_commits(caller, request)))
    }

    async fn pull_commits(
        &self,
        caller: &Caller,
        request: ListPullRequestCommits,
    ) -> Result<PullRequestCommits> {
        let name = &request.repository;
        let pull = self.catalog.pull(name, request.id).await?;
        authorize_branches(caller, Action::ReadBranch, name, &pull)?;
        let repository = self.catalog.repository(name).await?;
        let [onto, newest] = self.heads_of_pull(name, &pull).await?;
        if pull.state != PullState::Open {
            self.catalog.check_former_head(&repository, &pull.destination, onto).await?;
            self.catalog.check_former_head(&repository, &pull.source, newest).await?;
        }
        let head = request.commit_id.unwrap_or(newest);
        // The caller's permission is for the history of the source.
        if head != newest && !self.catalog.is_ancestor(&repository, head, newest).await? {
            let message = format!("commit {} is not in the history of '{}'", head.short(), pull.source);
            return Err(Error::new(Code::CommitNotFound, head.to_hex(), message));
        }
        let found = self.catalog.commits_between(&repository, [onto, head], COMMITS + 1).await?;
        let mut commits: Vec<_> =
            found.iter().take(COMMITS).map(|(id, commit)| convert::commit(*id, commit)).collect();
        commits.truncate(fitting(&commits, caller.message_size()));
        let has_more = commits.len() < found.len();
        let is_unrecorded = matches!(pull.state, PullState::Closed { .. })
            && pull.source_head.and(pull.destination_head).is_none();
        Ok(PullRequestCommits::new(head, onto, commits, has_more, is_unrecorded))
    }

    /// Returns the heads of the destination and of the source, as they were at its end if that is known.
    async fn heads_of_pull(&self, name: &RepositoryName, pull: &PullRecord) -> Result<[CommitId; 2]> {
        let PullState::Merged { commit, .. } = pull.state else {
            let onto = self.head_unless_recorded(name, &pull.destination, pull.destination_head).await?;
            return Ok([onto, self.head_unless_recorded(name, &pull.source, pull.source_head).await?]);
        };
        let merge = self.catalog.created_commit(name, commit).await?;
        // Of a squash by an earlier release, only the commit that it made is known.
        let head = merge.parents.get(1).copied().or(pull.source_head).unwrap_or(commit);
        Ok([merge.parents.first().copied().unwrap_or(commit), head])
    }

    async fn head_unless_recorded(
        &self,
        name: &RepositoryName,
        branch: &BranchName,
        recorded: Option<CommitId>,
    ) -> Result<CommitId> {
        match recorded {
            Some(head) => Ok(head),
            None => Ok(self.catalog.branch(name, branch).await?.head),
        }
    }
}
