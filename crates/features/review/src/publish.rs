//! Previews: the commit that a change would make.

use braid_boxed::boxed;
use braid_catalog::extend::{HeadUpdate, Pick, Rollback, digest_changes};
use braid_catalog::{
    Catalog, ExpectedBranchState, MergeRequest, PickRequest, PromoteRequest, RequestContext, RollbackRequest,
    Scope, get_commit_at, get_repository, load_created_commit,
};
use braid_service::extend::{
    PathVisibility, Permissions, TakenHead, convert, warn_of_merge, warn_of_uncommitted, warn_of_unwritable,
};
use braid_service::{Caller, Reply, Service};
use braid_types::{Code, CommitId, Error, RepositoryName, Result};
use braid_wire::{self as wire, HeadChange};

use crate::checks::ChangedFiles;
use crate::checks::changed_files::open_proposed_files;
use crate::pulls::handlers::{authorize_pull_merge, merge_pull};
use crate::pulls::merge::build_pull_step;
use crate::pulls::{MergePull, get_pull};

/// A change whose result is to be shown.
#[derive(Debug, Clone)]
pub(crate) enum Preview {
    /// A merge.
    Merge(MergeRequest),
    /// The merge of a pull request.
    MergePull(MergePull),
    /// A revert.
    Revert(PickRequest),
    /// A cherry-pick.
    CherryPick(PickRequest),
    /// A rollback.
    Rollback(RollbackRequest),
    /// The promotion of a directory.
    Promote(PromoteRequest),
}

/// Prepares the commit that a change would make, and changes no ref. It can be read by its id for two hours.
///
/// # Errors
/// Those of the change, except that its checks do not run.
#[boxed]
pub(crate) async fn prepare_preview(
    catalog: &Catalog,
    scope: &dyn Scope,
    repository: &RepositoryName,
    change: Preview,
    by: &RequestContext,
) -> Result<CommitId> {
    let update: Box<dyn HeadUpdate> = match change {
        Preview::Merge(merge) => Box::new(merge),
        Preview::MergePull(merge) => Box::new(build_pull_step(catalog, repository, &merge).await?),
        Preview::Revert(pick) => Box::new(Pick::revert(pick)),
        Preview::CherryPick(pick) => Box::new(Pick::cherry_pick(pick)),
        Preview::Rollback(rollback) => Box::new(Rollback::new(rollback)),
        Preview::Promote(promote) => Box::new(promote),
    };
    Box::pin(catalog.heads.preview(scope, repository, update, by)).await
}

/// Makes a change if the refs are in the expected state. The change is handled as a request of its own kind.
pub(crate) fn publish<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::Publish,
) -> Reply<'a, wire::CommitInfo> {
    Box::pin(async move {
        let caller = &expecting(caller, vec![request.expected]);
        match request.change {
            HeadChange::Commit(commit) => service.commit(caller, commit).await,
            HeadChange::CommitPaths(commit) => service.commit_paths(caller, commit).await,
            HeadChange::Revert(revert) => service.revert(caller, revert).await,
            HeadChange::CherryPick(pick) => service.cherry_pick(caller, pick).await,
            HeadChange::Rollback(rollback) => service.rollback(caller, rollback).await,
            HeadChange::Merge(merge) => service.merge(caller, merge).await,
            HeadChange::Promote(promote) => service.promote(caller, promote).await,
            HeadChange::MergePullRequest(merge) => Ok(merge_pull(service, caller, merge).await?.1),
        }
    })
}

/// Applies a commit set if the refs are in the expected state.
pub(crate) fn publish_set<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::PublishSet,
) -> Reply<'a, Vec<wire::CommitInfo>> {
    Box::pin(async move {
        let wire::PublishSet { members, expected, .. } = request;
        if expected.len() != members.len() {
            let (states, members) = (expected.len(), members.len());
            let message =
                format!("there are {states} expected states for {members} members: give one for each");
            return Err(Error::new(Code::InvalidArgument, "expected", message));
        }
        service.commit_set(&expecting(caller, expected), wire::CommitSet { members }).await
    })
}

