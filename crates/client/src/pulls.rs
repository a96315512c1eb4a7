//! Calls about pull requests. Those with `details` in their names also return the pull request's number.

use braid_types::{Error, PullId, RepositoryName};
use braid_wire::{
    Comment, CreatePullRequest, GetPullRequest, ListComments, ListPullRequests, MergePullRequest,
    MergePullRequestWithChoices, Page, PullRequest, PullRequestDetails, PullRequestFilter, UpdatePullRequest,
    rpc,
};

use crate::call::Entries;
use crate::client::Client;

impl Client {
    /// Creates a pull request.
    ///
    /// # Errors
    /// `branch_not_found`, `same_branch`, `limit_exceeded`.
    pub async fn create_pull_request(&self, request: CreatePullRequest) -> Result<PullRequest, Error> {
        self.call(rpc::CREATE_PULL_REQUEST, request).await
    }

    /// Like [`create_pull_request`](Self::create_pull_request), and returns the number too.
    pub async fn create_pull_request_with_details(
        &self,
        request: CreatePullRequest,
    ) -> Result<PullRequestDetails, Error> {
        self.call(rpc::CREATE_PULL_REQUEST, request).await
    }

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

    /// Like [`get_pull_request`](Self::get_pull_request), and returns the number too.
    pub async fn get_pull_request_details(
        &self,
        repository: &RepositoryName,
        id: PullId,
    ) -> Result<PullRequestDetails, Error> {
        let request = GetPullRequest { repository: repository.clone(), id };
        self.call(rpc::GET_PULL_REQUEST, request).await
    }

    /// Lists a page of a repository's pull requests, without their descriptions.
    pub async fn list_pull_requests(&self, request: ListPullRequests) -> Result<Page<PullRequest>, Error> {
        self.call(rpc::LIST_PULL_REQUESTS, request).await
    }

    /// Like [`list_pull_requests`](Self::list_pull_requests), and returns the numbers too.
    pub async fn list_pull_request_details(
        &self,
        request: ListPullRequests,
    ) -> Result<Page<PullRequestDetails>, Error> {
        self.call(rpc::LIST_PULL_REQUESTS, request).await
    }

    /// Streams all pull requests of a repository with the given status, newest first, without their
    /// descriptions.
    pub fn pull_requests(
        &self,
        repository: &RepositoryName,
        filter: PullRequestFilter,
    ) -> Entries<PullRequest> {
        let repository = repository.clone();
        self.pages(move |client, page_token| {
            let request = page_of_all(&repository, filter, page_token);
            async move { client.list_pull_requests(request).await }
        })
    }

    /// Like [`pull_requests`](Self::pull_requests), and returns the numbers too.
    pub fn pull_request_details(
        &self,
        repository: &RepositoryName,
        filter: PullRequestFilter,
    ) -> Entries<PullRequestDetails> {
        let repository = repository.clone();
        self.pages(move |client, page_token| {
            let request = page_of_all(&repository, filter, page_token);
            async move { client.list_pull_request_details(request).await }
        })
    }

    /// Edits, closes or reopens a pull request.
    ///
    /// # Errors
    /// `pull_request_not_open` if it was merged, `pull_request_not_found`, `limit_exceeded`.
    pub async fn update_pull_request(&self, request: UpdatePullRequest) -> Result<PullRequest, Error> {
        self.call(rpc::UPDATE_PULL_REQUEST, request).await
    }

    /// Like [`update_pull_request`](Self::update_pull_request), and returns the number too.
    pub async fn update_pull_request_with_details(
        &self,
        request: UpdatePullRequest,
    ) -> Result<PullRequestDetails, Error> {
        self.call(rpc::UPDATE_PULL_REQUEST, request).await
    }

    /// Merges an open pull request. The response includes the merge commit.
    ///
    /// # Errors
    /// Those of [`merge`](Self::merge), and `pull_request_not_open`, `pull_request_not_found`, `branch_not_found`.
    pub async fn merge_pull_request(&self, request: MergePullRequest) -> Result<PullRequest, Error> {
        self.call(rpc::MERGE_PULL_REQUEST, request).await
    }

    /// Merges an open pull request, with choices for the conflicts of single paths.
    ///
    /// # Errors
    /// Those of [`merge_pull_request`](Self::merge_pull_request); `limit_exceeded`.
    pub async fn merge_pull_request_with_choices(
        &self,
        request: MergePullRequestWithChoices,
    ) -> Result<PullRequest, Error> {
        self.call(rpc::MERGE_PULL_REQUEST, request).await
    }

    /// Like [`merge_pull_request_with_choices`](Self::merge_pull_request_with_choices), and returns the number too.
    pub async fn merge_pull_request_with_details(
        &self,
        request: MergePullRequestWithChoices,
    ) -> Result<PullRequestDetails, Error> {
        self.call(rpc::MERGE_PULL_REQUEST, request).await
    }

    /// Streams the comments on a pull request, oldest first.
    pub fn comments(&self, request: ListComments) -> Entries<Comment> {
        self.pages(move |client, token| {
            let mut request = request.clone();
            request.page_token = token.or(request.page_token);
            async move { client.call(rpc::LIST_COMMENTS, request).await }
        })
    }
}

fn page_of_all(
    repository: &RepositoryName,
    filter: PullRequestFilter,
    page_token: Option<String>,
) -> ListPullRequests {
    ListPullRequests {
        repository: repository.clone(),
        filter,
        prefix: String::new(),
        after: None,
        page_size: None,
        page_token,
    }
}
