//! Creating, reading, listing, deleting and restoring branches.

use braid_boxed::boxed;
use braid_kv::{KeyRange, Prefetch, ScanOptions};
use braid_types::{
    BranchName, Code, CommitId, Error, Incarnation, MetarangeId, RefExpression, RefKind, RepositoryName,
    Result, TagName, Time,
};
use bytes::Bytes;
use futures::TryStreamExt;

use super::repositories::refuse_default_branch;
use crate::context::Context;
use crate::guards::checks::RefGate;
use crate::guards::gc::load_live_tree;
use crate::guards::ref_names::{name_taken, refuse_commit_id};
use crate::guards::refs::guard_refs;
use crate::guards::resolution::resolve_source;
use crate::model::branch_address::BranchAddress;
use crate::model::request_context::RequestContext;
use crate::operation::read::digest::{check_expected_changes, check_expected_head};
use crate::operation::structure::reset::check_discarded;
use crate::ports::checker::ChangeKind;
use crate::record::attributes::AttributesRecord;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::reflog::{BranchRemains, ReflogAction, ReflogRecord};
use crate::record::request::StoredRequestResult;
use crate::record::{self, BranchOrigin, BranchRecord, RepositoryRecord, Row};
use crate::scope::{Scope, SystemScope};
use crate::transaction::attempt::Attempt;
use crate::transaction::branch_state::{build_dirty_branch_error, is_clean};
use crate::transaction::load::{load_branch, load_repository, load_row, load_writable};
use crate::transaction::page::{NameFilter, Page, PageRequest, PageStart, page_of};
use crate::transaction::reflog::{LoggedMove, load_newest_date};
use crate::transaction::whole_fence::ExclusiveWrite;
use crate::transaction::write::{AttemptStart, RequestTransaction, WriteRequest};
use crate::view::{Reads, scan_rows};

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
        txn: &mut RequestTransaction,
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
    names: impl Into<NameFilter<'_>> + Send,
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

