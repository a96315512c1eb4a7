//! Commits: history, differences, merges.

use std::sync::Arc;

use braid_catalog::{
    ChangeSummary, CommitPaths, CommitTree, DiffRequest, LogRequest, MergeConflicts, RequestContext,
    SetAction, SetMember,
};
use braid_policy::{Action, Resource};
use braid_types::ObjectPath;
use braid_types::{CommitId, DiffMode, Error, PathPrefix, RefExpression, RepositoryName};
use braid_wire as wire;
use futures::{Stream, StreamExt, TryStreamExt};

use crate::call::stream::Batches;
use crate::call::stream::{items_of, size_limited_page};
use crate::call::{Reply, call};
use crate::convert;
use crate::convert::list_options::ListOptions;
use crate::convert::stored_items::encode_diff;
use crate::operation::left_out::TakenHead;
use crate::permissions::{Permissions, Sight};
use crate::service::Service;
use crate::service::caller::Caller;
use crate::storage::namespaces::Namespaces;

impl Service {
    /// Commits a branch's uncommitted changes.
    pub fn commit<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CommitBranch,
    ) -> Reply<'a, wire::CommitInfo> {
        let call = call!(COMMIT, request.repository).revocable();
        let handle = move |request: wire::CommitBranch, by: RequestContext| async move {
            let repository = request.repository.clone();
            let commit = convert::commit_request(request, &by);
            let made = self.guarded(caller).commit(&repository, &commit, &by).await;
            let id = self.naming_unwritable(caller, &repository, &commit.branch, made).await?;
            self.made(&repository, id).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Commits the uncommitted changes at some paths.
    pub fn commit_paths<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CommitPaths,
    ) -> Reply<'a, wire::CommitInfo> {
        let call = call!(COMMIT_PATHS, request.repository()).revocable();
        let handle = move |request: wire::CommitPaths, by: RequestContext| async move {
            let repository = request.commit.repository.clone();
            let commit =
                CommitPaths { commit: convert::commit_request(request.commit, &by), paths: request.paths };
            let made = self.guarded(caller).commit_paths(&repository, &commit, &by).await;
            let id = self.naming_unwritable(caller, &repository, &commit.commit.branch, made).await?;
            self.made(&repository, id).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Commits an existing tree.
    pub fn commit_tree<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CommitTree,
    ) -> Reply<'a, wire::CommitInfo> {
        let call = call!(COMMIT_TREE, request.repository).revocable();
        let handle = move |request: wire::CommitTree, by: RequestContext| async move {
            let commit = CommitTree {
                branch: request.branch,
                tree: request.metarange_id,
                text: convert::commit_text(&by.principal, request.message, request.metadata, request.date),
            };
            let id = self.guarded(caller).commit_tree(&request.repository, &commit, &by).await?;
            self.made(&request.repository, id).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Returns a commit.
    pub fn get_commit<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetCommit,
    ) -> Reply<'a, wire::CommitInfo> {
        let call = call!(GET_COMMIT, request.repository);
        let handle = move |request: wire::GetCommit| async move {
            let (id, commit) = self.catalog.commit_at(&request.repository, &request.reference).await?;
            Ok(convert::commit(id, &commit))
        };
        self.read(caller, call, request, handle)
    }

    /// Returns whether all files of a commit are in durable storage.
    pub fn get_durability<'a>(&'a self, caller: &'a Caller, request: wire::GetCommit) -> Reply<'a, bool> {
        let call = call!(GET_DURABILITY, request.repository);
        let handle = move |request: wire::GetCommit| async move {
            self.catalog.is_durable(&request.repository, &request.reference).await
        };
        self.read(caller, call, request, handle)
    }

    /// Streams a history, the newest commit first.
    pub fn log<'a>(&'a self, caller: &'a Caller, request: wire::Log) -> Reply<'a, Batches<wire::CommitInfo>> {
        let call = call!(LOG, request.repository).scan();
        let open = move |mut request: wire::Log| async move {
            self.keep_visible_paths(caller, &mut request)?;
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
            let history = self.catalog.log(&request.repository, log).await?;
            let commits = items_of(history, async |mut history| {
                Ok(history.next().await?.map(|(id, commit)| (convert::commit(id, &commit), history)))
            });
            Ok(commits.take(limit))
        };
        self.stream(caller, call, request, open)
    }

    /// Streams the differences between two refs.
    pub fn diff<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::Diff,
    ) -> Reply<'a, Batches<wire::EncodedDiffItem>> {
        let call = call!(DIFF, request.repository).scan();
        let open = move |request: wire::Diff| async move {
            let refs = [&request.left, &request.right];
            let sight = sight_of_refs(caller, &request.repository, refs, request.mode, &request.prefix);
            let heads = match request.after {
                None => {
                    TakenHead::of_diff(&request.repository, [&request.left, &request.right], &request.prefix)
                }
                Some(_) => Vec::new(),
            };
            let diff = DiffRequest {
                left: request.left,
                right: request.right,
                mode: request.mode,
                query: convert::diff_query(request.prefix, request.delimiter, request.after),
            };
            let catalog = self.catalog.showing(sight.visible.clone());
            let differences =
                self.taking_heads(caller, heads, catalog.diff(&request.repository, &diff)).await?;
            caller.warnings.add_all(&differences.warnings);
            Ok(encode_diff(
                differences,
                &sight.readable,
                Arc::clone(&self.namespaces),
                caller.omits_generations,
            ))
        };
        self.stream(caller, call, request, open)
    }

    /// Lists a page of the differences between two refs.
    pub fn list_diff<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListDiff,
    ) -> Reply<'a, wire::Page<wire::DiffItem>> {
        let call = call!(LIST_DIFF, request.repository).scan();
        let options = ListOptions::of(caller);
        self.read(caller, call, request, move |request: wire::ListDiff| {
            let (sight, heads) = (sight_of_diff(caller, &request), heads_of_page(&request));
            self.taking_heads(caller, heads, Box::pin(self.page_of_diff(caller, request, options, sight)))
        })
    }

    /// Lists a page of the differences between two refs, without their objects.
    pub fn list_diff_summaries<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListDiff,
    ) -> Reply<'a, wire::Page<wire::DiffSummary>> {
        let call = call!(LIST_DIFF, request.repository).scan();
        let handle = move |request| async move {
            let catalog = self.catalog.showing(sight_of_diff(caller, &request).visible);
            let heads = heads_of_page(&request);
            let (repository, diff, page) = ListOptions::of(caller).diff_request(request);
            let (page, warnings) = self
                .taking_heads(caller, heads, catalog.list_diff_summaries(&repository, &diff, &page))
                .await?;
            caller.warnings.add_all(&warnings);
            convert::page(page, |item| Ok(summary(item)))
        };
        self.read(caller, call, request, handle)
    }

    /// Streams a branch's uncommitted changes.
    pub fn diff_branch<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DiffBranch,
    ) -> Reply<'a, Batches<wire::EncodedDiffItem>> {
        let call = call!(DIFF_BRANCH, request.repository).scan();
        let open = move |request: wire::DiffBranch| async move {
            let (repository, branch) = (&request.repository, &request.branch);
            let sight =
                Sight::new(&caller.principal.rights, repository, &[branch.as_str()], request.prefix.as_str());
            let query = convert::diff_query(request.prefix, request.delimiter, request.after);
            let differences =
                self.catalog.showing(sight.visible.clone()).diff_branch(repository, branch, &query).await?;
            Ok(encode_diff(
                differences,
                &sight.readable,
                Arc::clone(&self.namespaces),
                caller.omits_generations,
            ))
        };
        self.stream(caller, call, request, open)
    }

    /// Merges a ref into a branch.
    pub fn merge<'a>(&'a self, caller: &'a Caller, request: wire::Merge) -> Reply<'a, wire::CommitInfo> {
        let call = call!(MERGE, request.repository).revocable().about(format!("from '{}'", request.source));
        let handle = move |request: wire::Merge, by: RequestContext| async move {
            let (repository, branch) = (request.repository.clone(), request.destination.clone());
            let (catalog, merge) = (self.guarded(caller), convert::merge_request(request, &by.principal));
            let head = TakenHead::of(&repository, &merge.source, "merge");
            let id = self.taking_heads(caller, head, catalog.merge(&repository, &merge, &by)).await?;
            self.merged(caller, &repository, &branch, id).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Gives a branch the source's version of a directory.
    pub fn promote<'a>(&'a self, caller: &'a Caller, request: wire::Promote) -> Reply<'a, wire::CommitInfo> {
        let about = format!("of '{}' from '{}'", request.path, request.source);
        let call = call!(MERGE, request.repository).revocable().about(about);
        let handle = move |request: wire::Promote, by: RequestContext| async move {
            let repository = request.repository.clone();
            let head = TakenHead::of_promotion(&request);
            let (catalog, promote) = (self.guarded(caller), convert::promote(request, &by.principal));
            let id = self.taking_heads(caller, head, catalog.promote(&repository, &promote, &by)).await?;
            self.merged(caller, &repository, &promote.destination, id).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Streams the paths on which a merge would conflict.
    pub fn list_merge_conflicts<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListMergeConflicts,
    ) -> Reply<'a, Batches<wire::MergeConflict>> {
        let call = call!(LIST_MERGE_CONFLICTS, request.repository).scan();
        let open = move |request: wire::ListMergeConflicts| async move {
            let sight = sight_of_conflicts(caller, &request)?;
            let destination = RefExpression::parse(request.destination.as_str())?;
            let found =
                self.catalog.ref_conflicts(&request.repository, &request.source, &destination).await?;
            Ok(conflicts(found, sight, Arc::clone(&self.namespaces)))
        };
        self.stream(caller, call, request, open)
    }

    /// Streams the paths on which a merge, a cherry-pick or a revert would conflict.
    pub fn list_conflicts<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListConflicts,
    ) -> Reply<'a, Batches<wire::MergeConflict>> {
        let call = call!(LIST_CONFLICTS, request.repository());
        let open = move |request: wire::ListConflicts| async move {
            let sight = sight_of_conflicts(caller, &request)?;
            // Nothing is committed, so the committer does not matter.
            let nobody = "";
            let found = match request {
                wire::ListConflicts::Merge(request) => {
                    let repository = request.repository.clone();
                    let merge = convert::merge_request(request, nobody);
                    self.catalog.merge_conflicts(&repository, &merge).await?
                }
                wire::ListConflicts::CherryPick(request) => {
                    let repository = request.repository.clone();
                    let pick = convert::cherry_pick(request, nobody);
                    self.catalog.cherry_pick_conflicts(&repository, &pick).await?
                }
                wire::ListConflicts::Revert(request) => {
                    let repository = request.repository.clone();
                    let pick = convert::revert(request, nobody);
                    self.catalog.revert_conflicts(&repository, &pick).await?
                }
            };
            Ok(conflicts(found, sight, Arc::clone(&self.namespaces)))
        };
        self.stream(caller, call, request, open)
    }

    /// Creates a commit that undoes another.
    pub fn revert<'a>(&'a self, caller: &'a Caller, request: wire::Revert) -> Reply<'a, wire::CommitInfo> {
        let call = call!(REVERT, request.repository).revocable().about(format!("of '{}'", request.reference));
        let handle = move |request: wire::Revert, by: RequestContext| async move {
            let (repository, branch) = (request.repository.clone(), request.branch.clone());
            let id = self
                .guarded(caller)
                .revert(&repository, &convert::revert(request, &by.principal), &by)
                .await?;
            self.merged(caller, &repository, &branch, id).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Applies the changes of a commit to a branch.
    pub fn cherry_pick<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CherryPick,
    ) -> Reply<'a, wire::CommitInfo> {
        let call = call!(CHERRY_PICK, request.repository).revocable();
        let handle = move |request: wire::CherryPick, by: RequestContext| async move {
            let (repository, branch) = (request.repository.clone(), request.branch.clone());
            let id = self
                .guarded(caller)
                .cherry_pick(&repository, &convert::cherry_pick(request, &by.principal), &by)
                .await?;
            self.merged(caller, &repository, &branch, id).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Moves several refs in one transaction.
    pub fn commit_set<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CommitSet,
    ) -> Reply<'a, Vec<wire::CommitInfo>> {
        let call = call!(COMMIT_SET, request.repository()).revocable();
        let handle = move |request: wire::CommitSet, by: RequestContext| async move {
            let members = request.members.into_iter().map(|member| convert::set_member(member, &by));
            let members: Vec<SetMember> = members.collect();
            let catalog = self.guarded(caller);
            let made = self
                .taking_heads(caller, TakenHead::of_set(&members), catalog.commit_set(&members, &by))
                .await?;
            let mut commits = Vec::with_capacity(made.len());
            for (member, id) in members.iter().zip(made) {
                commits.push(match &member.action {
                    SetAction::Merge(merge) => {
                        self.merged(caller, &member.repository, &merge.destination, id).await?
                    }
                    SetAction::Commit(commit) => {
                        self.warn_of_unwritable(caller, &member.repository, &commit.branch).await;
                        self.made(&member.repository, id).await?
                    }
                    _ => self.made(&member.repository, id).await?,
                });
            }
            Ok(commits)
        };
        self.write_self_confirming(caller, call, request, handle)
    }
}

