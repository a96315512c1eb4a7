//! Pull requests.

pub(crate) mod branches;
mod checks;
mod comments;
mod commits;
pub(crate) mod of_runs;
mod reviews;

use braid_boxed::boxed;
use braid_catalog::{
    CreatePull, MergePull, Page, PullFilter, PullRecord, PullState, RequestContext, UpdatePull,
};
use braid_policy::{Action, Resource};
use braid_types::{Code, CommitId, Error, PullId, Reason, RepositoryName};
use braid_wire::{self as wire, PullRequestFilter, PullRequestStatus};

use crate::call::stream::size_limited_page;
use crate::call::{Reply, call};
use crate::convert;
use crate::features::checks::ChangedFiles;
use crate::operation::left_out::{TakenHead, naming_left_out};
use crate::permissions::{Sight, authorize, is_creator};
use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Opens a pull request.
    pub fn create_pull_request<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreatePullRequest,
    ) -> Reply<'a, wire::PullRequest> {
        let call = call!(CREATE_PULL_REQUEST, request.repository)
            .about(format!("'{}' into '{}'", request.source, request.destination));
        let handle = move |request: wire::CreatePullRequest, by: RequestContext| async move {
            let create = CreatePull {
                title: request.title,
                description: request.description,
                author: by.principal.clone(),
                source: request.source,
                destination: request.destination,
            };
            let head = TakenHead::branch(&request.repository, create.source.clone(), "pull request");
            let creating = self.catalog.create_pull(&request.repository, &create, &by);
            let made = self.taking_heads(caller, [head], creating).await?;
            self.warn_of_twin(caller, &request.repository, &made).await;
            Ok(self.show_pull(caller, &request.repository, made).await)
        };
        self.write(caller, call, request, handle)
    }

    /// Returns a pull request.
    pub fn get_pull_request<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetPullRequest,
    ) -> Reply<'a, wire::PullRequest> {
        let call = call!(GET_PULL_REQUEST, request.repository);
        let handle = move |request: wire::GetPullRequest| async move {
            let pull = self.catalog.pull(&request.repository, request.id).await?;
            Ok(self.show_pull(caller, &request.repository, pull).await)
        };
        self.read(caller, call, request, handle)
    }

    /// Lists a page of pull requests.
    pub fn list_pull_requests<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListPullRequests,
    ) -> Reply<'a, wire::Page<wire::PullRequest>> {
        let call = call!(LIST_PULL_REQUESTS, request.repository);
        let handle = move |request: wire::ListPullRequests| async move {
            let (repository, filter) = (&request.repository, filter(request.filter));
            let names = convert::names(&request.prefix, request.after.as_deref());
            let read = |page| async move {
                let mut page = self.catalog.list_pulls(repository, filter, names, &page).await?;
                self.catalog.complete_pull_numbers(repository, &mut page.items).await;
                let items = self.show_with_obstacles(caller, repository, page.items).await;
                convert::page(Page { items, next_token: page.next_token }, Ok)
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
        let call =
            call!(UPDATE_PULL_REQUEST, request.repository).about(format!("pull request {}", request.id));
        let handle = move |request: wire::UpdatePullRequest, by: RequestContext| async move {
            Box::pin(self.check_editor(caller, &request.repository, request.id)).await?;
            let update = UpdatePull {
                title: request.title,
                description: request.description,
                open: request.status.map(is_open).transpose()?,
            };
            let pull = self.catalog.update_pull(&request.repository, request.id, &update, &by).await?;
            Ok(self.show_pull(caller, &request.repository, pull).await)
        };
        self.write(caller, call, request, handle)
    }

    /// Merges a pull request.
    pub fn merge_pull_request<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::MergePullRequest,
    ) -> Reply<'a, wire::PullRequest> {
        Box::pin(async move { Ok(self.merge_pull(caller, request).await?.0) })
    }

    /// Merges a pull request, and also returns the commit.
    pub(super) fn merge_pull<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::MergePullRequest,
    ) -> Reply<'a, (wire::PullRequest, wire::CommitInfo)> {
        let call = call!(MERGE_PULL_REQUEST, request.repository)
            .revocable()
            .about(format!("pull request {}", request.id));
        let handle = move |request: wire::MergePullRequest, by: RequestContext| async move {
            let repository = request.repository.clone();
            let merge = self.allowed_merge(caller, request, &by.principal).await?;
            let (catalog, left_out) =
                (self.guarded(caller), self.left_out_of_pull(caller, &repository, merge.id));
            let made =
                naming_left_out(caller, left_out, catalog.merge_pull(&repository, &merge, &by)).await?;
            let made = self.made(&repository, made).await?;
            let pull = self.catalog.pull(&repository, merge.id).await?;
            self.warn_of_merge(caller, &repository, &pull.destination, &made).await;
            Ok((self.show_pull(caller, &repository, pull).await, made))
        };
        self.write(caller, call, request, handle)
    }

    /// Returns the warnings about the uncommitted changes of a pull request's source.
    #[boxed]
    async fn left_out_of_pull(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        id: PullId,
    ) -> Vec<String> {
        let Ok(pull) = self.catalog.pull(repository, id).await else { return Vec::new() };
        self.left_out(caller, vec![TakenHead::branch(repository, pull.source, "merge")]).await
    }

    /// Returns the merge of a pull request, if the caller may merge into its destination.
    pub(super) async fn allowed_merge(
        &self,
        caller: &Caller,
        request: wire::MergePullRequest,
        committer: &str,
    ) -> Result<MergePull, Error> {
        if !caller.principal.rights.is_full() {
            let destination = self.catalog.pull(&request.repository, request.id).await?.destination;
            let branch = Resource::Ref(request.repository.as_str(), destination.as_str());
            authorize(&caller.principal, &[Action::MergeBranch.on(branch)])?;
        }
        Ok(MergePull {
            id: request.id,
            strategy: convert::strategy(request.strategy),
            choices: convert::choices(request.choices),
            text: convert::commit_text(
                committer,
                request.message.unwrap_or_default(),
                request.metadata,
                None,
            ),
            squash: request.squash,
        })
    }

    /// Returns a pull request as it is shown. One of an earlier release gets its number now.
    async fn show_pull(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        mut pull: PullRecord,
    ) -> wire::PullRequest {
        self.catalog.complete_pull_numbers(repository, std::slice::from_mut(&mut pull)).await;
        self.show_with_obstacles(caller, repository, vec![pull]).await.remove(0)
    }

    /// Refuses to change the pull request of another user unless the caller can see all that it proposes.
    async fn check_editor(
        &self,
        caller: &Caller,
        repository: &RepositoryName,
        id: PullId,
    ) -> Result<(), Error> {
        if caller.principal.rights.is_full() {
            return Ok(());
        }
        let pull = self.catalog.pull(repository, id).await?;
        let sight = sight_of_pull(caller, repository, &pull);
        if sight.is_all() || is_creator(&caller.principal, pull.creator()) {
            return Ok(());
        }
        let is_shown = match self.proposed_by(repository, &pull).await {
            Err(deleted) if deleted.code() == Code::BranchNotFound => false,
            proposed => proposed?.1.are_shown_by(&sight, None).await?,
        };
        if is_shown {
            return Ok(());
        }
        let (user, author) = (&caller.principal.user, &pull.author);
        let message = format!(
            "user '{user}' may not read all that pull request {id} changes, so it is for '{author}' or such a user to change it"
        );
        Err(Error::new(Code::PermissionDenied, Action::ReadObject.name(), message)
            .with_reason(Reason::MissingPermission))
    }

    /// Returns the head of a pull request's source, and what it changes.
    pub(super) async fn proposed_by(
        &self,
        repository: &RepositoryName,
        pull: &PullRecord,
    ) -> Result<(CommitId, ChangedFiles), Error> {
        let head = self.catalog.branch(repository, &pull.source).await?.head;
        let onto = self.catalog.branch(repository, &pull.destination).await?.head;
        Ok((head, self.proposed_files(&self.catalog.repository(repository).await?, onto, head).await?))
    }
}

/// Returns what a caller may see of both branches of a pull request.
pub(super) fn sight_of_pull(caller: &Caller, repository: &RepositoryName, pull: &PullRecord) -> Sight {
    Sight::new(&caller.principal.rights, repository, &[pull.source.as_str(), pull.destination.as_str()], "")
}

/// Refuses a caller who may not do this on both branches of a pull request.
pub(super) fn authorize_branches(
    caller: &Caller,
    action: Action,
    repository: &RepositoryName,
    pull: &PullRecord,
) -> Result<(), Error> {
    let branches = [pull.source.as_str(), pull.destination.as_str()];
    authorize(&caller.principal, &branches.map(|name| action.on(Resource::Ref(repository.as_str(), name))))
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
        number: record.number,
        obstacle: None,
    }
}
