//! Reading, listing and deleting branches.

pub(crate) mod creation;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Prefetch, ScanOptions};
use braid_types::{BranchName, Code, CommitId, Error, RepositoryName, Result, Time};
use bytes::Bytes;

use super::repositories::refuse_default_branch;
use crate::context::Context;
use crate::guards::checks::RefGate;
use crate::guards::refs::guard_refs;
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::operation::read::digest::{check_expected_changes, check_expected_head};
use crate::operation::structure::reset::check_discarded;
use crate::ports::checker::ChangeKind;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::reflog::{BranchRemains, ReflogAction};
use crate::record::request::Answer;
use crate::record::{self, BranchRecord, RepositoryRecord};
use crate::scope::{Scope, SystemScope};
use crate::transaction::attempt::Attempt;
use crate::transaction::branch_state::{dirty, is_clean};
use crate::transaction::load::{load_branch, load_repository, load_row, load_writable};
use crate::transaction::page::{Names, Page, PageRequest, PageStart, page_of};
use crate::transaction::reflog::LoggedMove;
use crate::transaction::whole_fence::ExclusiveWrite;
use crate::transaction::write::{Opened, Request, Write};
use crate::view::Reads;

/// A branch as a caller sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BranchInfo {
    /// Its name.
    pub name: BranchName,
    /// Its newest commit.
    pub head: CommitId,
    /// When it was created or its head last moved. If that is not recorded, the date of its head. Uncommitted changes do not
    /// count. It is `None` in the result of creating or restoring the branch.
    pub last_activity: Option<Time>,
    /// Whether it takes no direct changes. Only [`get_branch`] tells that.
    pub is_protected: Option<bool>,
}

/// A condition for [expiring](expire_branch) a branch.
#[boxed]
pub trait ExpiryCondition: Sync {
    /// Runs in the deleting transaction, which holds the branch's row and fence. An error keeps the branch.
    async fn check(
        &self,
        txn: &mut Write,
        repository: &RepositoryRecord,
        name: &BranchName,
        branch: &BranchRecord,
    ) -> Result<()>;
}

/// Returns the branch of this name.
#[boxed]
pub async fn get_branch(
    context: &Context,
    repository: &RepositoryName,
    name: &BranchName,
) -> Result<BranchInfo> {
    let snapshot = context.branch_snapshot(repository, name, Prefetch::default()).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let branch = load_branch(&snapshot, &repository, name).await?;
    let is_protected = Some(repository.protection.covers(name));
    let mut found = [BranchInfo {
        name: name.clone(),
        head: branch.head,
        last_activity: branch.moved_at(),
        is_protected,
    }];
    date_by_heads(&snapshot, &repository, &mut found).await?;
    let [found] = found;
    Ok(found)
}

/// Lists the branches whose names begin with `prefix`, ordered by name.
pub async fn list_branches(
    context: &Context,
    repository: &RepositoryName,
    names: impl Into<Names<'_>> + Send,
    page: &PageRequest,
) -> Result<Page<BranchInfo>> {
    let names = names.into();
    let start = PageStart::open(context, page, &["branches", repository.as_str(), names.prefix]).await?;
    let repository = load_repository(&start.snapshot, repository).await?;
    let all = record::branch::range(&repository.id, names.prefix);
    let range = start.range(all, names.after, |name| record::branch::key_of(&repository.id, name));
    let rows = shown_rows(&start, range, page.limit() + 1, names.hidden).await?;
    let mut page = page_of(&start, rows, page.limit(), |key, value| {
        let name = record::branch::parse_key(&repository.id, key)?;
        let branch = BranchRecord::decode(value)?;
        Ok(BranchInfo { name, head: branch.head, last_activity: branch.moved_at(), is_protected: None })
    })?;
    date_by_heads(&start.snapshot, &repository, &mut page.items).await?;
    Ok(page)
}

/// Deletes a branch and its uncommitted changes, and returns its head. Its commits stay. The head is `None` if an earlier
/// release has completed the request.
#[boxed]
pub async fn delete_branch(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &BranchName,
    by: &RequestContext,
) -> Result<Option<CommitId>> {
    let request = by.of("delete branch", &[repository.as_str(), name.as_str()]);
    let gate = RefGate::new(context, scope, ChangeKind::DeleteBranch, [name.as_str(), ""], by);
    let write = ExclusiveWrite::new(context, repository, name);
    gate.retry(|| try_delete_branch(context, scope, &write, None, &request, &gate)).await
}

/// Like [`delete_branch`](delete_branch), for an idle branch that meets a condition.
///
/// # Errors
/// [`Code::ProtectedBranch`], [`Code::DirtyBranch`] and the error of the condition.
#[boxed]
pub async fn expire_branch(
    context: &Context,
    repository: &RepositoryName,
    name: &BranchName,
    condition: &dyn ExpiryCondition,
    by: &RequestContext,
) -> Result<Option<CommitId>> {
    let request = by.of("expire branch", &[repository.as_str(), name.as_str()]);
    let gate = RefGate::new(context, &SystemScope, ChangeKind::DeleteBranch, [name.as_str(), ""], by);
    let write = ExclusiveWrite::new(context, repository, name).with_locks();
    gate.retry(|| try_delete_branch(context, &SystemScope, &write, Some(condition), &request, &gate)).await
}