/// Like [`delete_branch`], for an idle branch that meets a condition.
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
    request: &WriteRequest<'_>,
    gate: &RefGate<'_>,
) -> Result<Attempt<Option<CommitId>>> {
    let BranchAddress { repository, branch: name } = &write.at;
    let mut txn = write.begin(request).await?;
    let repository = match request.open(context, &txn, repository).await? {
        AttemptStart::Completed(answer) => return Ok(Attempt::Done(answer.commit().ok())),
        AttemptStart::Writable(repository) => repository,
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
        .finish(context, txn, StoredRequestResult::Commit(branch.head), name.as_str())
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
    if is_clean(reads, branch).await? { Ok(()) } else { Err(build_dirty_branch_error(name)) }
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

// Creating branches, and restoring deleted ones.

/// What a new branch is created from.
#[derive(Clone, Copy)]
enum Source<'a> {
    Ref {
        reference: &'a RefExpression,
        hidden: bool,
    },
    /// The branch that had its name last.
    Deleted,
}

/// What a new branch gets from its source.
struct Inheritance {
    action: ReflogAction,
    head: CommitId,
    hidden: bool,
    origin: Option<BranchOrigin>,
    attributes: Option<AttributesRecord>,
}

/// Creates a branch at the commit that `source` names.
#[boxed]
pub async fn create_branch(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &BranchName,
    source: &RefExpression,
    by: &RequestContext,
) -> Result<BranchInfo> {
    make_branch(context, scope, repository, name, source, false, by).await
}

/// Like `create_branch`, but a `hidden` branch is listed only on request.
#[boxed]
pub async fn make_branch(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &BranchName,
    source: &RefExpression,
    hidden: bool,
    by: &RequestContext,
) -> Result<BranchInfo> {
    let what = if hidden { "create hidden branch" } else { "create branch" };
    let request = by.of(what, &[repository.as_str(), name.as_str(), source.text()]);
    let gate = RefGate::new(context, scope, ChangeKind::CreateBranch, [name.as_str(), source.text()], by);
    let source = Source::Ref { reference: source, hidden };
    let head =
        gate.retry(|| try_create_branch(context, scope, repository, name, source, &request, &gate)).await?;
    Ok(BranchInfo { name: name.clone(), head, last_activity: None, is_protected: None })
}

/// Creates a deleted branch again, at its last head and with its attributes.
///
/// # Errors
/// [`Code::BranchNotFound`] if the reflog has no such deletion, and the errors of creating a branch.
#[boxed]
pub async fn restore_branch(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &BranchName,
    by: &RequestContext,
) -> Result<BranchInfo> {
    let request = by.of("restore branch", &[repository.as_str(), name.as_str()]);
    let gate = RefGate::new(context, scope, ChangeKind::CreateBranch, [name.as_str(), ""], by);
    let head = gate
        .retry(|| try_create_branch(context, scope, repository, name, Source::Deleted, &request, &gate))
        .await?;
    Ok(BranchInfo { name: name.clone(), head, last_activity: None, is_protected: None })
}

async fn try_create_branch(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &BranchName,
    source: Source<'_>,
    request: &WriteRequest<'_>,
    gate: &RefGate<'_>,
) -> Result<Attempt<CommitId>> {
    let reference = match source {
        Source::Ref { reference, .. } => Some(reference),
        Source::Deleted => None,
    };
    let (mut txn, repository, _lane) = match context
        .begin_new_ref(request, repository, name.as_str(), reference)
        .await?
    {
        Attempt::Done((txn, AttemptStart::Writable(repository), lane)) => (txn, repository, lane),
        Attempt::Done((_, AttemptStart::Completed(answer), _)) => return answer.commit().map(Attempt::Done),
        Attempt::LostRace(lost) => return Ok(Attempt::LostRace(lost)),
    };
    let moved = load_newest_date(&txn, &repository.id, name.as_str()).await?;
    // The commit needs no lock: deleting it, or its data, requires the fence.
    let Inheritance { action, head, hidden, origin, attributes } = match source {
        Source::Ref { reference, hidden } => {
            let found =
                resolve_source(context, scope, &txn, &repository, reference).await?.published(reference)?;
            let head = gate.passed_commit().unwrap_or(found.commit);
            if let Some((name, record)) = &found.branch {
                context.hints().note(&repository, name, record);
            }
            let mut origin = None;
            if let Some(guard) = guard_refs(context, scope, &txn, &repository) {
                Box::pin(guard.check_source(reference, head, name.as_str())).await?;
                origin = guard.origin(&request.by().principal, name, &found, hidden);
            }
            refuse_taken_name(&txn, &repository, name).await?;
            Inheritance { action: ReflogAction::Create, head, hidden, origin, attributes: None }
        }
        Source::Deleted => {
            refuse_taken_name(&txn, &repository, name).await?;
            let deleted = Box::pin(Inheritance::of_deleted(&txn, &repository, name)).await?;
            if let Some(guard) = guard_refs(context, scope, &txn, &repository) {
                let id = RefExpression::parse(&deleted.head.to_hex())?;
                Box::pin(guard.check_source(&id, deleted.head, name.as_str())).await?;
            }
            check_expected_head(scope, name.as_str(), deleted.head)?;
            deleted
        }
    };
    // A concurrent creation of a tag of this name locks the branch's key, so one of the two conflicts.
    let mut record =
        BranchRecord { hidden, origin, moved, ..prepare_branch(context, &txn, &repository, head).await? };
    if let Attempt::LostRace(unchecked) = gate.admit(&mut txn, &repository, [None, Some(head)]).await? {
        return Ok(Attempt::LostRace(unchecked));
    }
    let what = RefMove::new(RefEvent::BranchCreated, name.as_str(), None, Some(head));
    record.moved = Some(request.log_move(
        context,
        &mut txn,
        &repository.id,
        LoggedMove::of_branch(what, action, &record),
    ));
    txn.insert(record::branch::key(&repository.id, name), record.encode());
    if let Some(attributes) = attributes {
        txn.put(record::attributes::branch_key(&repository.id, name), attributes.to_row());
    }
    let created = request.finish(context, txn, StoredRequestResult::Commit(head), name.as_str()).await?;
    if !created.is_done() {
        context.change_lanes(&repository);
    }
    Ok(created.map(|()| {
        context.hints().note(&repository, name, &record);
        head
    }))
}

async fn prepare_branch(
    context: &Context,
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    head: CommitId,
) -> Result<BranchRecord> {
    let base = load_live_tree(context, reads, repository, &head).await?;
    Ok(build_branch_record(context, head, base))
}

/// Returns the record of a new branch without staged changes, whose head has the tree `base`.
pub fn build_branch_record(context: &Context, head: CommitId, base: Option<MetarangeId>) -> BranchRecord {
    BranchRecord {
        incarnation: Incarnation::random(context.random()),
        head,
        base,
        sealed: Vec::new(),
        last_layer: 0,
        hot_paths: Vec::new(),
        open: context.fresh_layer(),
        hidden: false,
        origin: None,
        reset_at: None,
        moved: None,
    }
}

impl Inheritance {
    /// Loads what the last branch of a free name had. Its origin stays, so restoring gives no one its creator's permissions.
    async fn of_deleted(reads: &dyn Reads, repository: &RepositoryRecord, name: &BranchName) -> Result<Self> {
        // A tag may have had the name since.
        let mut rows = scan_rows(reads, record::reflog::ref_range(&repository.id, name.as_str()));
        while let Some((_, row)) = rows.try_next().await? {
            let ReflogRecord { entry, remains, .. } = ReflogRecord::decode(&row)?;
            if entry.kind == RefKind::Branch {
                let (Some(head), Some(BranchRemains { origin, attributes })) = (entry.before, remains) else {
                    break;
                };
                return Ok(Self {
                    action: ReflogAction::Restore,
                    head,
                    hidden: entry.is_hidden,
                    origin,
                    attributes,
                });
            }
        }
        let message = format!(
            "the reflog of repository '{}' has no deletion of a branch '{name}': if you know its commit, create the branch there",
            repository.name
        );
        Err(Error::new(Code::BranchNotFound, name.as_str(), message))
    }
}

async fn refuse_taken_name(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &BranchName,
) -> Result<()> {
    if reads.get(&record::branch::key(&repository.id, name)).await?.is_some() {
        let message = format!("repository '{}' already has a branch '{name}'", repository.name);
        return Err(Error::new(Code::BranchExists, name.as_str(), message));
    }
    if let Ok(tag) = TagName::new(name.as_str())
        && reads.get(&record::tag::key(&repository.id, &tag)).await?.is_some()
    {
        return Err(name_taken(name.as_str(), "tag"));
    }
    refuse_commit_id(reads, repository, name.as_str()).await
}