/// Returns the commit that a merge, a promotion, a revert, a rollback or a cherry-pick would make.
pub(crate) async fn preview(
    service: &Service,
    caller: &Caller,
    request: wire::Preview,
) -> Result<wire::CommitInfo, Error> {
    let (repository, by) = (request.repository().parse()?, service.request_context(caller, None));
    let mut head = match &request.change {
        HeadChange::Merge(merge) => TakenHead::of(&repository, &merge.source, "merge"),
        HeadChange::Promote(promote) => TakenHead::of_promotion(promote),
        HeadChange::Rollback(rollback) => TakenHead::of(&repository, &rollback.reference, "rollback"),
        _ => None,
    };
    let change = match request.change {
        HeadChange::Merge(merge) => Preview::Merge(convert::merge_request(merge, &by.principal)),
        HeadChange::Promote(promote) => Preview::Promote(convert::promote(promote, &by.principal)),
        HeadChange::Revert(revert) => Preview::Revert(convert::revert(revert, &by.principal)),
        HeadChange::CherryPick(pick) => Preview::CherryPick(convert::cherry_pick(pick, &by.principal)),
        HeadChange::Rollback(rollback) => Preview::Rollback(convert::rollback(rollback, &by.principal)),
        HeadChange::MergePullRequest(merge) => {
            Preview::MergePull(authorize_pull_merge(service, caller, merge, &by.principal).await?)
        }
        HeadChange::Commit(_) | HeadChange::CommitPaths(_) => {
            let message = "a commit has no preview: list the branch's uncommitted changes";
            return Err(Error::new(Code::InvalidArgument, "change", message));
        }
    };
    let branch = match &change {
        Preview::Merge(merge) => merge.destination.clone(),
        Preview::Revert(pick) | Preview::CherryPick(pick) => pick.branch.clone(),
        Preview::Rollback(rollback) => rollback.branch.clone(),
        Preview::Promote(promote) => promote.destination.clone(),
        Preview::MergePull(merge) => {
            let pull = get_pull(&service.catalog, &repository, merge.id).await?;
            head = Some(TakenHead::branch(&repository, pull.source, "merge"));
            pull.destination
        }
    };
    let scope = expecting(caller, request.expected.into_iter().collect());
    let id = warn_of_uncommitted(
        service,
        caller,
        head,
        prepare_preview(&service.catalog, &scope, &repository, change, &by),
    )
    .await?;
    let commit = convert::commit(id, &*load_created_commit(&service.catalog, &repository, id).await?);
    warn_of_merge(service, caller, &repository, &branch, &commit).await;
    Ok(commit)
}

/// Returns the commits of two refs, and whether the caller can see all that the source changes.
pub(crate) async fn compare_refs(
    service: &Service,
    caller: &Caller,
    wire::CompareRefs { repository, source, destination, two_dot, .. }: wire::CompareRefs,
) -> Result<wire::Comparison, Error> {
    let visibility =
        PathVisibility::new(&caller.principal.rights, &repository, &[source.base(), destination.base()], "");
    let onto = get_commit_at(&service.catalog, caller, &repository, &destination).await?.0;
    let head = get_commit_at(&service.catalog, caller, &repository, &source).await?.0;
    let has_hidden_changes = !visibility.is_all() && {
        let repository = get_repository(&service.catalog, &repository).await?;
        let files = match two_dot {
            true => ChangedFiles::between(&service.catalog, &repository, [Some(onto), Some(head)]).await?,
            false => open_proposed_files(service, &repository, onto, head).await?,
        };
        !files.are_shown_by(&visibility, None).await?
    };
    Ok(wire::Comparison::new(head, onto, has_hidden_changes))
}

/// Returns a digest of the uncommitted changes that the caller may list.
pub(crate) async fn get_changes_digest(
    service: &Service,
    caller: &Caller,
    wire::GetChangesDigest { repository, branch, paths, limit, .. }: wire::GetChangesDigest,
) -> Result<wire::ChangesDigest, Error> {
    let visible = PathVisibility::new(&caller.principal.rights, &repository, &[branch.as_str()], "").visible;
    let limit = limit.map_or(u64::MAX, u64::from);
    let found =
        digest_changes(&service.catalog, caller, &visible, &repository, &branch, &paths, limit).await?;
    warn_of_unwritable(service, caller, &repository, &branch).await;
    Ok(found.map(|found| wire::ChangesDigest::new(found.to_hex(), found.count)).unwrap_or_default())
}

fn expecting(caller: &Caller, states: Vec<wire::ExpectedState>) -> Caller {
    let expected = |state: wire::ExpectedState| ExpectedBranchState {
        head: state.head_commit_id,
        source: state.source_commit_id,
        changes: state.changes_digest,
    };
    let mut expected: Vec<_> = states.into_iter().map(expected).collect();
    // A merge that expects nothing can be passed to the owner of a busy branch.
    if expected.iter().all(|state| *state == ExpectedBranchState::default()) {
        expected.clear();
    }
    Caller { expected, ..caller.clone() }
}