async fn try_delete_branch(
    context: &Context,
    scope: &dyn Scope,
    write: &ExclusiveWrite<'_>,
    expiry: Option<&dyn ExpiryCondition>,
    request: &Request<'_>,
    gate: &RefGate<'_>,
) -> Result<Attempt<Option<CommitId>>> {
    let BranchAddress { repository, branch: name } = &write.at;
    let mut txn = write.begin(request).await?;
    let repository = match request.open(context, &txn, repository).await? {
        Opened::Completed(answer) => return Ok(Attempt::Done(answer.commit().ok())),
        Opened::Writable(repository) => repository,
    };
    refuse_default_branch(&repository, name)?;
    let (branch, held) = write.hold(&mut txn, &repository).await?;
    // It may have become the default branch during a wait for locks. From now on, that conflicts with this transaction.
    let current = load_writable(context, &txn, &repository.name).await?;
    refuse_default_branch(&current, name)?;
    if let Some(guard) = guard_refs(context, scope, &txn, &current) {
        Box::pin(guard.check_deletion(name, &branch)).await?;
        Box::pin(check_discarded(context, scope, &current, name, &branch)).await?;
    }
    check_expected_head(scope, name.as_str(), branch.head)?;
    check_expected_changes(context, scope, &current.name, name, &[]).await?;
    if let Some(condition) = expiry {
        refuse_lasting(&txn, &current, name, &branch).await?;
        condition.check(&mut txn, &current, name, &branch).await?;
    }
    if let Attempt::LostRace(unchecked) = gate.admit(&mut txn, &current, [Some(branch.head), None]).await? {
        return Ok(Attempt::LostRace(unchecked));
    }
    let attributes_key = record::attributes::branch_key(&repository.id, name);
    let remains =
        BranchRemains { origin: branch.origin.clone(), attributes: load_row(&txn, &attributes_key).await? };
    held.seal(&mut *txn);
    let key = record::branch::key(&repository.id, name);
    context.drop_tokens(&mut *txn, &key, branch.tokens());
    txn.delete(key);
    txn.delete(attributes_key);
    let what = RefMove::new(RefEvent::BranchDeleted, name.as_str(), Some(branch.head), None);
    let action = if expiry.is_some() { ReflogAction::Expire } else { ReflogAction::Delete };
    let deleted = LoggedMove { remains: Some(remains), ..LoggedMove::of_branch(what, action, &branch) };
    request.log_move(context, &mut txn, &repository.id, deleted);
    Ok(request
        .finish(context, txn, Answer::Commit(branch.head), name.as_str())
        .await?
        .map(|()| Some(branch.head)))
}

/// Refuses a branch that must never expire. Reliable only in a transaction that holds its fence.
async fn refuse_lasting(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &BranchName,
    branch: &BranchRecord,
) -> Result<()> {
    if repository.protection.covers(name) {
        let message = format!("branch '{name}' is protected, and so does not expire");
        return Err(Error::new(Code::ProtectedBranch, name.as_str(), message));
    }
    if is_clean(reads, branch).await? { Ok(()) } else { Err(dirty(name)) }
}

/// Gives the branches whose last activity is not recorded the dates of their heads, in one read.
async fn date_by_heads(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    branches: &mut [BranchInfo],
) -> Result<()> {
    let undated: Vec<_> = branches.iter_mut().filter(|branch| branch.last_activity.is_none()).collect();
    if undated.is_empty() {
        return Ok(());
    }
    let keys: Vec<_> =
        undated.iter().map(|branch| record::commit::key(&repository.id, &branch.head)).collect();
    for (branch, row) in undated.into_iter().zip(reads.get_many(&keys).await?) {
        // A damaged commit must not hide the branches.
        let head = row.and_then(|row| record::commit::decode(&branch.head, &row).ok());
        branch.last_activity = head.map(|head| head.time);
    }
    Ok(())
}

/// Returns the first rows of visible branches.
async fn shown_rows(
    start: &PageStart,
    mut range: KeyRange,
    wanted: usize,
    hidden: bool,
) -> Result<Vec<(Bytes, Bytes)>> {
    let mut shown = Vec::new();
    loop {
        let rows = start.snapshot.scan(&range, ScanOptions::first(wanted)).await?;
        let last = rows.last().filter(|_| rows.len() == wanted).map(|(key, _)| key.clone());
        for (key, value) in rows {
            if hidden || !BranchRecord::decode(&value)?.hidden {
                shown.push((key, value));
            }
        }
        match last {
            Some(last) if shown.len() < wanted => range = range.after(&last),
            _ => break,
        }
    }
    shown.truncate(wanted);
    Ok(shown)
}
