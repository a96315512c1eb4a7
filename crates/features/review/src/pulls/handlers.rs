//! Pull requests.

pub(crate) mod branches;
pub(crate) mod checks;
pub(crate) mod comments;
pub(crate) mod commits;
pub(crate) mod of_runs;
pub(crate) mod reviews;

use braid_boxed::boxed;
use braid_catalog::{Page, RequestContext, get_branch, get_repository};
use braid_policy::{Action, Resource};
use braid_service::extend::{
    PathVisibility, TakenHead, authorize, convert, describe_left_out, is_creator, load_new_commit,
    read_size_limited_page, run_with_left_out_warnings, warn_of_merge, warn_of_uncommitted,
};
use braid_service::{Caller, Reply, Service, call};
use braid_types::{Code, CommitId, Error, PullId, Reason, RepositoryName};
use braid_wire::{self as wire, PullRequestStatus};

use crate::checks::ChangedFiles;
use crate::checks::changed_files::open_proposed_files;
use crate::pulls::handlers::branches::{show_with_obstacles, warn_of_twin};
use crate::pulls::merge::{MergePull, publish_pull_merge};
use crate::pulls::numbers::complete_pull_numbers;
use crate::pulls::record::{PullRecord, PullState};
use crate::pulls::{create_pull, get_pull, list_pulls, update_pull};

/// Opens a pull request.
pub(crate) async fn create_pull_request(
    service: &Service,
    caller: &Caller,
    request: wire::CreatePullRequest,
    by: RequestContext,
) -> Result<wire::PullRequest, Error> {
    let head = TakenHead::branch(&request.repository, request.source.clone(), "pull request");
    let creating = create_pull(&service.catalog, &request, &by);
    let made = warn_of_uncommitted(service, caller, [head], creating).await?;
    warn_of_twin(service, caller, &request.repository, &made).await;
    Ok(show_pull(service, caller, &request.repository, made).await)
}

/// Returns a pull request.
pub(crate) async fn get_pull_request(
    service: &Service,
    caller: &Caller,
    request: wire::GetPullRequest,
) -> Result<wire::PullRequest, Error> {
    let pull = get_pull(&service.catalog, &request.repository, request.id).await?;
    Ok(show_pull(service, caller, &request.repository, pull).await)
}

/// Lists a page of pull requests.
pub(crate) async fn list_pull_requests(
    service: &Service,
    caller: &Caller,
    request: wire::ListPullRequests,
) -> Result<wire::Page<wire::PullRequest>, Error> {
    let (repository, filter) = (&request.repository, request.filter);
    let names = convert::names(&request.prefix, request.after.as_deref());
    let read = |page| async move {
        let mut page = list_pulls(&service.catalog, repository, filter, names, &page).await?;
        complete_pull_numbers(&service.catalog, repository, &mut page.items).await;
        let items = show_with_obstacles(service, caller, repository, page.items).await;
        convert::page(Page { items, next_token: page.next_token }, Ok)
    };
    read_size_limited_page(
        caller.message_size(),
        convert::page_request(request.page_size, request.page_token),
        read,
    )
    .await
}

/// Changes, closes or reopens a pull request.
pub(crate) async fn update_pull_request(
    service: &Service,
    caller: &Caller,
    request: wire::UpdatePullRequest,
    by: RequestContext,
) -> Result<wire::PullRequest, Error> {
    Box::pin(check_editor(service, caller, &request.repository, request.id)).await?;
    let pull = update_pull(&service.catalog, &request, &by).await?;
    Ok(show_pull(service, caller, &request.repository, pull).await)
}

/// Merges a pull request.
pub(crate) fn merge_pull_request<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::MergePullRequest,
) -> Reply<'a, wire::PullRequest> {
    Box::pin(async move { Ok(merge_pull(service, caller, request).await?.0) })
}

