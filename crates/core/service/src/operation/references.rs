//! Branches, tags and the resolution of ref expressions.

use braid_catalog::{
    NameFilter, RequestContext, get_merge_base, make_branch, may_have_erased_data, reset_directories,
    reset_with_head, resolve_directory,
};
use braid_policy::{Action, Resource};
use braid_types::{BranchName, Code, CommitId, Error, ResetScope, limits};
use braid_wire as wire;
use futures::FutureExt;

use crate::call::visible_page::visible_page;
use crate::call::{Reply, call};
use crate::convert;
use crate::operation::left_out::{TakenHead, warn_of_uncommitted};
use crate::operation::undo::warn_of_erased_needs;
use crate::permissions::begin_transaction;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::ResetPaths;
use crate::uploads::check_count;

/// Creates a branch.
pub(crate) fn create_branch<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::CreateBranch,
) -> Reply<'a, wire::Branch> {
    let call =
        call!(CREATE_BRANCH, request.repository).revocable().about(format!("from '{}'", request.source));
    if request.hidden {
        begin_transaction(&caller.principal, &request.repository, &request.name, &request.source);
    }
    let handle = move |request: wire::CreateBranch, by: RequestContext| async move {
        let catalog = &service.catalog;
        let making = make_branch(
            catalog,
            caller,
            &request.repository,
            &request.name,
            &request.source,
            request.hidden,
            &by,
        );
        // A program makes a hidden branch for its own changes.
        let head =
            TakenHead::of(&request.repository, &request.source, "new branch").filter(|_| !request.hidden);
        let made = warn_of_uncommitted(service, caller, head, making).await?;
        if may_have_erased_data(&service.catalog, &request.repository) {
            warn_of_erased_needs(service, caller, &request.repository, &request.name).await;
        }
        Ok(convert::branch(made))
    };
    service.write_self_confirming(caller, call, request, handle)
}

/// Returns a branch.
pub(crate) async fn get_branch(
    service: &Service,
    _: &Caller,
    request: wire::GetBranch,
) -> Result<wire::Branch, Error> {
    let info = braid_catalog::get_branch(&service.catalog, &request.repository, &request.branch).await?;
    Ok(wire::Branch { is_protected: info.is_protected, ..convert::branch(info) })
}

/// Lists a page of branches with their last activity.
pub(crate) async fn list_branches(
    service: &Service,
    caller: &Caller,
    request: wire::ListBranches,
) -> Result<wire::Page<wire::Branch>, Error> {
    let page = convert::page_request(request.page_size, request.page_token);
    let names = convert::names(&request.prefix, request.after.as_deref());
    let names = NameFilter { hidden: request.include_hidden, ..names };
    let repository = &request.repository;
    let read = |page| {
        async move { braid_catalog::list_branches(&service.catalog, repository, names, &page).await }.boxed()
    };
    let listing = Action::ListBranches.on(Resource::SomeRef(repository.as_str()));
    let page =
        visible_page(page, &read, |item| item.name.as_str(), &caller.principal.rights, listing).await?;
    convert::page(page, |info| {
        Ok(wire::Branch { last_activity: info.last_activity, ..convert::branch(info) })
    })
}

/// Deletes a branch, and returns the head that it had.
pub(crate) async fn delete_branch(
    service: &Service,
    caller: &Caller,
    request: wire::DeleteBranch,
    by: RequestContext,
) -> Result<Option<CommitId>, Error> {
    let (catalog, scope) =
        (&service.catalog, &caller.expect_ref(request.if_commit_id, request.if_changes_digest));
    braid_catalog::delete_branch(catalog, scope, &request.repository, &request.branch, &by).await
}

/// Drops uncommitted changes.
pub(crate) async fn reset_branch(
    service: &Service,
    caller: &Caller,
    request: wire::ResetBranch,
    by: RequestContext,
) -> Result<wire::Branch, Error> {
    let scope = request.scope;
    if request.if_changes_digest.is_some() {
        check_digestible(&scope)?;
    }
    let (has_changed, head) = reset_with_head(
        &service.catalog,
        &caller.expect_ref(None, request.if_changes_digest),
        &request.repository,
        &request.branch,
        &scope,
        &by,
    )
    .await?;
    if !has_changed {
        caller.warnings.add(&nothing_reset(&request.branch, &scope));
    }
    if let Some(commit_id) = head {
        return Ok(wire::Branch { name: request.branch, commit_id, last_activity: None, is_protected: None });
    }
    let branch = braid_catalog::get_branch(&service.catalog, &request.repository, &request.branch).await;
    branch.map(convert::branch).map_err(Error::that_may_have_happened)
}

/// Drops the uncommitted changes of several objects and directories in one transaction.
pub(crate) async fn reset_paths(
    service: &Service,
    caller: &Caller,
    request: ResetPaths,
    by: RequestContext,
) -> Result<(), Error> {
    let ResetPaths { repository, branch, paths, directories, if_changes_digest } = request;
    check_count("paths", paths.len() + directories.len(), limits::PAGE_ITEMS)?;
    let (catalog, scope) = (&service.catalog, &caller.expect_ref(None, if_changes_digest));
    match directories.is_empty() {
        true => braid_catalog::reset_paths(catalog, scope, &repository, &branch, &paths, &by).await,
        false => reset_directories(catalog, scope, &repository, &branch, &directories, &paths, &by).await,
    }
}

