//! The commits, checks and comments of a pull request. A server that is too old for them answers `unimplemented`.

use braid_types::Error;
use braid_wire::rpc::pull_request_service;
use braid_wire::{
    AddComment, Comment, DeleteComment, ListComments, ListPullRequestChecks, ListPullRequestCommits,
    PullRequestChecks, PullRequestCommits, proto,
};

use crate::call::{Entries, answer, done};
use crate::client::Client;

impl Client {
    /// Lists the commits that a pull request proposes, or proposed when it was closed or merged.
    ///
    /// # Errors
    /// `pull_request_not_found`, `branch_not_found`, `commit_not_found`, `no_merge_base`.
    pub async fn list_pull_request_commits(
        &self,
        request: ListPullRequestCommits,
    ) -> Result<PullRequestCommits, Error> {
        let request = proto::ListPullRequestCommitsRequest::from(request);
        answer(self.read_long(request, pull_request_service::LIST_PULL_REQUEST_COMMITS).await?)
    }

    /// Returns the state of each check that the merge of an open pull request must pass.
    ///
    /// # Errors
    /// `pull_request_not_found`, `pull_request_not_open`, `branch_not_found`, `no_merge_base`.
    pub async fn list_pull_request_checks(
        &self,
        request: ListPullRequestChecks,
    ) -> Result<PullRequestChecks, Error> {
        let request = proto::ListPullRequestChecksRequest::from(request);
        answer(self.read_long(request, pull_request_service::LIST_PULL_REQUEST_CHECKS).await?)
    }

    /// Comments on a pull request, which need not be open.
    ///
    /// # Errors
    /// `pull_request_not_found`, `invalid_argument`, `limit_exceeded`.
    pub async fn add_comment(&self, request: AddComment) -> Result<Comment, Error> {
        done(self.mutate(proto::AddCommentRequest::from(request), pull_request_service::ADD_COMMENT).await?)
    }

    /// Streams the comments on a pull request, oldest first.
    pub fn comments(&self, request: ListComments) -> Entries<Comment> {
        self.pages(move |client, token| {
            let mut request = request.clone();
            request.page_token = token.or(request.page_token);
            let request = proto::ListCommentsRequest::from(request);
            async move { answer(client.read(request, pull_request_service::LIST_COMMENTS).await?) }
        })
    }

    /// Deletes one of the caller's own comments.
    ///
    /// # Errors
    /// `invalid_argument` if the caller has no such comment.
    pub async fn delete_comment(&self, request: DeleteComment) -> Result<(), Error> {
        let request = proto::DeleteCommentRequest::from(request);
        self.mutate(request, pull_request_service::DELETE_COMMENT).await.map(drop)
    }
}
