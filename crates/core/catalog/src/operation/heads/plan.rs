//! Plans: branch updates that are computed step by step on one snapshot and published in one transaction.
//!
//! | word | meaning |
//! |---|---|
//! | step | one [`HeadUpdate`](crate::operation::heads::head_update::HeadUpdate): each sees what the steps before it left |
//! | course | what is to become of one branch: from the record that was found to the one that is planned |
//! | foreign | of a course: readers of the branch see something else after it, so it needs the fence and a clean branch |
//!
//! A failed step leaves the plan unchanged. Trees are written during planning ([`TreeUploads`]), so publishing
//! writes only records.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_kv::Snapshot;
use braid_tree::{RangeStore, TreeId};
use braid_types::{BranchName, Commit, CommitId, RepositoryId, RepositoryName, Result, TagName};
use bytes::Bytes;

use super::commit_job::AwaitedJob;
use super::tree_files::TreeUploads;
use crate::context::Context;
use crate::graph::{Commits, Fork, KnownAncestors};
use crate::guards::packed::find_fork;
use crate::model::expected::ExpectedBranchState;
use crate::model::protection::dirty_and_protected;
use crate::model::request_context::RequestContext;
use crate::model::restriction::ChangeGuard;
use crate::operation::layers::deferred_seal::DeferredSeal;
use crate::operation::layers::seal_all::Cut;
use crate::operation::merge::rows::work::RowRound;
use crate::ports::checker::{ChangeKind, Reviews, Rows};
use crate::record::pending_copy::PendingCopy;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::reflog::ReflogAction;
use crate::record::{self, BranchRecord, RepositoryRecord, SealedLayer};
use crate::scope::Scope;
use crate::transaction::branch_state::{build_dirty_branch_error, is_clean};
use crate::transaction::commits::RepositoryCommits;
use crate::transaction::load::{load_branch, load_writable};
use crate::view::snapshot_overlay::SnapshotOverlay;

/// Minimum distance, in short walks, at which a merge base is looked up in packs.
const FAR_WALKS: u32 = 16;

/// Updates that are published together.
pub struct PublishPlan<'a> {
    /// The stores and caches with which the updates are planned.
    pub context: &'a Context,
    /// The snapshot that the plan began with, under the rows that its updates have changed so far.
    pub draft: SnapshotOverlay,
    /// Limits which of the branches' own layers are visible.
    pub(super) cut: Cut,
    /// The seal of the plan's only branch.
    pub(super) deferred_seal: Option<DeferredSeal>,
    pub(super) uploads: TreeUploads,
    /// The job that the step which failed last must wait for.
    pub(super) job: Option<AwaitedJob>,
    /// Where the request that is being planned leaves long merges of rows.
    pub(super) row_round: RowRound,
    /// Updates by branch key, which is also the lock order.
    pub(crate) updates: BTreeMap<Bytes, BranchUpdate>,
    /// Commits that the steps created, with their keys.
    pub(crate) commits: Vec<(Bytes, Bytes)>,
    pub(crate) tags: Vec<PlannedTag>,
    /// The cached ancestors of a branch's head.
    known: Option<KnownAncestors>,
    /// Other rows that change with the plan, by key, which is also the lock order.
    pub rows: BTreeMap<Bytes, PlannedRow>,
    /// Entries for the change log, in order.
    pub(crate) log: Vec<PlannedMove>,
    /// What the checks of its steps leave behind.
    pub(crate) verdicts: Rows,
    /// The approvals and statuses on which those verdicts rest.
    pub(crate) reviews: Vec<Reviews>,
}

/// The planned update of one branch.
pub(crate) struct BranchUpdate {
    pub(crate) repository: RepositoryRecord,
    pub(crate) name: BranchName,
    /// The record as it was read.
    pub(crate) found: BranchRecord,
    /// The record to publish.
    pub(crate) planned: BranchRecord,
    /// Number of the sealed layers in `found` that are folded into the planned base.
    pub(crate) folded: usize,
    /// The layer that replaces them, if a part of their changes stays uncommitted.
    pub(crate) kept: Option<SealedLayer>,
    pub(crate) foreign: bool,
    /// The commits that the steps created for it, with their trees.
    pub(crate) made: Vec<(CommitId, TreeId)>,
    /// Whether it was found clean, apart from the layers that a step has folded.
    clean: bool,
    reached: Option<KnownAncestors>,
}