/// Moves a branch to a commit.
pub(crate) async fn hard_reset_branch(
    service: &Service,
    caller: &Caller,
    request: wire::HardResetBranch,
    by: RequestContext,
) -> Result<wire::Branch, Error> {
    let (catalog, source) =
        (&service.catalog, TakenHead::of(&request.repository, &request.reference, "reset"));
    let moving = catalog.hard_reset(caller, &request.repository, &request.branch, &request.reference, &by);
    let head = warn_of_uncommitted(service, caller, source, moving).await?;
    Ok(wire::Branch { name: request.branch, commit_id: head, last_activity: None, is_protected: None })
}

/// Creates a tag.
pub(crate) async fn create_tag(
    service: &Service,
    caller: &Caller,
    request: wire::CreateTag,
    by: RequestContext,
) -> Result<wire::Tag, Error> {
    let (catalog, head) = (&service.catalog, TakenHead::of(&request.repository, &request.reference, "tag"));
    let tagging = braid_catalog::create_tag(
        catalog,
        caller,
        &request.repository,
        &request.name,
        &request.reference,
        &by,
    );
    Ok(convert::tag(warn_of_uncommitted(service, caller, head, tagging).await?))
}

/// Returns a tag.
pub(crate) async fn get_tag(
    service: &Service,
    _: &Caller,
    request: wire::GetTag,
) -> Result<wire::Tag, Error> {
    Ok(convert::tag(braid_catalog::get_tag(&service.catalog, &request.repository, &request.tag).await?))
}

/// Lists a page of tags.
pub(crate) async fn list_tags(
    service: &Service,
    caller: &Caller,
    request: wire::ListTags,
) -> Result<wire::Page<wire::Tag>, Error> {
    let page = convert::page_request(request.page_size, request.page_token);
    let names = convert::names(&request.prefix, request.after.as_deref());
    let repository = &request.repository;
    let read = |page| {
        async move { braid_catalog::list_tags(&service.catalog, repository, names, &page).await }.boxed()
    };
    let listing = Action::ListTags.on(Resource::SomeRef(repository.as_str()));
    let page =
        visible_page(page, &read, |item| item.name.as_str(), &caller.principal.rights, listing).await?;
    convert::page(page, |info| Ok(convert::tag(info)))
}

/// Deletes a tag, and returns the commit that it named.
pub(crate) async fn delete_tag(
    service: &Service,
    caller: &Caller,
    request: wire::DeleteTag,
    by: RequestContext,
) -> Result<Option<CommitId>, Error> {
    let (catalog, scope) = (&service.catalog, &caller.expect_ref(request.if_commit_id, None));
    braid_catalog::delete_tag(catalog, scope, &request.repository, &request.tag, &by).await
}

/// Returns the commit that a ref expression names.
pub(crate) async fn resolve_ref(
    service: &Service,
    caller: &Caller,
    request: wire::ResolveRef,
) -> Result<wire::ResolvedRef, Error> {
    let wire::ResolveRef { repository, reference, pin_prefix } = &request;
    let (found, is_committed) = match pin_prefix {
        Some(prefix) => resolve_directory(&service.catalog, caller, repository, reference, prefix).await?,
        None => (braid_catalog::resolve_ref(&service.catalog, caller, repository, reference).await?, false),
    };
    let can_pin = is_committed
        && caller
            .principal
            .rights
            .reads_alike(repository.as_str(), [reference.base(), &found.commit.to_hex()]);
    let erasure_tag = service.namespaces.erased().compute_tag(&found.namespace);
    Ok(wire::ResolvedRef { commit_id: found.commit, kind: found.kind, can_pin, erasure_tag })
}

/// Returns the merge base of two refs.
pub(crate) async fn find_merge_base(
    service: &Service,
    caller: &Caller,
    request: wire::FindMergeBase,
) -> Result<wire::MergeBase, Error> {
    let found =
        get_merge_base(&service.catalog, caller, &request.repository, &request.left, &request.right).await?;
    let (left_commit_id, right_commit_id, base_commit_id) = found;
    Ok(wire::MergeBase { left_commit_id, right_commit_id, base_commit_id })
}

/// Refuses a prefix that is a part of a name. A digest would not cover all that its reset discards.
fn check_digestible(scope: &ResetScope) -> Result<(), Error> {
    match scope {
        ResetScope::Prefix(prefix) if !prefix.is_empty() && !prefix.as_str().ends_with('/') => {
            let message = format!("a reset with a digest needs a directory: end '{prefix}' with a slash");
            Err(Error::new(Code::InvalidArgument, "prefix", message))
        }
        _ => Ok(()),
    }
}

/// Returns the warning about a reset that found no change.
fn nothing_reset(branch: &BranchName, scope: &ResetScope) -> String {
    let place = match scope {
        ResetScope::All => String::new(),
        ResetScope::Path(path) => format!(" to an object '{path}'"),
        ResetScope::Prefix(prefix) => format!(" under '{prefix}'"),
    };
    format!("nothing was discarded: branch '{branch}' has no uncommitted changes{place}")
}
