//! Pull requests: branches that are proposed to be merged into others.

use std::collections::BTreeMap;

use braid_types::{BranchName, CommitId, PullId, RepositoryName, Time};

use crate::field::{enumeration, message};
use crate::merge::MergeStrategy;
use crate::page::page;

/// The status of a pull request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PullRequestStatus {
    /// It can be merged.
    Open,
    /// It was closed without being merged.
    Closed,
    /// It was merged. This is final.
    Merged,
}

/// A filter for listing pull requests.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum PullRequestFilter {
    /// All.
    #[default]
    All,
    /// Those that can be merged.
    Open,
    /// Those that were closed or merged.
    Closed,
}

/// A pull request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PullRequest {
    /// Its id.
    pub id: PullId,
    /// The title.
    pub title: String,
    /// The description. Empty in lists.
    pub description: String,
    /// The user who created it.
    pub author: String,
    /// The source branch. It may have been deleted.
    pub source: BranchName,
    /// The destination branch. It may have been deleted.
    pub destination: BranchName,
    /// The status.
    pub status: PullRequestStatus,
    /// The creation time.
    pub created_at: Time,
    /// The time at which it was closed or merged; `None` while it is open.
    pub closed_at: Option<Time>,
    /// The merge commit, if it was merged.
    pub merged_commit_id: Option<CommitId>,
}

/// Creates a pull request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreatePullRequest {
    /// The repository.
    pub repository: RepositoryName,
    /// The title.
    pub title: String,
    /// The description.
    pub description: String,
    /// The source branch.
    pub source: BranchName,
    /// The destination branch.
    pub destination: BranchName,
}

/// Returns a pull request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetPullRequest {
    /// The repository.
    pub repository: RepositoryName,
    /// The pull request's id.
    pub id: PullId,
}

/// Returns a page of pull requests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListPullRequests {
    /// The repository.
    pub repository: RepositoryName,
    /// The filter by status.
    pub filter: PullRequestFilter,
    /// Only ids with this prefix.
    pub prefix: String,
    /// Only ids after this one, which need not exist.
    pub after: Option<String>,
    /// Maximum number of items on the page.
    pub page_size: Option<u32>,
    /// The token from the previous page; `None` for the first page.
    pub page_token: Option<String>,
}

/// Changes the title or description of a pull request, closes it, or reopens it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UpdatePullRequest {
    /// The repository.
    pub repository: RepositoryName,
    /// The pull request's id.
    pub id: PullId,
    /// The new title.
    pub title: Option<String>,
    /// The new description.
    pub description: Option<String>,
    /// The new status: open or closed.
    pub status: Option<PullRequestStatus>,
}

/// Merges a pull request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergePullRequest {
    /// The repository.
    pub repository: RepositoryName,
    /// The pull request's id.
    pub id: PullId,
    /// The strategy for conflicts.
    pub strategy: MergeStrategy,
    /// The commit message. The server generates one if it is not given.
    pub message: Option<String>,
    /// The commit's metadata.
    pub metadata: BTreeMap<String, String>,
    /// Whether the commit has the destination's head as its only parent.
    pub squash: bool,
}

enumeration!(PullRequestStatus = PullRequestStatus { Open => Open, Closed => Closed, Merged => Merged });
enumeration!(PullRequestFilter = PullRequestFilter { Unspecified => All, Open => Open, Closed => Closed });
message!(
    PullRequest = PullRequest {
        id,
        title,
        description,
        author,
        source,
        destination,
        status,
        created_at: required,
        closed_at: optional,
        merged_commit_id,
    }
);
message!(CreatePullRequest = CreatePullRequestRequest {
    repository,
    title,
    description,
    source,
    destination,
} mutation);
message!(GetPullRequest = GetPullRequestRequest { repository, id });
message!(
    ListPullRequests = ListPullRequestsRequest { repository, filter, prefix, after, page_size, page_token }
);
message!(UpdatePullRequest = UpdatePullRequestRequest {
    repository,
    id,
    title: optional,
    description: optional,
    status: optional,
} mutation);
message!(MergePullRequest = MergePullRequestRequest {
    repository,
    id,
    strategy,
    message,
    metadata,
    squash;
    choices
} mutation);
page!(PullRequest = ListPullRequestsResponse.pull_requests);
