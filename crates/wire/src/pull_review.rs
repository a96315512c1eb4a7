//! What a reviewer reads and writes on a pull request: its commits, checks and comments.

use braid_types::{CommitId, PullId, RepositoryName, Time};

use crate::commit::CommitInfo;
use crate::field::record;
use crate::page::page;

record! {
    /// Lists the commits that a pull request proposes, or proposed when it was closed or merged.
    ListPullRequestCommits = ListPullRequestCommitsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request.
        id: PullId,
        /// A commit in the history of the source, to take in place of its head.
        commit_id: Option<CommitId>,
    }, new(repository: RepositoryName, id: PullId) without commit_id
}

record! {
    /// The commits of a pull request.
    PullRequestCommits = PullRequestCommits {
        /// The commit of the source that was compared.
        source_commit_id: CommitId,
        /// The commit of the destination that was compared.
        destination_commit_id: CommitId,
        /// Up to 100 of the source's commits since the merge base, newest first.
        commits: Vec<CommitInfo>,
        /// Whether older commits are left out.
        has_more: bool,
        /// Whether these are the branches as they are now, although the pull request is closed.
        is_unrecorded: bool,
    } with new
}

record! {
    /// Asks for the state of each check that the merge of an open pull request must pass.
    ListPullRequestChecks = ListPullRequestChecksRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request.
        id: PullId,
    } with new
}

record! {
    /// The checks of a pull request.
    PullRequestChecks = PullRequestChecks {
        /// The head of the source that was judged.
        source_commit_id: CommitId,
        /// The required checks, and then the hooks that refused the last attempt to merge this commit.
        checks: Vec<PullRequestCheck>,
    } with new
}

record! {
    /// The state of a check before the merge.
    PullRequestCheck = PullRequestCheck {
        /// Its name.
        name: String,
        /// `passed`, `waiting`, `failed`, or `at_merge` if only the merge decides it.
        state: String,
        /// Such as `0 of 2 approvals by others`. It can be empty.
        detail: String,
        /// The run in which it failed, if the state comes from a run.
        run_id: Option<String>,
    } with new
}

record! {
    /// A comment on a pull request.
    Comment = Comment {
        /// Its id. Later comments have higher ids.
        id: String,
        /// Its author.
        user: String,
        /// The text, in Markdown.
        text: String,
        /// When it was written.
        created_at: Time as required,
        /// Whether the caller wrote it, and not an earlier user of the same name.
        is_own: bool,
    } with new
}

record! {
    /// Comments on a pull request.
    AddComment = AddCommentRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request.
        pull_request_id: PullId,
        /// The text, in Markdown: not blank, and at most 16 KiB.
        text: String,
    } mutation, new(repository: RepositoryName, pull_request_id: PullId, text: String) without
}

record! {
    /// Lists the comments on a pull request, oldest first.
    ListComments = ListCommentsRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request.
        pull_request_id: PullId,
        /// Maximum number of comments in a page.
        page_size: Option<u32>,
        /// The token from the previous page.
        page_token: Option<String>,
    }, new(repository: RepositoryName, pull_request_id: PullId) without page_size, page_token
}

record! {
    /// Deletes one of the caller's own comments.
    DeleteComment = DeleteCommentRequest {
        /// The repository.
        repository: RepositoryName,
        /// The pull request.
        pull_request_id: PullId,
        /// The comment.
        id: String,
    } mutation, new(repository: RepositoryName, pull_request_id: PullId, id: String) without
}

page!(Comment = ListCommentsResponse.comments);
