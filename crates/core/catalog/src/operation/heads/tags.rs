//! Creating, reading, listing and deleting tags.

use braid_boxed::boxed;
use braid_kv::{Mode, Prefetch, ScanOptions, Transaction};
use braid_types::{
    BranchName, Code, CommitId, Error, IdentityHasher, RefExpression, RepositoryName, Result, TagName,
};
use bytes::Bytes;
use futures::future::try_join;
use parking_lot::Mutex;

use super::head_update::HeadUpdate;
use super::plan::{PublishPlan, StepContext};
use crate::context::Context;
use crate::guards::checks::RefGate;
use crate::guards::gc::refuse_expired;
use crate::guards::ref_names::{name_taken, refuse_commit_id};
use crate::guards::refs::guard_refs;
use crate::guards::resolution::resolve_source;
use crate::model::request_context::RequestContext;
use crate::operation::read::digest::check_expected_head;
use crate::ports::checker::ChangeKind;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::reflog::ReflogAction;
use crate::record::request::StoredRequestResult;
use crate::record::{self, RepositoryRecord};
use crate::scope::Scope;
use crate::transaction::attempt::{Attempt, build_lost_race_error, repeat_if_unknown, retry};
use crate::transaction::load::load_repository;
use crate::transaction::page::{NameFilter, Page, PageRequest, PageStart, page_of};
use crate::transaction::reflog::{LoggedMove, load_newest_date, newest_entry_scan};
use crate::transaction::write::{AttemptStart, WriteRequest};
use crate::view::Reads;

/// A tag as a caller sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TagInfo {
    /// Its name.
    pub name: TagName,
    /// The commit that it names.
    pub commit: CommitId,
}

/// Creates a tag for the commit that `target` names.
#[boxed]
pub async fn create_tag(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &TagName,
    target: &RefExpression,
    by: &RequestContext,
) -> Result<TagInfo> {
    let request = by.of("create tag", &[repository.as_str(), name.as_str(), target.text()]);
    let gate = RefGate::new(context, scope, ChangeKind::CreateTag, [name.as_str(), target.text()], by);
    let commit =
        gate.retry(|| try_create_tag(context, scope, repository, name, target, &request, &gate)).await?;
    Ok(TagInfo { name: name.clone(), commit })
}

async fn try_create_tag(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &TagName,
    target: &RefExpression,
    request: &WriteRequest<'_>,
    gate: &RefGate<'_>,
) -> Result<Attempt<CommitId>> {
    let (mut txn, repository, _lane) = match context
        .begin_new_ref(request, repository, name.as_str(), Some(target))
        .await?
    {
        Attempt::Done((txn, AttemptStart::Writable(repository), lane)) => (txn, repository, lane),
        Attempt::Done((_, AttemptStart::Completed(answer), _)) => return answer.commit().map(Attempt::Done),
        Attempt::LostRace(lost) => return Ok(Attempt::LostRace(lost)),
    };
    let commit = resolve_source(context, scope, &txn, &repository, target).await?.published(target)?.commit;
    let commit = gate.passed_commit().unwrap_or(commit);
    if let Some(guard) = guard_refs(context, scope, &txn, &repository) {
        Box::pin(guard.check_source(target, commit, name.as_str())).await?;
    }
    refuse_expired(&txn, &repository, &commit).await?;
    let ((), previous) = try_join(
        refuse_taken_name(&txn, &repository, name),
        load_newest_date(&txn, &repository.id, name.as_str()),
    )
    .await?;
    if let Attempt::LostRace(unchecked) = gate.admit(&mut txn, &repository, [None, Some(commit)]).await? {
        return Ok(Attempt::LostRace(unchecked));
    }
    keep_from_branches(&mut *txn, &repository, name);
    txn.insert(record::tag::key(&repository.id, name), record::tag::encode(&commit));
    let what = RefMove::new(RefEvent::TagCreated, name.as_str(), None, Some(commit));
    request.log_move(
        context,
        &mut txn,
        &repository.id,
        LoggedMove::of_tag(what, ReflogAction::Create, previous),
    );
    let created = request.finish(context, txn, StoredRequestResult::Commit(commit), name.as_str()).await?;
    if !created.is_done() {
        context.change_lanes(&repository);
    }
    Ok(created.map(|()| commit))
}

