//! Pull requests.

use braid_catalog::{CreatePull, MergePull, PullFilter, PullRecord, PullState, RequestContext, UpdatePull};
use braid_policy::{Action, Resource};
use braid_types::{Code, Error};
use braid_wire::{self as wire, PullRequestFilter, PullRequestStatus};

use super::Service;
use super::call::{Reply, call};
use crate::caller::Caller;
use crate::convert;
use crate::permissions::{Permissions, authorize};
use crate::stream::size_limited_page;

impl Service {
    /// Opens a pull request.
    pub fn create_pull_request<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreatePullRequest,
    ) -> Reply<'a, wire::PullRequest> {
        let call = call!("grpc.pull.create_pull_request", request.repository)
            .about(format!("'{}' into '{}'", request.source, request.destination));
        let handle = move |request: wire::CreatePullRequest, by: RequestContext| async move {
            let create = CreatePull {
                title: request.title,
                description: request.description,
                author: by.principal.clone(),
                source: request.source,
                destination: request.destination,
            };
            Ok(shown(self.catalog.create_pull(&request.repository, &create, &by).await?))
        };
        self.write(caller, call, request, handle)
    }

    /// Returns a pull request.
    pub fn get_pull_request<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetPullRequest,
    ) -> Reply<'a, wire::PullRequest> {
        let call = call!("grpc.pull.get_pull_request", request.repository);
        let handle = move |request: wire::GetPullRequest| async move {
            Ok(shown(self.catalog.pull(&request.repository, request.id).await?))
        };
        self.read(caller, call, request, handle)
    }

    /// Lists a page of pull requests.
    pub fn list_pull_requests<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListPullRequests,
    ) -> Reply<'a, wire::Page<wire::PullRequest>> {
        let call = call!("grpc.pull.list_pull_requests", request.repository);
        let handle = move |request: wire::ListPullRequests| async move {
            let (repository, filter) = (&request.repository, filter(request.filter));
            let names = convert::names(&request.prefix, request.after.as_deref());
            let read = |page| async move {
                let page = self.catalog.list_pulls(repository, filter, names, &page).await?;
                convert::page(page, |record| Ok(shown(record)))
            };
            size_limited_page(
                caller.message_size(),
                convert::page_request(request.page_size, request.page_token),
                read,
            )
            .await
        };
        self.read(caller, call, request, handle)
    }

    /// Changes, closes or reopens a pull request.
    pub fn update_pull_request<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::UpdatePullRequest,
    ) -> Reply<'a, wire::PullRequest> {
        let call = call!("grpc.pull.update_pull_request", request.repository)
            .about(format!("pull request {}", request.id));
        let handle = move |request: wire::UpdatePullRequest, by: RequestContext| async move {
            let update = UpdatePull {
                title: request.title,
                description: request.description,
                open: request.status.map(is_open).transpose()?,
            };
            Ok(shown(self.catalog.update_pull(&request.repository, request.id, &update, &by).await?))
        };
        self.write(caller, call, request, handle)
    }

    /// Merges a pull request.
    pub fn merge_pull_request<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::MergePullRequestWithChoices,
    ) -> Reply<'a, wire::PullRequest> {
        let call = call!("grpc.pull.merge_pull_request", request.repository())
            .long()
            .about(format!("pull request {}", request.merge.id));
        let handle = move |request: wire::MergePullRequestWithChoices, by: RequestContext| async move {
            let wire::MergePullRequestWithChoices { merge: request, choices } = request;
            if !caller.principal.rights.is_full() {
                let destination = self.catalog.pull(&request.repository, request.id).await?.destination;
                let branch = Resource::Ref(request.repository.as_str(), destination.as_str());
                authorize(&caller.principal, &[Action::MergeBranch.on(branch)])?;
            }
            let merge = MergePull {
                id: request.id,
                strategy: convert::strategy(request.strategy),
                choices: convert::choices(choices),
                text: convert::commit_text(
                    &by.principal,
                    request.message.unwrap_or_default(),
                    request.metadata,
                    None,
                ),
                squash: request.squash,
            };
            let made = self.guarded(caller).merge_pull(&request.repository, &merge, &by).await?;
            self.made(&request.repository, made).await?;
            Ok(shown(self.catalog.pull(&request.repository, request.id).await?))
        };
        self.write(caller, call, request, handle)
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