/// Merges a pull request, and also returns the commit.
pub(crate) fn merge_pull<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::MergePullRequest,
) -> Reply<'a, (wire::PullRequest, wire::CommitInfo)> {
    let call = call!(MERGE_PULL_REQUEST, request.repository)
        .revocable()
        .about(format!("pull request {}", request.id));
    let handle = move |request: wire::MergePullRequest, by: RequestContext| async move {
        let repository = request.repository.clone();
        let merge = authorize_pull_merge(service, caller, request, &by.principal).await?;
        let (catalog, left_out) =
            (&service.catalog, describe_left_out_of_pull(service, caller, &repository, merge.id));
        let made = run_with_left_out_warnings(
            caller,
            left_out,
            publish_pull_merge(catalog, caller, &repository, &merge, &by),
        )
        .await?;
        let made = load_new_commit(service, caller, &repository, made).await?;
        let pull = get_pull(&service.catalog, &repository, merge.id).await?;
        warn_of_merge(service, caller, &repository, &pull.destination, &made).await;
        Ok((show_pull(service, caller, &repository, pull).await, made))
    };
    service.write(caller, call, request, handle)
}

/// Returns the warnings about the uncommitted changes of a pull request's source.
#[boxed]
async fn describe_left_out_of_pull(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    id: PullId,
) -> Vec<String> {
    let Ok(pull) = get_pull(&service.catalog, repository, id).await else { return Vec::new() };
    describe_left_out(service, caller, vec![TakenHead::branch(repository, pull.source, "merge")]).await
}

/// Returns the merge of a pull request, if the caller may merge into its destination.
pub(crate) async fn authorize_pull_merge(
    service: &Service,
    caller: &Caller,
    request: wire::MergePullRequest,
    committer: &str,
) -> Result<MergePull, Error> {
    if !caller.principal.rights.is_full() {
        let destination = get_pull(&service.catalog, &request.repository, request.id).await?.destination;
        let branch = Resource::Ref(request.repository.as_str(), destination.as_str());
        authorize(&caller.principal, &[Action::MergeBranch.on(branch)])?;
    }
    Ok(MergePull {
        id: request.id,
        strategy: convert::strategy(request.strategy),
        choices: convert::choices(request.choices),
        text: convert::commit_text(committer, request.message.unwrap_or_default(), request.metadata, None),
        squash: request.squash,
    })
}

/// Returns a pull request as it is shown. One of an earlier release gets its number now.
async fn show_pull(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    mut pull: PullRecord,
) -> wire::PullRequest {
    complete_pull_numbers(&service.catalog, repository, std::slice::from_mut(&mut pull)).await;
    show_with_obstacles(service, caller, repository, vec![pull]).await.remove(0)
}

/// Refuses to change the pull request of another user unless the caller can see all that it proposes.
async fn check_editor(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    id: PullId,
) -> Result<(), Error> {
    if caller.principal.rights.is_full() {
        return Ok(());
    }
    let pull = get_pull(&service.catalog, repository, id).await?;
    let visibility = visibility_of_pull(caller, repository, &pull);
    if visibility.is_all() || is_creator(&caller.principal, pull.creator()) {
        return Ok(());
    }
    let is_shown = match open_proposal(service, repository, &pull).await {
        Err(deleted) if deleted.code() == Code::BranchNotFound => false,
        proposed => proposed?.1.are_shown_by(&visibility, None).await?,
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
pub(super) async fn open_proposal(
    service: &Service,
    repository: &RepositoryName,
    pull: &PullRecord,
) -> Result<(CommitId, ChangedFiles), Error> {
    let head = get_branch(&service.catalog, repository, &pull.source).await?.head;
    let onto = get_branch(&service.catalog, repository, &pull.destination).await?.head;
    Ok((
        head,
        open_proposed_files(service, &get_repository(&service.catalog, repository).await?, onto, head)
            .await?,
    ))
}

/// Returns what a caller may see of both branches of a pull request.
pub(super) fn visibility_of_pull(
    caller: &Caller,
    repository: &RepositoryName,
    pull: &PullRecord,
) -> PathVisibility {
    PathVisibility::new(
        &caller.principal.rights,
        repository,
        &[pull.source.as_str(), pull.destination.as_str()],
        "",
    )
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
