//! Calls about pull requests.

use braid_types::{Error, PullId, RepositoryName};
use braid_wire::{
    Comment, GetPullRequest, ListComments, ListPullRequests, PullRequest, PullRequestFilter, rpc,
};

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Returns a pull request.
    ///
    /// # Errors
    /// `pull_request_not_found`.
    pub async fn get_pull_request(
        &self,
        repository: &RepositoryName,
        id: PullId,
    ) -> Result<PullRequest, Error> {
        let request = GetPullRequest { repository: repository.clone(), id };
        self.call(rpc::GET_PULL_REQUEST, request).await
    }

    /// Streams all pull requests of a repository with the given status, newest first, without their
    /// descriptions.
    pub fn pull_requests(
        &self,
        repository: &RepositoryName,
        filter: PullRequestFilter,
    ) -> Entries<PullRequest> {
        let repository = repository.clone();
        self.pages(
            |pull: &PullRequest| pull.id.to_string(),
            move |client, page_token| {
                let request = ListPullRequests {
                    repository: repository.clone(),
                    filter,
                    prefix: String::new(),
                    after: None,
                    page_size: None,
                    page_token,
                };
                async move { client.list_pull_requests(request).await }
            },
        )
    }

    /// Streams the comments on a pull request, oldest first.
    pub fn comments(&self, request: ListComments) -> Entries<Comment> {
        self.pages(
            |comment: &Comment| comment.id.clone(),
            move |client, token| {
                let mut request = request.clone();
                request.page_token = token.or(request.page_token);
                async move { client.call(rpc::LIST_COMMENTS, request).await }
            },
        )
    }
}
