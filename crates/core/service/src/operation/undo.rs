//! The reflog, and the requests that return a branch to an earlier state.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_catalog::{
    Page, PageRequest, ReflogEntry, ReflogFilter, RequestContext, find_erased_needs, is_transaction,
    may_have_erased_data,
};
use braid_policy::{Action, EVERY_REF, Resource, Rights};
use braid_types::{BranchName, Error, RefKind, RepositoryName, TagName};
use braid_wire as wire;
use futures::future::try_join_all;

use crate::convert;
use crate::operation::left_out::{TakenHead, warn_of_uncommitted};
use crate::operation::merge_warnings::load_merge_commit;
use crate::permissions::PathVisibility;
use crate::service::Service;
use crate::service::caller::Caller;

/// Number of deleted branches whose state is looked up concurrently.
const LOOKUPS: usize = 32;

/// Lists a page of the changes of the refs that the caller may read.
pub(crate) async fn list_reflog(
    service: &Service,
    caller: &Caller,
    request: wire::ListReflog,
) -> Result<wire::Page<wire::ReflogEntry>, Error> {
    request.name.as_deref().map_or(Ok(()), check_ref_name)?;
    let accepts = |entry: &ReflogEntry| {
        is_requested(&request, entry) && is_visible(&caller.principal.rights, &request, entry)
    };
    let filter = ReflogFilter { name: request.name.as_deref(), accepts: &accepts };
    let page = convert::page_request(request.page_size, request.page_token.clone());
    let page = match request.deleted_branches {
        true => find_last_deletions(service, &request.repository, filter, page).await?,
        false => braid_catalog::list_reflog(&service.catalog, &request.repository, filter, &page).await?,
    };
    convert::page(page, |entry| Ok(reflog_entry(entry)))
}

/// Creates a deleted branch again at its last head.
pub(crate) async fn restore_branch(
    service: &Service,
    caller: &Caller,
    request: wire::RestoreBranch,
    by: RequestContext,
) -> Result<wire::Branch, Error> {
    let (catalog, scope) = (&service.catalog, &caller.expect_ref(request.if_commit_id, None));
    let restored =
        braid_catalog::restore_branch(catalog, scope, &request.repository, &request.branch, &by).await?;
    if may_have_erased_data(&service.catalog, &request.repository) {
        warn_of_erased_needs(service, caller, &request.repository, &request.branch).await;
    }
    Ok(convert::branch(restored))
}

/// Gives a branch the content of another ref, by a new commit.
pub(crate) async fn rollback(
    service: &Service,
    caller: &Caller,
    request: wire::Rollback,
    by: RequestContext,
) -> Result<wire::CommitInfo, Error> {
    let repository = request.repository.clone();
    let head = TakenHead::of(&repository, &request.reference, "rollback");
    let (catalog, rollback) = (&service.catalog, convert::rollback(request, &by.principal));
    let id =
        warn_of_uncommitted(service, caller, head, catalog.rollback(caller, &repository, &rollback, &by))
            .await?;
    load_merge_commit(service, caller, &repository, &rollback.branch, id).await
}

/// Returns a page of those of the `deletions` after which their branches were not created again.
async fn find_last_deletions(
    service: &Service,
    repository: &RepositoryName,
    deletions: ReflogFilter<'_>,
    mut request: PageRequest,
) -> Result<Page<ReflogEntry>, Error> {
    let size = request.size;
    let mut items = Vec::new();
    let mut names = HashSet::new();
    loop {
        let mut page = braid_catalog::list_reflog(&service.catalog, repository, deletions, &request).await?;
        page.items.retain(|deletion| names.insert(deletion.name.clone()));
        for some in page.items.chunks(LOOKUPS) {
            let lookups: Vec<_> =
                some.iter().map(|deletion| find_last_change(service, repository, &deletion.name)).collect();
            let last_changes = try_join_all(lookups).await?;
            items.extend(last_changes.into_iter().flatten().filter(|last| some.contains(last)));
        }
        if items.len() == size || page.next_token.is_empty() {
            return Ok(Page { items, next_token: page.next_token });
        }
        request = PageRequest { token: page.next_token, size: size - items.len(), ..request };
    }
}

/// Returns the newest entry of a branch.
async fn find_last_change(
    service: &Service,
    repository: &RepositoryName,
    branch: &str,
) -> Result<Option<ReflogEntry>, Error> {
    let filter = ReflogFilter { name: Some(branch), accepts: &is_of_branch };
    let newest = PageRequest { size: 1, unpinned: true, ..PageRequest::default() };
    Ok(braid_catalog::list_reflog(&service.catalog, repository, filter, &newest).await?.items.pop())
}

/// Warns if a table on a new or restored branch needs an erased file.
#[boxed]
pub(super) async fn warn_of_erased_needs(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    branch: &BranchName,
) {
    match find_erased_needs(&service.catalog, repository, branch).await {
        Ok(needs) => {
            let visibility =
                PathVisibility::new(&caller.principal.rights, repository, &[branch.as_str()], "");
            let Some(need) = needs.first() else { return };
            caller.warnings.add(&format!(
                "on branch '{branch}', {}, so it cannot be read or merged: `braid fsck {repository}` lists all such tables",
                need.describe(&visibility.visible)
            ));
        }
        Err(error) => {
            tracing::warn!(%repository, %branch, %error, "cannot tell whether a table needs erased files");
        }
    }
}

fn check_ref_name(name: &str) -> Result<(), Error> {
    BranchName::new(name).map(drop).or_else(|_| TagName::new(name).map(drop))
}

fn is_of_branch(entry: &ReflogEntry) -> bool {
    entry.kind == RefKind::Branch
}

fn is_requested(request: &wire::ListReflog, entry: &ReflogEntry) -> bool {
    let includes_hidden = request.include_hidden || request.name.is_some();
    let is_branch_deletion = is_of_branch(entry) && entry.after.is_none();
    (includes_hidden || !entry.is_hidden) && (is_branch_deletion || !request.deleted_branches)
}

/// Returns whether the caller may read an entry's ref. Unless the request names that ref, the caller must also be allowed to list it.
fn is_visible(rights: &Rights, request: &wire::ListReflog, entry: &ReflogEntry) -> bool {
    let may =
        |action: Action| rights.allows(&action.on(Resource::Ref(request.repository.as_str(), &entry.name)));
    let is_named = request.name.is_some();
    // Whoever begins a transaction may read its branch, and must not thereby learn of an earlier one of that name.
    let on_every_ref = Action::ReadBranch.on(Resource::Ref(request.repository.as_str(), EVERY_REF));
    if is_transaction(&entry.name) && !rights.allows(&on_every_ref) {
        return false;
    }
    match is_of_branch(entry) {
        true => may(Action::ReadBranch) && (is_named || may(Action::ListBranches)),
        false => may(Action::ReadTag) && (is_named || may(Action::ListTags)),
    }
}

fn reflog_entry(entry: ReflogEntry) -> wire::ReflogEntry {
    let ReflogEntry { name, kind, action, time, user, before, after, .. } = entry;
    wire::ReflogEntry::new(name, kind, action.name(), time, user, before, after)
}
