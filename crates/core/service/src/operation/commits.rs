//! Commits: history, differences, merges.

use std::sync::Arc;

use braid_catalog::{
    ChangeSummary, CommitPaths, CommitTree, DiffRequest, LogRequest, MergeConflicts, RequestContext,
    SetAction, SetMember, diff_refs, get_commit_at, is_durable, list_cherry_pick_conflicts,
    list_ref_conflicts, list_revert_conflicts, load_created_commit, note_hook_files_in, open_log,
};
use braid_policy::{Action, Resource};
use braid_types::{CommitId, DiffMode, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName};
use braid_wire as wire;
use futures::{Stream, StreamExt, TryStreamExt};

use crate::call::stream::{read_size_limited_page, stream_items};
use crate::call::{Reply, call};
use crate::convert::{self, ListOptions, encode_diff};
use crate::operation::left_out::{TakenHead, warn_of_uncommitted};
use crate::operation::merge_warnings::load_merge_commit;
use crate::operation::unwritable::{explain_unwritable, warn_of_unwritable};
use crate::permissions::{PathVisibility, Permissions};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::storage::namespaces::Namespaces;

/// Commits a branch's uncommitted changes.
pub(crate) async fn commit(
    service: &Service,
    caller: &Caller,
    request: wire::CommitBranch,
    by: RequestContext,
) -> Result<wire::CommitInfo, Error> {
    let repository = request.repository.clone();
    let commit = convert::commit_request(request, &by);
    let made = service.catalog.commit(caller, &repository, &commit, &by).await;
    let id = explain_unwritable(service, caller, &repository, &commit.branch, made).await?;
    load_new_commit(service, caller, &repository, id).await
}

/// Commits the uncommitted changes at some paths.
pub(crate) async fn commit_paths(
    service: &Service,
    caller: &Caller,
    request: wire::CommitPaths,
    by: RequestContext,
) -> Result<wire::CommitInfo, Error> {
    let repository = request.commit.repository.clone();
    let commit = CommitPaths { commit: convert::commit_request(request.commit, &by), paths: request.paths };
    let made = service.catalog.commit_paths(caller, &repository, &commit, &by).await;
    let id = explain_unwritable(service, caller, &repository, &commit.commit.branch, made).await?;
    load_new_commit(service, caller, &repository, id).await
}

/// Commits an existing tree.
pub(crate) async fn commit_tree(
    service: &Service,
    caller: &Caller,
    request: wire::CommitTree,
    by: RequestContext,
) -> Result<wire::CommitInfo, Error> {
    let commit = CommitTree {
        branch: request.branch,
        tree: request.metarange_id,
        text: convert::commit_text(&by.principal, request.message, request.metadata, request.date),
    };
    let id = service.catalog.commit_tree(caller, &request.repository, &commit, &by).await?;
    load_new_commit(service, caller, &request.repository, id).await
}

/// Returns a commit.
pub(crate) async fn get_commit(
    service: &Service,
    caller: &Caller,
    request: wire::GetCommit,
) -> Result<wire::CommitInfo, Error> {
    let (id, commit) =
        get_commit_at(&service.catalog, caller, &request.repository, &request.reference).await?;
    Ok(convert::commit(id, &commit))
}

/// Returns whether all files of a commit are in durable storage.
pub(crate) async fn get_durability(
    service: &Service,
    caller: &Caller,
    request: wire::GetCommit,
) -> Result<bool, Error> {
    is_durable(&service.catalog, caller, &request.repository, &request.reference).await
}

/// Streams a history, the newest commit first.
pub(crate) async fn log(
    service: &Service,
    caller: &Caller,
    mut request: wire::Log,
) -> Result<impl Stream<Item = Result<wire::CommitInfo, Error>> + Send + use<>, Error> {
    keep_visible_paths(service, caller, &mut request)?;
    let limit = request.limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(usize::MAX);
    let log = LogRequest {
        start: request.reference,
        first_parent: request.first_parent,
        since: request.since,
        after: request.after,
        stop_at: request.stop_at,
        paths: request.paths,
        prefixes: request.prefixes,
    };
    let history = open_log(&service.catalog, caller, &request.repository, log).await?;
    let commits = stream_items(history, async |mut history| {
        Ok(history.next().await?.map(|(id, commit)| (convert::commit(id, &commit), history)))
    });
    Ok(commits.take(limit))
}

