//! Branches, tags and the resolution of ref expressions.

use braid_catalog::{Catalog, Expected, Names, RequestContext};
use braid_policy::{Action, Resource};
use braid_types::{BranchName, Code, CommitId, Error, ResetScope, limits};
use braid_wire as wire;
use futures::FutureExt;

use crate::call::visible_page::visible_page;
use crate::call::{Reply, call};
use crate::convert;
use crate::operation::left_out::TakenHead;
use crate::permissions::begin_transaction;
use crate::service::Service;
use crate::service::caller::Caller;
use crate::service::requests::ResetPaths;
use crate::uploads::check_count;

impl Service {
    /// Returns the caller's catalog, in which a ref is reset, deleted or restored only at this commit and with these changes.
    pub(super) fn guarded_expecting(
        &self,
        caller: &Caller,
        head: Option<CommitId>,
        changes: Option<String>,
    ) -> Catalog {
        self.guarded(caller).expecting(vec![Expected { head, source: None, changes }])
    }

    /// Creates a branch.
    pub fn create_branch<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CreateBranch,
    ) -> Reply<'a, wire::Branch> {
        let call =
            call!(CREATE_BRANCH, request.repository).revocable().about(format!("from '{}'", request.source));
        if request.hidden {
            begin_transaction(&caller.principal, &request.repository, &request.name, &request.source);
        }
        let handle = move |request: wire::CreateBranch, by: RequestContext| async move {
            let catalog = self.guarded(caller);
            let making =
                catalog.make_branch(&request.repository, &request.name, &request.source, request.hidden, &by);
            // A program makes a hidden branch for its own changes.
            let head =
                TakenHead::of(&request.repository, &request.source, "new branch").filter(|_| !request.hidden);
            let made = self.taking_heads(caller, head, making).await?;
            if self.catalog.may_have_erased_data(&request.repository) {
                self.warn_of_erased_needs(caller, &request.repository, &request.name).await;
            }
            Ok(convert::branch(made))
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Returns a branch.
    pub fn get_branch<'a>(&'a self, caller: &'a Caller, request: wire::GetBranch) -> Reply<'a, wire::Branch> {
        let call = call!(GET_BRANCH, request.repository);
        let handle = move |request: wire::GetBranch| async move {
            let info = self.catalog.branch(&request.repository, &request.branch).await?;
            Ok(wire::Branch { is_protected: info.is_protected, ..convert::branch(info) })
        };
        self.read(caller, call, request, handle)
    }

    /// Lists a page of branches with their last activity.
    pub fn list_branches<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListBranches,
    ) -> Reply<'a, wire::Page<wire::Branch>> {
        let call = call!(LIST_BRANCHES, request.repository);
        let handle = move |request: wire::ListBranches| async move {
            let page = convert::page_request(request.page_size, request.page_token);
            let names = convert::names(&request.prefix, request.after.as_deref());
            let names = Names { hidden: request.include_hidden, ..names };
            let repository = &request.repository;
            let read =
                |page| async move { self.catalog.list_branches(repository, names, &page).await }.boxed();
            let listing = Action::ListBranches.on(Resource::SomeRef(repository.as_str()));
            let page =
                visible_page(page, &read, |item| item.name.as_str(), &caller.principal.rights, listing)
                    .await?;
            convert::page(page, |info| {
                Ok(wire::Branch { last_activity: info.last_activity, ..convert::branch(info) })
            })
        };
        self.read(caller, call, request, handle)
    }

    /// Deletes a branch, and returns the head that it had.
    pub fn delete_branch<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteBranch,
    ) -> Reply<'a, Option<CommitId>> {
        let call = call!(DELETE_BRANCH, request.repository).revocable();
        let handle = move |request: wire::DeleteBranch, by: RequestContext| async move {
            let catalog = self.guarded_expecting(caller, request.if_commit_id, request.if_changes_digest);
            catalog.delete_branch(&request.repository, &request.branch, &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Drops uncommitted changes.
    pub fn reset_branch<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ResetBranch,
    ) -> Reply<'a, wire::Branch> {
        let call = call!(RESET_BRANCH, request.repository);
        let handle = move |request: wire::ResetBranch, by: RequestContext| async move {
            let scope = request.scope;
            if request.if_changes_digest.is_some() {
                check_digestible(&scope)?;
            }
            let (has_changed, head) = self
                .guarded_expecting(caller, None, request.if_changes_digest)
                .reset_with_head(&request.repository, &request.branch, &scope, &by)
                .await?;
            if !has_changed {
                caller.warnings.add(&nothing_reset(&request.branch, &scope));
            }
            if let Some(commit_id) = head {
                return Ok(wire::Branch {
                    name: request.branch,
                    commit_id,
                    last_activity: None,
                    is_protected: None,
                });
            }
            let branch = self.catalog.branch(&request.repository, &request.branch).await;
            branch.map(convert::branch).map_err(Error::that_may_have_happened)
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Drops the uncommitted changes of several objects and directories in one transaction.
    pub fn reset_paths<'a>(&'a self, caller: &'a Caller, request: ResetPaths) -> Reply<'a, ()> {
        let call = call!(RESET_BRANCH, request.repository);
        let handle = move |request: ResetPaths, by: RequestContext| async move {
            let ResetPaths { repository, branch, paths, directories, if_changes_digest } = request;
            check_count("paths", paths.len() + directories.len(), limits::PAGE_ITEMS)?;
            let catalog = self.guarded_expecting(caller, None, if_changes_digest);
            match directories.is_empty() {
                true => catalog.reset_paths(&repository, &branch, &paths, &by).await,
                false => catalog.reset_directories(&repository, &branch, &directories, &paths, &by).await,
            }
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Moves a branch to a commit.
    pub fn hard_reset_branch<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::HardResetBranch,
    ) -> Reply<'a, wire::Branch> {
        let call = call!(HARD_RESET_BRANCH, request.repository)
            .revocable()
            .about(format!("to '{}'", request.reference));
        let handle = move |request: wire::HardResetBranch, by: RequestContext| async move {
            let (catalog, source) =
                (self.guarded(caller), TakenHead::of(&request.repository, &request.reference, "reset"));
            let moving = catalog.hard_reset(&request.repository, &request.branch, &request.reference, &by);
            let head = self.taking_heads(caller, source, moving).await?;
            Ok(wire::Branch {
                name: request.branch,
                commit_id: head,
                last_activity: None,
                is_protected: None,
            })
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Creates a tag.
    pub fn create_tag<'a>(&'a self, caller: &'a Caller, request: wire::CreateTag) -> Reply<'a, wire::Tag> {
        let call =
            call!(CREATE_TAG, request.repository).revocable().about(format!("at '{}'", request.reference));
        let handle = move |request: wire::CreateTag, by: RequestContext| async move {
            let (catalog, head) =
                (self.guarded(caller), TakenHead::of(&request.repository, &request.reference, "tag"));
            let tagging = catalog.create_tag(&request.repository, &request.name, &request.reference, &by);
            Ok(convert::tag(self.taking_heads(caller, head, tagging).await?))
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Returns a tag.
    pub fn get_tag<'a>(&'a self, caller: &'a Caller, request: wire::GetTag) -> Reply<'a, wire::Tag> {
        let call = call!(GET_TAG, request.repository);
        let handle = move |request: wire::GetTag| async move {
            Ok(convert::tag(self.catalog.tag(&request.repository, &request.tag).await?))
        };
        self.read(caller, call, request, handle)
    }

    /// Lists a page of tags.
    pub fn list_tags<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ListTags,
    ) -> Reply<'a, wire::Page<wire::Tag>> {
        let call = call!(LIST_TAGS, request.repository);
        let handle = move |request: wire::ListTags| async move {
            let page = convert::page_request(request.page_size, request.page_token);
            let names = convert::names(&request.prefix, request.after.as_deref());
            let repository = &request.repository;
            let read = |page| async move { self.catalog.list_tags(repository, names, &page).await }.boxed();
            let listing = Action::ListTags.on(Resource::SomeRef(repository.as_str()));
            let page =
                visible_page(page, &read, |item| item.name.as_str(), &caller.principal.rights, listing)
                    .await?;
            convert::page(page, |info| Ok(convert::tag(info)))
        };
        self.read(caller, call, request, handle)
    }

    /// Deletes a tag, and returns the commit that it named.
    pub fn delete_tag<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::DeleteTag,
    ) -> Reply<'a, Option<CommitId>> {
        let call = call!(DELETE_TAG, request.repository).revocable();
        let handle = move |request: wire::DeleteTag, by: RequestContext| async move {
            let catalog = self.guarded_expecting(caller, request.if_commit_id, None);
            catalog.delete_tag(&request.repository, &request.tag, &by).await
        };
        self.write_self_confirming(caller, call, request, handle)
    }

    /// Returns the commit that a ref expression names.
    pub fn resolve_ref<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ResolveRef,
    ) -> Reply<'a, wire::ResolvedRef> {
        let call = call!(RESOLVE_REF, request.repository);
        let handle = move |request: wire::ResolveRef| async move {
            let wire::ResolveRef { repository, reference, pin_prefix } = &request;
            let (found, is_committed) = match pin_prefix {
                Some(prefix) => self.catalog.resolve_directory(repository, reference, prefix).await?,
                None => (self.catalog.resolve_ref(repository, reference).await?, false),
            };
            let can_pin = is_committed
                && caller
                    .principal
                    .rights
                    .reads_alike(repository.as_str(), [reference.base(), &found.commit.to_hex()]);
            Ok(wire::ResolvedRef { commit_id: found.commit, kind: found.kind, can_pin })
        };
        self.read(caller, call, request, handle)
    }

    /// Returns the merge base of two refs.
    pub fn find_merge_base<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::FindMergeBase,
    ) -> Reply<'a, wire::MergeBase> {
        let call = call!(FIND_MERGE_BASE, request.repository);
        let handle = move |request: wire::FindMergeBase| async move {
            let found = self.catalog.merge_base(&request.repository, &request.left, &request.right).await?;
            let (left_commit_id, right_commit_id, base_commit_id) = found;
            Ok(wire::MergeBase { left_commit_id, right_commit_id, base_commit_id })
        };
        self.read(caller, call, request, handle)
    }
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
