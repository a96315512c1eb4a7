//! Pull requests: branches that are proposed to be merged into others.

use std::collections::BTreeMap;

use braid_types::{BranchName, CommitId, PullId, RepositoryName, Time};

use crate::ConflictChoice;
use crate::field::{enumeration, record};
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

/// Why an open pull request cannot be merged. It lasts only while the branches stay as they are.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum PullRequestObstacle {
    /// The destination has all commits of the source, for example because the branch was merged without the pull request.
    NothingToMerge,
    /// The source branch was deleted.
    SourceDeleted,
    /// The destination branch was deleted.
    DestinationDeleted,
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

record! {
    /// A pull request.
    PullRequest = PullRequest {
        /// Its id.
        id: PullId,
        /// The title.
        title: String,
        /// The description. Empty in lists.
        description: String,
        /// The user who created it.
        author: String,
        /// The source branch. It may have been deleted.
        source: BranchName,
        /// The destination branch. It may have been deleted.
        destination: BranchName,
        /// The status.
        status: PullRequestStatus,
        /// The creation time.
        created_at: Time as required,
        /// The time at which it was closed or merged; `None` while it is open.
        closed_at: Option<Time> as optional,
        /// The merge commit, if it was merged.
        merged_commit_id: Option<CommitId>,
        /// Its number, which counts from 1 in each repository. `None` if it was stored without one and the server cannot write.
        number: Option<u32>,
        /// Why it cannot be merged although it is open. `None` also if the caller may not read both branches.
        obstacle: Option<PullRequestObstacle> as optional,
    };

    /// Creates a pull request.
    CreatePullRequest = CreatePullRequestRequest {
        /// The repository.
        repository: RepositoryName,
        /// The title.
        title: String,
        /// The description.
        description: String,
        /// The source branch.
        source: BranchName,
        /// The destination branch.
        destination: BranchName,
    } mutation;

    /// Returns a pull request.
    GetPullRequest = GetPullRequestRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request's id or number.
        id: PullId,
    };

    /// Returns a page of pull requests.
    ListPullRequests = ListPullRequestsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The filter by status.
        filter: PullRequestFilter,
        /// Only ids with this prefix.
        prefix: String,
        /// Only ids after this one, which need not exist.
        after: Option<String>,
        /// Maximum number of items on the page.
        page_size: Option<u32>,
        /// The token from the previous page; `None` for the first page.
        page_token: Option<String>,
    };

    /// Changes the title or description of a pull request, closes it, or reopens it.
    UpdatePullRequest = UpdatePullRequestRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request's id or number.
        id: PullId,
        /// The new title.
        title: Option<String> as optional,
        /// The new description.
        description: Option<String> as optional,
        /// The new status: open or closed.
        status: Option<PullRequestStatus> as optional,
    } mutation;

    /// Merges a pull request.
    MergePullRequest = MergePullRequestRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request's id or number.
        id: PullId,
        /// The strategy for conflicts that no choice resolves.
        strategy: MergeStrategy,
        /// The commit message. The server generates one if it is not given.
        message: Option<String>,
        /// The commit's metadata.
        metadata: BTreeMap<String, String>,
        /// Whether the commit has the destination's head as its only parent.
        squash: bool,
        /// Resolutions of conflicts by path pattern.
        choices: Vec<ConflictChoice>,
    } mutation;
}

enumeration!(PullRequestStatus = PullRequestStatus { Open => Open, Closed => Closed, Merged => Merged });
enumeration!(PullRequestObstacle = PullRequestObstacle {
    NothingToMerge => NothingToMerge,
    SourceDeleted => SourceDeleted,
    DestinationDeleted => DestinationDeleted,
});
enumeration!(PullRequestFilter = PullRequestFilter { Unspecified => All, Open => Open, Closed => Closed });
page!(PullRequest = ListPullRequestsResponse.pull_requests);