/// Streams the differences between two refs.
pub(crate) async fn diff(
    service: &Service,
    caller: &Caller,
    request: wire::Diff,
) -> Result<impl Stream<Item = Result<wire::EncodedDiffItem, Error>> + Send + use<>, Error> {
    let refs = [&request.left, &request.right];
    let visibility = visibility_of_refs(caller, &request.repository, refs, request.mode, &request.prefix);
    let heads = match request.after {
        None => TakenHead::of_diff(&request.repository, [&request.left, &request.right], &request.prefix),
        Some(_) => Vec::new(),
    };
    let diff = DiffRequest {
        left: request.left,
        right: request.right,
        mode: request.mode,
        query: convert::diff_query(request.prefix, request.delimiter, request.after),
    };

    let differences = warn_of_uncommitted(
        service,
        caller,
        heads,
        diff_refs(&service.catalog, caller, &visibility.visible, &request.repository, &diff),
    )
    .await?;
    caller.warnings.add_all(&differences.warnings);
    Ok(encode_diff(
        differences,
        &visibility.readable,
        Arc::clone(&service.namespaces),
        caller.omits_generations,
    ))
}

/// Lists a page of the differences between two refs.
pub(crate) fn list_diff<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::ListDiff,
) -> Reply<'a, wire::Page<wire::DiffItem>> {
    let call = call!(LIST_DIFF, request.repository).scan();
    let options = ListOptions::of(caller);
    service.read(caller, call, request, move |request: wire::ListDiff| {
        let (visibility, heads) = (visibility_of_diff(caller, &request), heads_of_page(&request));
        warn_of_uncommitted(
            service,
            caller,
            heads,
            Box::pin(read_diff_page(service, caller, request, options, visibility)),
        )
    })
}

/// Lists a page of the differences between two refs, without their objects.
pub(crate) async fn list_diff_summaries(
    service: &Service,
    caller: &Caller,
    request: wire::ListDiff,
) -> Result<wire::Page<wire::DiffSummary>, Error> {
    let visible = visibility_of_diff(caller, &request).visible;
    let heads = heads_of_page(&request);
    let (repository, diff, page) = ListOptions::of(caller).diff_request(request);
    let (page, warnings) = warn_of_uncommitted(
        service,
        caller,
        heads,
        braid_catalog::list_diff_summaries(&service.catalog, caller, &visible, &repository, &diff, &page),
    )
    .await?;
    caller.warnings.add_all(&warnings);
    convert::page(page, |item| Ok(summary(item)))
}

/// Streams a branch's uncommitted changes.
pub(crate) async fn diff_branch(
    service: &Service,
    caller: &Caller,
    request: wire::DiffBranch,
) -> Result<impl Stream<Item = Result<wire::EncodedDiffItem, Error>> + Send + use<>, Error> {
    let (repository, branch) = (&request.repository, &request.branch);
    let visibility = PathVisibility::new(
        &caller.principal.rights,
        repository,
        &[branch.as_str()],
        request.prefix.as_str(),
    );
    let query = convert::diff_query(request.prefix, request.delimiter, request.after);
    let differences =
        braid_catalog::diff_branch(&service.catalog, caller, &visibility.visible, repository, branch, &query)
            .await?;
    Ok(encode_diff(
        differences,
        &visibility.readable,
        Arc::clone(&service.namespaces),
        caller.omits_generations,
    ))
}

/// Merges a ref into a branch.
pub(crate) async fn merge(
    service: &Service,
    caller: &Caller,
    request: wire::Merge,
    by: RequestContext,
) -> Result<wire::CommitInfo, Error> {
    let (repository, branch) = (request.repository.clone(), request.destination.clone());
    let (catalog, merge) = (&service.catalog, convert::merge_request(request, &by.principal));
    let head = TakenHead::of(&repository, &merge.source, "merge");
    let id =
        warn_of_uncommitted(service, caller, head, catalog.merge(caller, &repository, &merge, &by)).await?;
    load_merge_commit(service, caller, &repository, &branch, id).await
}

/// Gives a branch the source's version of a directory.
pub(crate) fn promote<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::Promote,
) -> Reply<'a, wire::CommitInfo> {
    let about = format!("of '{}' from '{}'", request.path, request.source);
    let call = call!(MERGE, request.repository).revocable().about(about);
    let handle = move |request: wire::Promote, by: RequestContext| async move {
        let repository = request.repository.clone();
        let head = TakenHead::of_promotion(&request);
        let (catalog, promote) = (&service.catalog, convert::promote(request, &by.principal));
        let id =
            warn_of_uncommitted(service, caller, head, catalog.promote(caller, &repository, &promote, &by))
                .await?;
        load_merge_commit(service, caller, &repository, &promote.destination, id).await
    };
    service.write_self_confirming(caller, call, request, handle)
}

