//! The commits of a pull request.

use braid_catalog::extend::{check_former_head, list_commits_between};
use braid_catalog::{get_branch, get_repository, load_created_commit};
use braid_policy::Action;
use braid_service::extend::{convert, count_fitting_items};
use braid_service::{Caller, Service};
use braid_types::{BranchName, Code, CommitId, Error, RepositoryName, Result};
use braid_wire::{ListPullRequestCommits, PullRequestCommits};

use super::authorize_branches;
use crate::checks::trees::is_ancestor;
use crate::pulls::get_pull;
use crate::pulls::record::{PullRecord, PullState};

/// Maximum number of commits in the answer.
const COMMITS: usize = 100;

/// Lists the commits that a pull request proposes, or proposed when it was closed or merged.
pub(crate) async fn list_pull_request_commits(
    service: &Service,
    caller: &Caller,
    request: ListPullRequestCommits,
) -> Result<PullRequestCommits> {
    Box::pin(find_pull_commits(service, caller, request)).await
}

async fn find_pull_commits(
    service: &Service,
    caller: &Caller,
    request: ListPullRequestCommits,
) -> Result<PullRequestCommits> {
    let name = &request.repository;
    let pull = get_pull(&service.catalog, name, request.id).await?;
    authorize_branches(caller, Action::ReadBranch, name, &pull)?;
    let repository = get_repository(&service.catalog, name).await?;
    let [onto, newest] = find_heads_of_pull(service, name, &pull).await?;
    if pull.state != PullState::Open {
        check_former_head(&service.catalog, caller, &repository, &pull.destination, onto).await?;
        check_former_head(&service.catalog, caller, &repository, &pull.source, newest).await?;
    }
    let head = request.commit_id.unwrap_or(newest);
    // The caller's permission is for the history of the source.
    if head != newest && !is_ancestor(&service.catalog, &repository, head, newest).await? {
        let message = format!("commit {} is not in the history of '{}'", head.short(), pull.source);
        return Err(Error::new(Code::CommitNotFound, head.to_hex(), message));
    }
    let found = list_commits_between(&service.catalog, &repository, [onto, head], COMMITS + 1).await?;
    let mut commits: Vec<_> =
        found.iter().take(COMMITS).map(|(id, commit)| convert::commit(*id, commit)).collect();
    commits.truncate(count_fitting_items(&commits, caller.message_size()));
    let has_more = commits.len() < found.len();
    let is_unrecorded = matches!(pull.state, PullState::Closed { .. })
        && pull.source_head.and(pull.destination_head).is_none();
    Ok(PullRequestCommits::new(head, onto, commits, has_more, is_unrecorded))
}

/// Returns the heads of the destination and of the source, as they were at its end if that is known.
async fn find_heads_of_pull(
    service: &Service,
    name: &RepositoryName,
    pull: &PullRecord,
) -> Result<[CommitId; 2]> {
    let PullState::Merged { commit, .. } = pull.state else {
        let onto =
            resolve_head_unless_recorded(service, name, &pull.destination, pull.destination_head).await?;
        return Ok([
            onto,
            resolve_head_unless_recorded(service, name, &pull.source, pull.source_head).await?,
        ]);
    };
    let merge = load_created_commit(&service.catalog, name, commit).await?;
    // Of a squash by an earlier release, only the commit that it made is known.
    let head = merge.parents.get(1).copied().or(pull.source_head).unwrap_or(commit);
    Ok([merge.parents.first().copied().unwrap_or(commit), head])
}

async fn resolve_head_unless_recorded(
    service: &Service,
    name: &RepositoryName,
    branch: &BranchName,
    recorded: Option<CommitId>,
) -> Result<CommitId> {
    match recorded {
        Some(head) => Ok(head),
        None => Ok(get_branch(&service.catalog, name, branch).await?.head),
    }
}