/// A tag to create.
pub(crate) struct PlannedTag {
    pub(crate) repository: RepositoryRecord,
    pub(crate) name: TagName,
    pub(crate) commit: CommitId,
}

/// A row that changes in the publishing transaction, such as that of an import that the plan ends.
pub struct PlannedRow {
    /// The subject of errors.
    pub(crate) subject: String,
    change: Box<RowChange>,
}

/// Maps the current row to the new one; `None` if the current row is not the one that the plan was based on.
type RowChange = dyn Fn(Option<&Bytes>) -> Option<Bytes> + Send + Sync;

impl PlannedRow {
    /// Creates a change of a row. `change` maps the current row to the new one, or to `None` if the plan was based on another.
    pub fn new(
        subject: String,
        change: impl Fn(Option<&Bytes>) -> Option<Bytes> + Send + Sync + 'static,
    ) -> Self {
        Self { subject, change: Box::new(change) }
    }

    pub(crate) fn changed(&self, found: Option<&Bytes>) -> Option<Bytes> {
        (self.change)(found)
    }
}

/// An entry of the change log and of the reflog.
pub(crate) struct PlannedMove {
    pub(crate) repository: RepositoryId,
    pub(crate) by: RequestContext,
    pub(crate) action: ReflogAction,
    pub(crate) what: RefMove,
    /// The commit that was merged.
    pub(crate) merged: Option<CommitId>,
    /// As [`ProposedChange::decided_files`](crate::ports::checker::ProposedChange::decided_files).
    pub(crate) decided_files: Vec<String>,
}

/// The request and the repository of a step.
#[derive(Clone, Copy)]
pub struct StepContext<'a> {
    /// The repository of the branch that the step updates.
    pub repository: &'a RepositoryRecord,
    pub(crate) by: &'a RequestContext,
    pub(crate) kind: ChangeKind,
    /// The scope of the request that the step belongs to.
    pub scope: &'a dyn Scope,
    /// The limits on what the step changes. They are those of the scope, unless the step has lifted them.
    pub(crate) guard: Option<&'a dyn ChangeGuard>,
    pub(crate) expected: Option<&'a ExpectedBranchState>,
}

/// The effect of a step on readers of a branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReaderView {
    /// The branch's own layers are folded into its base: readers see the same content.
    Unchanged,
    /// Readers see different content.
    Changed,
}

impl<'a> PublishPlan<'a> {
    /// Creates an empty plan on a snapshot.
    pub(crate) fn new(context: &'a Context, snapshot: Arc<dyn Snapshot>, uploads: &TreeUploads) -> Self {
        let draft = SnapshotOverlay::new(snapshot);
        let (updates, commits) = (BTreeMap::new(), Vec::new());
        Self {
            context,
            draft,
            cut: Cut::default(),
            deferred_seal: None,
            uploads: uploads.clone(),
            job: None,
            row_round: RowRound::default(),
            updates,
            commits,
            tags: Vec::new(),
            known: None,
            rows: BTreeMap::new(),
            log: Vec::new(),
            verdicts: Rows::new(),
            reviews: Vec::new(),
        }
    }

    /// Restricts the plan to the layers within `cut`, which must be intact in the snapshot. Later layers are
    /// excluded.
    pub(crate) fn cut_at(self, cut: Cut) -> Self {
        Self { cut, ..self }
    }

    /// Makes the plan, which must have one branch, see that branch as after `seal`.
    pub(crate) fn sealed_by(self, seal: Option<DeferredSeal>) -> Self {
        Self { deferred_seal: seal, ..self }
    }

    /// Returns the repositories of its steps, as they were read.
    pub(crate) fn repositories(&self) -> impl Iterator<Item = &RepositoryRecord> {
        self.updates
            .values()
            .map(|update| &update.repository)
            .chain(self.tags.iter().map(|tag| &tag.repository))
    }

