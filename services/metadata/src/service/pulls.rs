//! Pull requests.

use braid_catalog::{CreatePull, MergePull, PullFilter, PullRecord, PullState, RequestContext, UpdatePull};
use braid_types::{Code, Error};
use braid_wire::proto::pull_request_service_server::PullRequestService;
use braid_wire::{self as wire, PullRequestFilter, PullRequestStatus, proto};
use tonic::{Request, async_trait};

use super::Core;
use crate::call_handler::{Answer, span};
use crate::caller::Caller;
use crate::convert;
use crate::stream::size_limited_page;

#[async_trait]
impl PullRequestService for Core {
    async fn create_pull_request(
        &self,
        request: Request<proto::CreatePullRequestRequest>,
    ) -> Answer<proto::PullRequest> {
        let span = span!("grpc.pull.create_pull_request", request.get_ref().repository);
        let answer = |asked: wire::CreatePullRequest, by: RequestContext| async move {
            let create = CreatePull {
                title: asked.title,
                description: asked.description,
                author: by.principal.clone(),
                source: asked.source,
                destination: asked.destination,
            };
            Ok(shown(self.catalog.create_pull(&asked.repository, &create, &by).await?))
        };
        self.calls.write(span, request, answer).await
    }

    async fn get_pull_request(
        &self,
        request: Request<proto::GetPullRequestRequest>,
    ) -> Answer<proto::PullRequest> {
        let span = span!("grpc.pull.get_pull_request", request.get_ref().repository);
        let answer = |asked: wire::GetPullRequest| async move {
            Ok(shown(self.catalog.pull(&asked.repository, asked.id).await?))
        };
        self.calls.read(span, request, answer).await
    }

    async fn list_pull_requests(
        &self,
        request: Request<proto::ListPullRequestsRequest>,
    ) -> Answer<proto::ListPullRequestsResponse> {
        let span = span!("grpc.pull.list_pull_requests", request.get_ref().repository);
        let caller = Caller::of(&request);
        let answer = |asked: wire::ListPullRequests| async move {
            let (repository, filter) = (&asked.repository, filter(asked.filter));
            let names = convert::names(&asked.prefix, asked.after.as_deref());
            let read = |page| async move {
                let page = self.catalog.list_pulls(repository, filter, names, &page).await?;
                convert::page(page, |record| Ok(shown(record)))
            };
            size_limited_page(caller, convert::page_request(asked.page_size, asked.page_token), read).await
        };
        self.calls.read(span, request, answer).await
    }

    async fn update_pull_request(
        &self,
        request: Request<proto::UpdatePullRequestRequest>,
    ) -> Answer<proto::PullRequest> {
        let span = span!("grpc.pull.update_pull_request", request.get_ref().repository);
        let answer = |asked: wire::UpdatePullRequest, by: RequestContext| async move {
            let update = UpdatePull {
                title: asked.title,
                description: asked.description,
                open: asked.status.map(is_open).transpose()?,
            };
            Ok(shown(self.catalog.update_pull(&asked.repository, asked.id, &update, &by).await?))
        };
        self.calls.write(span, request, answer).await
    }

    async fn merge_pull_request(
        &self,
        request: Request<proto::MergePullRequestRequest>,
    ) -> Answer<proto::PullRequest> {
        let span = span!("grpc.pull.merge_pull_request", request.get_ref().repository);
        let answer = |asked: wire::MergePullRequestWithChoices, by: RequestContext| async move {
            let wire::MergePullRequestWithChoices { merge: asked, choices } = asked;
            let merge = MergePull {
                id: asked.id,
                strategy: convert::strategy(asked.strategy),
                choices: convert::choices(choices),
                text: convert::commit_text(
                    &by.principal,
                    asked.message.unwrap_or_default(),
                    asked.metadata,
                    None,
                ),
                squash: asked.squash,
            };
            let made = self.catalog.merge_pull(&asked.repository, &merge, &by).await?;
            self.made(&asked.repository, made).await?;
            Ok(shown(self.catalog.pull(&asked.repository, asked.id).await?))
        };
        self.calls.write(span, request, answer).await
    }
}

fn filter(filter: PullRequestFilter) -> PullFilter {
    match filter {
        PullRequestFilter::All => PullFilter::All,
        PullRequestFilter::Open => PullFilter::Open,
        PullRequestFilter::Closed => PullFilter::Closed,
    }
}

/// Returns whether a requested status means open.
fn is_open(status: PullRequestStatus) -> Result<bool, Error> {
    match status {
        PullRequestStatus::Open => Ok(true),
        PullRequestStatus::Closed => Ok(false),
        PullRequestStatus::Merged => {
            let message = "invalid pull request status 'merged': merge the pull request instead";
            Err(Error::new(Code::InvalidArgument, "status", message))
        }
    }
}

fn shown(record: PullRecord) -> wire::PullRequest {
    let (status, closed_at, merged_commit_id) = match record.state {
        PullState::Open => (PullRequestStatus::Open, None, None),
        PullState::Closed { at } => (PullRequestStatus::Closed, Some(at), None),
        PullState::Merged { at, commit } => (PullRequestStatus::Merged, Some(at), Some(commit)),
    };
    wire::PullRequest {
        id: record.id,
        title: record.title,
        description: record.description,
        author: record.author,
        source: record.source,
        destination: record.destination,
        status,
        created_at: record.created,
        closed_at,
        merged_commit_id,
    }
}