/// Streams the paths on which a merge would conflict.
pub(crate) async fn list_merge_conflicts(
    service: &Service,
    caller: &Caller,
    request: wire::ListMergeConflicts,
) -> Result<impl Stream<Item = Result<wire::MergeConflict, Error>> + Send + use<>, Error> {
    let visibility = visibility_of_conflicts(caller, &request)?;
    let destination = RefExpression::parse(request.destination.as_str())?;
    let found =
        list_ref_conflicts(&service.catalog, caller, &request.repository, &request.source, &destination)
            .await?;
    Ok(conflicts(found, visibility, Arc::clone(&service.namespaces)))
}

/// Streams the paths on which a merge, a cherry-pick or a revert would conflict.
pub(crate) async fn list_conflicts(
    service: &Service,
    caller: &Caller,
    request: wire::ListConflicts,
) -> Result<impl Stream<Item = Result<wire::MergeConflict, Error>> + Send + use<>, Error> {
    let visibility = visibility_of_conflicts(caller, &request)?;
    // Nothing is committed, so the committer does not matter.
    let nobody = "";
    let found = match request {
        wire::ListConflicts::Merge(request) => {
            let repository = request.repository.clone();
            let merge = convert::merge_request(request, nobody);
            braid_catalog::list_merge_conflicts(&service.catalog, caller, &repository, &merge).await?
        }
        wire::ListConflicts::CherryPick(request) => {
            let repository = request.repository.clone();
            let pick = convert::cherry_pick(request, nobody);
            list_cherry_pick_conflicts(&service.catalog, caller, &repository, &pick).await?
        }
        wire::ListConflicts::Revert(request) => {
            let repository = request.repository.clone();
            let pick = convert::revert(request, nobody);
            list_revert_conflicts(&service.catalog, caller, &repository, &pick).await?
        }
    };
    Ok(conflicts(found, visibility, Arc::clone(&service.namespaces)))
}

/// Creates a commit that undoes another.
pub(crate) async fn revert(
    service: &Service,
    caller: &Caller,
    request: wire::Revert,
    by: RequestContext,
) -> Result<wire::CommitInfo, Error> {
    let (repository, branch) = (request.repository.clone(), request.branch.clone());
    let id =
        service.catalog.revert(caller, &repository, &convert::revert(request, &by.principal), &by).await?;
    load_merge_commit(service, caller, &repository, &branch, id).await
}

/// Applies the changes of a commit to a branch.
pub(crate) async fn cherry_pick(
    service: &Service,
    caller: &Caller,
    request: wire::CherryPick,
    by: RequestContext,
) -> Result<wire::CommitInfo, Error> {
    let (repository, branch) = (request.repository.clone(), request.branch.clone());
    let id = service
        .catalog
        .cherry_pick(caller, &repository, &convert::cherry_pick(request, &by.principal), &by)
        .await?;
    load_merge_commit(service, caller, &repository, &branch, id).await
}

/// Moves several refs in one transaction.
pub(crate) async fn commit_set(
    service: &Service,
    caller: &Caller,
    request: wire::CommitSet,
    by: RequestContext,
) -> Result<Vec<wire::CommitInfo>, Error> {
    let members = request.members.into_iter().map(|member| convert::set_member(member, &by));
    let members: Vec<SetMember> = members.collect();
    let catalog = &service.catalog;
    let made = warn_of_uncommitted(
        service,
        caller,
        TakenHead::of_set(&members),
        catalog.commit_set(caller, &members, &by),
    )
    .await?;
    let mut commits = Vec::with_capacity(made.len());
    for (member, id) in members.iter().zip(made) {
        commits.push(match &member.action {
            SetAction::Merge(merge) => {
                load_merge_commit(service, caller, &member.repository, &merge.destination, id).await?
            }
            SetAction::Commit(commit) => {
                warn_of_unwritable(service, caller, &member.repository, &commit.branch).await;
                load_new_commit(service, caller, &member.repository, id).await?
            }
            _ => load_new_commit(service, caller, &member.repository, id).await?,
        });
    }
    Ok(commits)
}

/// Drops the paths of a log that the caller may not list, since its commits would tell that they exist. Refuses the
/// request if none is left, or if a prefix is only partly visible.
fn keep_visible_paths(service: &Service, caller: &Caller, request: &mut wire::Log) -> Result<(), Error> {
    let (principal, repository, reference) =
        (&caller.principal, request.repository.as_str(), request.reference.base());
    let on_path = |path| Action::ListObjects.on(Resource::Object(repository, reference, path));
    let prefixes =
        request.prefixes.iter().map(|prefix| Resource::Prefix(repository, reference, prefix.as_str()));
    let mut needed: Vec<_> = prefixes.map(|prefix| Action::ListObjects.on(prefix)).collect();
    let is_visible = |path: &&ObjectPath| {
        principal.rights.allows(&Action::ListObjects.on(Resource::Object(
            repository,
            reference,
            path.as_str(),
        )))
    };
    let visible: Vec<_> = request.paths.iter().filter(is_visible).cloned().collect();
    if needed.is_empty() && visible.is_empty() {
        needed.extend(request.paths.first().map(|path| on_path(path.as_str())));
    }
    service.require(principal, "commit.log", &needed)?;
    request.paths = visible;
    Ok(())
}

