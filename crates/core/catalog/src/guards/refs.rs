//! What a caller with limited permissions may do to refs, beyond [changing paths](crate::model::restriction).
//!
//! Every request that creates, moves or deletes a ref passes these rules on the state that it publishes.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::ScanOptions;
use braid_tree::{Diff, RangeStore, TreeId};
use braid_types::{BranchName, CommitId, RefExpression, RepositoryName, Result, upload_branch};

use crate::context::Context;
use crate::guards::checks::load_checks;
use crate::guards::gc::load_live_tree;
use crate::guards::packed::find_merge_base;
use crate::model::branch_address::is_transaction;
use crate::model::restriction::{ChangeCheck, ChangeGuard};
use crate::record::{self, BranchOrigin, BranchRecord, RepositoryRecord};
use crate::scope::Scope;
use crate::transaction::load::load_repository;
use crate::transaction::resolve::{ResolvedExpression, may_be_shortened_id};
use crate::view::Reads;

/// Maximum number of branches, and of tags, with one prefix whose heads are compared with a commit.
const COMPARED_REFS: usize = 10_000;
/// Maximum number of refs whose history is searched for a commit.
const SEARCHED_REFS: usize = 100;

/// Returns whether the names alone show that neither [`RefGuard::check_source`] nor resolving the source refuses anything.
pub(crate) fn is_safe_source(
    guard: &dyn ChangeGuard,
    repository: &RepositoryName,
    source: &RefExpression,
    target: &BranchName,
) -> bool {
    // These may name a commit that their base does not have.
    let is_indirect = !source.is_plain() || may_be_shortened_id(source.base());
    !is_indirect
        && !is_transaction(target.as_str())
        && guard.check_source(repository, source.base(), target.as_str()).is_ok()
}

/// The refs among which a commit is looked for.
#[derive(Clone, Copy)]
pub struct RefSelection<'a> {
    /// Each of the refs begins with one of these.
    pub prefixes: &'a [String],
    /// Says whether a ref is among them.
    pub accepts: &'a (dyn Fn(&str) -> bool + Sync),
}

/// Returns one of the selected refs that has a commit in its history.
#[boxed]
pub async fn find_ref_with_commit(
    context: &Context,
    repository: &RepositoryName,
    commit: CommitId,
    selection: RefSelection<'_>,
) -> Result<Option<String>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    if snapshot.get(&record::commit::key(&repository.id, &commit)).await?.is_none() {
        return Ok(None);
    }
    find_ref_with(context, &snapshot, &repository, commit, selection).await
}

pub(super) async fn find_ref_with(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    commit: CommitId,
    RefSelection { prefixes, accepts }: RefSelection<'_>,
) -> Result<Option<String>> {
    let (id, first, mut refs) = (&repository.id, ScanOptions::first(COMPARED_REFS), Vec::new());
    for prefix in prefixes {
        for (key, row) in reads.scan(&record::branch::range(id, prefix), first).await? {
            refs.push((record::branch::parse_key(id, &key)?.to_string(), BranchRecord::decode(&row)?.head));
        }
        for (key, row) in reads.scan(&record::tag::range(id, prefix), first).await? {
            refs.push((record::tag::parse_key(id, &key)?.to_string(), record::tag::decode(&row)?));
        }
    }
    refs.retain(|(name, _)| accepts(name));
    refs.sort_by_key(|(_, head)| *head != commit);
    for (name, head) in refs.into_iter().take(SEARCHED_REFS) {
        if head == commit || find_merge_base(context, reads, repository, head, commit).await? == Some(commit)
        {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// Returns the guard of a scope's changes; `None` if they have no limits.
pub(crate) fn guard_refs<'a>(
    context: &'a Context,
    scope: &'a dyn Scope,
    reads: &'a dyn Reads,
    repository: &'a RepositoryRecord,
) -> Option<RefGuard<'a>> {
    Some(RefGuard { context, reads, repository, guard: scope.guard()? })
}

/// Returns who has created a branch and from which, if that is recorded.
#[boxed]
pub async fn get_branch_origin(
    context: &Context,
    repository: &RepositoryName,
    name: &BranchName,
) -> Result<Option<BranchOrigin>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    load_origin(&snapshot, &repository, name.as_str()).await
}

async fn find_branch(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &str,
) -> Result<Option<BranchRecord>> {
    let row = reads.get(&record::branch::key_of(&repository.id, name)).await?;
    row.map(|row| BranchRecord::decode(&row)).transpose()
}

async fn load_origin(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &str,
) -> Result<Option<BranchOrigin>> {
    Ok(find_branch(reads, repository, name).await?.and_then(|branch| branch.origin))
}

/// The guard of one request in one repository.
#[derive(Clone, Copy)]
pub(crate) struct RefGuard<'a> {
    pub(crate) context: &'a Context,
    pub(crate) reads: &'a dyn Reads,
    pub(crate) repository: &'a RepositoryRecord,
    pub(crate) guard: &'a dyn ChangeGuard,
}