    /// Loads a repository for writing.
    pub(crate) async fn repository(&self, name: &RepositoryName) -> Result<RepositoryRecord> {
        load_writable(self.context, &self.draft, name).await
    }

    /// Returns a branch with the previous steps applied.
    pub(crate) async fn branch(
        &mut self,
        repository: &RepositoryRecord,
        name: &BranchName,
    ) -> Result<BranchRecord> {
        let key = record::branch::key(&repository.id, name);
        if let Some(update) = self.updates.get(&key) {
            return Ok(update.planned.clone());
        }
        let mut found = load_branch(&self.draft, repository, name).await?;
        self.context.hints().note(repository, name, &found);
        self.cut.apply(&key, &mut found);
        if let Some(seal) = &self.deferred_seal {
            found = seal.after.clone();
        }
        let update = BranchUpdate {
            repository: repository.clone(),
            name: name.clone(),
            planned: found.clone(),
            found: found.clone(),
            folded: 0,
            kept: None,
            foreign: false,
            made: Vec::new(),
            clean: false,
            reached: None,
        };
        self.updates.insert(key, update);
        Ok(found)
    }

    /// Like `branch`, but requires that nothing is uncommitted. This check only avoids wasted work; the
    /// authoritative one runs under the fence.
    ///
    /// # Errors
    /// [`Code::DirtyBranch`](braid_types::Code::DirtyBranch).
    pub async fn require_clean_branch(
        &mut self,
        repository: &RepositoryRecord,
        name: &BranchName,
    ) -> Result<BranchRecord> {
        let branch = self.branch(repository, name).await?;
        let key = record::branch::key(&repository.id, name);
        let update = self.updates.get_mut(&key).expect("its course was begun");
        if !update.clean {
            if !is_clean(&self.draft, &branch).await? {
                let is_protected = repository.protection.covers(name);
                return Err(if is_protected {
                    dirty_and_protected(name)
                } else {
                    build_dirty_branch_error(name)
                });
            }
            update.clean = true;
        }
        Ok(branch)
    }

