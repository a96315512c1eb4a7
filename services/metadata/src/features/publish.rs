//! Changes that name the state which they expect, their previews, and what a reviewer needs to name that state.

use braid_catalog::{Expected, Preview};
use braid_types::{Code, Error};
use braid_wire::{self as wire, HeadChange};

use crate::call::{Reply, call};
use crate::convert;
use crate::features::checks::ChangedFiles;
use crate::operation::left_out::TakenHead;
use crate::permissions::{Permissions, Sight};
use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Makes a change if the refs are in the expected state. The change is handled as a request of its own kind.
    pub fn publish<'a>(&'a self, caller: &'a Caller, request: wire::Publish) -> Reply<'a, wire::CommitInfo> {
        Box::pin(async move {
            let caller = &expecting(caller, vec![request.expected]);
            match request.change {
                HeadChange::Commit(commit) => self.commit(caller, commit).await,
                HeadChange::CommitPaths(commit) => self.commit_paths(caller, commit).await,
                HeadChange::Revert(revert) => self.revert(caller, revert).await,
                HeadChange::CherryPick(pick) => self.cherry_pick(caller, pick).await,
                HeadChange::Rollback(rollback) => self.rollback(caller, rollback).await,
                HeadChange::Merge(merge) => self.merge(caller, merge).await,
                HeadChange::Promote(promote) => self.promote(caller, promote).await,
                HeadChange::MergePullRequest(merge) => Ok(self.merge_pull(caller, merge).await?.1),
            }
        })
    }

    /// Applies a commit set if the refs are in the expected state.
    pub fn publish_set<'a>(
        &'a self,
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
            self.commit_set(&expecting(caller, expected), wire::CommitSet { members }).await
        })
    }

    /// Returns the commit that a merge, a promotion, a revert, a rollback or a cherry-pick would make.
    pub fn preview<'a>(&'a self, caller: &'a Caller, request: wire::Preview) -> Reply<'a, wire::CommitInfo> {
        let call = call!(PREVIEW, request.repository());
        let handle = move |request: wire::Preview| async move {
            let (repository, by) = (request.repository().parse()?, self.request_context(caller, None));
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
                HeadChange::CherryPick(pick) => {
                    Preview::CherryPick(convert::cherry_pick(pick, &by.principal))
                }
                HeadChange::Rollback(rollback) => {
                    Preview::Rollback(convert::rollback(rollback, &by.principal))
                }
                HeadChange::MergePullRequest(merge) => {
                    Preview::MergePull(self.allowed_merge(caller, merge, &by.principal).await?)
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
                    let pull = self.catalog.pull(&repository, merge.id).await?;
                    head = Some(TakenHead::branch(&repository, pull.source, "merge"));
                    pull.destination
                }
            };
            let catalog = self.guarded(&expecting(caller, request.expected.into_iter().collect()));
            let id = self.taking_heads(caller, head, catalog.preview(&repository, change, &by)).await?;
            let commit = convert::commit(id, &*self.catalog.created_commit(&repository, id).await?);
            self.warn_of_merge(caller, &repository, &branch, &commit).await;
            Ok(commit)
        };
        self.read(caller, call, request, handle)
    }

    /// Returns the commits of two refs, and whether the caller can see all that the source changes.
    pub fn compare_refs<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::CompareRefs,
    ) -> Reply<'a, wire::Comparison> {
        let call = call!(COMPARE_REFS, request.repository).scan();
        let handle = move |wire::CompareRefs { repository, source, destination, two_dot, .. }| async move {
            let sight =
                Sight::new(&caller.principal.rights, &repository, &[source.base(), destination.base()], "");
            let onto = self.catalog.commit_at(&repository, &destination).await?.0;
            let head = self.catalog.commit_at(&repository, &source).await?.0;
            let has_hidden_changes = !sight.is_all() && {
                let repository = self.catalog.repository(&repository).await?;
                let files = match two_dot {
                    true => {
                        ChangedFiles::between(&self.catalog, &repository, [Some(onto), Some(head)]).await?
                    }
                    false => self.proposed_files(&repository, onto, head).await?,
                };
                !files.are_shown_by(&sight, None).await?
            };
            Ok(wire::Comparison::new(head, onto, has_hidden_changes))
        };
        self.read(caller, call, request, handle)
    }

    /// Returns a digest of the uncommitted changes that the caller may list.
    pub fn get_changes_digest<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetChangesDigest,
    ) -> Reply<'a, wire::ChangesDigest> {
        let call = call!(GET_CHANGES_DIGEST, request.repository).scan();
        let handle = move |wire::GetChangesDigest { repository, branch, paths, limit, .. }| async move {
            let visible = Sight::new(&caller.principal.rights, &repository, &[branch.as_str()], "").visible;
            let limit = limit.map_or(u64::MAX, u64::from);
            let found =
                self.catalog.showing(visible).digest_changes(&repository, &branch, &paths, limit).await?;
            self.warn_of_unwritable(caller, &repository, &branch).await;
            Ok(found.map(|found| wire::ChangesDigest::new(found.to_hex(), found.count)).unwrap_or_default())
        };
        self.read(caller, call, request, handle)
    }
}

fn expecting(caller: &Caller, states: Vec<wire::ExpectedState>) -> Caller {
    let expected = |state: wire::ExpectedState| Expected {
        head: state.head_commit_id,
        source: state.source_commit_id,
        changes: state.changes_digest,
    };
    let mut expected: Vec<_> = states.into_iter().map(expected).collect();
    // A merge that expects nothing can be passed to the owner of a busy branch.
    if expected.iter().all(|state| *state == Expected::default()) {
        expected.clear();
    }
    Caller { expected, ..caller.clone() }
}
