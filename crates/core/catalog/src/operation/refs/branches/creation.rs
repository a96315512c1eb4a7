//! Creating branches, and restoring deleted ones.

use braid_boxed::boxed;
use braid_types::{
    BranchName, Code, CommitId, Error, Incarnation, MetarangeId, RefExpression, RefKind, RepositoryName,
    Result, TagName,
};
use futures::TryStreamExt;

use super::BranchInfo;
use crate::context::Context;
use crate::guards::checks::RefGate;
use crate::guards::gc::load_live_tree;
use crate::guards::ref_names::{name_taken, refuse_commit_id};
use crate::guards::refs::guard_refs;
use crate::guards::resolution::resolve_source;
use crate::model::request_context::RequestContext;
use crate::operation::read::digest::check_expected_head;
use crate::ports::checker::ChangeKind;
use crate::record::attributes::AttributesRecord;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::reflog::{BranchRemains, ReflogAction, ReflogRecord};
use crate::record::request::Answer;
use crate::record::{self, BranchOrigin, BranchRecord, RepositoryRecord, Row};
use crate::scope::Scope;
use crate::transaction::attempt::Attempt;
use crate::transaction::reflog::{LoggedMove, load_newest_date};
use crate::transaction::write::{Opened, Request};
use crate::view::{Reads, scan_rows};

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
    request: &Request<'_>,
    gate: &RefGate<'_>,
) -> Result<Attempt<CommitId>> {
    let reference = match source {
        Source::Ref { reference, .. } => Some(reference),
        Source::Deleted => None,
    };
    let (mut txn, repository, _lane) =
        match context.begin_new_ref(request, repository, name.as_str(), reference).await? {
            Attempt::Done((txn, Opened::Writable(repository), lane)) => (txn, repository, lane),
            Attempt::Done((_, Opened::Completed(answer), _)) => return answer.commit().map(Attempt::Done),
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
    let created = request.finish(context, txn, Answer::Commit(head), name.as_str()).await?;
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