    /// Returns the commits of a repository, including those of this plan.
    pub(crate) fn commits_of(&self, repository: &RepositoryRecord) -> RepositoryCommits<'_> {
        RepositoryCommits::new(self.context, &self.draft, repository)
    }

    /// Returns the fork of the branch's head and `commit`.
    pub(crate) async fn fork(
        &mut self,
        repository: &RepositoryRecord,
        name: &BranchName,
        commit: CommitId,
    ) -> Result<Fork> {
        let key = record::branch::key(&repository.id, name);
        let update = self.updates.get_mut(&key).expect("its course was begun");
        let commits = RepositoryCommits::new(self.context, &self.draft, repository);
        let reached = match &mut update.reached {
            Some(reached) => reached,
            None => {
                let known = self.known.take().filter(|known| known.head() == update.planned.head);
                let begun = match known {
                    Some(known) => known,
                    None => KnownAncestors::new(&commits, update.planned.head).await?,
                };
                update.reached.insert(begun)
            }
        };
        // A walk also serves later merges, so packs pay off only for a single merge from far back.
        let far = FAR_WALKS * self.context.settings.short_walk;
        let is_far =
            self.log.is_empty() && reached.distance_to(commits.commit(&commit).await?.generation) > far;
        if !is_far && let Some(base) = reached.only_base(&commits, commit).await? {
            return Ok(Fork::at(base));
        }
        let tips = [vec![reached.head()], vec![commit]];
        find_fork(self.context, &self.draft, repository, tips, if is_far { 0 } else { 2 * far }).await
    }

    /// Seeds the plan with the cached ancestors of a head.
    pub(crate) fn set_known_ancestors(&mut self, known: Option<KnownAncestors>) {
        self.known = known;
    }

    /// Takes the known ancestors of the first branch's new head.
    pub(crate) fn take_known_ancestors(&mut self) -> Option<KnownAncestors> {
        self.updates.values_mut().next()?.reached.take()
    }

    /// Returns the range store of a repository, including the ranges that this plan writes.
    pub async fn ranges(&self, repository: &RepositoryRecord) -> Result<Arc<dyn RangeStore>> {
        self.uploads.ranges(self.context, repository).await
    }

    /// Moves a branch to a new commit whose first parent is its head.
    pub async fn advance(
        &mut self,
        step: StepContext<'_>,
        name: &BranchName,
        commit: Commit,
        view: ReaderView,
    ) -> Result<CommitId> {
        self.check_changes(step, name, commit.metarange, view).await?;
        let id = commit.id();
        let key = record::commit::key(&step.repository.id, &id);
        let row = record::commit::encode_made_at(&commit, Some(self.context.now().seconds));
        self.draft.put(key.clone(), row.clone());
        let update = self.updates.get_mut(&record::branch::key(&step.repository.id, name));
        let update = update.expect("its course was begun");
        let tree = commit.metarange;
        update.made.push((id, tree));
        self.context.cached_commits().insert((step.repository.id, id), Arc::new(commit));
        if let Some(reached) = &mut update.reached {
            let commits = RepositoryCommits::new(self.context, &self.draft, step.repository);
            reached.advance(&commits, id).await?;
        }
        self.commits.push((key, row));
        self.set_head(step, name, id, tree, view);
        Ok(id)
    }

    /// Moves a branch to an existing commit.
    pub(crate) fn jump(&mut self, step: StepContext<'_>, name: &BranchName, head: CommitId, tree: TreeId) {
        let key = record::branch::key(&step.repository.id, name);
        let update = self.updates.get_mut(&key).expect("its course was begun");
        update.reached = None;
        if update.planned.head != head {
            update.planned.reset_at = Some(self.context.now().seconds);
        }
        self.set_head(step, name, head, tree, ReaderView::Changed);
    }

    fn set_head(
        &mut self,
        step: StepContext<'_>,
        name: &BranchName,
        head: CommitId,
        tree: TreeId,
        view: ReaderView,
    ) {
        let key = record::branch::key(&step.repository.id, name);
        let update = self.updates.get_mut(&key).expect("its course was begun");
        let before = update.planned.head;
        (update.planned.head, update.planned.base) = (head, tree);
        match view {
            ReaderView::Unchanged => update.folded += std::mem::take(&mut update.planned.sealed).len(),
            ReaderView::Changed => update.foreign = true,
        }
        self.draft.put(key, update.planned.encode());
        let layer_number = (view == ReaderView::Unchanged).then_some(update.planned.last_layer);
        let what = RefMove {
            layer_number,
            ..RefMove::new(RefEvent::BranchMoved, name.as_str(), Some(before), Some(head))
        };
        self.log.push(PlannedMove {
            repository: step.repository.id,
            by: step.by.clone(),
            action: step.kind.into(),
            what,
            merged: None,
            decided_files: Vec::new(),
        });
    }

    /// Adds a tag.
    pub(crate) fn add_tag(&mut self, step: StepContext<'_>, name: &TagName, commit: CommitId) {
        let (repository, name) = (step.repository.clone(), name.clone());
        self.draft.put(record::tag::key(&repository.id, &name), record::tag::encode(&commit));
        let what = RefMove::new(RefEvent::TagCreated, name.as_str(), None, Some(commit));
        self.log.push(PlannedMove {
            repository: repository.id,
            by: step.by.clone(),
            action: step.kind.into(),
            what,
            merged: None,
            decided_files: Vec::new(),
        });
        self.tags.push(PlannedTag { repository, name, commit });
    }

    /// Waits until every tree of the plan is durable, or known to be [pending](Self::pending_copies).
    pub(crate) async fn finish_uploads(&self) -> Result<()> {
        self.uploads.finish(self.context).await
    }

    /// Returns the files to make durable after publishing, with the commits that need them.
    pub(crate) fn pending_copies(&self) -> Vec<PendingCopy> {
        let pending = self.uploads.pending().into_iter().map(|(repository, namespace, files)| {
            let commit = |(key, _): &(Bytes, Bytes)| record::commit::parse_key(&repository, key).ok();
            let commits = self.commits.iter().filter_map(commit).collect();
            let published = self.context.now();
            PendingCopy {
                namespace: namespace.to_string(),
                published,
                commits,
                files,
                repository: Some(repository),
                is_lost: false,
            }
        });
        pending.collect()
    }
}
