//! Calls about pull requests.

use braid_types::{Error, PullId, RepositoryName};
use braid_wire::rpc::pull_request_service;
use braid_wire::{
    CreatePullRequest, GetPullRequest, ListPullRequests, MergePullRequest, MergePullRequestWithChoices, Page,
    PullRequest, PullRequestFilter, UpdatePullRequest, proto,
};

use crate::call::{Entries, answer, done};
use crate::client::Client;

impl Client {
    /// Creates a pull request.
    ///
    /// # Errors
    /// `branch_not_found`, `same_branch`, `limit_exceeded`.
    pub async fn create_pull_request(&self, request: CreatePullRequest) -> Result<PullRequest, Error> {
        done(
            self.mutate(
                proto::CreatePullRequestRequest::from(request),
                pull_request_service::CREATE_PULL_REQUEST,
            )
            .await?,
        )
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
        answer(
            self.read(proto::GetPullRequestRequest::from(request), pull_request_service::GET_PULL_REQUEST)
                .await?,
        )
    }

    /// Lists a page of a repository's pull requests, without their descriptions.
    pub async fn list_pull_requests(&self, request: ListPullRequests) -> Result<Page<PullRequest>, Error> {
        answer(
            self.read(
                proto::ListPullRequestsRequest::from(request),
                pull_request_service::LIST_PULL_REQUESTS,
            )
            .await?,
        )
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
            let request = ListPullRequests {
                repository: repository.clone(),
                filter,
                prefix: String::new(),
                after: None,
                page_size: None,
                page_token,
            };
            async move { client.list_pull_requests(request).await }
        })
    }

    /// Edits, closes or reopens a pull request.
    ///
    /// # Errors
    /// `pull_request_not_open` if it was merged, `pull_request_not_found`, `limit_exceeded`.
    pub async fn update_pull_request(&self, request: UpdatePullRequest) -> Result<PullRequest, Error> {
        done(
            self.mutate(
                proto::UpdatePullRequestRequest::from(request),
                pull_request_service::UPDATE_PULL_REQUEST,
            )
            .await?,
        )
    }

    /// Merges an open pull request. The response includes the merge commit.
    ///
    /// # Errors
    /// Those of [`Client::merge`], and `pull_request_not_open`, `pull_request_not_found`, `branch_not_found`.
    pub async fn merge_pull_request(&self, request: MergePullRequest) -> Result<PullRequest, Error> {
        done(
            self.mutate_long(
                proto::MergePullRequestRequest::from(request),
                pull_request_service::MERGE_PULL_REQUEST,
            )
            .await?,
        )
    }

    /// Merges an open pull request, with choices for the conflicts of single paths.
    ///
    /// # Errors
    /// Those of [`merge_pull_request`](Self::merge_pull_request); `limit_exceeded`.
    pub async fn merge_pull_request_with_choices(
        &self,
        request: MergePullRequestWithChoices,
    ) -> Result<PullRequest, Error> {
        done(
            self.mutate_long(
                proto::MergePullRequestRequest::from(request),
                pull_request_service::MERGE_PULL_REQUEST,
            )
            .await?,
        )
    }
}