impl<'a> RefGuard<'a> {
    /// Refuses to bring a commit to a ref at which the caller could read more of it than at its source.
    pub(crate) async fn check_source(
        self,
        source: &RefExpression,
        commit: CommitId,
        target: &str,
    ) -> Result<()> {
        let (guard, name) = (self.guard, &self.repository.name);
        // A transaction is also read with the permissions of the branch that it was created from.
        let origin = if is_transaction(target) {
            load_origin(self.reads, self.repository, target).await?
        } else {
            None
        };
        let origin = origin.map(|origin| origin.branch).filter(|branch| !branch.is_empty());
        let check = |from: &str| {
            guard.check_source(name, from, target)?;
            origin.as_ref().map_or(Ok(()), |origin| guard.check_source(name, from, origin))
        };
        let Err(refusal) = check(source.base()) else { return Ok(()) };
        let accepts = |other: &str| check(other).is_ok();
        let selection = RefSelection { prefixes: &guard.ref_prefixes(), accepts: &accepts };
        let found =
            Box::pin(find_ref_with(self.context, self.reads, self.repository, commit, selection)).await?;
        found.map(drop).ok_or(refusal)
    }

    /// Returns the origin to record for a new branch. Only callers that are limited by path, and transactions, depend on it.
    pub(crate) fn origin(
        self,
        user: &str,
        name: &BranchName,
        source: &ResolvedExpression,
        hidden: bool,
    ) -> Option<BranchOrigin> {
        let from = source.branch.as_ref().map(|(name, _)| name.as_str());
        let branch = from.or_else(|| upload_branch::target(name.as_str())).unwrap_or_default().to_owned();
        let origin = BranchOrigin { user: user.to_owned(), branch, user_id: self.guard.user_id() };
        (hidden || self.changes(name).is_some()).then_some(origin)
    }

    /// Refuses to delete a protected branch, or committed work that the caller could not have made and that is merged nowhere.
    pub(crate) async fn check_deletion(self, name: &BranchName, branch: &BranchRecord) -> Result<()> {
        if self.repository.protection.covers(name) {
            self.guard.check_unprotect(&self.repository.name, name)?;
        }
        let mut checked = Ok(());
        if self.changes(name).is_some() {
            let ranges = self.context.ranges(self.repository).await?;
            for upstream in self.upstream_heads(branch).await? {
                let base =
                    find_merge_base(self.context, self.reads, self.repository, upstream, branch.head).await?;
                checked = match base {
                    Some(base) if base == branch.head => Ok(()),
                    Some(base) => {
                        let base = load_live_tree(self.context, self.reads, self.repository, &base).await?;
                        self.check_own(name, &ranges, [base, branch.base]).await?
                    }
                    None => self.check_own(name, &ranges, [None, branch.base]).await?,
                };
                if checked.is_ok() {
                    break;
                }
            }
        }
        checked
    }

    /// Returns whether a merge only brings a working branch up to date, so that it may take over other teams' changes. The
    /// branch must come from a writer with limited paths, have no protection and no required checks, and have changes in the
    /// caller's paths alone. `source` must have landed on the branch that it was created from, or on the default branch.
    /// The merge's base comes with the store that has it.
    pub(crate) async fn is_update(
        self,
        (name, branch): (&BranchName, &BranchRecord),
        source: CommitId,
        (ranges, base): (Arc<dyn RangeStore>, TreeId),
    ) -> Result<bool> {
        let Self { context, reads, repository, .. } = self;
        let is_working_branch = branch.origin.is_some()
            && *name != repository.default_branch
            && !repository.protection.covers(name);
        if !is_working_branch
            || self.changes(name).is_none()
            || load_checks(context, reads, repository)
                .await?
                .is_some_and(|checks| checks.are_required_on(name.as_str()))
        {
            return Ok(false);
        }
        for upstream in self.upstream_heads(branch).await? {
            if find_merge_base(context, reads, repository, upstream, source).await? == Some(source) {
                return Ok(self.check_own(name, &ranges, [base, branch.base]).await?.is_ok());
            }
        }
        Ok(false)
    }

    fn changes(self, name: &'a BranchName) -> Option<ChangeCheck<'a>> {
        ChangeCheck::new(Some(self.guard), &self.repository.name, name)
    }

    /// Returns the heads of the branch that `branch` was created from, if that still exists, and of the default branch.
    async fn upstream_heads(self, branch: &BranchRecord) -> Result<Vec<CommitId>> {
        let origin =
            branch.origin.as_ref().map(|origin| origin.branch.as_str()).filter(|name| !name.is_empty());
        let mut heads = Vec::new();
        for name in origin.into_iter().chain([self.repository.default_branch.as_str()]) {
            let upstream = find_branch(self.reads, self.repository, name).await?;
            heads.extend(
                upstream
                    .filter(|upstream| upstream.incarnation != branch.incarnation)
                    .map(|found| found.head),
            );
        }
        heads.dedup();
        Ok(heads)
    }

    /// The inner error is the refusal of the first difference that the caller could not have made on the branch.
    async fn check_own(
        self,
        name: &BranchName,
        ranges: &Arc<dyn RangeStore>,
        [before, after]: [TreeId; 2],
    ) -> Result<Result<()>> {
        let Some(changes) = self.changes(name) else { return Ok(Ok(())) };
        changes.check_diff(Diff::new(Arc::clone(ranges), self.context.pool(), before, after)).await
    }
}