impl Service {
    /// Drops the paths of a log that the caller may not list, since its commits would tell that they exist. Refuses the
    /// request if none is left, or if a prefix is only partly visible.
    fn keep_visible_paths(&self, caller: &Caller, request: &mut wire::Log) -> Result<(), Error> {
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
        self.require(principal, "commit.log", &needed)?;
        request.paths = visible;
        Ok(())
    }

    async fn page_of_diff(
        &self,
        caller: &Caller,
        asked: wire::ListDiff,
        options: ListOptions,
        sight: Sight,
    ) -> Result<wire::Page<wire::DiffItem>, Error> {
        let (repository, diff, request) = options.diff_request(asked);
        let (catalog, repository, diff, sight) =
            (&self.catalog.showing(sight.visible.clone()), &repository, &diff, &sight);
        let read = |request| async move {
            let (page, warnings) = catalog.list_diff(repository, diff, &request).await?;
            caller.warnings.add_all(&warnings);
            let erased = self.namespaces.erased();
            convert::page(page, |changed| Ok(options.diff_item(changed, sight, &erased)))
        };
        size_limited_page(options.message_size, request, read).await
    }

    /// Reads a commit that was just created, and notes its hook files. Those of a merge are its source's, as in lakeFS. This
    /// process often has that tree in memory even if another one made the merge.
    pub(crate) async fn made(
        &self,
        repository: &RepositoryName,
        id: CommitId,
    ) -> Result<wire::CommitInfo, Error> {
        let read = async |id| {
            self.catalog.created_commit(repository, id).await.map_err(Error::that_may_have_happened)
        };
        let commit = read(id).await?;
        let tree = match commit.parents.get(1) {
            Some(source) => read(*source).await?.metarange,
            None => commit.metarange,
        };
        self.catalog.note_hook_files_in(repository, tree).await;
        Ok(convert::commit(id, &commit))
    }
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

fn sight_of_diff(caller: &Caller, request: &wire::ListDiff) -> Sight {
    sight_of_refs(caller, &request.repository, [&request.left, &request.right], request.mode, &request.prefix)
}

/// A sight is valid only below its prefix. A three-dot diff warns of what its merge would do anywhere, so it needs that of all paths.
fn sight_of_refs(
    caller: &Caller,
    repository: &RepositoryName,
    refs: [&RefExpression; 2],
    mode: DiffMode,
    prefix: &PathPrefix,
) -> Sight {
    let prefix = if mode == DiffMode::TwoDot { prefix.as_str() } else { "" };
    Sight::new(&caller.principal.rights, repository, &refs.map(RefExpression::base), prefix)
}

/// Returns what the caller may see at all refs that a request names.
fn sight_of_conflicts(caller: &Caller, request: &impl Permissions) -> Result<Sight, Error> {
    let refs: Vec<&str> =
        request.permissions().iter().filter_map(|needed| needed.resource.reference()).collect();
    Ok(Sight::new(&caller.principal.rights, &request.repository().parse()?, &refs, ""))
}

fn conflicts(
    found: MergeConflicts,
    sight: Sight,
    namespaces: Arc<Namespaces>,
) -> impl Stream<Item = Result<wire::MergeConflict, Error>> + Send {
    let all = items_of(found, async |mut found| Ok(found.next().await?.map(|conflict| (conflict, found))));
    let all = all.map_ok(move |conflict| convert::conflict(conflict, &namespaces.erased()));
    all.try_filter_map(move |wire::MergeConflict { path, base, source, destination }| {
        let [base, source, destination] =
            [base, source, destination].map(|side| side.map(|object| sight.shown(object)));
        let is_visible = sight.visible.contains(path.as_str());
        std::future::ready(Ok(is_visible.then_some(wire::MergeConflict { path, base, source, destination })))
    })
}