/// Returns the tag of this name.
#[boxed]
pub async fn get_tag(context: &Context, repository: &RepositoryName, name: &TagName) -> Result<TagInfo> {
    let row = |known: &RepositoryRecord| Prefetch::keys([record::tag::key(&known.id, name)]);
    let snapshot = context.repository_snapshot(repository, row).await?;
    let repository = load_repository(&snapshot, repository).await?;
    let bytes = snapshot.get(&record::tag::key(&repository.id, name)).await?;
    let commit = record::tag::decode(&bytes.ok_or_else(|| no_tag(&repository, name))?)?;
    Ok(TagInfo { name: name.clone(), commit })
}

/// Lists the tags whose names begin with `prefix`, ordered by name.
pub async fn list_tags(
    context: &Context,
    repository: &RepositoryName,
    names: impl Into<NameFilter<'_>> + Send,
    page: &PageRequest,
) -> Result<Page<TagInfo>> {
    let names = names.into();
    let start = PageStart::open(context, page, &["tags", repository.as_str(), names.prefix]).await?;
    let repository = load_repository(&start.snapshot, repository).await?;
    let all = record::tag::range(&repository.id, names.prefix);
    let range = start.range(all, names.after, |name| record::tag::key_of(&repository.id, name));
    let rows = start.snapshot.scan(&range, ScanOptions::first(page.limit() + 1)).await?;
    page_of(&start, rows, page.limit(), |key, value| {
        let name = record::tag::parse_key(&repository.id, key)?;
        Ok(TagInfo { name, commit: record::tag::decode(value)? })
    })
}

/// Deletes a tag, and returns its commit, which stays. That is `None` if an earlier release has completed the request.
///
/// It first suspends the tag's leases and waits them out, so no process serves the tag once it is deleted.
#[boxed]
pub async fn delete_tag(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    name: &TagName,
    by: &RequestContext,
) -> Result<Option<CommitId>> {
    let request = by.of("delete tag", &[repository.as_str(), name.as_str()]);
    let gate = RefGate::new(context, scope, ChangeKind::DeleteTag, [name.as_str(), ""], by);
    let rows = |known: &RepositoryRecord| {
        Prefetch::keys([record::tag::key(&known.id, name)])
            .scans([newest_entry_scan(&known.id, name.as_str())])
    };
    let waited = &Mutex::new(None);
    gate.retry(|| async {
        let mut txn = context.begin_request(Mode::Optimistic, &request, repository, rows).await?;
        let repository = match request.open(context, &txn, repository).await? {
            AttemptStart::Completed(answer) => return Ok(Attempt::Done(answer.commit().ok())),
            AttemptStart::Writable(repository) => repository,
        };
        let key = record::tag::key(&repository.id, name);
        let found = txn.get(&key).await?.ok_or_else(|| no_tag(&repository, name))?;
        let previous = load_newest_date(&txn, &repository.id, name.as_str()).await?;
        let commit = record::tag::decode(&found)?;
        check_expected_head(scope, name.as_str(), commit)?;
        if let Attempt::LostRace(unchecked) = gate.admit(&mut txn, &repository, [Some(commit), None]).await? {
            return Ok(Attempt::LostRace(unchecked));
        }
        let suspension = record::tag::decode_suspension(&found)?;
        if context.read_leases.are_granted() && (suspension.is_none() || suspension != *waited.lock()) {
            drop(txn);
            let suspension = wait_out_tag(context, &key).await?;
            *waited.lock() = suspension;
            return Ok(Attempt::LostRace(build_lost_race_error(name.as_str())));
        }
        txn.delete(key);
        let what = RefMove::new(RefEvent::TagDeleted, name.as_str(), Some(commit), None);
        request.log_move(
            context,
            &mut txn,
            &repository.id,
            LoggedMove::of_tag(what, ReflogAction::Delete, previous),
        );
        Ok(request
            .finish(context, txn, StoredRequestResult::Commit(commit), name.as_str())
            .await?
            .map(|()| Some(commit)))
    })
    .await
}