async fn read_diff_page(
    service: &Service,
    caller: &Caller,
    asked: wire::ListDiff,
    options: ListOptions,
    visibility: PathVisibility,
) -> Result<wire::Page<wire::DiffItem>, Error> {
    let (repository, diff, request) = options.diff_request(asked);
    let (catalog, repository, diff, visibility) = (&service.catalog, &repository, &diff, &visibility);
    let read = |request| async move {
        let (page, warnings) =
            braid_catalog::list_diff(catalog, caller, &visibility.visible, repository, diff, &request)
                .await?;
        caller.warnings.add_all(&warnings);
        let erased = service.namespaces.erased();
        convert::page(page, |changed| Ok(options.diff_item(changed, visibility, &erased)))
    };
    read_size_limited_page(options.message_size, request, read).await
}

/// Reads a commit that was just created, and notes its hook files. Those of a merge are its source's, as in lakeFS. This
/// process often has that tree in memory even if another one made the merge.
pub async fn load_new_commit(
    service: &Service,
    caller: &Caller,
    repository: &RepositoryName,
    id: CommitId,
) -> Result<wire::CommitInfo, Error> {
    let read = async |id| {
        load_created_commit(&service.catalog, repository, id).await.map_err(Error::that_may_have_happened)
    };
    let commit = read(id).await?;
    let tree = match commit.parents.get(1) {
        Some(source) => read(*source).await?.metarange,
        None => commit.metarange,
    };
    note_hook_files_in(&service.catalog, caller, repository, tree).await;
    Ok(convert::commit(id, &commit))
}

fn summary(summary: ChangeSummary) -> wire::DiffSummary {
    match summary {
        ChangeSummary::Path { path, kind, conflict, size } => {
            wire::DiffSummary::Entry { path, kind: convert::diff_kind(kind), conflict, size }
        }
        ChangeSummary::CommonPrefix(prefix) => wire::DiffSummary::CommonPrefix(prefix),
    }
}

/// Only the first page of a diff has warnings.
fn heads_of_page(request: &wire::ListDiff) -> Vec<TakenHead> {
    if request.after.is_some() || request.page_token.is_some() {
        return Vec::new();
    }
    TakenHead::of_diff(&request.repository, [&request.left, &request.right], &request.prefix)
}

fn visibility_of_diff(caller: &Caller, request: &wire::ListDiff) -> PathVisibility {
    visibility_of_refs(
        caller,
        &request.repository,
        [&request.left, &request.right],
        request.mode,
        &request.prefix,
    )
}

/// A visibility is valid only below its prefix. A three-dot diff warns of what its merge would do anywhere, so it needs that of all paths.
fn visibility_of_refs(
    caller: &Caller,
    repository: &RepositoryName,
    refs: [&RefExpression; 2],
    mode: DiffMode,
    prefix: &PathPrefix,
) -> PathVisibility {
    let prefix = if mode == DiffMode::TwoDot { prefix.as_str() } else { "" };
    PathVisibility::new(&caller.principal.rights, repository, &refs.map(RefExpression::base), prefix)
}

/// Returns what the caller may see at all refs that a request names.
fn visibility_of_conflicts(caller: &Caller, request: &impl Permissions) -> Result<PathVisibility, Error> {
    let refs: Vec<&str> =
        request.permissions().iter().filter_map(|needed| needed.resource.reference()).collect();
    Ok(PathVisibility::new(&caller.principal.rights, &request.repository().parse()?, &refs, ""))
}

fn conflicts(
    found: MergeConflicts,
    visibility: PathVisibility,
    namespaces: Arc<Namespaces>,
) -> impl Stream<Item = Result<wire::MergeConflict, Error>> + Send {
    let all =
        stream_items(found, async |mut found| Ok(found.next().await?.map(|conflict| (conflict, found))));
    let all = all.map_ok(move |conflict| convert::conflict(conflict, &namespaces.erased()));
    all.try_filter_map(move |wire::MergeConflict { path, base, source, destination, rows }| {
        let [base, source, destination] =
            [base, source, destination].map(|side| side.map(|object| visibility.shown(object)));
        let is_visible = visibility.visible.contains(path.as_str());
        std::future::ready(Ok(is_visible.then_some(wire::MergeConflict {
            path,
            base,
            source,
            destination,
            rows,
        })))
    })
}