/// Suspends the leases of the tag with this key, and waits until they have ended. Returns the suspension, unless the tag is gone.
#[boxed]
async fn wait_out_tag(context: &Context, key: &Bytes) -> Result<Option<u64>> {
    let suspension = retry(context, || async {
        let mut txn = context.begin_write_with(Mode::Optimistic, Prefetch::keys([key.clone()])).await?;
        let Some(row) = txn.get(key).await? else { return Ok(Attempt::Done(None)) };
        let suspension = record::tag::decode_suspension(&row)?
            .unwrap_or_else(|| u64::from_be_bytes(context.random().bytes()));
        txn.put(key.clone(), record::tag::encode_suspended(&record::tag::decode(&row)?, suspension));
        Ok(repeat_if_unknown(txn.finish("the tag").await)?.map(|()| Some(suspension)))
    })
    .await?;
    context.read_leases.wait_out().await;
    Ok(suspension)
}

/// A tag to create, possibly on a commit of an earlier step.
#[derive(Debug)]
pub(crate) struct NewTag {
    pub(crate) name: TagName,
    pub(crate) reference: RefExpression,
}

#[boxed]
impl HeadUpdate for NewTag {
    fn branch(&self) -> Option<&BranchName> {
        None
    }

    fn kind(&self) -> ChangeKind {
        ChangeKind::CreateTag
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let names = ["tag", self.name.as_str(), self.reference.text(), repository.as_str()];
        IdentityHasher::new().strings(&names)
    }

    async fn plan(&self, plan: &mut PublishPlan<'_>, step: StepContext<'_>) -> Result<CommitId> {
        let found =
            resolve_source(plan.context, step.scope, &plan.draft, step.repository, &self.reference).await?;
        let commit = found.published(&self.reference)?.commit;
        if let Some(guard) = plan.ref_guard(step) {
            Box::pin(guard.check_source(&self.reference, commit, self.name.as_str())).await?;
        }
        refuse_expired(&plan.draft, step.repository, &commit).await?;
        refuse_taken_name(&plan.draft, step.repository, &self.name).await?;
        plan.add_tag(step, &self.name, commit);
        Ok(commit)
    }
}

fn no_tag(repository: &RepositoryRecord, name: &TagName) -> Error {
    Error::new(
        Code::TagNotFound,
        name.as_str(),
        format!("repository '{}' has no tag '{name}'", repository.name),
    )
}

/// Makes the creation of a tag conflict with a concurrent creation of a branch of the same name.
pub(crate) fn keep_from_branches(txn: &mut dyn Transaction, repository: &RepositoryRecord, name: &TagName) {
    if let Ok(branch) = BranchName::new(name.as_str()) {
        txn.lock(record::branch::key(&repository.id, &branch));
    }
}

pub(crate) async fn refuse_taken_name(
    reads: &dyn Reads,
    repository: &RepositoryRecord,
    name: &TagName,
) -> Result<()> {
    if reads.get(&record::tag::key(&repository.id, name)).await?.is_some() {
        let message = format!("repository '{}' already has a tag '{name}'", repository.name);
        return Err(Error::new(Code::TagExists, name.as_str(), message));
    }
    if let Ok(branch) = BranchName::new(name.as_str())
        && reads.get(&record::branch::key(&repository.id, &branch)).await?.is_some()
    {
        return Err(name_taken(name.as_str(), "branch"));
    }
    refuse_commit_id(reads, repository, name.as_str()).await
}
